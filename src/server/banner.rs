//! The text that the server prints when it is ready: data, addresses, and how to connect.

use std::fmt;
use std::net::IpAddr;
use std::net::Ipv4Addr;
use std::net::SocketAddr;
use std::path::Path;
use std::path::PathBuf;

use super::Error;
use super::credentials::CredentialOrigin;
use super::credentials::LoadedCredentials;
use super::listeners::Addresses;
use super::plan::Absent;
use super::storage::OpenedStorage;
use super::storage::runtime;
use super::volumes::OpenedDeployment;
use holdall_core::config::Config;
use holdall_core::config::DataLayout;
use holdall_core::sys::disk::Space;
use holdall_core::sys::disk::is_in_memory;
use holdall_core::sys::disk::is_temporary;
use holdall_core::sys::machine;
use holdall_engines::volume::VolumeState;
use holdall_front::api::admin::protection::PARITY_REMEDY;
use holdall_front::api::admin::protection::PoolReport;
use holdall_store::store::Store;

/// Variables that can have the secret key of the root user.
const SECRET_VARIABLES: [&str; 4] =
    ["HOLDALL_SECRET_KEY", "HOLDALL_CREDENTIALS_SECRET_KEY", "MINIO_ROOT_PASSWORD", "MINIO_SECRET_KEY"];

/// Text for standard output. After the first start it contains the secret key, so it must never be logged.
pub struct StartupBanner {
    /// Database and part store, if several servers share them.
    engines: Option<(String, String)>,
    volumes: Vec<(PathBuf, Option<Space>)>,
    /// Paths of the absent volumes, each with the reason.
    absent: Vec<(PathBuf, String)>,
    stores_shards: bool,
    warnings: Vec<String>,
    copies: usize,
    active: usize,
    layout: DataLayout,
    pools: Vec<PoolReport>,
    is_strict: bool,
    is_new: bool,
    region: String,
    address: SocketAddr,
    admin_address: SocketAddr,
    websites: Option<SocketAddr>,
    console: Option<SocketAddr>,
    pub(super) webdav: Option<SocketAddr>,
    public_url: Option<String>,
    /// Schemes of the S3 and the admin listener.
    schemes: (&'static str, &'static str),
    access_key: String,
    secret_key: Option<String>,
    /// Name of the environment variable that has the secret key.
    secret_variable: Option<&'static str>,
    origin: CredentialOrigin,
    /// URL that creates the first administrator.
    invitation: Option<String>,
}

impl StartupBanner {
    pub(super) fn new(
        config: &Config,
        opened: &OpenedStorage,
        root: &LoadedCredentials,
        (address, admin_address, websites, console): Addresses,
    ) -> Self {
        let mut banner = Self {
            engines: None,
            volumes: Vec::new(),
            absent: Vec::new(),
            stores_shards: false,
            warnings: Vec::new(),
            copies: 1,
            active: 0,
            layout: DataLayout::default(),
            pools: Vec::new(),
            is_strict: config.storage.strict,
            is_new: false,
            region: config.s3.region.clone(),
            address,
            admin_address,
            websites,
            console,
            webdav: None,
            public_url: config.site.public_url.as_ref().map(|url| url.text.clone()),
            schemes: schemes(config),
            access_key: root.access_key.clone(),
            secret_key: None,
            secret_variable: variable_with(root.secret_key.expose(), |name| std::env::var(name).ok()),
            origin: root.origin.clone(),
            invitation: None,
        };
        match opened {
            OpenedStorage::Volumes(opened) => banner.describe_volumes(config, opened, root),
            OpenedStorage::Shared(_) => {
                let engines = &config.storage.engines;
                banner.engines =
                    Some((engines.database().to_owned(), engines.parts.clone().unwrap_or_default()));
            }
        }
        banner
    }

    /// Returns the file with the root credentials, if the server has generated them.
    pub(crate) fn credentials_file(&self) -> Option<&Path> {
        match &self.origin {
            CredentialOrigin::Configured => None,
            CredentialOrigin::Stored(file) | CredentialOrigin::Generated(file) => Some(file),
        }
    }

    /// Adds the form in which the store keeps new data, and its usable space.
    pub(super) fn with_layout(mut self, layout: DataLayout, store: &Store) -> Result<Self, Error> {
        let pools: Vec<PoolReport> = store.volumes().pools().into_iter().map(PoolReport::from).collect();
        let copies = pools.first().map_or(self.copies, |pool| usize::from(pool.parity) + 1);
        if layout.parity == 0 && self.engines.is_none() {
            // The census reports rows that cannot be read.
            let codes = runtime()?.block_on(store.maintenance().sample_codes());
            self.stores_shards = codes.is_ok_and(|codes| !codes.is_empty());
        }
        if self.stores_shards {
            self.warnings.push(format!(
                "shards are stored, but the server has no parity, so new data gets copies: {PARITY_REMEDY}"
            ));
        }
        self.warnings.extend(store.volumes().mount_problems());
        Ok(Self { copies, layout, pools, ..self })
    }

    /// Adds an invitation for a new deployment, but only beside the root secret: other output can go to a log that many can read.
    pub(super) fn offer_invitation(&mut self, invite: impl FnOnce() -> Option<String>) {
        self.invitation = (self.is_new && self.secret_key.is_some()).then(invite).flatten();
    }

    /// Returns the access key of root, and its secret key if this start has generated it.
    pub(crate) fn root_keys(&self) -> (&str, Option<&str>) {
        (&self.access_key, self.secret_key.as_deref())
    }

    fn write_layout(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let copies = if self.copies == 1 { "1 copy" } else { &format!("{} copies", self.copies) };
        match self.layout.parity {
            0 if self.stores_shards => {
                writeln!(
                    f,
                    "  {:<12} {copies} of each new part. SHARDS ARE STORED: IS --parity MISSING?",
                    "copies"
                )?;
            }
            0 => writeln!(f, "  {:<12} {copies} of each part", "copies")?,
            parity if self.has_shards() => {
                writeln!(
                    f,
                    "  {:<12} {parity}: shards of large parts, and {copies} of small ones",
                    "parity"
                )?;
            }
            parity => writeln!(
                f,
                "  {:<12} {parity}: {copies} of each part, because shards would save no space on these volumes",
                "parity"
            )?,
        }
        for pool in &self.pools {
            writeln!(f, "  {:<12} {}", "space", pool.summary(format_size))?;
            pool.advice(format_size).map_or(Ok(()), |advice| writeln!(f, "  {:<12} {advice}", ""))?;
        }
        Ok(())
    }

    fn has_shards(&self) -> bool {
        self.pools.iter().any(|pool| pool.data_shards > 1)
    }

    fn describe_volumes(&mut self, config: &Config, opened: &OpenedDeployment, root: &LoadedCredentials) {
        let spaces = opened.volumes.iter().map(|volume| volume.space().ok());
        self.volumes = opened.roots().into_iter().zip(spaces).collect();
        let absent = opened.absent.iter().map(|absent| {
            let Absent { volume, path, reason } = absent;
            format!("the volume {volume} is absent: {}: {reason}", path.display())
        });
        self.warnings = absent.chain(shared_file_systems(&opened.roots())).collect();
        self.warnings.extend(opened.roots().iter().filter_map(|root| fuse_warning(root)));
        self.absent = opened.absent.iter().map(|it| (it.path.clone(), it.reason.clone())).collect();
        self.active = opened.roster.belonging().filter(|member| member.state == VolumeState::Active).count();
        self.copies = config.storage.copies().min(self.active);
        self.is_new = opened.is_new;
        let is_generated = matches!(root.origin, CredentialOrigin::Generated(_));
        self.secret_key = is_generated.then(|| root.secret_key.expose().to_owned());
    }

    /// Describes the number of copies and of all volumes of the deployment, including those that were not
    /// given.
    pub fn copies(&self) -> String {
        if let Some((_, parts)) = &self.engines {
            return format!("parts in {parts}");
        }
        if self.has_shards() {
            return self.pools.iter().map(|pool| pool.summary(format_size)).collect::<Vec<_>>().join("; ");
        }
        copies_on(self.copies, self.active)
    }

    /// Returns warnings about problems that the operator should fix.
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// Returns a shell command that creates a bucket. It contains the secret key only if this start generated
    /// it. Otherwise the shell reads the key from its file or its environment variable, or the operator fills it in.
    fn connect(&self) -> String {
        let secret = match (&self.origin, &self.secret_key) {
            (_, Some(secret)) => secret.clone(),
            (CredentialOrigin::Stored(path) | CredentialOrigin::Generated(path), None) => {
                format!("\"$(sed -n 's/^secret_key = \"\\(.*\\)\"/\\1/p' {})\"", shell_quote(path))
            }
            (CredentialOrigin::Configured, None) => self
                .secret_variable
                .map_or_else(|| "YOUR_SECRET_KEY".to_owned(), |name| format!("\"${name}\"")),
        };
        format!(
            "AWS_ACCESS_KEY_ID={} AWS_SECRET_ACCESS_KEY={secret} AWS_DEFAULT_REGION={} aws --endpoint-url {} s3 \
             mb s3://first-bucket",
            shell_quote(Path::new(&self.access_key)),
            self.region,
            self.public_url.clone().unwrap_or_else(|| format!(
                "{}://{}",
                self.schemes.0,
                reachable(self.address)
            ))
        )
    }

    fn write_credentials(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.origin, &self.secret_key) {
            (CredentialOrigin::Generated(path), Some(secret_key)) => {
                writeln!(f, "\nRoot credentials, generated now and stored in {}.", path.display())?;
                writeln!(f, "The secret key is not shown again:\n")?;
                writeln!(f, "  access key   {}", self.access_key)?;
                writeln!(f, "  secret key   {secret_key}")
            }
            (CredentialOrigin::Stored(path) | CredentialOrigin::Generated(path), _) => {
                writeln!(f, "  root user    {} (secret key in {})", self.access_key, path.display())
            }
            (CredentialOrigin::Configured, _) => {
                writeln!(f, "  root user    {} (as configured)", self.access_key)
            }
        }
    }
}

impl fmt::Display for StartupBanner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let new = if self.is_new { ", a new deployment" } else { "" };
        writeln!(f, "Holdall {}{new}\n", env!("CARGO_PKG_VERSION"))?;
        for (number, (path, space)) in self.volumes.iter().enumerate() {
            let title = if number == 0 { "data" } else { "" };
            match space {
                Some(space) => writeln!(
                    f,
                    "  {title:<12} {}  ({} free of {})",
                    path.display(),
                    format_size(space.available_bytes),
                    format_size(space.total_bytes)
                )?,
                None => writeln!(f, "  {title:<12} {}", path.display())?,
            }
        }
        for (path, reason) in &self.absent {
            writeln!(f, "  {:<12} {}  ({reason})", "ABSENT", path.display())?;
        }
        if let Some((database, parts)) = &self.engines {
            writeln!(f, "  {:<12} {database}", "metadata")?;
            writeln!(f, "  {:<12} {parts}", "parts")?;
            return self.write_addresses(f);
        }
        self.write_layout(f)?;
        match self.is_strict {
            _ if self.volumes.iter().any(|(path, _)| is_in_memory(path) && !is_temporary(path)) => {
                writeln!(
                    f,
                    "  {:<12} NONE FOR VOLUMES IN MEMORY: A RESTART OF THE MACHINE EMPTIES THEM",
                    "durability"
                )?;
            }
            true if self.volumes.iter().any(|(path, _)| machine::is_on_fuse(path)) => {
                writeln!(f, "  {:<12} strict, as far as FUSE passes syncs on to the disks", "durability")?;
            }
            true => writeln!(f, "  {:<12} strict: acknowledged writes survive a power cut", "durability")?,
            false => {
                writeln!(f, "  {:<12} RELAXED: A POWER CUT LOSES THE LAST SECONDS OF WRITES", "durability")?
            }
        }
        self.write_addresses(f)
    }
}

impl StartupBanner {
    fn write_addresses(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.layout.compresses {
            writeln!(f, "  {:<12} zstd, unless a bucket turns it off", "compression")?;
        }
        let (scheme, admin_scheme) = self.schemes;
        writeln!(f, "  {:<12} {scheme}://{}  (region {})", "S3", self.address, self.region)?;
        writeln!(
            f,
            "  {:<12} {admin_scheme}://{}  (/health/live, /health/ready, /metrics)",
            "admin", self.admin_address
        )?;
        if let Some(address) = self.websites {
            writeln!(f, "  {:<12} {scheme}://{address}", "websites")?;
        }
        if let Some(address) = self.webdav {
            writeln!(f, "  {:<12} {scheme}://{}/dav/", "WebDAV", reachable(address))?;
        }
        if let Some(address) = self.console {
            let advice = if self.public_url.is_none() { "  (open it in a browser)" } else { "" };
            writeln!(f, "  {:<12} {scheme}://{}{advice}", "console", reachable(address))?;
        }
        if let Some(url) = &self.public_url {
            writeln!(f, "  {:<12} {url}  (must lead to {})", "site", self.address)?;
        }
        self.write_credentials(f)?;
        if let Some(url) = &self.invitation {
            writeln!(
                f,
                "\nCreate the first administrator. This link works once, within 24 hours:\n\n  {url}"
            )?;
        }
        writeln!(f, "\nCreate a bucket:\n\n  {}\n", self.connect())
    }
}

/// Returns the name of the variable whose value is this secret.
fn variable_with(secret: &str, lookup: impl Fn(&str) -> Option<String>) -> Option<&'static str> {
    SECRET_VARIABLES.into_iter().find(|name| lookup(name).is_some_and(|value| value == secret))
}

/// Returns the schemes of the S3 and the admin listener.
fn schemes(config: &Config) -> (&'static str, &'static str) {
    let scheme = |uses_tls| if uses_tls { "https" } else { "http" };
    (scheme(config.uses_tls()), scheme(config.tls.is_used_by_admin()))
}

fn copies_on(copies: usize, volumes: usize) -> String {
    let plural = |count: usize, one, many| if count == 1 { one } else { many };
    format!(
        "{copies} {} of each part on {volumes} {}",
        plural(copies, "copy", "copies"),
        plural(volumes, "volume", "volumes")
    )
}

/// Returns a warning for each file system with several volumes, because one failure would destroy several
/// copies.
fn shared_file_systems(volumes: &[PathBuf]) -> Vec<String> {
    let systems: Vec<Option<u64>> = volumes.iter().map(|path| machine::file_system_of(path).ok()).collect();
    let mut lines = Vec::new();
    for (number, system) in systems.iter().enumerate() {
        let paths = systems.iter().zip(volumes).filter(|(other, _)| *other == system);
        let paths: Vec<String> = paths.map(|(_, path)| path.display().to_string()).collect();
        if system.is_some() && paths.len() > 1 && !systems[..number].contains(system) {
            let paths = paths.join(", ");
            lines
                .push(format!("{paths} are on the same file system: if it fails, all their copies are lost"));
        }
    }
    lines
}

/// Returns a warning for a volume on FUSE. The kernel reports success for a sync that the file system does not implement.
pub(super) fn fuse_warning(volume: &Path) -> Option<String> {
    let problem = "is on FUSE, which can ignore the sync of a directory: a power cut can then undo a rename";
    machine::is_on_fuse(volume).then(|| format!("{} {problem}", volume.display()))
}

/// Returns an address that a client on this machine can connect to.
pub(crate) fn reachable(address: SocketAddr) -> SocketAddr {
    // A listener on `[::]` also accepts IPv4, and many containers lack `::1`.
    let ip = if address.ip().is_unspecified() { IpAddr::V4(Ipv4Addr::LOCALHOST) } else { address.ip() };
    SocketAddr::new(ip, address.port())
}

/// Quotes a path for a shell.
fn shell_quote(path: &Path) -> String {
    let text = path.display().to_string();
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"/._-".contains(&byte);
    match text.bytes().all(is_plain) {
        true => text,
        false => format!("'{}'", text.replace('\'', r"'\''")),
    }
}

/// Formats a size with one decimal place.
fn format_size(bytes: u64) -> String {
    let units = [("TiB", 40), ("GiB", 30), ("MiB", 20)];
    match units.into_iter().find(|(_, shift)| bytes >> shift > 0) {
        Some((unit, shift)) => format!("{:.1} {unit}", bytes as f64 / (1_u64 << shift) as f64),
        None => format!("{} KiB", bytes >> 10),
    }
}

#[cfg(test)]
#[path = "banner_tests.rs"]
mod tests;

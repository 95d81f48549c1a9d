//! The root user in the variables of MinIO. As there, a file takes precedence over a variable, and a new name over an old one.

use std::io;
use std::path::Path;

use zeroize::Zeroizing;

use super::loaded::Loaded;
use super::minio_variables::set;
use super::minio_variables::value;
use super::minio_variables::with_file;
use super::variable::unquoted;
use crate::sys::disk::read_text_file;

/// Directory of files that variables name without a path. Docker keeps secrets there.
const SECRETS: &str = "/run/secrets";

/// Variables with the name or with the password of the root user.
pub(super) struct CredentialVariables {
    key: &'static str,
    /// Variables with the path of a file.
    pub files: [&'static str; 2],
    /// Variables with the text itself.
    pub texts: [&'static str; 2],
    /// Path that MinIO's image has in `files`. Few containers have this file.
    file_of_image: &'static str,
}

pub(super) const ROOT: [CredentialVariables; 2] = [
    CredentialVariables {
        key: "credentials.access_key",
        files: ["MINIO_ROOT_USER_FILE", "MINIO_ACCESS_KEY_FILE"],
        texts: ["MINIO_ROOT_USER", "MINIO_ACCESS_KEY"],
        file_of_image: "access_key",
    },
    CredentialVariables {
        key: "credentials.secret_key",
        files: ["MINIO_ROOT_PASSWORD_FILE", "MINIO_SECRET_KEY_FILE"],
        texts: ["MINIO_ROOT_PASSWORD", "MINIO_SECRET_KEY"],
        file_of_image: "secret_key",
    },
];

/// Name of a variable, and the text that it gives.
type NamedSecret = (&'static str, Zeroizing<String>);

impl CredentialVariables {
    /// Returns the variable that counts. With `is_strict`, a file that exists must be readable, even if another variable can replace it.
    fn find(
        &self,
        variables: &[(String, String)],
        is_strict: bool,
        warnings: &mut Vec<String>,
    ) -> Result<Option<NamedSecret>, String> {
        let (mut found, mut unusable) = (Vec::<NamedSecret>::new(), Vec::new());
        for name in self.files {
            let Some(path) = value(variables, name).map(unquoted) else { continue };
            match content(path) {
                Ok(text) if text.is_empty() => unusable.push((name, format!("{path} is empty"))),
                Ok(text) => found.push((name, text)),
                Err(error) => match error.kind() == io::ErrorKind::NotFound {
                    true if path == self.file_of_image => {}
                    false if is_strict => return Err(format!("{name}: {path}: {error}")),
                    _ => unusable.push((name, format!("{path}: {error}"))),
                },
            }
        }
        let text_of = |name| Some((name, Zeroizing::new(value(variables, name)?.to_owned())));
        found.extend(self.texts.into_iter().filter_map(text_of));
        let mut found = found.into_iter();
        let Some((first, text)) = found.next() else {
            return unusable.first().map_or(Ok(None), |(name, why)| Err(format!("{name}: {why}")));
        };
        let overridden = found.filter(|(_, other)| *other != text);
        unusable.extend(overridden.map(|(name, _)| (name, format!("{first} takes precedence"))));
        warnings.extend(unusable.iter().map(|(name, why)| format!("{name} has no effect: {why}")));
        Ok(Some((first, text)))
    }
}

/// Returns whether this is one of the variables of the root user.
pub(super) fn is_variable(name: &str) -> bool {
    ROOT.iter().any(|half| half.files.contains(&name) || half.texts.contains(&name))
}

/// Sets the root credentials, unless another source has them. Returns the problems.
pub(super) fn apply(loaded: &mut Loaded, variables: &[(String, String)]) -> Vec<String> {
    // Half of the credentials of one source with half of another one would be the credentials of nobody.
    if let Some(own) = ROOT.iter().find_map(|half| loaded.origin(half.key)).cloned() {
        let names = variables.iter().filter(|(name, text)| is_variable(name) && !text.trim().is_empty());
        let note =
            |(name, _): &(String, String)| format!("{name} has no effect, because {own} takes precedence");
        loaded.notes.extend(names.map(note));
        return Vec::new();
    }
    let is_strict = loaded.has_minio_defaults();
    match ROOT.each_ref().map(|half| half.find(variables, is_strict, &mut loaded.warnings)) {
        [Ok(Some(user)), Ok(Some(password))] => {
            let halves = ROOT.iter().zip([user, password]);
            halves
                .filter_map(|(half, (name, text))| set(loaded, half.key, name, vec![text.to_string()]))
                .collect()
        }
        [Ok(user), Ok(password)] => {
            let why = "user name and password of the root user must both be set";
            loaded.warnings.extend(user.or(password).map(|(name, _)| format!("{name} has no effect: {why}")));
            Vec::new()
        }
        halves => {
            // A server starts with one half alone, so it also starts if the file of this half is missing.
            let is_alone = !is_strict && halves.iter().any(|half| matches!(half, Ok(None)));
            let mut problems: Vec<String> = halves.into_iter().filter_map(Result::err).collect();
            if is_alone {
                loaded.warnings.append(&mut problems);
            }
            problems
        }
    }
}

/// Returns the credentials of the root user, if these variables have both halves.
pub fn root_credentials(environment: &[(String, String)]) -> Option<(String, Zeroizing<String>)> {
    let variables = with_file(environment, &mut Vec::new()).ok()?;
    let [user, password] =
        ROOT.each_ref().map(|half| half.find(&variables, false, &mut Vec::new()).ok().flatten());
    Some((user?.1.to_string(), password?.1))
}

/// Returns the text of a file.
fn content(path: &str) -> io::Result<Zeroizing<String>> {
    let secret = Path::new(SECRETS).join(path);
    let text = Zeroizing::new(read_text_file(if secret.is_file() { &secret } else { Path::new(path) })?);
    Ok(Zeroizing::new(text.trim().to_owned()))
}

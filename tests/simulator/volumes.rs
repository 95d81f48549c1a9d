//! The steps that change the volumes of a site. Faults hit only the last volume, and the others are added and drained.

use std::path::Path;
use std::time::Duration;

use serde_json::Value;
use serde_json::json;

use crate::site::Site;
use crate::step::Absence;
use crate::world::Played;
use crate::world::World;
use crate::world::require;

/// Number of volumes from which a site gets no further one.
const VOLUMES_MAX: usize = 6;

/// Returns the path of the admin API for the volume at a mount point.
fn route(site: &Site, path: &Path) -> Result<String, String> {
    let volumes = site.ask("volumes")?;
    let is_there = |volume: &&Value| volume["path"] == json!(path) && volume["state"] != "removed";
    let found =
        volumes["volumes"].as_array().unwrap().iter().find(is_there).ok_or_else(|| volumes.to_string())?;
    Ok(format!("volumes/{}", found["id"].as_str().unwrap()))
}

impl World<'_> {
    fn has_redundancy(&self, site: usize) -> bool {
        self.sites.get(site).is_some_and(|site| site.config.storage.volumes.len() > 1)
    }

    pub fn lose_volume(&mut self, site: usize, absence: Absence) -> bool {
        let applies = self.has_redundancy(site) && self.sites[site].absence.is_none();
        applies.then(|| self.sites[site].unmount_volume(absence)).is_some()
    }

    /// Fills the volumes of a site. They stay full until a request gets 507, or a step needs space.
    pub fn fill_volumes(&self, site: usize) -> bool {
        let Some(site) = self.sites.get(site).filter(|site| site.database.is_none()) else { return false };
        site.set_full(true);
        self.await_space_check();
        true
    }

    /// Frees space on all sites. Returns whether one was full.
    pub fn make_room(&self) -> bool {
        let was_full = self.sites.iter().any(|site| site.is_full.get());
        if was_full {
            self.sites.iter().for_each(|site| site.set_full(false));
            self.await_space_check();
        }
        was_full
    }

    fn await_space_check(&self) {
        (0..3).for_each(|_| self.time.pass(Duration::from_secs(4)));
    }

    pub fn lose_replica(&mut self, site: usize) -> Played {
        if !self.has_redundancy(site) || self.sites[site].absence.is_some() {
            return Ok(false);
        }
        let site = &mut self.sites[site];
        site.stop();
        let was_there =
            std::fs::remove_dir_all(site.config.storage.volumes.last().unwrap().join("meta")).is_ok();
        site.resume();
        site.is_damaged = true;
        Ok(was_there)
    }

    /// Mounts an absent volume again, or replaces it.
    pub fn end_absence(&mut self, site: usize) -> Result<(), String> {
        let Some(absence) = self.sites[site].absence.take() else { return Ok(()) };
        // A scrub during the absence has to be repeated.
        self.sites[site].is_damaged = true;
        let path = self.sites[site].config.storage.volumes.last().unwrap();
        let volume = route(&self.sites[site], path)?;
        if absence == Absence::Permanent {
            return self
                .command(site, "POST", &format!("{volume}/replace"), &json!({ "path": path }))
                .map(drop);
        }
        self.sites[site].mount_volume();
        let is_in_use = |volume: &Value| volume["health"] == "healthy" || volume["health"] == "suspect";
        self.time.until(|| require(self.sites[site].ask(&volume)?, is_in_use)).map(drop)
    }

    pub fn add_volume(&mut self, site: usize) -> Played {
        if !self.has_redundancy(site) || self.sites[site].config.storage.volumes.len() >= VOLUMES_MAX {
            return Ok(false);
        }
        let path = self.sites[site].new_volume();
        self.command(site, "POST", "volumes", &json!({ "path": path }))?;
        self.sites[site].config.storage.volumes.insert(0, path);
        // A scrub that meets a replica while it is built has to be repeated.
        self.sites[site].is_damaged = true;
        Ok(true)
    }

    /// Adds a volume and begins to drain an older one, or cancels a drain. The next steps do not wait for it.
    pub fn toggle_drain(&mut self, site: usize) -> Played {
        if let Some(path) = self.sites.get_mut(site).and_then(|site| site.drained.take()) {
            let undrain = format!("{}/undrain", route(&self.sites[site], &path)?);
            return self.command(site, "POST", &undrain, &Value::Null).map(|_| true);
        }
        if !self.add_volume(site)? {
            return Ok(false);
        }
        let path = self.sites[site].config.storage.volumes.iter().nth_back(1).unwrap().clone();
        self.command(site, "POST", &format!("{}/drain", route(&self.sites[site], &path)?), &Value::Null)?;
        self.sites[site].drained = Some(path);
        Ok(true)
    }

    /// Waits until a drained volume is empty, and removes it.
    pub fn end_drain(&mut self, site: usize) -> Result<(), String> {
        let Some(path) = self.sites[site].drained.take() else { return Ok(()) };
        let volume = route(&self.sites[site], &path)?;
        self.time
            .until(|| require(self.sites[site].ask(&volume)?, |volume| volume["progress"]["done"] == true))?;
        self.command(site, "DELETE", &volume, &Value::Null)?;
        self.sites[site].config.storage.volumes.retain(|other| *other != path);
        Ok(())
    }
}

//! Names in an archive. They stay below the folder into which the archive is unpacked, and no two are equal.

use std::collections::HashMap;
use std::collections::HashSet;
use std::hash::BuildHasher as _;
use std::hash::RandomState;

/// Names that an archive contains. Only their hashes are kept. If two are equal by chance, a file gets a number.
#[derive(Default)]
pub(super) struct EntryNames {
    hasher: RandomState,
    /// Names of folders end with a slash.
    taken: HashSet<u64>,
    /// Next number for names that several files wanted.
    numbers: HashMap<u64, u32>,
}

impl EntryNames {
    /// Returns the name of a file or folder with this path.
    pub fn add(&mut self, path: &str) -> String {
        let (folder, name) = match path.strip_suffix('/') {
            Some(folder) => (Some(folder), ""),
            None => path.rsplit_once('/').map_or((None, path), |(folder, name)| (Some(folder), name)),
        };
        let mut entry = String::with_capacity(path.len());
        for segment in folder.into_iter().flat_map(|folder| folder.split('/')) {
            entry.push_str(&safe(segment));
            // S3 can have both a file `a` and a file `a/b`.
            while self.taken.contains(&self.hash(&entry)) {
                entry.push('_');
            }
            entry.push('/');
            self.taken.insert(self.hash(&entry));
        }
        if name.is_empty() && folder.is_some() {
            return entry;
        }
        entry.push_str(&safe(name));
        self.add_file(entry)
    }

    /// Returns the memory of the hashes in bytes.
    pub fn bytes(&self) -> usize {
        self.taken.capacity() * 10 + self.numbers.capacity() * 20
    }

    fn add_file(&mut self, entry: String) -> String {
        let mut candidate = entry.clone();
        while self.is_taken(&candidate) {
            let number = self.numbers.entry(self.hasher.hash_one(entry.as_str())).or_insert(2);
            candidate = numbered(&entry, *number);
            *number += 1;
        }
        self.taken.insert(self.hash(&candidate));
        candidate
    }

    fn is_taken(&self, name: &str) -> bool {
        self.taken.contains(&self.hash(name)) || self.taken.contains(&self.hash(&format!("{name}/")))
    }

    fn hash(&self, name: &str) -> u64 {
        self.hasher.hash_one(name)
    }
}

/// Inserts a number before the ending of a file name: `a (2).txt`.
fn numbered(name: &str, number: u32) -> String {
    let start = name.rfind('/').map_or(0, |slash| slash + 1);
    let ending = name[start..].rfind('.').filter(|dot| *dot > 0).map_or(name.len(), |dot| start + dot);
    format!("{} ({number}){}", &name[..ending], &name[ending..])
}

/// Returns one part of a path without characters that mean something to programs that unpack it.
fn safe(segment: &str) -> String {
    if segment.bytes().all(|byte| byte == b'.') {
        return "_".repeat(segment.len().max(1));
    }
    let has_drive = segment.as_bytes().get(1) == Some(&b':');
    let is_unsafe = |char: char| char == '\\' || char.is_control() || has_drive && char == ':';
    segment.replace(is_unsafe, "_")
}

#[cfg(test)]
#[path = "entry_names_tests.rs"]
mod tests;

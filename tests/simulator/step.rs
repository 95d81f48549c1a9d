//! The steps of a run. A step that does not apply to the state does nothing, so any part of a list of steps is a run too.

use crate::model::Access;
use crate::model::BucketSettings;
use crate::model::Grant;
use crate::model::Piece;

#[derive(Debug, Clone, Copy)]
pub enum Link {
    Standby,
    Target,
    Receiver,
    Archive,
}

/// A change of the objects of a bucket.
#[derive(Debug, Clone, Copy)]
pub enum Write {
    Put(&'static str, Piece),
    /// A PUT with a storage class of the archive.
    PutCold(&'static str, Piece),
    Upload(&'static str, Piece),
    /// A multipart upload that is aborted.
    Abandon(&'static str, Piece),
    Append(&'static str, Piece),
    Copy {
        from: &'static str,
        to: &'static str,
    },
    CopyParts {
        from: &'static str,
        to: &'static str,
    },
    Rename {
        from: &'static str,
        to: &'static str,
    },
    Tag(&'static str, Option<usize>),
    /// RestoreObject.
    Thaw(&'static str),
    Delete(&'static str),
    DeleteAll,
}

/// The sender of a write. One that cannot send it leaves it to the root user of S3.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sender {
    Root,
    Member,
    WebDav,
    Console,
}

/// The way in which a file is saved.
#[derive(Debug, Clone, Copy)]
pub enum Program {
    /// Writes a temporary file, renames the old one, renames the new one, and deletes the old one.
    Word,
    /// Writes a temporary file, and renames it over the old one.
    Rsync,
    /// Renames the old file, writes the new one, and deletes the old one.
    Vim,
    /// The same on a mounted drive that delays its uploads, so the deletion comes first.
    DelayedVim,
    /// Writes a temporary file, deletes the old one, and renames the new one.
    Deleting,
}

/// The fate of an absent volume when the faults end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Absence {
    /// It is mounted again.
    Temporary,
    /// It is replaced.
    Permanent,
}

/// A change of a user.
#[derive(Debug, Clone, Copy)]
pub enum UserChange {
    CreateKey,
    /// Deactivates the oldest key, or activates it.
    ToggleKey,
    DeleteKey,
    StartSession,
    Toggle(Grant),
    /// Deletes the user, and creates another one with its name.
    Replace,
    /// `holdall user revoke`, and a new key.
    Revoke,
    /// Applies setup files with the keys that the user had before its last revocation.
    ApplyLeakedKeys,
}

/// A step. The first number is the slot of a bucket in the model, unless it is called `site`.
#[derive(Debug, Clone, Copy)]
pub enum Step {
    Write(usize, Sender, Write),
    /// Three PUTs at once. With `true`, each only creates the key.
    Race(usize, &'static str, [Piece; 3], bool),
    Save(usize, &'static str, Piece, Program),
    RestoreVersion(usize),
    /// Sends the part of a multipart upload, or completes the one that is open.
    ContinueUpload(usize, &'static str, Piece),
    /// Moves a folder to the name of the other one.
    MoveFolder(usize, Sender, usize),
    /// Deletes the version that the last write to a bucket has added.
    DeleteVersion(usize),
    CreateBucket(usize, BucketSettings),
    DeleteBucket(usize),
    /// Sets the document with this index, or deletes it.
    Configure(usize, usize, Option<usize>),
    /// Sets a quota that is never reached, and turns compression on or off.
    Tune(usize, bool),
    SetMember(usize, &'static str, Access),
    ChangeUser(&'static str, UserChange),
    /// Plays this number of lines of `chores.txt`.
    Chores(usize),
    CreateLink(usize, &'static str),
    RevokeLink(usize),
    /// Restores a bucket to the state that it had this many changes ago.
    RestoreToTime(usize, usize),
    /// Brings back a deleted object from the trash.
    Undelete(usize, &'static str),
    /// Brings back a deleted bucket from the trash.
    UndeleteBucket(usize),
    EmptyTrash(usize),
    /// With `true`, the backup goes to the target of the last one.
    BackUp(bool),
    RestoreBackup(usize),
    /// Loses all sites right after a backup, and restores it.
    RestoreEverything,
    /// Stops the primary, and rotates the key of the deployment.
    RotateKey,
    AddStandby,
    RemoveStandby,
    FailOver,
    /// Promotes the standby while its primary is unreachable. That deletes this object first, which the standby never learns.
    TakeOver(Option<(usize, &'static str)>),
    /// Moves the primary from volumes to a database, or back.
    Migrate,
    /// Compares a bucket with its copy at the replication target.
    CompareReplica(usize),
    /// Commands that must be refused, or must change nothing.
    Mistakes,
    PauseJob(&'static str),
    /// Starts the job `pack` on each site. The next steps do not wait for it.
    Pack,
    StartJob(&'static str),
    Restart {
        site: usize,
    },
    /// Kills a site, and the primary during a PUT to this bucket.
    Kill {
        site: usize,
        during: (usize, &'static str, Piece),
    },
    /// Makes the server stop in the next backup, restore, migration or handover, after this time of the machine.
    InterruptCommand {
        millis: u64,
    },
    FillVolumes {
        site: usize,
    },
    /// Deletes the metadata of a volume while its server is stopped.
    LoseReplica {
        site: usize,
    },
    /// Flips a bit in the part file with this index.
    DamageFile {
        site: usize,
        file: usize,
    },
    /// Destroys all copies of a part file of the primary that its standby has too.
    LosePart(usize),
    LoseVolume {
        site: usize,
        absence: Absence,
    },
    AddVolume {
        site: usize,
    },
    /// Begins a drain, or cancels it.
    ToggleDrain {
        site: usize,
    },
    /// Sets the clock ahead or back for a PUT, and corrects it. With `restarts`, the primary starts with the wrong time.
    WrongClock {
        days: i64,
        restarts: bool,
        during: (usize, &'static str, Piece),
    },
    /// Starts the primary on a copy of its disks from before this PUT.
    StartOnOldDisks((usize, &'static str, Piece)),
    Cut(Link),
    /// Lets the jobs work between two other steps.
    PassSecond,
    PassSeconds,
    PassDays,
    Settle,
}

impl Write {
    /// Returns the key of a write that adds one version or delete marker, with one event.
    pub const fn only_key(self) -> Option<&'static str> {
        match self {
            Self::Put(key, _)
            | Self::PutCold(key, _)
            | Self::Upload(key, _)
            | Self::Copy { to: key, .. }
            | Self::CopyParts { to: key, .. }
            | Self::Delete(key) => Some(key),
            _ => None,
        }
    }
}

impl Step {
    /// Returns whether the step can fail on full disks in another way than with the status 507.
    pub const fn needs_space(&self) -> bool {
        use Step as S;
        match self {
            S::Write(_, sender, _) => matches!(sender, Sender::Console),
            S::DeleteVersion(_)
            | S::DeleteBucket(_)
            | S::EmptyTrash(_)
            | S::ContinueUpload(..)
            | S::Save(..) => false,
            S::ChangeUser(..)
            | S::SetMember(..)
            | S::CreateLink(..)
            | S::RevokeLink(_)
            | S::Configure(..) => false,
            S::Restart { .. } | S::Kill { .. } | S::Cut(_) | S::DamageFile { .. } | S::FillVolumes { .. } => {
                false
            }
            S::PauseJob(_) | S::StartJob(_) | S::Pack | S::PassSecond | S::PassSeconds => false,
            _ => true,
        }
    }

    /// Returns whether the step can take access away, which must work on full disks.
    pub const fn may_revoke(&self) -> bool {
        matches!(
            self,
            Self::ChangeUser(_, UserChange::ToggleKey | UserChange::DeleteKey | UserChange::Toggle(_))
                | Self::SetMember(_, _, Access::None)
                | Self::RevokeLink(_)
        )
    }

    /// Returns the name of the kind of step.
    pub fn name(&self) -> String {
        let text = match self {
            Self::Write(_, _, write) => format!("{write:?}"),
            step => format!("{step:?}"),
        };
        text.chars().take_while(char::is_ascii_alphabetic).collect()
    }
}

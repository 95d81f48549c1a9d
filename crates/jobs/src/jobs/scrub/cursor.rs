//! Saved position of a scrub: the result of the last pass, and the state of the current one.
//!
//! ```text
//!   1 | last: 0, or 1 and summary | pass: 0, or 1 and summary, number of lanes (2), lanes
//!   summary: began, ended, files, bytes, bad, unread (8 bytes each, big-endian)
//!   lane: volume (16), directory (2), 0 or 1 and the last verified file (16)
//! ```

use std::collections::VecDeque;

use super::Pass;
use super::VolumeProgress;
use crate::base::BlobId;
use crate::base::Timestamp;
use crate::base::VolumeId;
use crate::store::ScrubSummary;

/// Version of the format. A cursor of another version starts a new pass.
const FORMAT: u8 = 1;

type SavedState = (Option<ScrubSummary>, Option<Pass>);

pub(super) fn encode(last: Option<&ScrubSummary>, pass: Option<&Pass>) -> Vec<u8> {
    let mut bytes = vec![FORMAT];
    bytes.push(u8::from(last.is_some()));
    if let Some(last) = last {
        put_summary(last, &mut bytes);
    }
    bytes.push(u8::from(pass.is_some()));
    if let Some(pass) = pass {
        put_summary(&pass.summary, &mut bytes);
        bytes.extend((pass.lanes.len() as u16).to_be_bytes());
        for lane in &pass.lanes {
            bytes.extend(lane.volume.as_bytes());
            bytes.extend(lane.shard.to_be_bytes());
            bytes.push(u8::from(lane.after.is_some()));
            bytes.extend(lane.after.iter().flat_map(|after| *after.as_bytes()));
        }
    }
    bytes
}

/// Returns `None` if the bytes have another format.
pub(super) fn decode(bytes: &[u8]) -> Option<SavedState> {
    let mut rest = bytes;
    if take::<1>(&mut rest)? != [FORMAT] {
        return None;
    }
    let last = match take(&mut rest)? {
        [0] => None,
        _ => Some(take_summary(&mut rest)?),
    };
    let pass = match take(&mut rest)? {
        [0] => None,
        _ => {
            let summary = take_summary(&mut rest)?;
            let count = u16::from_be_bytes(take(&mut rest)?);
            let lanes = (0..count).map(|_| take_lane(&mut rest)).collect::<Option<Vec<VolumeProgress>>>()?;
            Some(Pass { summary, lanes, replicas: None, is_begun: false })
        }
    };
    Some((last, pass))
}

fn put_summary(summary: &ScrubSummary, bytes: &mut Vec<u8>) {
    let ScrubSummary { began, ended, files, bytes: read, bad, unread } = *summary;
    for number in [began.as_millis(), ended.as_millis(), files, read, bad, unread] {
        bytes.extend(number.to_be_bytes());
    }
}

fn take_summary(rest: &mut &[u8]) -> Option<ScrubSummary> {
    let mut number = || Some(u64::from_be_bytes(take(rest)?));
    Some(ScrubSummary {
        began: Timestamp::from_millis(number()?),
        ended: Timestamp::from_millis(number()?),
        files: number()?,
        bytes: number()?,
        bad: number()?,
        unread: number()?,
    })
}

fn take_lane(rest: &mut &[u8]) -> Option<VolumeProgress> {
    let volume = VolumeId::from_bytes(take(rest)?);
    let shard = u16::from_be_bytes(take(rest)?);
    let after = match take(rest)? {
        [0] => None,
        _ => Some(BlobId::from_bytes(take(rest)?)),
    };
    Some(VolumeProgress { volume, shard, after, waiting: VecDeque::new(), is_listed: false })
}

fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    let (taken, left) = rest.split_first_chunk::<N>()?;
    *rest = left;
    Some(*taken)
}

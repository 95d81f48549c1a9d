//! The frame table of a compressed part file. It is the beginning of the owner section, so everything that copies part
//! files keeps it.
//!
//! ```text
//!   mark (1) | length of the content (8) | stored length of each frame (4 each) | owner
//! ```

use std::ops::Range;

/// Bytes of content in each frame but the last.
pub const FRAME_BYTES: usize = 256 << 10;

/// First byte of an owner section with a frame table. No record of an owner has this format number.
pub(super) const FRAMES_MARK: u8 = 0x80;

/// Length of mark and content length.
const HEAD_BYTES: usize = 1 + 8;

/// Positions of the frames of a compressed payload.
pub struct Frames {
    content_length: u64,
    /// End of each frame in the payload.
    ends: Vec<u64>,
}

/// One frame. If both ranges have the same length, it is stored without compression.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Frame {
    pub content: Range<u64>,
    pub stored: Range<u64>,
}

/// Returns the owner section of a compressed part file.
pub fn frames_section(content_length: u64, stored_lengths: &[u32], owner: &[u8]) -> Vec<u8> {
    let mut section = Vec::with_capacity(HEAD_BYTES + 4 * stored_lengths.len() + owner.len());
    section.push(FRAMES_MARK);
    section.extend(content_length.to_le_bytes());
    section.extend(stored_lengths.iter().flat_map(|length| length.to_le_bytes()));
    section.extend_from_slice(owner);
    section
}

impl Frames {
    /// Decodes an owner section. Returns `None` unless its frames are exactly the payload, and each has at least one byte and
    /// no more than its content.
    pub(super) fn decode(section: &[u8], payload_length: u64) -> Option<Self> {
        let (length, rest) = section.strip_prefix(&[FRAMES_MARK])?.split_first_chunk()?;
        let content_length = u64::from_le_bytes(*length);
        let count = usize::try_from(content_length.div_ceil(FRAME_BYTES as u64)).ok()?;
        let lengths = rest.as_chunks().0.get(..count)?;
        let (mut ends, mut end) = (Vec::with_capacity(count), 0);
        for (start, length) in (0..content_length).step_by(FRAME_BYTES).zip(lengths) {
            let stored = u64::from(u32::from_le_bytes(*length));
            if stored == 0 || stored > (content_length - start).min(FRAME_BYTES as u64) {
                return None;
            }
            end += stored;
            ends.push(end);
        }
        (end == payload_length).then_some(Self { content_length, ends })
    }

    /// Returns the length of the table in the owner section.
    pub(super) const fn table_bytes(&self) -> usize {
        HEAD_BYTES + 4 * self.ends.len()
    }

    /// Returns the length of the content that the client sent.
    pub const fn content_length(&self) -> u64 {
        self.content_length
    }

    /// Returns the frame with a byte of the content, or `None` after the end.
    pub fn frame_at(&self, content_offset: u64) -> Option<Frame> {
        let number = (content_offset / FRAME_BYTES as u64) as usize;
        let end = *self.ends.get(number).filter(|_| content_offset < self.content_length)?;
        let (start, from) =
            (number.checked_sub(1).map_or(0, |before| self.ends[before]), number * FRAME_BYTES);
        let content = from as u64..self.content_length.min((from + FRAME_BYTES) as u64);
        Some(Frame { content, stored: start..end })
    }

    /// Returns the payload of all frames with bytes of a range. `None` if the range is empty or outside the content.
    pub fn stored_range(&self, content: &Range<u64>) -> Option<Range<u64>> {
        let last = content.end.checked_sub(1).filter(|last| *last >= content.start)?;
        Some(self.frame_at(content.start)?.stored.start..self.frame_at(last)?.stored.end)
    }
}

#[cfg(test)]
#[path = "frames_tests.rs"]
mod tests;

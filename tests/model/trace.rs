//! Generates the steps of a run from its seed.

use crate::rig::Random;
use crate::rig::SHARDS_FROM;
use crate::rig::Storage;
use crate::rig::client::BUCKETS;
use crate::rig::client::Content;
use crate::rig::client::KEYS;
use crate::rig::client::ObjectIndex;
use crate::rig::client::Request;
use crate::rig::model::Condition;
use crate::rig::model::Query;
use crate::rig::world::Shape;
use crate::rig::world::Step;

const SMALL: [usize; 6] = [0, 1, 100, 700, 1500, 4096];
/// Lengths just above the inline limit, around one block, and of several buffers.
const LARGE: [usize; 8] = [4097, 5000, 6000, 9000, 20_000, 65_536, 65_537, 131_073];
const HUGE: [usize; 2] = [524_288, 600_000];
/// Lengths around the limit for shards, and for three and four data shards.
const CODED: [usize; 6] = [SHARDS_FROM - 1, SHARDS_FROM, SHARDS_FROM + 1, 600_000, 800_000, 1_100_000];

/// Returns the steps of a run. Three of four runs with several volumes have faults. In the others, all copies
/// must exist at any time.
pub fn steps(seed: u64, count: usize, shape: Shape) -> Vec<Step> {
    let mut random = Random(seed.wrapping_mul(0x9E37_79B9_7F4A_7C15) | 1);
    let faults = shape.volumes > 1 && random.below(4) > 0;
    let mut steps: Vec<Step> = (1..count).map(|_| step(&mut random, faults)).collect();
    if shape.storage.parity > 0 || shape.storage.compresses {
        steps.iter_mut().for_each(|step| adapt(step, &mut random, shape.storage, faults));
    }
    if shape.storage.has_trash {
        steps.iter_mut().for_each(|step| add_restores(step, &mut random));
    }
    // Waiting for a hung volume takes seconds. Therefore few runs have a hung volume, and only once.
    let hangs = if shape.storage.parity > 0 { seed % 4 == 1 } else { seed % 8 == 7 };
    if shape.volumes > 1 && hangs && !steps.is_empty() {
        let at = random.below(steps.len() as u64) as usize;
        // A volume hangs only while no other one has a fault.
        steps.splice(at..=at, [Step::Settle, Step::Hang(random.below(16) as usize)]);
    }
    steps.push(Step::Settle);
    steps
}

/// Adapts a step to shards and compression: they need longer bodies, and they add recodings and packs.
fn adapt(step: &mut Step, random: &mut Random, storage: Storage, faults: bool) {
    match step {
        Step::Request(Request::List(..)) => match random.below(32) {
            0..2 => *step = Step::Recode,
            2 => *step = Step::Settle,
            // Three copies and a parity of 2 need the same number of copies for short blobs.
            3 if storage.parity == 2 => {
                *step = Step::Configure(Storage { parity: random.one_of(&[0, 2, 2]), ..storage });
            }
            // A run is shorter, and each blob can lose more files.
            4..8 if faults => *step = Step::Rot(random.next()),
            8 if faults => *step = Step::Lose(random.below(16) as usize),
            9..12 if storage.parity > 0 => *step = Step::Pack,
            12..16 if storage.parity > 0 => {
                let put = |key: usize| Request::Put((0, key), (key as u64, LARGE[key]), Condition::Always);
                *step = Step::Together((0..4).map(put).collect());
            }
            _ => {}
        },
        Step::Request(request) => lengthen(request, random),
        Step::CutWithin(at, request, _) => {
            *at += random.below(15) as usize;
            lengthen(request, random);
        }
        _ => {}
    }
}

/// Adapts a step to the trash. Faults that destroy files become restores, because they spare only the blobs of objects.
fn add_restores(step: &mut Step, random: &mut Random) {
    let is_free =
        matches!(step, Step::Request(Request::List(..) | Request::Get(..)) | Step::Lose(_) | Step::Rot(_));
    let bucket = random.below(2) as usize;
    *step = match random.below(16) {
        _ if !is_free => return,
        0..3 => Step::Remember,
        3..6 => {
            let cut = (random.below(3) == 0).then(|| (random.below(40) as usize, random.next()));
            Step::Restore(bucket, random.below(6) as usize, cut)
        }
        // The second bucket is often empty, so that it can be deleted.
        6..14 => Step::Request(Request::Delete((1, random.below(KEYS.len() as u64) as usize))),
        _ => Step::Request(Request::DeleteBucket(1)),
    };
}

fn lengthen(request: &mut Request, random: &mut Random) {
    match request {
        Request::Put(_, (_, length), _) | Request::Part(_, _, (_, length))
            if *length >= LARGE[0] && random.below(3) > 0 =>
        {
            *length = random.one_of(&CODED);
        }
        Request::Get(_, from, _) => *from *= 7,
        _ => {}
    }
}

fn step(random: &mut Random, faults: bool) -> Step {
    let step = match random.below(10_000) {
        0..300 => Step::Reclaim,
        300..320 => Step::Sweep,
        320..330 => Step::Repair,
        330..345 => Step::Restart(random.below(8) == 0),
        345..360 => Step::Cut(random.next()),
        360..375 => Step::Settle,
        375..435 => Step::CutWithin(random.below(30) as usize + 1, write_request(random), random.next()),
        435..465 => Step::Break(random.below(16) as usize),
        465..475 => Step::Lose(random.below(16) as usize),
        475..535 => Step::Rot(random.next()),
        535..600 => Step::Mend,
        600..606 => Step::LoseMeta(random.below(3) as usize),
        _ => Step::Request(request(random)),
    };
    let is_fault = matches!(step, Step::CutWithin(..) | Step::Break(_) | Step::Lose(_) | Step::Rot(_));
    if is_fault && !faults { Step::Request(request(random)) } else { step }
}

fn object_index(random: &mut Random) -> ObjectIndex {
    // Most requests use the same bucket, so that they influence each other.
    let bucket = if random.below(4) == 0 { random.below(BUCKETS.len() as u64) } else { 0 };
    (bucket as usize, random.below(KEYS.len() as u64) as usize)
}

fn content(random: &mut Random, large_of_16: u64) -> Content {
    let length = match random.below(16) {
        chance if chance >= large_of_16 => random.one_of(&SMALL),
        0 if random.below(8) == 0 => random.one_of(&HUGE),
        _ => random.one_of(&LARGE),
    };
    (random.next(), length)
}

/// Returns a request that usually writes files.
fn write_request(random: &mut Random) -> Request {
    match random.below(8) {
        0..5 => Request::Put(object_index(random), content(random, 16), Condition::Always),
        5..7 => Request::Part(random.below(3) as usize, random.below(4) as u16 + 1, content(random, 16)),
        _ => Request::Get(object_index(random), 0, u64::MAX / 2),
    }
}

fn request(random: &mut Random) -> Request {
    let upload = random.below(4) as usize;
    match random.below(1000) {
        0..300 => {
            let always = Condition::Always;
            let conditions =
                [always, always, always, Condition::IfAbsent, Condition::IfMatch, Condition::IfOther];
            Request::Put(object_index(random), content(random, 3), random.one_of(&conditions))
        }
        300..400 => Request::Delete(object_index(random)),
        400..500 => Request::Copy(object_index(random), object_index(random)),
        500..600 => Request::Get(object_index(random), 0, u64::MAX / 2),
        600..700 => Request::Get(object_index(random), random.below(150_000), random.below(150_000)),
        700..780 => Request::List(random.below(2) as usize, query(random)),
        780..790 => Request::Uploads(random.below(2) as usize),
        790..830 => Request::Begin(object_index(random)),
        830..920 => Request::Part(upload, random.below(4) as u16 * 2000 + 1, content(random, 8)),
        920..955 => Request::Complete(upload),
        955..970 => Request::Abort(upload),
        970..985 => Request::CreateBucket(random.below(2) as usize),
        _ => Request::DeleteBucket(random.below(2) as usize),
    }
}

fn query(random: &mut Random) -> Query {
    let key = KEYS[random.below(KEYS.len() as u64) as usize];
    Query {
        prefix: random.one_of(&["", "", "a", "a/", "ü"]).to_owned(),
        delimiter: random.one_of(&[None, Some("/"), Some("b")]).map(str::to_owned),
        after: random.one_of(&[None, Some(key)]).map(str::to_owned),
        limit: random.one_of(&[1, 2, 1000]),
    }
}

//! conformance/events tests quotas, leaders and logins with real brokers.

use super::*;

/// The values are those of `Utils.murmur2` in Kafka's Java client.
#[test]
fn the_java_hash_is_that_of_kafka() {
    for (key, hash) in [
        ("21", -973_932_308_i32),
        ("abc", 479_470_107),
        ("foobar", -790_332_482),
        ("a-little-bit-long-string", -985_981_536),
    ] {
        assert_eq!(java_hash(key.as_bytes()), hash.cast_unsigned() & 0x7fff_ffff, "{key}");
    }
}

use super::*;

#[test]
fn each_file_has_exactly_one_name() {
    let blob = BlobId::from_bytes([0xab; 16]);
    let shard = PartName::of_shard(blob, ErasureCode { data: 8, parity: 4, cell_blocks: 7 }, 11);
    assert_eq!(shard.to_string(), format!("{blob}.8-4-7.11"));
    for name in [shard, blob.into()] {
        assert_eq!(PartName::parse(&name.to_string()), Some(name));
    }
    for suffix in
        [".", ".4-2-8.6", ".4-2-8.05", ".4-2-8.+5", ".1-2-8.0", ".4-5-8.0", ".4-2-9.0", ".4-2-8.", "é"]
    {
        assert_eq!(PartName::parse(&format!("{blob}{suffix}")), None, "{suffix}");
    }
    assert_eq!(PartName::parse(&blob.to_string().to_uppercase()), None);
}

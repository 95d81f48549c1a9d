use super::*;
use holdall_engines::meta;

#[test]
fn only_damaged_metadata_leads_to_the_manual_of_recovery() {
    for (error, is_damage) in
        [(meta::Error::corrupt("a table", "bad checksum"), true), (meta::Error::trial(), false)]
    {
        for error in
            [Error::Metadata(error.clone()), Error::Store(holdall_store::store::Error::Metadata(error))]
        {
            assert_eq!(error.with_remedy(&[]).to_string().contains("docs/guides/recovery.md"), is_damage);
        }
    }
}

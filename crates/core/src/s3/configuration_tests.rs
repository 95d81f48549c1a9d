use super::*;

const INVENTORY_DESTINATION: &str = "<Destination><S3BucketDestination><Bucket>arn:aws:s3:::lists</Bucket>\
    <Format>CSV</Format></S3BucketDestination></Destination>";

#[test]
fn every_kind_of_configuration_is_parsed() {
    let inventory = format!(
        "{INVENTORY_DESTINATION}<IsEnabled>true</IsEnabled><Id>i</Id><IncludedObjectVersions>All</IncludedObjectVersions>\
         <OptionalFields><Field>Size</Field></OptionalFields><Schedule><Frequency>Daily</Frequency></Schedule>"
    );
    let tag = "<Tag><Key>k</Key><Value>v</Value></Tag>";
    for (kind, inside, is_valid) in [
        (Kind::Metrics, "<Id>i</Id>".to_owned(), true),
        (Kind::Metrics, format!("<Id>i</Id><Filter><And><Prefix>p</Prefix>{tag}{tag}</And></Filter>"), true),
        (Kind::Metrics, format!("<Id>i</Id><Filter><Prefix>p</Prefix>{tag}</Filter>"), false),
        (Kind::Analytics, "<Id>i</Id><StorageClassAnalysis/>".to_owned(), true),
        (Kind::Analytics, "<Id>i</Id>".to_owned(), false),
        (
            Kind::IntelligentTiering,
            "<Id>i</Id><Status>Enabled</Status><Tiering><Days>90</Days><AccessTier>ARCHIVE_ACCESS</AccessTier></Tiering>"
                .to_owned(),
            true,
        ),
        (Kind::IntelligentTiering, "<Id>i</Id><Status>Enabled</Status>".to_owned(), false),
        (Kind::Inventory, inventory.clone(), true),
        (Kind::Inventory, inventory.replace("Size", "Weight"), false),
        (Kind::Inventory, inventory.replace("Daily", "Hourly"), false),
        (Kind::Inventory, inventory.replace("CSV", "TSV"), false),
    ] {
        let document = format!("<{0}>{inside}</{0}>", kind.element());
        let read = kind.read(document.as_bytes());
        assert_eq!(read.is_ok(), is_valid, "{document}");
        assert!(read.is_err() || read.is_ok_and(|read| read.text_of("Id") == Some("i")));
    }
}

#[test]
fn an_element_with_two_values_must_have_one_of_them() {
    let payer = |word| {
        request_payment(
            format!("<RequestPaymentConfiguration><Payer>{word}</Payer></RequestPaymentConfiguration>")
                .as_bytes(),
        )
    };
    assert_eq!(
        (payer("BucketOwner"), payer("Requester"), payer("Nobody")),
        (Ok(false), Ok(true), Err(Malformed))
    );
    let status = |word| {
        acceleration(
            format!("<AccelerateConfiguration><Status>{word}</Status></AccelerateConfiguration>").as_bytes(),
        )
    };
    assert_eq!(
        (status("Suspended"), status("Enabled"), status("enabled")),
        (Ok(false), Ok(true), Err(Malformed))
    );
}

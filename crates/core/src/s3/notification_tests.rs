use super::*;

const ARN: &str = "arn:aws:sqs:us-east-1:123456789012:events";

fn queue(inside: &str) -> String {
    format!("<QueueConfiguration><Queue>{ARN}</Queue>{inside}</QueueConfiguration>")
}

fn filter(rules: &[(&str, &str)]) -> String {
    let rule = |(name, value): &(&str, &str)| {
        format!("<FilterRule><Name>{name}</Name><Value>{value}</Value></FilterRule>")
    };
    format!("<Filter><S3Key>{}</S3Key></Filter>", rules.iter().map(rule).collect::<String>())
}

fn configured(inside: &str) -> Result<Notifications, InvalidNotifications> {
    read(format!("<NotificationConfiguration>{inside}</NotificationConfiguration>").as_bytes())
}

const PUT: &str = "<Event>s3:ObjectCreated:Put</Event>";
const CREATED: &str = "<Event>s3:ObjectCreated:*</Event>";

#[test]
fn a_rule_has_events_a_filter_and_a_destination() {
    let filter = filter(&[("Prefix", "in/"), ("suffix", ".jpg")]);
    let read =
        configured(&(queue(&format!("<Id>one</Id>{PUT}{filter}")) + "<EventBridgeConfiguration/>")).unwrap();
    let rule = NotificationRule {
        id: "one".to_owned(),
        receiver: DestinationType::Queue,
        arn: ARN.to_owned(),
        events: vec!["s3:ObjectCreated:Put".to_owned()],
        prefix: Some("in/".to_owned()),
        suffix: Some(".jpg".to_owned()),
    };
    assert_eq!(read, Notifications { rules: vec![rule], event_bus: true });
    assert_eq!(configured(""), Ok(Notifications::default()));
}

#[test]
fn errors_name_the_invalid_element() {
    use InvalidNotifications as I;
    let malformed = I::Document(Malformed);
    let prefixes = filter(&[("prefix", "a"), ("Prefix", "b")]);
    for (inside, expected) in [
        (queue(""), malformed.clone()),
        ("<Unknown/>".to_owned(), malformed),
        (queue("<Event>s3:Nothing</Event>"), I::Event("s3:Nothing".to_owned())),
        (queue(PUT).replace(ARN, "events"), I::Arn(DestinationType::Queue, "events".to_owned())),
        (queue(&format!("{PUT}{}", filter(&[("size", "1")]))), I::FilterName("size".to_owned())),
        (queue(&format!("{PUT}{prefixes}")), I::FilterTwice("prefix")),
        (queue(PUT) + &queue(CREATED), I::Overlap),
        (
            queue(&format!("<Id>a</Id>{PUT}")) + &queue("<Id>a</Id><Event>s3:ObjectAcl:Put</Event>"),
            I::SameId("a".to_owned()),
        ),
    ] {
        assert_eq!(configured(&inside), Err(expected), "{inside}");
    }
}

#[test]
fn rules_for_the_same_event_must_match_different_keys() {
    let with = |event: &str, rules: &[(&str, &str)]| queue(&format!("{event}{}", filter(rules)));
    for (one, other, overlap) in [
        (&[("prefix", "a/")], &[("prefix", "b/")], false),
        (&[("prefix", "a/")], &[("prefix", "a/b")], true),
        (&[("prefix", "a/")], &[("suffix", ".jpg")], true),
        (&[("suffix", ".png")], &[("suffix", ".jpg")], false),
    ] {
        let read = configured(&(with(PUT, one) + &with(CREATED, other)));
        assert_eq!(read == Err(InvalidNotifications::Overlap), overlap, "{one:?} {other:?}");
    }
}

use super::*;

/// Returns targets, warnings and problems.
fn outcome(variables: &[(&str, &str)]) -> (Vec<EventTarget>, Vec<String>, Vec<String>) {
    let environment: Vec<(String, String)> =
        variables.iter().map(|(name, text)| (format!("{PREFIX}{name}"), (*text).to_owned())).collect();
    let (mut warnings, mut problems) = (Vec::new(), Vec::new());
    let (targets, left_out) = read(&environment, &mut warnings, &mut problems);
    (targets, [warnings, left_out].concat(), problems)
}

fn targets(variables: &[(&str, &str)]) -> (Vec<EventTarget>, Vec<String>) {
    let (targets, warnings, problems) = outcome(variables);
    assert!(problems.is_empty() && targets.iter().all(|target| target.check().is_ok()), "{problems:?}");
    (targets, warnings)
}

/// Returns the variables of a target `A` of each kind, with more or other ones.
fn with<'a>(more: &[(&'a str, &'a str)]) -> Vec<(&'a str, &'a str)> {
    let mut variables = BTreeMap::from([
        ("WEBHOOK_ENABLE_A", "on"),
        ("WEBHOOK_ENDPOINT_A", "http://h"),
        ("KAFKA_ENABLE_A", "on"),
        ("KAFKA_BROKERS_A", "h:1"),
        ("KAFKA_TOPIC_A", "t"),
        ("AMQP_ENABLE_A", "on"),
        ("AMQP_URL_A", "amqp://h"),
        ("AMQP_ROUTING_KEY_A", "queue"),
        ("NATS_ENABLE_A", "on"),
        ("NATS_ADDRESS_A", "h:1"),
        ("NATS_SUBJECT_A", "s"),
        ("MQTT_ENABLE_A", "on"),
        ("MQTT_BROKER_A", "tcp://h:1"),
        ("MQTT_TOPIC_A", "t"),
    ]);
    variables.extend(more.iter().copied());
    variables.into_iter().collect()
}

#[test]
fn the_variables_of_minio_define_targets() {
    for (variables, arn, hosts, path) in [
        (
            &[
                ("WEBHOOK_ENABLE_A", "on"),
                ("WEBHOOK_ENDPOINT_A", "http://h:8/x/y"),
                ("WEBHOOK_AUTH_TOKEN_A", "t k"),
            ][..],
            "arn:minio:sqs::A:webhook",
            "h:8",
            "x/y",
        ),
        (&[("WEBHOOK_ENABLE", "on"), ("WEBHOOK_ENDPOINT", "http://h")], "arn:minio:sqs::_:webhook", "h", ""),
        (
            &[
                ("KAFKA_ENABLE_K", "on"),
                ("KAFKA_BROKERS_K", "a:1,b:2"),
                ("KAFKA_TOPIC_K", "t"),
                ("KAFKA_TLS_K", "on"),
            ],
            "arn:minio:sqs::K:kafka",
            "a:1,b:2",
            "t",
        ),
        (
            &[("AMQP_ENABLE_Q", "on"), ("AMQP_URL_Q", "amqp://u:p@r:5672"), ("AMQP_EXCHANGE_Q", "e")],
            "arn:minio:sqs::Q:amqp",
            "r:5672",
            "e",
        ),
        (
            &[("NATS_ENABLE_N", "on"), ("NATS_ADDRESS_N", "n:4222"), ("NATS_SUBJECT_N", "s.t")],
            "arn:minio:sqs::N:nats",
            "n:4222",
            "s.t",
        ),
        (
            &[("MQTT_ENABLE_M", "on"), ("MQTT_BROKER_M", "tcp://m:1883"), ("MQTT_TOPIC_M", "a/b")],
            "arn:minio:sqs::M:mqtt",
            "m:1883",
            "a/b",
        ),
    ] {
        let (found, warnings) = targets(variables);
        assert!(warnings.is_empty() && found.len() == 1, "{warnings:?}");
        let target = &found[0];
        assert_eq!(
            (target.arn().as_str(), target.hosts.join(",").as_str(), target.path.as_str()),
            (arn, hosts, path)
        );
    }
}

#[test]
fn other_targets_are_named_in_a_warning() {
    for variables in [
        &[("MYSQL_ENABLE_X", "on")][..],
        &[("REDIS_ENABLE_X", "on")],
        &[("KAFKA_ENABLE_X", "on"), ("KAFKA_BROKERS_X", "a:1")],
    ] {
        let (found, warnings) = targets(variables);
        assert!(
            found.is_empty() && warnings.len() == 1 && warnings[0].contains("_ENABLE_X is ignored"),
            "{warnings:?}"
        );
    }
    assert_eq!(targets(&[("WEBHOOK_ENABLE_A", "off"), ("WEBHOOK_ENDPOINT_A", "http://h")]), (vec![], vec![]));
}

#[test]
fn every_way_to_ask_for_tls_gives_tls() {
    for variable in [
        ("MQTT_BROKER_A", "tcps://h:1"),
        ("MQTT_BROKER_A", "SSL://h:1"),
        ("MQTT_BROKER_A", "tls://h:1"),
        ("NATS_ADDRESS_A", "tls://h:1, tls://i:1"),
        ("NATS_CERT_AUTHORITY_A", "/ca.pem"),
        ("NATS_CLIENT_CERT_A", "/client.pem"),
        ("NATS_TLS_HANDSHAKE_FIRST_A", "on"),
        ("KAFKA_TLS_A", "True"),
        ("AMQP_URL_A", "amqps://h"),
    ] {
        let (found, _) = targets(&with(&[variable]));
        let secure: Vec<String> = found
            .iter()
            .filter(|target| target.uses_tls)
            .map(|target| target.kind.name().to_uppercase())
            .collect();
        assert!(secure.len() == 1 && variable.0.starts_with(&secure[0]), "{variable:?}: {secure:?}");
    }
}

#[test]
fn a_target_has_its_own_certificates() {
    let files =
        [("NATS_CERT_AUTHORITY_A", "ca"), ("NATS_CLIENT_CERT_A", "/a b#key=c"), ("NATS_CLIENT_KEY_A", "key")];
    let (found, _) = targets(&with(&files));
    let own: Vec<_> = found.iter().filter(|target| target.tls_files != [None, None, None]).collect();
    assert_eq!((own.len(), own[0].switch("jetstream")), (1, Some(false)));
    assert_eq!(own[0].tls_files, ["ca", "/a b#key=c", "key"].map(|name| Some(name.into())));
}

#[test]
fn what_is_not_understood_is_an_error_that_names_the_variable() {
    for more in [
        &[("MQTT_BROKER_A", "wss://h:1")][..],
        &[("MQTT_BROKER_A", "ws://h:1")],
        &[("MQTT_BROKER_A", "tcp://h:1/path")],
        &[("NATS_ADDRESS_A", "wss://h:1")],
        &[("KAFKA_BROKERS_A", "SSL://h:1")],
        &[("AMQP_URL_A", "http://h")],
        &[("AMQP_URL_A", "amqps://me:secret@h/?cacertfile=x")],
        &[("WEBHOOK_ENDPOINT_A", "kafka://h/t")],
        &[("KAFKA_TLS_A", "required")],
        &[("KAFKA_ENABLE_A", "sure")],
        &[("KAFKA_SASL_MECHANISM_A", "gssapi"), ("KAFKA_SASL_A", "on")],
        &[("KAFKA_TLS_SKIP_VERIFY_A", "on"), ("KAFKA_TLS_A", "on")],
        &[("KAFKA_CLIENT_TLS_CERT_A", "/client.pem")],
        &[("WEBHOOK_CLIENT_KEY_A", "/key.pem")],
        &[("NATS_NKEY_SEED_A", "secret")],
        &[("NATS_USER_CREDENTIALS_A", "/user.creds")],
        &[("NATS_STREAMING_A", "on")],
        &[("KAFKA_TLS_VERSION_A", "1.3")],
        &[("MQTT_RETAIN", "on")],
        &[("PULSAR_ENABLE", "on")],
    ] {
        let (.., problems) = outcome(&with(more));
        let name = format!("{PREFIX}{}", more[0].0);
        assert!(problems.len() == 1 && problems[0].starts_with(&name), "{name}: {problems:?}");
        assert!(!problems[0].contains("secret"), "{problems:?}");
    }
}

#[test]
fn variables_without_a_meaning_here_change_nothing() {
    let more = [
        ("WEBHOOK_QUEUE_DIR_A", "/events"),
        ("WEBHOOK_QUEUE_LIMIT_A", "10"),
        ("WEBHOOK_CLIENT_CERT_A", ""),
        ("MQTT_COMMENT_A", "text"),
        ("MQTT_QOS_A", "0"),
        ("KAFKA_TLS_CLIENT_AUTH_A", "0"),
        ("KAFKA_TLS_SKIP_VERIFY_A", "on"),
        ("AMQP_EXCHANGE_TYPE_A", "direct"),
        ("NATS_STREAMING_A", "off"),
        ("MYSQL_TABLE_A", "events"),
        // Kubernetes sets these for services with such names.
        ("SERVICE_HOST", "192.0.2.1"),
        ("WEBHOOK_PORT_80_TCP", "tcp://192.0.2.1:80"),
    ];
    let plain = targets(&with(&[]));
    assert_eq!((plain.0.len(), plain.1.len()), (5, 0));
    assert_eq!(targets(&with(&more)), plain);
}

#[test]
fn a_port_that_a_person_has_set_is_named_in_a_warning() {
    let (_, warnings) = targets(&with(&[("KAFKA_PORT", "9092"), ("PORT", "80")]));
    assert!(warnings.len() == 2 && warnings.iter().all(|warning| warning.contains("_PORT ")), "{warnings:?}");
}

#[test]
fn a_variable_without_a_target_is_named_in_a_warning() {
    let (_, warnings) = targets(&with(&[("KAFKA_TLS_B", "on")]));
    assert!(warnings.len() == 1 && warnings[0].contains("KAFKA_TLS_B is ignored"), "{warnings:?}");
}

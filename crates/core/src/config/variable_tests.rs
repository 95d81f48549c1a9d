use super::*;
use crate::config::Error;
use crate::config::Loaded;
use crate::config::Origin;
use crate::config::Sources;
use crate::config::load;
use crate::sys::machine::Machine;

/// Beginnings of the variables of commands, tests and build scripts, without `HOLDALL_`.
const OTHER_MEANINGS: [&str; 11] = [
    "ADMIN_CA",
    "BACKUP_",
    "CACHE",
    "CLIENT_",
    "CONFIG",
    "DATABASE_PASSWORD",
    "ENDPOINT",
    "FAILPOINTS",
    "RECORD",
    "SOURCE",
    "TEST_",
];

fn loaded(variables: &[(&str, &str)]) -> Result<Loaded, Error> {
    let environment = variables.iter().map(|(name, text)| ((*name).to_owned(), (*text).to_owned())).collect();
    load(&Sources { environment, ..Sources::default() }, &Machine { cores: 4, memory_bytes: 16 << 30 })
}

fn from(name: &str) -> Origin {
    Origin::Variable(name.to_owned())
}

#[test]
fn every_setting_has_the_variable_of_its_key() {
    assert_eq!(variable_for_key("storage.engines.parts"), "HOLDALL_STORAGE_ENGINES_PARTS");
    for setting in SETTINGS {
        let (short, long) = (setting.variable, variable_for_key(setting.key));
        for text in [setting.default, "true", "1", "a,b"] {
            // Results are equal, except that each names the variable that was used.
            let outcome = |name: &str| match loaded(&[(name, text)]) {
                Ok(loaded) => Ok((loaded.origin(setting.key) == Some(&from(name)), loaded.config)),
                Err(error) => Err(error.to_string().replace(name, short)),
            };
            assert!(outcome(&long) == outcome(short), "{long}={text}");
        }
    }
}

#[test]
fn no_variable_has_two_meanings() {
    for setting in SETTINGS {
        for name in names(setting) {
            let owners = SETTINGS.iter().filter(|other| names(other).contains(&name));
            assert_eq!(owners.collect::<Vec<_>>(), [setting], "{name}");
            let is_other = |other: &&str| name.starts_with(&format!("HOLDALL_{other}"));
            assert!(!OTHER_MEANINGS.iter().any(is_other), "{name}");
        }
    }
}

/// Kubernetes describes each service of a namespace in variables that begin with the name of the service.
#[test]
fn variables_of_kubernetes_services_set_nothing_and_cause_no_warning() {
    let sections = SETTINGS.iter().filter_map(|setting| setting.key.rsplit_once('.'));
    let mut services: Vec<String> = sections.map(|(section, _)| variable_for_key(section)).collect();
    services.dedup();
    services.extend(["HOLDALL", "HOLDALL_ADMIN"].map(str::to_owned));
    for service in services {
        for end in ["SERVICE_HOST", "SERVICE_PORT", "SERVICE_PORT_S3", "PORT", "PORT_9000_TCP_ADDR"] {
            let name = format!("{service}_{end}");
            let loaded = loaded(&[(name.as_str(), "tcp://10.0.0.1:9000")]).unwrap();
            assert!(setting_of(&name).is_none() && loaded.notes.is_empty(), "{name}");
            assert!(loaded.warnings.is_empty(), "{:?}", loaded.warnings);
        }
    }
}

#[test]
fn the_short_variable_wins_with_a_warning_that_has_no_value() {
    let (short, long) = (("HOLDALL_SECRET_KEY", "first-secret"), ("HOLDALL_CREDENTIALS_SECRET_KEY", "bad"));
    for variables in [[short, long], [long, short]] {
        let both = loaded(&variables).unwrap();
        assert_eq!(both.config, loaded(&[short]).unwrap().config);
        assert_eq!(both.origin("credentials.secret_key"), Some(&from(short.0)));
        let warning = "HOLDALL_CREDENTIALS_SECRET_KEY is ignored, because HOLDALL_SECRET_KEY sets \
                       credentials.secret_key to a different value; remove one of them";
        assert_eq!(both.warnings, [warning]);
    }
}

#[test]
fn equal_and_empty_variables_are_no_conflict() {
    let (short, long) = ("HOLDALL_REGION", "HOLDALL_S3_REGION");
    for (texts, used) in
        [(["eu", "'eu'"], short), (["eu", ""], short), (["", "eu"], long), (["''", "eu"], long)]
    {
        let variables = [(short, texts[0]), (long, texts[1])];
        let loaded = loaded(&variables).unwrap();
        assert_eq!(loaded.origin("s3.region"), Some(&from(used)), "{texts:?}");
        assert!(loaded.warnings.is_empty(), "{:?}", loaded.warnings);
        let lookup = |name: &str| variables.iter().find(|one| one.0 == name).map(|one| one.1.to_owned());
        assert_eq!(setting_variable("s3.region", lookup), Some((used.to_owned(), "eu".to_owned())));
    }
}

#[test]
fn messages_name_the_variable_that_was_used() {
    let error = loaded(&[("HOLDALL_STORAGE_PARITY", "9")]).unwrap_err().to_string();
    assert!(error.starts_with("HOLDALL_STORAGE_PARITY: "), "{error}");
    let quoted = loaded(&[("HOLDALL_CREDENTIALS_SECRET_KEY", "'long-enough'")]).unwrap().warnings;
    assert!(quoted[0].starts_with("HOLDALL_CREDENTIALS_SECRET_KEY has quotation marks"), "{quoted:?}");
    let misspelled = loaded(&[("HOLDALL_STORAGE_PARTY", "1")]).unwrap().warnings;
    assert!(misspelled[0].ends_with("did you mean HOLDALL_STORAGE_PARITY?"), "{misspelled:?}");
    let events = loaded(&[("HOLDALL_EVENTS_TARGETS", "a=http://localhost/")]).unwrap().config.events;
    assert_eq!(events.targets[0].setting.as_deref(), Some("events.targets (HOLDALL_EVENTS_TARGETS)"));
}

#[test]
fn the_variable_of_a_key_overrides_that_of_minio() {
    let both = loaded(&[("MINIO_REGION", "minio"), ("HOLDALL_S3_REGION", "own")]).unwrap();
    assert_eq!(both.origin("s3.region"), Some(&from("HOLDALL_S3_REGION")));
}

#[test]
fn only_a_matching_pair_of_quotation_marks_is_removed() {
    for (text, expected) in [
        ("\"/data\"", "/data"),
        ("'/data'", "/data"),
        ("\"\"", ""),
        ("\"it's\"", "it's"),
        ("\"", "\""),
        ("\"/data", "\"/data"),
        ("\"/data'", "\"/data'"),
        ("\"a\",\"b\"", "\"a\",\"b\""),
        ("/data", "/data"),
    ] {
        assert_eq!(unquoted(text), expected, "{text}");
    }
}

#[test]
fn a_port_that_a_person_has_set_is_reported() {
    let reports = |name| {
        let loaded = loaded(&[(name, "587")]).unwrap();
        loaded.notes.len() + loaded.warnings.len()
    };
    assert_eq!(["HOLDALL_PORT", "HOLDALL_MAIL_PORT", "HOLDALL_PORT_S3", "MINIO_PORT"].map(reports), [1; 4]);
    assert_eq!(["HOLDALL_SERVICE_PORT", "HOLDALL_PORT_587_TCP_PORT"].map(reports), [0; 2]);
}

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

#[test]
fn the_state_directory_of_a_service_comes_before_those_of_the_user() {
    type Case = (&'static [(&'static str, &'static str)], &'static [&'static str]);
    let cases: [Case; 5] = [
        (&[], &[]),
        (&[("HOME", "/home/ada")], &["/home/ada/.local/state/holdall"]),
        (
            &[("HOME", "/home/ada"), ("XDG_STATE_HOME", "/state"), ("STATE_DIRECTORY", "/var/lib/holdall")],
            &["/var/lib/holdall", "/state/holdall", "/home/ada/.local/state/holdall"],
        ),
        (&[("STATE_DIRECTORY", "/var/lib/holdall:/var/lib/other")], &["/var/lib/holdall"]),
        // Relative paths would depend on the current directory.
        (&[("HOME", ""), ("XDG_STATE_HOME", "state"), ("STATE_DIRECTORY", "")], &[]),
    ];
    for (variables, expected) in cases {
        let variable = |name: &str| {
            variables.iter().find(|(known, _)| *known == name).map(|(_, text)| (*text).to_owned())
        };
        let expected: Vec<PathBuf> = expected.iter().map(PathBuf::from).collect();
        assert_eq!(default_state_directories(variable), expected, "{variables:?}");
    }
}

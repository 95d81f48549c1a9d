//! Known attacks on other object stores, and the tests that try them on this one. If such a test is deleted or ignored,
//! this test fails.

use std::collections::BTreeSet;
use std::fs;

/// Minimum number of tests in the table. Increase it when the table grows.
const TESTS_MIN: usize = 63;

/// An attack that exposed data or permissions on another server.
struct Attack {
    number: u8,
    description: &'static str,
    /// Files and names of the tests.
    tests: &'static [(&'static str, &'static [&'static str])],
    /// Parts of the attack that cannot be tested, with the reason.
    not_tested: &'static str,
}

const ATTACKS: [Attack; 25] = [
    Attack {
        number: 1,
        description: "uploads with an unsigned trailer are accepted with any signature",
        tests: &[
            ("tests/it/security/matrix.rs", &["every_operation_is_authenticated_with_all_signature_types"]),
            ("tests/it/security/chunks.rs", &["trailing_checksums_are_verified"]),
        ],
        not_tested: "",
    },
    Attack {
        number: 2,
        description: "some operations do not check all types of signatures",
        tests: &[
            (
                "tests/it/security/matrix.rs",
                &["every_operation_is_authenticated_with_all_signature_types", "every_operation_has_a_row"],
            ),
            (
                "tests/it/security/calls.rs",
                &["every_iam_action_is_authenticated_with_all_credentials", "every_call_has_a_row"],
            ),
            ("tests/it/security/forms.rs", &["a_form_has_the_permissions_of_its_signer"]),
        ],
        not_tested: "",
    },
    Attack {
        number: 3,
        description: "unsigned headers change the effect of a presigned request",
        tests: &[
            ("tests/it/security/signatures.rs", &["additional_headers_of_presigned_requests_must_be_signed"]),
            (
                "crates/front/src/gateway/signed_host_tests.rs",
                &["a_prefix_is_tried_only_if_it_cannot_move_a_signature_to_another_object"],
            ),
            (
                "crates/core/src/auth/refusal_tests.rs",
                &["a_request_without_a_declared_payload_has_an_unsigned_body_and_is_no_presigned_url"],
            ),
        ],
        not_tested: "",
    },
    Attack {
        number: 4,
        description: "a chunked body is written without permission",
        tests: &[("tests/it/security/attacks.rs", &["s04_every_body_framing_needs_write_permission"])],
        not_tested: "",
    },
    Attack {
        number: 5,
        description: "signatures of chunks, lengths and trailers are parsed but not verified",
        tests: &[(
            "tests/it/security/chunks.rs",
            &[
                "chunk_signatures_and_lengths_are_verified",
                "trailing_checksums_are_verified",
                "a_body_that_differs_from_its_signed_hash_is_not_stored",
            ],
        )],
        not_tested: "",
    },
    Attack {
        number: 6,
        description: "a limited key creates an unlimited key",
        tests: &[
            ("tests/it/identity/keys.rs", &["keys_created_by_a_service_account_have_the_same_limits"]),
            ("tests/it/identity/sessions.rs", &["temporary_credentials_cannot_create_other_credentials"]),
            ("crates/core/src/policy/decision_tests.rs", &["a_narrower_session_never_gains"]),
        ],
        not_tested: "",
    },
    Attack {
        number: 7,
        description: "nodes trust a publicly known secret",
        tests: &[],
        not_tested: "there is a single node, and no listener for other nodes",
    },
    Attack {
        number: 8,
        description: "all installations have the same credentials",
        tests: &[
            ("tests/it/security/signatures.rs", &["well_known_credentials_are_rejected"]),
            ("crates/core/src/auth/refusal_tests.rs", &["no_default_or_empty_credentials_are_known"]),
            (
                "src/server/credentials_tests.rs",
                &[
                    "the_first_start_makes_them_and_later_ones_read_them",
                    "no_two_deployments_have_the_same_ones",
                ],
            ),
        ],
        not_tested: "",
    },
    Attack {
        number: 9,
        description: "a route without authentication returns the root secret",
        tests: &[
            ("tests/it/security/signatures.rs", &["replies_contain_no_secret_key"]),
            (
                "crates/front/src/api/admin/tests/refusals.rs",
                &["nothing_but_the_open_pages_answers_without_a_signature"],
            ),
            ("tests/it/security/matrix.rs", &["every_operation_is_authenticated_with_all_signature_types"]),
        ],
        not_tested: "",
    },
    Attack {
        number: 10,
        description: "a copy reads objects without permission, or a version is read with the permission for objects",
        tests: &[
            ("tests/it/security/attacks.rs", &["s10_copy_sources_and_versions_need_their_own_permissions"]),
            (
                "crates/service/src/ops/authorization/required_permissions_tests.rs",
                &["a_copy_reads_its_source", "a_version_takes_an_action_of_its_own"],
            ),
        ],
        not_tested: "",
    },
    Attack {
        number: 11,
        description: "a key with dots gives access to another bucket",
        tests: &[(
            "tests/it/security/paths.rs",
            &[
                "keys_with_dots_stay_in_their_bucket",
                "copy_sources_with_dots_stay_in_their_bucket",
                "similar_keys_are_different_objects",
            ],
        )],
        not_tested: "",
    },
    Attack {
        number: 12,
        description: "an entry of an uploaded archive is extracted into another bucket",
        tests: &[],
        not_tested: "archives are stored, never extracted",
    },
    Attack {
        number: 13,
        description: "one spelling of a key is authorized, and another is read",
        tests: &[("tests/it/security/attacks.rs", &["s13_every_spelling_of_a_key_is_authorized"])],
        not_tested: "",
    },
    Attack {
        number: 14,
        description: "a header changes the source address of a request",
        tests: &[
            ("tests/it/security/attacks.rs", &["s14_headers_do_not_change_the_source_address"]),
            ("tests/it/security/limits.rs", &["only_trusted_proxies_can_set_the_client_address"]),
        ],
        not_tested: "",
    },
    Attack {
        number: 15,
        description: "a header sets a condition key; quantifiers of conditions are evaluated wrongly",
        tests: &[
            ("tests/it/security/attacks.rs", &["s15_requests_cannot_set_principal_condition_keys"]),
            (
                "crates/core/src/policy/condition/key_tests.rs",
                &["a_request_cannot_set_what_the_server_derives"],
            ),
            ("crates/core/src/policy/cases_tests.rs", &["decisions_are_those_of_aws"]),
        ],
        not_tested: "",
    },
    Attack {
        number: 16,
        description: "a form writes objects that its policy does not allow",
        tests: &[
            ("tests/it/security/forms.rs", &["s16_a_form_is_limited_by_its_policy"]),
            (
                "crates/core/src/auth/form_tests.rs",
                &["conditions_are_held_against_the_fields", "the_bucket_must_be_covered"],
            ),
            (
                "crates/front/src/api/s3/post_object/tests.rs",
                &["conditions_read_the_client_from_headers_and_the_object_from_fields"],
            ),
        ],
        not_tested: "",
    },
    Attack {
        number: 17,
        description: "tokens without a valid signature or without an expiry are accepted",
        tests: &[
            (
                "crates/core/src/auth/oidc_tests.rs",
                &[
                    "the_key_decides_on_the_algorithm",
                    "a_changed_token_is_refused",
                    "a_token_is_for_somebody_and_for_a_while",
                ],
            ),
            ("crates/core/src/auth/session_token_tests.rs", &["nobody_can_make_or_change_one"]),
            ("tests/it/identity/sessions.rs", &["a_session_token_is_valid_only_with_its_own_key"]),
            ("tests/it/identity/web_identity.rs", &["a_valid_token_gives_the_role_that_trusts_its_provider"]),
        ],
        not_tested: "",
    },
    Attack {
        number: 18,
        description: "headers of a client are used as internal metadata",
        tests: &[("tests/it/security/attacks.rs", &["s18_clients_cannot_set_internal_metadata"])],
        not_tested: "there is no replication",
    },
    Attack {
        number: 19,
        description: "an unreadable policy is ignored",
        tests: &[(
            "crates/service/src/ops/authorization/bucket_access_cache_tests.rs",
            &["a_policy_that_cannot_be_read_keeps_everybody_out"],
        )],
        not_tested: "",
    },
    Attack {
        number: 20,
        description: "anonymous clients learn which objects a private bucket contains",
        tests: &[
            ("tests/it/security/attacks.rs", &["s20_a_private_bucket_does_not_reveal_which_objects_exist"]),
            (
                "crates/front/src/api/tests/access.rs",
                &["a_public_policy_opens_a_bucket_unless_that_is_blocked", "public_lists_open_what_they_say"],
            ),
        ],
        not_tested: "",
    },
    Attack {
        number: 21,
        description: "malformed input ends the process",
        tests: &[(
            "tests/it/security/input.rs",
            &[
                "malformed_targets_are_client_errors",
                "malformed_documents_are_client_errors",
                "uploads_without_a_length_do_not_fail_with_5xx",
            ],
        )],
        not_tested: "",
    },
    Attack {
        number: 22,
        description: "a request is hidden inside another; a body is decompressed",
        tests: &[
            (
                "tests/it/wire/smuggling.rs",
                &[
                    "ambiguous_heads_are_rejected",
                    "an_ambiguous_head_after_a_valid_request_is_rejected",
                    "malformed_chunks_close_the_connection_after_one_reply",
                    "requests_inside_a_body_do_not_run",
                    "requests_inside_an_unread_body_do_not_run",
                ],
            ),
            (
                "tests/it/wire/product.rs",
                &["a_smuggled_request_stores_nothing", "bytes_are_stored_as_they_were_sent"],
            ),
        ],
        not_tested: "",
    },
    Attack {
        number: 23,
        description: "a web page of another origin reads buckets; a parameter adds headers to a reply",
        tests: &[(
            "tests/it/security/input.rs",
            &["responses_have_no_injected_headers_and_no_cors_by_default"],
        )],
        not_tested: "there is no console",
    },
    Attack {
        number: 24,
        description: "the log contains secrets",
        tests: &[
            ("tests/it/security/leaks.rs", &["s24_logs_and_metrics_contain_no_secrets"]),
            (
                "tests/it/security/audit.rs",
                &[
                    "the_audit_log_contains_changes_without_secrets",
                    "the_audit_log_contains_denied_requests_without_secrets",
                ],
            ),
        ],
        not_tested: "",
    },
    Attack {
        number: 25,
        description: "any key gives access to the admin API; the server sends requests to addresses of the client",
        tests: &[
            ("tests/it/security/attacks.rs", &["s25_only_the_operator_can_use_the_admin_api"]),
            ("tests/it/identity/tenants.rs", &["only_the_operator_can_manage_accounts"]),
            (
                "crates/service/src/iam/provider_keys_tests.rs",
                &[
                    "without_tls_a_provider_is_on_this_machine",
                    "nobody_is_led_from_elsewhere_to_this_machine",
                    "only_the_main_account_reaches_private_networks",
                ],
            ),
        ],
        not_tested: "there are no webhooks: the server only sends requests to identity providers",
    },
];

/// Returns the problem of a test in the table, if there is one.
fn missing(text: &str, name: &str) -> Option<&'static str> {
    let Some(at) = text.find(&format!("fn {name}(")) else { return Some("does not exist") };
    let attributes = text[..at].rsplit("\n\n").next().unwrap_or_default();
    match (attributes.contains("test]"), attributes.contains("#[ignore")) {
        (true, false) => None,
        (false, _) => Some("is no test"),
        (_, true) => Some("is not run"),
    }
}

#[test]
fn every_known_attack_has_tests() {
    let (mut problems, mut tests) = (Vec::new(), BTreeSet::new());
    for (index, Attack { number, description, tests: places, not_tested }) in ATTACKS.iter().enumerate() {
        if usize::from(*number) != index + 1
            || description.is_empty()
            || places.is_empty() && not_tested.is_empty()
        {
            problems.push(format!("S{number}: out of order, or neither tested nor explained"));
        }
        for (file, names) in *places {
            let text = fs::read_to_string(super::root().join(file)).unwrap_or_default();
            problems.extend(
                names
                    .iter()
                    .filter_map(|name| Some(format!("S{number}: {file}: {name} {}", missing(&text, name)?))),
            );
            tests.extend(names.iter().map(|name| (*file, *name)));
        }
    }
    if tests.len() < TESTS_MIN {
        problems.push(format!("{} tests of attacks, the minimum is {TESTS_MIN}", tests.len()));
    }
    super::report(problems);
}

#[test]
fn missing_and_ignored_tests_are_found() {
    let text = "#[test]\nfn there() {}\n\n#[test]\n#[ignore = \"slow\"]\nfn idle() {}\n\nfn other() {}\n";
    let found = ["there", "idle", "other", "none"].map(|name| missing(text, name));
    assert_eq!(found, [None, Some("is not run"), Some("is no test"), Some("does not exist")]);
}

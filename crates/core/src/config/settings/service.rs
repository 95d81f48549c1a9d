//! Settings of the S3 service, websites, the console, credentials and encryption.

use crate::base::Version2Requests;
use crate::config::DefaultEncryption;
use crate::config::ObjectOwnership;
use crate::config::setting::PLAIN;
use crate::config::setting::Setting;

pub(super) const SERVICE: &[Setting] = &[
    Setting {
        key: "s3.region",
        variable: "HOLDALL_REGION",
        flag: Some("--region"),
        meaning: "Region of the buckets",
        default: "us-east-1",
        allowed: "1 to 32 lower-case letters, digits and hyphens",
        apply: crate::config::wire::apply_region,
        ..PLAIN
    },
    Setting {
        key: "s3.domains",
        variable: "HOLDALL_DOMAIN",
        flag: Some("--domain"),
        meaning: "Domains for virtual-host style addresses: with s3.example.com, bucket.s3.example.com is a bucket",
        default: "",
        allowed: "domain names without scheme, port or leading dot, such as s3.example.com",
        many: true,
        apply: crate::config::wire::apply_domains,
        ..PLAIN
    },
    Setting {
        key: "s3.any_region",
        variable: "HOLDALL_ANY_REGION",
        meaning: "Accept requests that are signed for another region",
        default: "true",
        allowed: "true or false",
        apply: |config, given| given.truth().map(|any| config.s3.any_region = any),
        ..PLAIN
    },
    Setting {
        key: "s3.signature_v2",
        variable: "HOLDALL_SIGNATURE_V2",
        meaning: "Accept Signature Version 2 in all requests, or in none; it is weaker, but several clients still presign URLs and forms with it",
        default: "only for presigned URLs and forms",
        allowed: "true or false",
        apply: |config, given| {
            given.choice(VERSION2_REQUESTS).map(|accepted| config.s3.signature_v2 = accepted)
        },
        ..PLAIN
    },
    Setting {
        key: "s3.object_ownership",
        variable: "HOLDALL_OBJECT_OWNERSHIP",
        meaning: "Object ownership setting of new buckets; access control lists have no effect with BucketOwnerEnforced",
        default: "BucketOwnerEnforced",
        allowed: "BucketOwnerEnforced, BucketOwnerPreferred or ObjectWriter",
        apply: |config, given| {
            given.choice(OWNERSHIPS).map(|ownership| config.s3.object_ownership = ownership)
        },
        ..PLAIN
    },
    Setting {
        key: "s3.block_public_access",
        variable: "HOLDALL_BLOCK_PUBLIC_ACCESS",
        meaning: "Block all public access to new buckets, even if a policy or an access control list allows it",
        default: "true",
        allowed: "true or false",
        apply: |config, given| given.truth().map(|block| config.s3.block_public_access = block),
        ..PLAIN
    },
    Setting {
        key: "s3.cors_origins",
        variable: "HOLDALL_CORS_ORIGINS",
        meaning: "Origins whose web pages may send requests for buckets without CORS rules",
        default: "off",
        allowed: "origins with at most one * each, such as https://*.example.com, or off",
        many: true,
        apply: crate::config::wire::apply_cors_origins,
        ..PLAIN
    },
    Setting {
        key: "website.address",
        variable: "HOLDALL_WEBSITE_ADDRESS",
        meaning: "Address and port of the listener that serves buckets as websites",
        default: "off",
        allowed: "an IP address with a port, such as 0.0.0.0:8080, or off",
        apply: crate::config::website::apply_address,
        ..PLAIN
    },
    Setting {
        key: "website.domains",
        variable: "HOLDALL_WEBSITE_DOMAIN",
        meaning: "Domains whose subdomains are bucket websites; any other host name is itself the name of a bucket",
        default: "localhost",
        allowed: "domain names without scheme, port or leading dot, such as web.example.com",
        many: true,
        apply: crate::config::website::apply_domains,
        ..PLAIN
    },
    Setting {
        key: "console.address",
        variable: "HOLDALL_CONSOLE_ADDRESS",
        flag: Some("--console-address"),
        meaning: "Address and port of the web console",
        default: "127.0.0.1:9002",
        allowed: "an IP address with a port, such as 0.0.0.0:9002, or off",
        apply: crate::config::console::apply_address,
        ..PLAIN
    },
    Setting {
        key: "console.registration",
        variable: "HOLDALL_REGISTRATION",
        meaning: "Let anyone who can reach the console register a user with a home folder; otherwise an invitation is required",
        default: "false",
        allowed: "true or false",
        apply: |config, given| given.truth().map(|is_open| config.console.registration = is_open),
        ..PLAIN
    },
    Setting {
        key: "console.home_quota",
        variable: "HOLDALL_HOME_QUOTA",
        meaning: "Quota of new home folders",
        default: "10GiB",
        allowed: "a size of at least one byte, or unlimited",
        apply: crate::config::console::apply_home_quota,
        ..PLAIN
    },
    Setting {
        key: "console.issuer",
        variable: "HOLDALL_CONSOLE_ISSUER",
        meaning: "Identity provider whose users can sign in to the console",
        default: "none",
        allowed: "the URL of an OpenID Connect provider that the account has registered",
        apply: crate::config::console::apply_issuer,
        ..PLAIN
    },
    Setting {
        key: "console.client_id",
        variable: "HOLDALL_CONSOLE_CLIENT_ID",
        meaning: "Client id of the console at the identity provider",
        default: "none",
        allowed: "the id of a client; one with a secret also needs console.client_secret",
        apply: crate::config::console::apply_client_id,
        ..PLAIN
    },
    Setting {
        key: "console.role",
        variable: "HOLDALL_CONSOLE_ROLE",
        meaning: "Role that users of the identity provider assume in the console",
        default: "none",
        allowed: "the ARN of a role",
        apply: crate::config::console::apply_role,
        ..PLAIN
    },
    Setting {
        key: "console.provider_label",
        variable: "HOLDALL_CONSOLE_PROVIDER_LABEL",
        meaning: "Name of the identity provider on the sign-in page",
        default: "none",
        allowed: "a short text, such as the name of the company",
        apply: crate::config::console::apply_label,
        ..PLAIN
    },
    Setting {
        key: "credentials.access_key",
        variable: "HOLDALL_ACCESS_KEY",
        meaning: "Access key of the root user",
        default: "generated at the first start",
        allowed: "3 to 128 bytes of text without commas, and without spaces or quotation marks around it",
        is_secret: true,
        apply: crate::config::credentials::apply_access_key,
        ..PLAIN
    },
    Setting {
        key: "credentials.secret_key",
        variable: "HOLDALL_SECRET_KEY",
        meaning: "Secret key of the root user",
        default: "generated at the first start",
        allowed: "8 to 1,024 bytes of text without spaces around it",
        is_secret: true,
        apply: crate::config::credentials::apply_secret_key,
        ..PLAIN
    },
    Setting {
        key: "credentials.master_key",
        variable: "HOLDALL_MASTER_KEY",
        meaning: "Key that encrypts the deployment key, so that disks and backups alone reveal no secrets",
        default: "none: the deployment's key is stored unencrypted",
        allowed: "64 hexadecimal digits, as openssl rand -hex 32 prints them",
        is_secret: true,
        apply: |config, given| {
            crate::config::credentials::master_key(given).map(|key| config.credentials.master_key = Some(key))
        },
        ..PLAIN
    },
    Setting {
        key: "credentials.old_master_key",
        variable: "HOLDALL_OLD_MASTER_KEY",
        meaning: "Previous master key; needed only for the start that changes the master key",
        default: "none",
        allowed: "64 hexadecimal digits",
        is_secret: true,
        apply: |config, given| {
            crate::config::credentials::master_key(given)
                .map(|key| config.credentials.old_master_key = Some(key))
        },
        ..PLAIN
    },
    Setting {
        key: "encryption.default",
        variable: "HOLDALL_ENCRYPTION",
        meaning: "Encryption of objects when neither the request nor the bucket chooses one",
        default: "none",
        allowed: "none, AES256 or aws:kms",
        apply: |config, given| given.choice(ENCRYPTIONS).map(|default| config.encryption.default = default),
        ..PLAIN
    },
    Setting {
        key: "encryption.customer_keys_without_tls",
        variable: "HOLDALL_CUSTOMER_KEYS_WITHOUT_TLS",
        meaning: "Accept SSE-C keys over plain HTTP, which exposes them on the network",
        default: "false",
        allowed: "true or false",
        apply: |config, given| given.truth().map(|take| config.encryption.customer_keys_without_tls = take),
        ..PLAIN
    },
    Setting {
        key: "encryption.vault_address",
        variable: "HOLDALL_VAULT_ADDRESS",
        meaning: "HashiCorp Vault or OpenBao server that holds the SSE-KMS keys",
        default: "none: the deployment's own key is used",
        allowed: "a URL, such as https://vault.example.com:8200",
        apply: crate::config::encryption::apply_vault_address,
        ..PLAIN
    },
    Setting {
        key: "encryption.vault_mount",
        variable: "HOLDALL_VAULT_MOUNT",
        meaning: "Mount path of Vault's transit engine, prefixed with the namespace if there is one",
        default: "transit",
        allowed: "a path of letters, digits, hyphens, dots and underscores",
        apply: crate::config::encryption::apply_vault_mount,
        ..PLAIN
    },
    Setting {
        key: "encryption.vault_token",
        variable: "HOLDALL_VAULT_TOKEN",
        meaning: "Vault token that is allowed to encrypt and decrypt with these keys",
        default: "none: an agent in between adds it",
        allowed: "visible ASCII characters",
        is_secret: true,
        apply: crate::config::encryption::apply_vault_token,
        ..PLAIN
    },
    Setting {
        key: "encryption.vault_token_file",
        variable: "HOLDALL_VAULT_TOKEN_FILE",
        meaning: "File with the Vault token; it is read again when Vault rejects the token, so another program can replace it",
        default: "none",
        allowed: "the path of a file, such as the sink of a Vault Agent",
        is_path: true,
        apply: |config, given| {
            given
                .text()
                .filter(|path| !path.is_empty())
                .map(|path| config.encryption.vault_token_file = Some(path.into()))
        },
        ..PLAIN
    },
    Setting {
        key: "encryption.s3_key",
        variable: "HOLDALL_S3_KEY",
        meaning: "Vault key that encrypts the SSE-S3 data keys",
        default: "none: the deployment's own key is used",
        allowed: "letters, digits, hyphens, dots and underscores",
        apply: crate::config::encryption::apply_s3_key,
        ..PLAIN
    },
];

const ENCRYPTIONS: &[(&str, DefaultEncryption)] = &[
    ("none", DefaultEncryption::None),
    ("AES256", DefaultEncryption::S3),
    ("aws:kms", DefaultEncryption::Kms),
];

const VERSION2_REQUESTS: &[(&str, Version2Requests)] =
    &[("true", Version2Requests::All), ("false", Version2Requests::None)];

const OWNERSHIPS: &[(&str, ObjectOwnership)] = &[
    ("BucketOwnerEnforced", ObjectOwnership::BucketOwnerEnforced),
    ("BucketOwnerPreferred", ObjectOwnership::BucketOwnerPreferred),
    ("ObjectWriter", ObjectOwnership::ObjectWriter),
];

//! Loads a private key, or finds out why the TLS library refuses it. The library gives the same error for a damaged key and for a good
//! one of a kind that it lacks.

use std::path::Path;
use std::sync::Arc;

use rustls::crypto::CryptoProvider;
use rustls::pki_types::PrivateKeyDer;
use rustls::sign::SigningKey;
use x509_cert::der::Decode as _;
use x509_cert::der::Encode as _;
use x509_cert::der::Tag;
use x509_cert::der::TagNumber;
use x509_cert::der::Tagged as _;
use x509_cert::der::asn1::AnyRef;
use x509_cert::der::asn1::ObjectIdentifier;
use x509_cert::der::asn1::UintRef;
use x509_cert::spki::AlgorithmIdentifierRef;
use x509_cert::spki::SubjectPublicKeyInfoOwned;
use zeroize::Zeroizing;

use super::Error;

const RSA: &str = "1.2.840.113549.1.1.1";
const ELLIPTIC_CURVE: &str = "1.2.840.10045.2.1";
const ED25519: &str = "1.3.101.112";

/// P-256 and P-384.
const CURVES: [&str; 2] = ["1.2.840.10045.3.1.7", "1.3.132.0.34"];

/// Sizes of the RSA keys with which the library signs.
const RSA_BITS: [usize; 3] = [2048, 3072, 4096];

/// Common algorithms and curves that the library lacks.
const NAMES: [(&str, &str); 5] = [
    ("1.3.132.0.35", "P-521"),
    ("1.3.132.0.33", "P-224"),
    ("1.3.132.0.10", "secp256k1"),
    ("1.3.101.113", "Ed448"),
    ("1.2.840.113549.1.1.10", "RSA-PSS"),
];

/// Contents of a key that the library has refused.
enum RefusedKey<'a> {
    /// The secret number of a key on a supported curve.
    OnCurve(AnyRef<'a>),
    /// A description of a good key.
    Unsupported(String),
}

/// The position of a public key in a list, and its private key.
type MatchingKey = (usize, Arc<dyn SigningKey>);

/// Returns the key with the position of its public half in `public_keys`; `None` if it is not among them.
pub(super) fn load(
    der: &PrivateKeyDer<'_>,
    path: &Path,
    public_keys: &[&SubjectPublicKeyInfoOwned],
    provider: &CryptoProvider,
) -> Result<Option<MatchingKey>, Error> {
    let error = match provider.key_provider.load_private_key(der.clone_key()) {
        Ok(key) => {
            let own = key.public_key().map(|own| own.as_ref().to_vec());
            let position = public_keys.iter().position(|public| own.is_some() && public.to_der().ok() == own);
            return Ok(position.map(|position| (position, key)));
        }
        Err(error) => error,
    };
    match examine(der) {
        Some(RefusedKey::OnCurve(secret)) => {
            let mut public_keys = public_keys.iter().enumerate();
            Ok(public_keys
                .find_map(|(position, public)| Some((position, completed(secret, public, provider)?))))
        }
        Some(RefusedKey::Unsupported(kind)) => Err(Error::Setup(format!(
            "the private key in {} is of a kind that Holdall does not support: {kind}; make a new key and certificate with P-256, \
             P-384, Ed25519, or RSA of 2048, 3072 or 4096 bits",
            path.display()
        ))),
        None => Err(Error::Damaged { path: path.to_owned(), reason: error.to_string() }),
    }
}

/// Adds the public half to an elliptic curve key (RFC 5915). It is optional in the file, but the library needs it. The library also
/// checks that both halves belong together.
fn completed(
    secret: AnyRef<'_>,
    public: &SubjectPublicKeyInfoOwned,
    provider: &CryptoProvider,
) -> Option<Arc<dyn SigningKey>> {
    let point = public.subject_public_key.to_der().ok()?;
    let version = AnyRef::new(Tag::Integer, &[1]).ok()?;
    let public =
        AnyRef::new(Tag::ContextSpecific { constructed: true, number: TagNumber(1) }, &point).ok()?;
    let der = Zeroizing::new(vec![version, secret, public].to_der().ok()?);
    provider.key_provider.load_private_key(PrivateKeyDer::Sec1(der.to_vec().into())).ok()
}

/// Returns `None` if the key is damaged.
fn examine<'a>(der: &'a PrivateKeyDer<'_>) -> Option<RefusedKey<'a>> {
    let bytes = der.secret_der();
    match der {
        PrivateKeyDer::Pkcs1(_) => examine_rsa(bytes),
        PrivateKeyDer::Sec1(_) => {
            let tag = Tag::ContextSpecific { constructed: true, number: TagNumber(0) };
            let curve = fields(bytes)?.into_iter().find(|field| field.tag() == tag)?;
            examine_curve(bytes, AnyRef::from_der(curve.value()).ok()?)
        }
        _ => {
            let outer = fields(bytes)?;
            let algorithm: AlgorithmIdentifierRef<'_> = outer.get(1)?.decode_as().ok()?;
            let inner = outer.get(2)?.value();
            match algorithm.oid.to_string().as_str() {
                RSA => examine_rsa(inner),
                ELLIPTIC_CURVE => examine_curve(inner, algorithm.parameters?),
                ED25519 => None,
                other => Some(named(other)),
            }
        }
    }
}

/// Examines an `RSAPrivateKey` (RFC 8017).
fn examine_rsa(bytes: &[u8]) -> Option<RefusedKey<'_>> {
    /// A key with more than two primes has a further field.
    const FIELDS: usize = 9;
    let fields = fields(bytes)?;
    let number = |index: usize| Some(fields.get(index)?.decode_as::<UintRef<'_>>().ok()?.as_bytes());
    let (modulus, exponent) = (number(1)?, number(2)?);
    let bits = modulus.len() * 8 - modulus.first()?.leading_zeros() as usize;
    let kind = if !RSA_BITS.contains(&bits) {
        format!("RSA of {bits} bits")
    } else if exponent.len() < 3 {
        "RSA with an exponent below 65537".to_owned()
    } else if fields.len() > FIELDS {
        "RSA with more than two primes".to_owned()
    } else {
        return None;
    };
    Some(RefusedKey::Unsupported(kind))
}

/// Examines an `ECPrivateKey` (RFC 5915).
fn examine_curve<'a>(bytes: &'a [u8], curve: AnyRef<'_>) -> Option<RefusedKey<'a>> {
    let Ok(curve) = curve.decode_as::<ObjectIdentifier>().map(|curve| curve.to_string()) else {
        return Some(RefusedKey::Unsupported("a curve with explicit parameters".to_owned()));
    };
    match CURVES.contains(&curve.as_str()) {
        true => fields(bytes)?.get(1).copied().map(RefusedKey::OnCurve),
        false => Some(named(&curve)),
    }
}

fn named(identifier: &str) -> RefusedKey<'static> {
    let name = NAMES.iter().find(|(known, _)| *known == identifier).map(|(_, name)| (*name).to_owned());
    RefusedKey::Unsupported(name.unwrap_or_else(|| format!("the algorithm or curve {identifier}")))
}

/// Returns the fields of a sequence.
fn fields(bytes: &[u8]) -> Option<Vec<AnyRef<'_>>> {
    Vec::from_der(bytes).ok()
}

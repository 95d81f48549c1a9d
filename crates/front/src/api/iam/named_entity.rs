//! Entities that a request names by a parameter.

use super::IamRequest;
use crate::iam::Name;
use crate::iam::entity::Entity;
use crate::iam::oidc_provider;
use crate::iam::policy;
use crate::s3::error::Error;
use crate::store::records::Group;
use crate::store::records::ManagedPolicy;
use crate::store::records::OidcProvider;
use crate::store::records::Role;
use crate::store::records::User;

/// An entity whose name or ARN is in a parameter.
pub trait NamedEntity: Entity {
    /// Name of the parameter.
    const PARAMETER: &'static str;

    /// Returns the name of the entity in this request.
    fn name_in(request: &IamRequest<'_>) -> Result<Name, Error> {
        request.parameters.name(Self::PARAMETER)
    }
}

impl NamedEntity for User {
    const PARAMETER: &'static str = "UserName";
}

impl NamedEntity for Group {
    const PARAMETER: &'static str = "GroupName";
}

impl NamedEntity for Role {
    const PARAMETER: &'static str = "RoleName";
}

/// Only policies of the caller's account: AWS managed policies cannot be changed.
impl NamedEntity for ManagedPolicy {
    const PARAMETER: &'static str = "PolicyArn";

    fn name_in(request: &IamRequest<'_>) -> Result<Name, Error> {
        policy::name_in_arn(request.call.account(), request.parameters.required(Self::PARAMETER)?)
    }
}

impl NamedEntity for OidcProvider {
    const PARAMETER: &'static str = "OpenIDConnectProviderArn";

    fn name_in(request: &IamRequest<'_>) -> Result<Name, Error> {
        oidc_provider::name_in_arn(request.call.account(), request.parameters.required(Self::PARAMETER)?)
    }
}

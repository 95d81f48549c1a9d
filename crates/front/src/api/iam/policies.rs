//! Actions on managed policies.

use super::IamRequest;
use super::named_entity::NamedEntity as _;
use super::parameters::DESCRIPTION_CHARS_MAX;
use super::parameters::Parameters;
use super::parameters::invalid;
use super::xml;
use crate::iam::Name;
use crate::iam::attachment;
use crate::iam::attachment::PolicyUsage;
use crate::iam::policy;
use crate::s3::error::Error;
use crate::store::records::ManagedPolicy;

pub async fn create(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    let new = policy::CreatePolicyInput {
        name: parameters.new_name("PolicyName", Name::LONG)?,
        path: parameters.path("Path")?.unwrap_or_default(),
        description: parameters.bounded("Description", DESCRIPTION_CHARS_MAX)?.unwrap_or_default().to_owned(),
        document: parameters.policy("PolicyDocument")?.to_owned(),
        tags: parameters.tags()?,
    };
    let created = policy::create(call, &new).await?;
    xml::within(xml, "Policy", |xml| xml::policy(xml, &created, PolicyUsage::default()));
    Ok(())
}

pub async fn get(request: IamRequest<'_>) -> Result<(), Error> {
    let (policy, usage) = policy::get(request.call, request.parameters.required("PolicyArn")?).await?;
    xml::within(request.xml, "Policy", |xml| xml::policy(xml, &policy, usage));
    Ok(())
}

pub async fn list(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    let policies = policy::list(call, &policy_filter(parameters)?, &parameters.paging()?).await?;
    xml::page(xml, "Policies", &policies, |xml, (policy, usage)| xml::policy(xml, policy, *usage));
    Ok(())
}

fn policy_filter(parameters: &Parameters<'_>) -> Result<policy::PolicyFilter, Error> {
    let (local, aws) = match parameters.text("Scope").unwrap_or("All") {
        "All" => (true, true),
        "Local" => (true, false),
        "AWS" => (false, true),
        other => return Err(invalid("Scope", Some(other), "Member must be All, AWS or Local")),
    };
    parameters.reject_unsupported(&["PolicyUsageFilter"])?;
    let (attached, path_prefix) = (parameters.flag("OnlyAttached")?, parameters.path_prefix()?);
    Ok(policy::PolicyFilter { local, aws, attached, path_prefix })
}

pub async fn delete(request: IamRequest<'_>) -> Result<(), Error> {
    policy::delete(request.call, &ManagedPolicy::name_in(&request)?).await
}

pub async fn list_entities(request: IamRequest<'_>) -> Result<(), Error> {
    let IamRequest { call, parameters, xml } = request;
    let filter = entity_filter(parameters)?;
    let arn = parameters.required("PolicyArn")?;
    let page = attachment::entities(call, arn, &filter, &parameters.paging()?).await?;
    for (title, kind, name, id) in [
        ("PolicyGroups", "group", "GroupName", "GroupId"),
        ("PolicyUsers", "user", "UserName", "UserId"),
        ("PolicyRoles", "role", "RoleName", "RoleId"),
    ] {
        let entities = page.items.iter().filter(|entity| entity.kind == kind);
        xml::list(xml, title, entities, |xml, entity| {
            xml.text(name, &entity.name).text(id, &entity.id);
        });
    }
    xml.boolean("IsTruncated", page.next.is_some()).optional("Marker", page.next.as_deref());
    Ok(())
}

fn entity_filter(parameters: &Parameters<'_>) -> Result<attachment::EntityFilter, Error> {
    let kind = match parameters.text("EntityFilter") {
        None => None,
        Some("User") => Some("user"),
        Some("Group") => Some("group"),
        Some("Role") => Some("role"),
        other => return Err(invalid("EntityFilter", other, "Member must be User, Group or Role")),
    };
    let is_boundary = match parameters.text("PolicyUsageFilter") {
        None => None,
        Some("PermissionsPolicy") => Some(false),
        Some("PermissionsBoundary") => Some(true),
        other => return Err(invalid("PolicyUsageFilter", other, "Member must be a known usage")),
    };
    Ok(attachment::EntityFilter { kind, is_boundary, path_prefix: parameters.path_prefix()? })
}

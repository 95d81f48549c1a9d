//! The policy simulator.

use super::IamRequest;
use super::parameters::Parameters;
use super::parameters::invalid;
use super::xml;
use crate::iam::simulation;
use crate::iam::simulation::SimulationInput;
use crate::iam::simulation::SimulationResult;
use crate::policy::TextPosition;
use crate::s3::error::Error;
use crate::s3::xml::write::Writer;

pub async fn simulate_custom(request: IamRequest<'_>) -> Result<(), Error> {
    let input = input(request.parameters, None)?;
    if input.policies.is_empty() {
        return Err(invalid("PolicyInputList", None, "Member must not be null"));
    }
    answer(request, &input).await
}

pub async fn simulate_principal(request: IamRequest<'_>) -> Result<(), Error> {
    let source = request.parameters.required("PolicySourceArn")?.to_owned();
    let input = input(request.parameters, Some(source))?;
    answer(request, &input).await
}

/// Parameters for features that this server does not have.
const UNSUPPORTED: [&str; 5] = [
    "CallerArn",
    "OrderedOrganizationPolicyInputList",
    "PolicyExclusionList",
    "ResourceHandlingOption",
    "ResourceOwner",
];

fn input(parameters: &Parameters<'_>, source: Option<String>) -> Result<SimulationInput, Error> {
    // Policies are simulated for the user, group or role that they belong to.
    parameters.reject_unsupported(&UNSUPPORTED)?;
    let actions = parameters.list("ActionNames", "")?;
    if actions.is_empty() {
        return Err(invalid("ActionNames", None, "Member must not be null"));
    }
    let mut resources = parameters.list("ResourceArns", "")?;
    if resources.is_empty() {
        resources.push("*".to_owned());
    }
    let mut conditions = Vec::new();
    for (index, key) in parameters.list("ContextEntries", ".ContextKeyName")?.into_iter().enumerate() {
        let values = parameters.list(&format!("ContextEntries.member.{}.ContextKeyValues", index + 1), "")?;
        conditions.extend(values.into_iter().map(|value| (key.clone(), value)));
        // Values are compared as the policy asks, whatever their type.
        parameters.text(&format!("ContextEntries.member.{}.ContextKeyType", index + 1));
    }
    Ok(SimulationInput {
        source,
        policies: parameters.list("PolicyInputList", "")?,
        boundary: parameters.list("PermissionsBoundaryPolicyInputList", "")?.pop(),
        actions,
        resources,
        resource_policy: parameters.text("ResourcePolicy").map(str::to_owned),
        conditions,
    })
}

async fn answer(request: IamRequest<'_>, input: &SimulationInput) -> Result<(), Error> {
    let results = simulation::simulate(request.call, input, &request.parameters.paging()?).await?;
    xml::page(request.xml, "EvaluationResults", &results, write);
    Ok(())
}

fn write(xml: &mut Writer, result: &SimulationResult) {
    xml.text("EvalActionName", &result.action).text("EvalResourceName", &result.resource);
    xml.text("EvalDecision", result.decision);
    xml::list(xml, "MatchedStatements", &result.statement, |xml, statement| {
        xml.text("SourcePolicyId", &statement.policy).text("SourcePolicyType", statement.kind);
        if let Some((begin, end)) = statement.position {
            position(xml, "StartPosition", begin);
            position(xml, "EndPosition", end);
        }
    });
    xml::list(xml, "MissingContextValues", &result.missing_keys, xml::text);
}

fn position(xml: &mut Writer, name: &str, position: TextPosition) {
    xml::within(xml, name, |xml| {
        xml.number("Line", position.line as u64).number("Column", position.column as u64);
    });
}

//! Binding of function calls by name: aggregates, date functions and scalar functions.

use sqlparser::ast::Expr;
use sqlparser::ast::Function as Call;
use sqlparser::ast::FunctionArg;
use sqlparser::ast::FunctionArgExpr;
use sqlparser::ast::FunctionArguments;

use super::Error;
use super::aggregate::Accumulator;
use super::aggregate::Aggregate;
use super::bind::Binder;
use super::bind::unsupported;
use super::call::Function;
use super::cast::Type;
use super::expression::Expression;
use super::ion_timestamp::Part;
use super::value::Value;
use crate::s3::error_code::ErrorCode;

impl Binder<'_> {
    /// Binds a function call.
    pub(super) fn function(&mut self, call: &Call) -> Result<Expression, Error> {
        let name = call.name.to_string();
        let FunctionArguments::List(list) = &call.args else { return Err(unsupported(call)) };
        let is_plain = list.duplicate_treatment.is_none() && list.clauses.is_empty();
        if !is_plain || call.over.is_some() || call.filter.is_some() || !call.within_group.is_empty() {
            return Err(unsupported(call));
        }
        if let Some(aggregate) = Aggregate::named(&name) {
            return self.aggregate(aggregate, &list.args);
        }
        let arguments = list.args.iter().map(expression_of).collect::<Result<Vec<&Expr>, Error>>()?;
        match (name.to_ascii_lowercase().as_str(), arguments.as_slice()) {
            ("utcnow", []) => Ok(Expression::Constant(Value::IonTimestamp(self.now))),
            ("date_add", [part, quantity, timestamp]) => {
                let arguments = vec![self.expression(quantity)?, self.expression(timestamp)?];
                Ok(Expression::Call(Function::DateAdd(part_of(part)?), arguments))
            }
            ("date_diff", [part, one, other]) => {
                let arguments = vec![self.expression(one)?, self.expression(other)?];
                Ok(Expression::Call(Function::DateDiff(part_of(part)?), arguments))
            }
            // Ceph's syntax for casts.
            ("int", [value]) => Ok(Expression::Cast(Box::new(self.expression(value)?), Type::Integer)),
            ("float", [value]) => Ok(Expression::Cast(Box::new(self.expression(value)?), Type::Float)),
            _ => {
                let message = format!("There is no function {name}.");
                let function =
                    Function::named(&name).ok_or(Error::with(ErrorCode::UnsupportedFunction, message))?;
                let (fewest, most) = function.arity();
                if !(fewest..=most).contains(&arguments.len()) {
                    return Err(Error::new(ErrorCode::EvaluatorInvalidArguments));
                }
                let arguments = arguments.into_iter().map(|argument| self.expression(argument));
                Ok(Expression::Call(function, arguments.collect::<Result<_, _>>()?))
            }
        }
    }

    fn aggregate(&mut self, aggregate: Aggregate, arguments: &[FunctionArg]) -> Result<Expression, Error> {
        let make = |argument| Accumulator::new(aggregate, argument);
        match arguments {
            [FunctionArg::Unnamed(FunctionArgExpr::Wildcard)] if aggregate == Aggregate::Count => {
                self.add_aggregate(make, None)
            }
            [FunctionArg::Unnamed(FunctionArgExpr::Wildcard)] => {
                Err(Error::new(ErrorCode::ParseUnsupportedCallWithStar))
            }
            [one] => self.add_aggregate(make, Some(expression_of(one)?)),
            _ => Err(Error::new(ErrorCode::ParseNonUnaryAgregateFunctionCall)),
        }
    }
}

fn expression_of(argument: &FunctionArg) -> Result<&Expr, Error> {
    match argument {
        FunctionArg::Unnamed(FunctionArgExpr::Expr(expr)) => Ok(expr),
        _ => Err(unsupported(argument)),
    }
}

fn part_of(expr: &Expr) -> Result<Part, Error> {
    let part = match expr {
        Expr::Identifier(name) => Part::named(&name.value),
        _ => None,
    };
    part.filter(|part| !matches!(part, Part::TimezoneHour | Part::TimezoneMinute))
        .ok_or(Error::new(ErrorCode::ParseExpectedDatePart))
}

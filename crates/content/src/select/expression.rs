//! Evaluation of expressions for each row. NULL and MISSING follow the three-valued logic of SQL.

use std::cmp::Ordering;

use super::Error;
use super::call::Function;
use super::cast::Type;
use super::error::excerpt;
use super::fuel::Fuel;
use super::fuel::NODE_STEPS;
use super::like::Pattern;
use super::value::Number;
use super::value::Operator;
use super::value::Value;
use crate::s3::error_code::ErrorCode;

/// An expression with resolved names.
#[derive(Debug, Clone)]
pub enum Expression {
    /// A constant.
    Constant(Value),
    /// A field of a CSV record, counted from zero.
    Column(usize),
    /// A field inside a JSON or Parquet row; an empty path is the row itself.
    Path(Vec<Step>),
    /// The result of an aggregate function, by its index.
    Aggregate(usize),
    /// `NOT`.
    Not(Box<Expression>),
    /// `-`.
    Negative(Box<Expression>),
    /// `AND`.
    And(Box<[Expression; 2]>),
    /// `OR`.
    Or(Box<[Expression; 2]>),
    /// `=`, `<` and the other comparisons.
    Compare(Comparison, Box<[Expression; 2]>),
    /// `+`, `-` and the other arithmetic operators.
    Arithmetic(Operator, Box<[Expression; 2]>),
    /// `BETWEEN`: value, lowest, highest.
    Between(Box<[Expression; 3]>),
    /// `IN`.
    In(Box<Expression>, Vec<Expression>),
    /// `LIKE` with a constant pattern.
    Like(Box<Expression>, Pattern),
    /// `LIKE`: text, pattern, escape character or NULL.
    LikeAny(Box<[Expression; 3]>),
    /// `IS NULL`.
    IsNull(Box<Expression>),
    /// `IS MISSING`.
    IsMissing(Box<Expression>),
    /// `CASE`: optional operand, pairs of condition and result, and the result of ELSE.
    Case(Option<Box<Expression>>, Vec<[Expression; 2]>, Box<Expression>),
    /// `CAST`.
    Cast(Box<Expression>, Type),
    /// A function call.
    Call(Function, Vec<Expression>),
}

/// One step of a path into a value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// A field.
    Name(Name),
    /// An element of a list, counted from zero.
    Index(usize),
}

/// Name of a field or column. It is case-sensitive if it was in quotation marks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Name {
    /// As written.
    pub text: String,
    /// `true` if it was in quotation marks.
    pub is_quoted: bool,
}

/// A comparison operator.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Comparison {
    /// `=`.
    Equal,
    /// `<>` and `!=`.
    Unequal,
    /// `<`.
    Less,
    /// `<=`.
    LessOrEqual,
    /// `>`.
    Greater,
    /// `>=`.
    GreaterOrEqual,
}

/// The row that an expression is evaluated for.
#[derive(Clone, Copy)]
pub enum Row<'a> {
    /// A CSV record.
    Record(&'a csv::StringRecord),
    /// A JSON element or a Parquet row.
    Value(&'a Value),
    /// The results of the aggregate functions, after the last row.
    Aggregates(&'a [Value]),
}

impl Name {
    /// Returns whether this is the name of the field.
    pub fn is(&self, field: &str) -> bool {
        if self.is_quoted { self.text == field } else { self.text.eq_ignore_ascii_case(field) }
    }

    /// Returns the steps for comparing this name with `count` others. Most comparisons end at the length.
    pub fn search_steps(&self, count: usize) -> usize {
        count.saturating_mul(1 + self.text.len() / 16)
    }
}

impl Expression {
    /// Returns the value of the expression for this row.
    pub fn evaluate(&self, row: Row<'_>, fuel: &Fuel) -> Result<Value, Error> {
        fuel.pay(NODE_STEPS)?;
        let copy = |value: Option<&Value>| match value {
            Some(value) => fuel.pay(value.heap_bytes()).map(|()| value.clone()),
            None => Ok(Value::Missing),
        };
        Ok(match self {
            Self::Constant(value) => copy(Some(value))?,
            Self::Column(index) => match row {
                Row::Record(record) => {
                    let text = record.get(*index);
                    fuel.pay(text.map_or(0, str::len))?;
                    text.map_or(Value::Missing, |text| Value::Text(text.into()))
                }
                Row::Value(_) | Row::Aggregates(_) => Value::Missing,
            },
            Self::Path(steps) => match row {
                Row::Value(value) => copy(descend(value, steps, fuel)?)?,
                Row::Record(_) | Row::Aggregates(_) => Value::Missing,
            },
            Self::Aggregate(index) => match row {
                Row::Aggregates(results) => results.get(*index).cloned().unwrap_or_default(),
                Row::Record(_) | Row::Value(_) => Value::Missing,
            },
            Self::Negative(number) => {
                combine(Operator::Subtract, &Value::integer(0), &number.evaluate(row, fuel)?)?
            }
            Self::Arithmetic(operator, sides) => {
                combine(*operator, &sides[0].evaluate(row, fuel)?, &sides[1].evaluate(row, fuel)?)?
            }
            Self::Case(operand, arms, otherwise) => {
                let operand = operand.as_ref().map(|operand| operand.evaluate(row, fuel)).transpose()?;
                for [condition, result] in arms {
                    let holds = match &operand {
                        Some(operand) => {
                            Comparison::Equal.holds(operand, &condition.evaluate(row, fuel)?, row, fuel)?
                        }
                        None => condition.holds(row, fuel)?,
                    };
                    if holds == Some(true) {
                        return result.evaluate(row, fuel);
                    }
                }
                otherwise.evaluate(row, fuel)?
            }
            Self::Cast(value, kind) => kind.cast(value.evaluate(row, fuel)?)?,
            Self::Call(function, arguments) => {
                function.call(arguments.iter().map(|one| one.evaluate(row, fuel)), fuel)?
            }
            _ => self.condition(row, fuel)?.map_or(Value::Null, Value::Boolean),
        })
    }

    /// Returns whether the condition is true; `None` if the result is unknown.
    pub fn holds(&self, row: Row<'_>, fuel: &Fuel) -> Result<Option<bool>, Error> {
        match self {
            Self::Constant(_)
            | Self::Column(_)
            | Self::Path(_)
            | Self::Aggregate(_)
            | Self::Case(..)
            | Self::Cast(..)
            | Self::Call(..)
            | Self::Negative(_)
            | Self::Arithmetic(..) => match self.evaluate(row, fuel)? {
                Value::Boolean(holds) => Ok(Some(holds)),
                Value::Missing | Value::Null => Ok(None),
                Value::Text(text) if text.eq_ignore_ascii_case("true") => Ok(Some(true)),
                Value::Text(text) if text.eq_ignore_ascii_case("false") => Ok(Some(false)),
                _ => Err(Error::with(ErrorCode::InvalidDataType, "A condition must be TRUE or FALSE.")),
            },
            _ => self.condition(row, fuel),
        }
    }

    /// Evaluates the expressions that always have a truth value, such as AND and LIKE.
    fn condition(&self, row: Row<'_>, fuel: &Fuel) -> Result<Option<bool>, Error> {
        fuel.pay(NODE_STEPS)?;
        Ok(match self {
            Self::Not(condition) => condition.holds(row, fuel)?.map(|holds| !holds),
            Self::And(sides) => match sides[0].holds(row, fuel)? {
                Some(false) => Some(false),
                one => match (one, sides[1].holds(row, fuel)?) {
                    (_, Some(false)) => Some(false),
                    (Some(true), Some(true)) => Some(true),
                    _ => None,
                },
            },
            Self::Or(sides) => match sides[0].holds(row, fuel)? {
                Some(true) => Some(true),
                one => match (one, sides[1].holds(row, fuel)?) {
                    (_, Some(true)) => Some(true),
                    (Some(false), Some(false)) => Some(false),
                    _ => None,
                },
            },
            Self::Compare(comparison, sides) => {
                comparison.holds(&sides[0].evaluate(row, fuel)?, &sides[1].evaluate(row, fuel)?, row, fuel)?
            }
            Self::Between(values) => {
                let [value, low, high] = values.as_ref();
                let value = value.evaluate(row, fuel)?;
                let above = Comparison::GreaterOrEqual.holds(&value, &low.evaluate(row, fuel)?, row, fuel)?;
                let below = Comparison::LessOrEqual.holds(&value, &high.evaluate(row, fuel)?, row, fuel)?;
                match (above, below) {
                    (Some(false), _) | (_, Some(false)) => Some(false),
                    (Some(true), Some(true)) => Some(true),
                    _ => None,
                }
            }
            Self::In(value, list) => is_in_list(&value.evaluate(row, fuel)?, list, row, fuel)?,
            Self::Like(text, pattern) => match text.evaluate(row, fuel)? {
                Value::Text(text) => Some(pattern.matches(&text, fuel)?),
                other => unknown_or_error(&other)?,
            },
            Self::LikeAny(parts) => {
                let [text, pattern, escape] = parts.as_ref();
                like(
                    &text.evaluate(row, fuel)?,
                    &pattern.evaluate(row, fuel)?,
                    &escape.evaluate(row, fuel)?,
                    fuel,
                )?
            }
            Self::IsNull(value) => Some(value.evaluate(row, fuel)?.is_unknown()),
            Self::IsMissing(value) => Some(value.evaluate(row, fuel)? == Value::Missing),
            _ => None,
        })
    }
}

impl Comparison {
    fn holds(self, one: &Value, other: &Value, row: Row<'_>, fuel: &Fuel) -> Result<Option<bool>, Error> {
        if one.is_unknown() || other.is_unknown() {
            return Ok(None);
        }
        let parsed = match (one, other) {
            (Value::Text(text), Value::Number(_)) | (Value::Number(_), Value::Text(text)) => text.as_str(),
            _ => "",
        };
        // IN and CASE compare one copy of a text with many numbers, and parse it each time.
        fuel.pay(parsed.len())?;
        let Some(order) = one.compare(other) else {
            // CSV has no types, so a comparison with a number is a cast. An empty field has no value to cast.
            if matches!(row, Row::Record(_)) && !parsed.trim().is_empty() && Number::parse(parsed).is_none() {
                let message =
                    format!("The text '{}' is compared with a number, but is not a number.", excerpt(parsed));
                return Err(Error::with(ErrorCode::CastFailed, message));
            }
            // Values of different types are unequal, and neither is larger.
            return Ok(Some(self == Self::Unequal));
        };
        Ok(Some(match self {
            Self::Equal => order == Ordering::Equal,
            Self::Unequal => order != Ordering::Equal,
            Self::Less => order == Ordering::Less,
            Self::LessOrEqual => order != Ordering::Greater,
            Self::Greater => order == Ordering::Greater,
            Self::GreaterOrEqual => order != Ordering::Less,
        }))
    }
}

fn is_in_list(value: &Value, list: &[Expression], row: Row<'_>, fuel: &Fuel) -> Result<Option<bool>, Error> {
    let mut found = Some(false);
    for other in list {
        match Comparison::Equal.holds(value, &other.evaluate(row, fuel)?, row, fuel)? {
            Some(true) => return Ok(Some(true)),
            Some(false) => {}
            None => found = None,
        }
    }
    Ok(found)
}

fn like(text: &Value, pattern: &Value, escape: &Value, fuel: &Fuel) -> Result<Option<bool>, Error> {
    let (Value::Text(text), Value::Text(pattern)) = (text, pattern) else {
        let known = if text.is_unknown() { pattern } else { text };
        return unknown_or_error(known);
    };
    Ok(Some(Pattern::new(pattern, escape_of(escape)?, fuel)?.matches(text, fuel)?))
}

/// Returns the character of an ESCAPE clause.
pub fn escape_of(escape: &Value) -> Result<Option<char>, Error> {
    let Value::Text(text) = escape else { return unknown_or_error(escape).map(|_| None) };
    let mut symbols = text.chars();
    match (symbols.next(), symbols.next()) {
        (Some(symbol), None) => Ok(Some(symbol)),
        _ => Err(Error::new(ErrorCode::LikeInvalidInputs)),
    }
}

fn unknown_or_error(value: &Value) -> Result<Option<bool>, Error> {
    if value.is_unknown() { Ok(None) } else { Err(Error::new(ErrorCode::LikeInvalidInputs)) }
}

fn combine(operator: Operator, one: &Value, other: &Value) -> Result<Value, Error> {
    if one.is_unknown() || other.is_unknown() {
        return Ok(Value::Null);
    }
    let (Some(one), Some(other)) = (one.number(), other.number()) else {
        return Err(Error::with(ErrorCode::InvalidDataType, "Arithmetic needs numbers."));
    };
    one.combine(operator, other).map(Value::Number)
}

/// Returns the value at the end of a path, or `None` if there is none. A name that matches two different
/// fields is an error.
pub fn descend<'a>(value: &'a Value, steps: &[Step], fuel: &Fuel) -> Result<Option<&'a Value>, Error> {
    let mut value = value;
    for step in steps {
        let next = match (step, value) {
            (Step::Name(name), Value::Struct(fields)) => {
                fuel.pay(name.search_steps(fields.len()))?;
                let mut found = fields.iter().filter(|(field, _)| name.is(field));
                let first = found.next();
                // If the object contains the same name twice, the last field is used, as in most JSON
                // parsers.
                let last = found.try_fold(first, |one, other| match one {
                    Some((field, _)) if *field != other.0 => None,
                    _ => Some(Some(other)),
                });
                last.ok_or(Error::new(ErrorCode::AmbiguousFieldName))?.map(|(_, value)| value)
            }
            (Step::Index(index), Value::List(elements)) => elements.get(*index),
            _ => None,
        };
        match next {
            Some(next) => value = next,
            None => return Ok(None),
        }
    }
    Ok(Some(value))
}

//! Evaluation of expressions for each row. NULL and MISSING follow the three-valued logic of SQL.

use std::cmp::Ordering;

use super::Error;
use super::call::Function;
use super::cast::Type;
use super::like::Pattern;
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
}

impl Expression {
    /// Returns the value of the expression for this row.
    pub fn evaluate(&self, row: Row<'_>) -> Result<Value, Error> {
        Ok(match self {
            Self::Constant(value) => value.clone(),
            Self::Column(index) => match row {
                Row::Record(record) => {
                    record.get(*index).map_or(Value::Missing, |text| Value::Text(text.into()))
                }
                Row::Value(_) | Row::Aggregates(_) => Value::Missing,
            },
            Self::Path(steps) => match row {
                Row::Value(value) => descend(value, steps)?.cloned().unwrap_or_default(),
                Row::Record(_) | Row::Aggregates(_) => Value::Missing,
            },
            Self::Aggregate(index) => match row {
                Row::Aggregates(results) => results.get(*index).cloned().unwrap_or_default(),
                Row::Record(_) | Row::Value(_) => Value::Missing,
            },
            Self::Negative(number) => {
                combine(Operator::Subtract, &Value::integer(0), &number.evaluate(row)?)?
            }
            Self::Arithmetic(operator, sides) => {
                combine(*operator, &sides[0].evaluate(row)?, &sides[1].evaluate(row)?)?
            }
            Self::Case(operand, arms, otherwise) => {
                let operand = operand.as_ref().map(|operand| operand.evaluate(row)).transpose()?;
                for [condition, result] in arms {
                    let holds = match &operand {
                        Some(operand) => Comparison::Equal.holds(operand, &condition.evaluate(row)?),
                        None => condition.holds(row)?,
                    };
                    if holds == Some(true) {
                        return result.evaluate(row);
                    }
                }
                otherwise.evaluate(row)?
            }
            Self::Cast(value, kind) => kind.cast(value.evaluate(row)?)?,
            Self::Call(function, arguments) => {
                let arguments =
                    arguments.iter().map(|one| one.evaluate(row)).collect::<Result<Vec<_>, _>>()?;
                function.call(arguments)?
            }
            _ => self.condition(row)?.map_or(Value::Null, Value::Boolean),
        })
    }

    /// Returns whether the condition is true; `None` if the result is unknown.
    pub fn holds(&self, row: Row<'_>) -> Result<Option<bool>, Error> {
        match self {
            Self::Constant(_)
            | Self::Column(_)
            | Self::Path(_)
            | Self::Aggregate(_)
            | Self::Case(..)
            | Self::Cast(..)
            | Self::Call(..)
            | Self::Negative(_)
            | Self::Arithmetic(..) => match self.evaluate(row)? {
                Value::Boolean(holds) => Ok(Some(holds)),
                Value::Missing | Value::Null => Ok(None),
                Value::Text(text) if text.eq_ignore_ascii_case("true") => Ok(Some(true)),
                Value::Text(text) if text.eq_ignore_ascii_case("false") => Ok(Some(false)),
                _ => Err(Error::with(ErrorCode::InvalidDataType, "A condition must be TRUE or FALSE.")),
            },
            _ => self.condition(row),
        }
    }

    /// Evaluates the expressions that always have a truth value, such as AND and LIKE.
    fn condition(&self, row: Row<'_>) -> Result<Option<bool>, Error> {
        Ok(match self {
            Self::Not(condition) => condition.holds(row)?.map(|holds| !holds),
            Self::And(sides) => match sides[0].holds(row)? {
                Some(false) => Some(false),
                one => match (one, sides[1].holds(row)?) {
                    (_, Some(false)) => Some(false),
                    (Some(true), Some(true)) => Some(true),
                    _ => None,
                },
            },
            Self::Or(sides) => match sides[0].holds(row)? {
                Some(true) => Some(true),
                one => match (one, sides[1].holds(row)?) {
                    (_, Some(true)) => Some(true),
                    (Some(false), Some(false)) => Some(false),
                    _ => None,
                },
            },
            Self::Compare(comparison, sides) => {
                comparison.holds(&sides[0].evaluate(row)?, &sides[1].evaluate(row)?)
            }
            Self::Between(values) => {
                let [value, low, high] = values.as_ref();
                let value = value.evaluate(row)?;
                let above = Comparison::GreaterOrEqual.holds(&value, &low.evaluate(row)?);
                let below = Comparison::LessOrEqual.holds(&value, &high.evaluate(row)?);
                match (above, below) {
                    (Some(false), _) | (_, Some(false)) => Some(false),
                    (Some(true), Some(true)) => Some(true),
                    _ => None,
                }
            }
            Self::In(value, list) => is_in_list(&value.evaluate(row)?, list, row)?,
            Self::Like(text, pattern) => match text.evaluate(row)? {
                Value::Text(text) => Some(pattern.matches(&text)),
                other => unknown_or_error(&other)?,
            },
            Self::LikeAny(parts) => {
                like(&parts[0].evaluate(row)?, &parts[1].evaluate(row)?, &parts[2].evaluate(row)?)?
            }
            Self::IsNull(value) => Some(value.evaluate(row)?.is_unknown()),
            Self::IsMissing(value) => Some(value.evaluate(row)? == Value::Missing),
            _ => None,
        })
    }
}

impl Comparison {
    fn holds(self, one: &Value, other: &Value) -> Option<bool> {
        if one.is_unknown() || other.is_unknown() {
            return None;
        }
        let Some(order) = one.compare(other) else {
            // Values of different types are unequal, and neither is larger.
            return Some(self == Self::Unequal);
        };
        Some(match self {
            Self::Equal => order == Ordering::Equal,
            Self::Unequal => order != Ordering::Equal,
            Self::Less => order == Ordering::Less,
            Self::LessOrEqual => order != Ordering::Greater,
            Self::Greater => order == Ordering::Greater,
            Self::GreaterOrEqual => order != Ordering::Less,
        })
    }
}

fn is_in_list(value: &Value, list: &[Expression], row: Row<'_>) -> Result<Option<bool>, Error> {
    let mut found = Some(false);
    for other in list {
        match Comparison::Equal.holds(value, &other.evaluate(row)?) {
            Some(true) => return Ok(Some(true)),
            Some(false) => {}
            None => found = None,
        }
    }
    Ok(found)
}

fn like(text: &Value, pattern: &Value, escape: &Value) -> Result<Option<bool>, Error> {
    let (Value::Text(text), Value::Text(pattern)) = (text, pattern) else {
        let known = if text.is_unknown() { pattern } else { text };
        return unknown_or_error(known);
    };
    Ok(Some(Pattern::new(pattern, escape_of(escape)?)?.matches(text)))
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
pub fn descend<'a>(value: &'a Value, steps: &[Step]) -> Result<Option<&'a Value>, Error> {
    let mut value = value;
    for step in steps {
        let next = match (step, value) {
            (Step::Name(name), Value::Struct(fields)) => {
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

//! Aggregate functions
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/s3-glacier-select-sql-reference-aggregate.html>).

use std::cmp::Ordering;

use super::Error;
use super::expression::Expression;
use super::expression::Row;
use super::fuel::Fuel;
use super::value::Number;
use super::value::Operator;
use super::value::Value;
use crate::s3::error_code::ErrorCode;

/// An aggregate function.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Aggregate {
    /// `AVG`.
    Average,
    /// `COUNT`.
    Count,
    /// `MAX`.
    Largest,
    /// `MIN`.
    Smallest,
    /// `SUM`.
    Sum,
}

/// Running value of an aggregate function.
#[derive(Debug, Clone)]
pub struct Accumulator {
    aggregate: Aggregate,
    argument: Expression,
    /// Number of rows in which the argument is neither NULL nor MISSING.
    count: i64,
    /// The sum, the minimum or the maximum so far.
    number: Option<Number>,
}

impl Aggregate {
    /// Returns the aggregate function with this name, in any case.
    pub fn named(name: &str) -> Option<Self> {
        let functions = [
            ("avg", Self::Average),
            ("count", Self::Count),
            ("max", Self::Largest),
            ("min", Self::Smallest),
            ("sum", Self::Sum),
        ];
        functions
            .into_iter()
            .find(|(known, _)| known.eq_ignore_ascii_case(name))
            .map(|(_, function)| function)
    }
}

impl Accumulator {
    /// Returns an accumulator without rows.
    pub const fn new(aggregate: Aggregate, argument: Expression) -> Self {
        Self { aggregate, argument, count: 0, number: None }
    }

    /// Adds a row. Rows in which the argument is NULL or MISSING are ignored.
    pub fn add(&mut self, row: Row<'_>, fuel: &Fuel) -> Result<(), Error> {
        let value = self.argument.evaluate(row, fuel)?;
        if value.is_unknown() {
            return Ok(());
        }
        self.count += 1;
        if self.aggregate == Aggregate::Count {
            return Ok(());
        }
        let message = "Aggregate functions other than COUNT need numbers.";
        let next = value.number().ok_or_else(|| Error::with(ErrorCode::InvalidDataType, message))?;
        self.number = Some(match (self.number, self.aggregate) {
            (None, _) => next,
            (Some(known), Aggregate::Largest) if next.compare(known) == Some(Ordering::Greater) => next,
            (Some(known), Aggregate::Smallest) if next.compare(known) == Some(Ordering::Less) => next,
            (Some(known), Aggregate::Largest | Aggregate::Smallest) => known,
            (Some(known), _) => known.combine(Operator::Add, next)?,
        });
        Ok(())
    }

    /// Returns the value over all rows so far.
    pub fn result(&self) -> Result<Value, Error> {
        match (self.aggregate, self.number) {
            (Aggregate::Count, _) => Ok(Value::integer(self.count)),
            (_, None) => Ok(Value::Null),
            (Aggregate::Average, Some(sum)) => {
                let sum = sum.to_decimal().map_or(sum, Number::Decimal);
                sum.combine(Operator::Divide, Number::Integer(self.count)).map(Value::Number)
            }
            (_, Some(number)) => Ok(Value::Number(number)),
        }
    }
}

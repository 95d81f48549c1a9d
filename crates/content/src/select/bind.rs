//! Binder: clauses of a query → expressions that can be evaluated. Names become columns or paths.

use sqlparser::ast::AccessExpr;
use sqlparser::ast::BinaryOperator;
use sqlparser::ast::DataType;
use sqlparser::ast::Expr;
use sqlparser::ast::Ident;
use sqlparser::ast::InTarget;
use sqlparser::ast::SelectItem;
use sqlparser::ast::Subscript;
use sqlparser::ast::TrimWhereField;
use sqlparser::ast::UnaryOperator;
use sqlparser::ast::Value as Literal;

use super::Error;
use super::aggregate::Accumulator;
use super::call::Function;
use super::call::Side;
use super::cast::Type;
use super::error::excerpt;
use super::expression::Comparison;
use super::expression::Expression;
use super::expression::Name;
use super::expression::Step;
use super::expression::escape_of;
use super::fuel::Fuel;
use super::ion_timestamp::IonTimestamp;
use super::ion_timestamp::Part;
use super::like::Pattern;
use super::parse::FromClause;
use super::parse::PathStep;
use super::parse::Statement;
use super::value::Number;
use super::value::Operator;
use super::value::Value;
use crate::s3::error_code::ErrorCode;

/// The names that a query can use.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Names {
    /// Columns have only numbers: `_1`.
    Numbers,
    /// Columns have these names, and also numbers.
    Headers(Vec<String>),
    /// Each row has its own fields.
    Fields,
}

/// A query that can be evaluated for rows.
#[derive(Debug)]
pub struct Query {
    /// Name and expression of each column of the result; `None` for `SELECT *`.
    pub columns: Option<Vec<(String, Expression)>>,
    /// The WHERE condition.
    pub filter: Option<Expression>,
    /// Maximum number of records in the result.
    pub limit: Option<u64>,
    /// Aggregate functions of the SELECT list. If there are any, the result is a single record.
    pub accumulators: Vec<Accumulator>,
    /// Top-level fields that the query reads; `None` for all.
    pub fields: Option<Vec<Name>>,
}

/// Maximum number of aliases that refer to each other in a chain.
const ALIASES_MAX: usize = 100;

/// Maximum depth of an expression, including the aliases that it refers to.
const DEPTH_MAX: usize = 3000;

/// Maximum number of nodes in all expressions, including the aliases that they refer to. It is high because a
/// list of constants may be as long as the text of a query allows.
const NODES_MAX: usize = 200_000;

/// Steps for each byte of a name or constant. An alias repeats them, and the query keeps every copy.
const TEXT_BYTE_STEPS: usize = 4;

/// Maximum number of columns that an error message lists.
const LISTED_COLUMNS_MAX: usize = 20;

/// Resolves a statement.
pub fn bind(statement: &Statement, names: &Names, now: IonTimestamp) -> Result<Query, Error> {
    let mut binder = Binder {
        from: &statement.from,
        names,
        items: &statement.items,
        now,
        accumulators: Vec::new(),
        scope: Scope::Filter,
        has_columns: false,
        fields: Some(Vec::new()),
        aliases: 0,
        depth: 0,
        nodes: 0,
        fuel: Fuel::default(),
    };
    let filter = statement.filter.as_ref().map(|filter| binder.expression(filter)).transpose()?;
    binder.scope = Scope::SelectList;
    let columns = binder.columns()?;
    if !binder.accumulators.is_empty() && binder.has_columns {
        let message = "Columns next to aggregate functions need GROUP BY, which is not supported.";
        return Err(Error::with(ErrorCode::UnsupportedSqlStructure, message));
    }
    let Binder { accumulators, fields, .. } = binder;
    let fields = fields.filter(|_| columns.is_some());
    Ok(Query { columns, filter, limit: statement.limit, accumulators, fields })
}

/// The clause in which an expression stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Scope {
    /// In WHERE.
    Filter,
    /// In the SELECT list.
    SelectList,
    /// In the argument of an aggregate function.
    Aggregate,
}

pub(super) struct Binder<'a> {
    from: &'a FromClause,
    names: &'a Names,
    items: &'a [SelectItem],
    pub(super) now: IonTimestamp,
    accumulators: Vec<Accumulator>,
    scope: Scope,
    has_columns: bool,
    fields: Option<Vec<Name>>,
    aliases: usize,
    depth: usize,
    nodes: usize,
    fuel: Fuel,
}

impl Binder<'_> {
    fn columns(&mut self) -> Result<Option<Vec<(String, Expression)>>, Error> {
        if let [SelectItem::Wildcard(_) | SelectItem::QualifiedWildcard(..)] = self.items {
            return Ok(None);
        }
        let mut columns = Vec::with_capacity(self.items.len());
        for (index, item) in self.items.iter().enumerate() {
            let (expr, alias) = match item {
                SelectItem::UnnamedExpr(expr) => (expr, None),
                SelectItem::ExprWithAlias { expr, alias } => (expr, Some(alias)),
                SelectItem::Wildcard(_) | SelectItem::QualifiedWildcard(..) => {
                    return Err(Error::new(ErrorCode::ParseAsteriskIsNotAloneInSelectList));
                }
                SelectItem::ExprWithAliases { .. } => return Err(unsupported(item)),
            };
            let name = alias.or_else(|| last_name(expr)).map(|name| name.value.clone());
            let value = self.expression(expr)?;
            columns.push((name.unwrap_or_else(|| format!("_{}", index + 1)), value));
        }
        Ok(Some(columns))
    }

    /// Binds one expression.
    pub(super) fn expression(&mut self, expr: &Expr) -> Result<Expression, Error> {
        self.depth += 1;
        self.nodes += 1;
        if self.depth > DEPTH_MAX || self.nodes > NODES_MAX {
            let message =
                format!("The query has more than the limit of {NODES_MAX} nodes or {DEPTH_MAX} levels.");
            return Err(Error::with(ErrorCode::MaxOperatorsExceeded, message));
        }
        self.fuel.pay(text_bytes(expr) * TEXT_BYTE_STEPS)?;
        let resolved = self.resolve(expr);
        self.depth -= 1;
        resolved
    }

    fn resolve(&mut self, expr: &Expr) -> Result<Expression, Error> {
        Ok(match expr {
            Expr::Nested(inner) => self.expression(inner)?,
            Expr::Identifier(name) if name.quote_style == Some('`') => {
                let timestamp = IonTimestamp::parse(&name.value).map(Value::IonTimestamp);
                Expression::Constant(timestamp.ok_or(Error::new(ErrorCode::LexerInvalidIONLiteral))?)
            }
            Expr::Identifier(name) => self.column_or_path(vec![step(name)])?,
            Expr::CompoundIdentifier(names) => self.column_or_path(names.iter().map(step).collect())?,
            Expr::CompoundFieldAccess { root, access_chain } => {
                self.column_or_path(steps(root, access_chain)?)?
            }
            Expr::Value(value) => Expression::Constant(literal(&value.value)?),
            Expr::UnaryOp { op: UnaryOperator::Not, expr } => Expression::Not(self.boxed(expr)?),
            Expr::UnaryOp { op: UnaryOperator::Minus, expr } => Expression::Negative(self.boxed(expr)?),
            Expr::UnaryOp { op: UnaryOperator::Plus, expr } => self.expression(expr)?,
            Expr::BinaryOp { left, op, right } => self.binary(op, left, right)?,
            Expr::IsNull(value) => Expression::IsNull(self.boxed(value)?),
            Expr::IsNotNull(value) => not(Expression::IsNull(self.boxed(value)?), true),
            // `tokens` has replaced MISSING with UNKNOWN.
            Expr::IsUnknown(value) => Expression::IsMissing(self.boxed(value)?),
            Expr::IsNotUnknown(value) => not(Expression::IsMissing(self.boxed(value)?), true),
            Expr::Between { expr, negated, low, high } => {
                let parts = [self.expression(expr)?, self.expression(low)?, self.expression(high)?];
                not(Expression::Between(Box::new(parts)), *negated)
            }
            Expr::In { expr, target: InTarget::List(list), negated, global: false } => {
                not(Expression::In(self.boxed(expr)?, self.expressions(list)?), *negated)
            }
            Expr::Like { negated, any: false, expr, pattern, escape_char } => {
                not(self.like(expr, pattern, escape_char.as_deref())?, *negated)
            }
            Expr::Case { operand, conditions, else_result, .. } => {
                let operand = operand.as_ref().map(|operand| self.boxed(operand)).transpose()?;
                let mut arms = Vec::with_capacity(conditions.len());
                for arm in conditions {
                    arms.push([self.expression(&arm.condition)?, self.expression(&arm.result)?]);
                }
                let otherwise = else_result.as_ref().map(|last| self.boxed(last)).transpose()?;
                Expression::Case(
                    operand,
                    arms,
                    otherwise.unwrap_or(Box::new(Expression::Constant(Value::Null))),
                )
            }
            _ => self.call(expr)?,
        })
    }

    /// Binds an expression with the syntax of a function call.
    fn call(&mut self, expr: &Expr) -> Result<Expression, Error> {
        let (function, arguments) = match expr {
            Expr::Cast { expr, data_type, .. } => {
                return Ok(Expression::Cast(self.boxed(expr)?, type_of(data_type)?));
            }
            Expr::Extract { field, expr, .. } => {
                let part = Part::named(&field.to_string());
                let part = part.ok_or(Error::new(ErrorCode::ParseExpectedDatePart))?;
                (Function::Extract(part), vec![self.expression(expr)?])
            }
            Expr::Substring { expr, substring_from, substring_for, .. } => {
                let mut arguments = vec![self.expression(expr)?];
                arguments.push(match substring_from {
                    Some(from) => self.expression(from)?,
                    None => Expression::Constant(Value::integer(1)),
                });
                if let Some(length) = substring_for {
                    arguments.push(self.expression(length)?);
                }
                (Function::Substring, arguments)
            }
            Expr::Trim { trim_where, trim_what, expr, trim_characters: None } => {
                let side = match trim_where {
                    Some(TrimWhereField::Leading) => Side::Leading,
                    Some(TrimWhereField::Trailing) => Side::Trailing,
                    Some(TrimWhereField::Both) | None => Side::Both,
                };
                let mut arguments = vec![self.expression(expr)?];
                if let Some(what) = trim_what {
                    arguments.push(self.expression(what)?);
                }
                (Function::Trim(side), arguments)
            }
            Expr::Function(function) => return self.function(function),
            _ => return Err(unsupported(expr)),
        };
        Ok(Expression::Call(function, arguments))
    }

    fn binary(&mut self, op: &BinaryOperator, left: &Expr, right: &Expr) -> Result<Expression, Error> {
        let comparison = match op {
            BinaryOperator::Eq => Some(Comparison::Equal),
            BinaryOperator::NotEq => Some(Comparison::Unequal),
            BinaryOperator::Lt => Some(Comparison::Less),
            BinaryOperator::LtEq => Some(Comparison::LessOrEqual),
            BinaryOperator::Gt => Some(Comparison::Greater),
            BinaryOperator::GtEq => Some(Comparison::GreaterOrEqual),
            _ => None,
        };
        let sides = Box::new([self.expression(left)?, self.expression(right)?]);
        if let Some(comparison) = comparison {
            return Ok(Expression::Compare(comparison, sides));
        }
        let operator = match op {
            BinaryOperator::And => return Ok(Expression::And(sides)),
            BinaryOperator::Or => return Ok(Expression::Or(sides)),
            BinaryOperator::Plus => Operator::Add,
            BinaryOperator::Minus => Operator::Subtract,
            BinaryOperator::Multiply => Operator::Multiply,
            BinaryOperator::Divide => Operator::Divide,
            BinaryOperator::Modulo => Operator::Remainder,
            _ => return Err(unsupported(op)),
        };
        Ok(Expression::Arithmetic(operator, sides))
    }

    /// Binds LIKE. A constant pattern is compiled once, not for each row.
    fn like(&mut self, text: &Expr, pattern: &Expr, escape: Option<&Expr>) -> Result<Expression, Error> {
        let text = self.expression(text)?;
        let pattern = match pattern {
            // Without headers, text may be in double quotation marks: then `"_3"` is a pattern and not a
            // column.
            Expr::Identifier(name) if name.quote_style == Some('"') && *self.names == Names::Numbers => {
                self.fuel.pay(name.value.len())?;
                Expression::Constant(Value::Text(name.value.clone()))
            }
            _ => self.expression(pattern)?,
        };
        let escape = escape.map(|escape| self.expression(escape)).transpose()?;
        let escape = escape.unwrap_or(Expression::Constant(Value::Null));
        match (&pattern, &escape) {
            (Expression::Constant(Value::Text(pattern)), Expression::Constant(escape)) => {
                Ok(Expression::Like(Box::new(text), Pattern::new(pattern, escape_of(escape)?, &self.fuel)?))
            }
            _ => Ok(Expression::LikeAny(Box::new([text, pattern, escape]))),
        }
    }

    fn boxed(&mut self, expr: &Expr) -> Result<Box<Expression>, Error> {
        self.expression(expr).map(Box::new)
    }

    pub(super) fn expressions(&mut self, list: &[Expr]) -> Result<Vec<Expression>, Error> {
        list.iter().map(|expr| self.expression(expr)).collect()
    }
}

impl Binder<'_> {
    /// Adds an aggregate function over the values of `argument`.
    pub(super) fn add_aggregate(
        &mut self,
        make: impl FnOnce(Expression) -> Accumulator,
        argument: Option<&Expr>,
    ) -> Result<Expression, Error> {
        if self.scope != Scope::SelectList {
            let message =
                "Aggregate functions are allowed in the SELECT list only, and not inside each other.";
            return Err(Error::with(ErrorCode::UnsupportedSqlStructure, message));
        }
        self.scope = Scope::Aggregate;
        let argument = argument.map(|argument| self.expression(argument)).transpose()?;
        self.scope = Scope::SelectList;
        self.accumulators.push(make(argument.unwrap_or(Expression::Constant(Value::Boolean(true)))));
        Ok(Expression::Aggregate(self.accumulators.len() - 1))
    }

    /// Binds a name or path to a column or field of the row.
    fn column_or_path(&mut self, mut steps: Vec<Step>) -> Result<Expression, Error> {
        if let Some(Step::Name(first)) = steps.first()
            && self.names_row(first, steps.len() == 1)
        {
            steps.remove(0);
        }
        let had_columns = std::mem::replace(&mut self.has_columns, true);
        if *self.names == Names::Fields {
            self.has_columns = had_columns || self.scope == Scope::SelectList;
            match (&mut self.fields, steps.first()) {
                (Some(fields), Some(Step::Name(name))) => fields.push(name.clone()),
                (fields, _) => *fields = None,
            }
            return Ok(Expression::Path(steps));
        }
        self.has_columns = had_columns || self.scope == Scope::SelectList;
        match steps.as_slice() {
            [Step::Name(name)] => match self.column(name)? {
                Some(index) => Ok(Expression::Column(index)),
                None => {
                    self.has_columns = had_columns;
                    self.alias_or_text(name)
                }
            },
            _ => Err(Error::new(ErrorCode::InvalidKeyPath)),
        }
    }

    /// Returns whether a name stands for the row itself. This is its alias, or the last name of the FROM path
    /// if there is no alias.
    fn names_row(&self, name: &Name, is_alone: bool) -> bool {
        if *self.names == Names::Fields && name.text == "_1" {
            return true;
        }
        match (&self.from.alias, self.from.path.last()) {
            (Some(alias), _) => name.is(&alias.text),
            (None, Some(PathStep::Name(last))) => name.is(&last.text),
            (None, Some(_)) => false,
            (None, None) => !is_alone && name.is("s3object"),
        }
    }

    /// Returns the column with this name, counted from zero.
    fn column(&self, name: &Name) -> Result<Option<usize>, Error> {
        if let Names::Headers(headers) = self.names {
            self.fuel.pay(name.search_steps(headers.len()))?;
            let mut found = headers.iter().enumerate().filter(|(_, header)| name.is(header));
            match (found.next(), found.next()) {
                (Some((index, _)), None) => return Ok(Some(index)),
                (Some(_), Some(_)) => return Err(Error::new(ErrorCode::AmbiguousFieldName)),
                (None, _) => {}
            }
        }
        let number = name.text.strip_prefix('_').and_then(|digits| digits.parse::<usize>().ok());
        match number {
            Some(0) => Err(Error::new(ErrorCode::InvalidColumnIndex)),
            Some(number) => Ok(Some(number - 1)),
            None => Ok(None),
        }
    }

    /// Binds a name that is no column. AWS returns an error here. Ceph reads the name as an alias of the
    /// SELECT list, or as text if it is in quotation marks.
    fn alias_or_text(&mut self, name: &Name) -> Result<Expression, Error> {
        let items = self.items;
        self.fuel.pay(name.search_steps(items.len()))?;
        let aliased = items.iter().find_map(|item| match item {
            SelectItem::ExprWithAlias { expr, alias } if name.is(&alias.value) => Some(expr),
            _ => None,
        });
        if let Some(expr) = aliased {
            self.aliases += 1;
            if self.aliases > ALIASES_MAX {
                let message =
                    "The number of calls exceed maximum size, probably a cyclic reference to alias.";
                return Err(Error::with(ErrorCode::ParseUnsupportedAlias, message));
            }
            let result = self.expression(expr);
            self.aliases -= 1;
            return result;
        }
        match self.names {
            Names::Headers(headers) => Err(no_such_column(name, headers)),
            _ if name.is_quoted => Ok(Expression::Constant(Value::Text(name.text.clone()))),
            _ => Err(Error::with(
                ErrorCode::EvaluatorBindingDoesNotExist,
                format!("There is no column {}.", excerpt(&name.text)),
            )),
        }
    }
}

/// Returns the error for a name that the header lacks. The list of columns shows a wrong delimiter at once.
fn no_such_column(name: &Name, headers: &[String]) -> Error {
    let listed = headers.iter().take(LISTED_COLUMNS_MAX).map(|header| format!("{:?}", excerpt(header)));
    let listed = listed.collect::<Vec<_>>().join(", ");
    let found = match headers.len() {
        0 => "It has no header".to_owned(),
        1 => format!("Its only column is {listed}"),
        2..=LISTED_COLUMNS_MAX => format!("Its columns are {listed}"),
        count => format!("Its columns are {listed} and {} more", count - LISTED_COLUMNS_MAX),
    };
    Error::with(
        ErrorCode::MissingHeaders,
        format!("The file has no column {}. {found}.", excerpt(&name.text)),
    )
}

/// Returns the length of a name, path or constant; 0 for other expressions.
fn text_bytes(expr: &Expr) -> usize {
    match expr {
        Expr::Identifier(name) => name.value.len(),
        Expr::Value(value) => match &value.value {
            Literal::Number(text, _) | Literal::SingleQuotedString(text) => text.len(),
            _ => 0,
        },
        Expr::CompoundIdentifier(names) => names.iter().map(|name| name.value.len()).sum(),
        Expr::CompoundFieldAccess { root, access_chain } => {
            let step = |access: &AccessExpr| match access {
                AccessExpr::Dot(expr) | AccessExpr::Subscript(Subscript::Index { index: expr }) => {
                    text_bytes(expr)
                }
                AccessExpr::Subscript(_) => 0,
            };
            text_bytes(root) + access_chain.iter().map(step).sum::<usize>()
        }
        _ => 0,
    }
}

fn not(condition: Expression, negated: bool) -> Expression {
    if negated { Expression::Not(Box::new(condition)) } else { condition }
}

fn step(name: &Ident) -> Step {
    Step::Name(name.clone().into())
}

fn steps(root: &Expr, chain: &[AccessExpr]) -> Result<Vec<Step>, Error> {
    let mut steps = match root {
        Expr::Identifier(name) => vec![step(name)],
        Expr::CompoundIdentifier(names) => names.iter().map(step).collect(),
        _ => return Err(Error::new(ErrorCode::InvalidKeyPath)),
    };
    for access in chain {
        steps.push(match access {
            AccessExpr::Dot(Expr::Identifier(name)) => step(name),
            AccessExpr::Subscript(Subscript::Index { index: Expr::Value(index) }) => {
                match literal(&index.value)? {
                    Value::Text(text) => Step::Name(Name { text, is_quoted: true }),
                    Value::Number(Number::Integer(index)) => Step::Index(
                        usize::try_from(index).map_err(|_| Error::new(ErrorCode::InvalidKeyPath))?,
                    ),
                    _ => return Err(Error::new(ErrorCode::InvalidKeyPath)),
                }
            }
            _ => return Err(Error::new(ErrorCode::InvalidKeyPath)),
        });
    }
    Ok(steps)
}

/// Returns the default name of a result column: the last name in its expression.
fn last_name(expr: &Expr) -> Option<&Ident> {
    match expr {
        Expr::Identifier(name) => Some(name),
        Expr::CompoundIdentifier(names) => names.last(),
        Expr::CompoundFieldAccess { access_chain, .. } => match access_chain.last() {
            Some(AccessExpr::Dot(Expr::Identifier(name))) => Some(name),
            _ => None,
        },
        _ => None,
    }
}

fn literal(value: &Literal) -> Result<Value, Error> {
    Ok(match value {
        Literal::Number(digits, _) => {
            Value::Number(Number::parse(digits).ok_or(Error::new(ErrorCode::LexerInvalidLiteral))?)
        }
        Literal::SingleQuotedString(text) => Value::Text(text.clone()),
        Literal::Boolean(value) => Value::Boolean(*value),
        Literal::Null => Value::Null,
        _ => return Err(unsupported(value)),
    })
}

pub(super) fn type_of(data_type: &DataType) -> Result<Type, Error> {
    Ok(match data_type {
        DataType::Bool | DataType::Boolean => Type::Boolean,
        DataType::Int(_) | DataType::Integer(_) => Type::Integer,
        DataType::Float(_) => Type::Float,
        DataType::Decimal(_) | DataType::Numeric(_) => Type::Decimal,
        DataType::String(_) => Type::Text,
        DataType::Timestamp(..) => Type::Timestamp,
        _ => return Err(Error::with(ErrorCode::InvalidDataType, format!("There is no type {data_type}."))),
    })
}

pub(super) fn unsupported(what: &dyn std::fmt::Display) -> Error {
    let what = excerpt(&what.to_string());
    Error::with(ErrorCode::ParseUnsupportedSyntax, format!("S3 Select does not support this: {what}"))
}

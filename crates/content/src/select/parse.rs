//! Parser: text of a query → its clauses. sqlparser reads the expressions. FROM with its paths is specific to
//! this dialect and is parsed here
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/s3-glacier-select-sql-reference-select.html>).

use std::cell::Cell;

use sqlparser::ast::Expr;
use sqlparser::ast::Ident;
use sqlparser::ast::SelectItem;
use sqlparser::dialect::Dialect;
use sqlparser::keywords::Keyword;
use sqlparser::parser::Parser;
use sqlparser::parser::ParserError;
use sqlparser::tokenizer::Token;

use super::Error;
use super::error::excerpt;
use super::expression::Name;
use super::tokens::tokenize;
use crate::s3::error_code::ErrorCode;

/// Maximum number of times that the parser begins an operand. It tries several readings of some words, so a
/// nested operand can be read many times. The longest list of constants needs about half of this number.
const OPERANDS_MAX: usize = 120_000;

/// Length of a name or constant that counts as one more operand, in bytes.
const OPERAND_BYTES: usize = 64;

/// Maximum nesting depth of parentheses and function calls.
const DEPTH_MAX: usize = 100;

/// The clauses of a query.
#[derive(Debug, Clone, PartialEq)]
pub struct Statement {
    /// Items of the SELECT list.
    pub items: Vec<SelectItem>,
    /// The FROM clause.
    pub from: FromClause,
    /// The condition after WHERE.
    pub filter: Option<Expr>,
    /// The number after LIMIT.
    pub limit: Option<u64>,
}

/// The FROM clause: selects the values that become rows.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct FromClause {
    /// Path from a top-level element of the object to the rows.
    pub path: Vec<PathStep>,
    /// Name of a row in expressions.
    pub alias: Option<Name>,
}

/// One step of the path to the rows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PathStep {
    /// `.name`.
    Name(Name),
    /// `[3]`.
    Index(usize),
    /// `[*]`.
    Elements,
    /// `.*`.
    Fields,
}

/// The SQL dialect: identifiers in double quotation marks, Ion literals in backquotes.
#[derive(Debug, Default)]
struct S3Select {
    /// Number of operands that the parser has begun.
    operands: Cell<usize>,
}

impl Dialect for S3Select {
    fn is_identifier_start(&self, symbol: char) -> bool {
        symbol.is_alphabetic() || symbol == '_'
    }

    fn is_identifier_part(&self, symbol: char) -> bool {
        symbol.is_alphanumeric() || symbol == '_' || symbol == '$'
    }

    fn supports_comma_separated_trim(&self) -> bool {
        true
    }

    fn parse_prefix(&self, parser: &mut Parser<'_>) -> Option<Result<Expr, ParserError>> {
        let bytes = match &parser.peek_token_ref().token {
            Token::Word(word) => word.value.len(),
            Token::Number(text, _) | Token::SingleQuotedString(text) => text.len(),
            _ => 0,
        };
        self.operands.set(self.operands.get() + 1 + bytes / OPERAND_BYTES);
        // After any other error, the parser would try the next reading.
        (self.operands.get() > OPERANDS_MAX).then_some(Err(ParserError::RecursionLimitExceeded))
    }
}

/// Parses a query.
pub fn parse(expression: &str) -> Result<Statement, Error> {
    let dialect = S3Select::default();
    let tokens = tokenize(&dialect, expression)?;
    let parsed = statement(
        &mut Parser::new(&dialect).with_recursion_limit(DEPTH_MAX).with_tokens_with_locations(tokens),
    );
    if dialect.operands.get() > OPERANDS_MAX {
        let message = format!("The query needs more than the limit of {OPERANDS_MAX} steps to be parsed.");
        return Err(Error::with(ErrorCode::MaxOperatorsExceeded, message));
    }
    parsed
}

fn statement(parser: &mut Parser<'_>) -> Result<Statement, Error> {
    if !parser.parse_keyword(Keyword::SELECT) {
        return Err(unexpected(parser, "SELECT"));
    }
    let items =
        parser.parse_comma_separated(Parser::parse_select_item).map_err(|error| syntax_error(&error))?;
    if !parser.parse_keyword(Keyword::FROM) {
        return Err(match parser.peek_token().token {
            Token::EOF => Error::new(ErrorCode::ParseSelectMissingFrom),
            _ => unexpected(parser, "FROM"),
        });
    }
    let from = from_clause(parser)?;
    let mut filter = None;
    if parser.parse_keyword(Keyword::WHERE) {
        filter = Some(parser.parse_expr().map_err(|error| syntax_error(&error))?);
    }
    let mut limit = None;
    if parser.parse_keyword(Keyword::LIMIT) {
        limit = Some(parser.parse_literal_uint().map_err(|error| syntax_error(&error))?);
    }
    let _ = parser.consume_token(&Token::SemiColon);
    match parser.peek_token().token {
        Token::EOF => Ok(Statement { items, from, filter, limit }),
        _ => Err(unexpected(parser, "the end of the query")),
    }
}

fn from_clause(parser: &mut Parser<'_>) -> Result<FromClause, Error> {
    let table = parser.parse_identifier().map_err(|error| syntax_error(&error))?;
    // Ceph calls the object `stdin`.
    if !["s3object", "stdin"].iter().any(|known| table.value.eq_ignore_ascii_case(known)) {
        let message = format!("The FROM clause names {table}. The only table is S3Object.");
        return Err(Error::with(ErrorCode::ParseUnsupportedSyntax, message));
    }
    let mut path = Vec::new();
    while let Some(step) = path_step(parser)? {
        path.push(step);
    }
    // `S3Object[*]` and `S3Object` mean the same: the top-level elements of the object.
    if path.first().is_some_and(|first| *first != PathStep::Elements) {
        return Err(Error::with(
            ErrorCode::ParseInvalidPathComponent,
            "A path in the FROM clause must begin with S3Object[*].",
        ));
    }
    path.drain(..path.len().min(1));
    let is_explicit = parser.parse_keyword(Keyword::AS);
    let is_name = matches!(&parser.peek_token().token, Token::Word(word)
        if word.quote_style.is_some() || ![Keyword::WHERE, Keyword::LIMIT, Keyword::GROUP, Keyword::ORDER].contains(&word.keyword));
    let mut alias = None;
    if is_explicit || is_name {
        alias = Some(parser.parse_identifier().map_err(|error| syntax_error(&error))?.into());
    }
    Ok(FromClause { path, alias })
}

fn path_step(parser: &mut Parser<'_>) -> Result<Option<PathStep>, Error> {
    if parser.consume_token(&Token::Period) {
        if parser.consume_token(&Token::Mul) {
            return Ok(Some(PathStep::Fields));
        }
        let name = parser.parse_identifier().map_err(|error| syntax_error(&error))?;
        return Ok(Some(PathStep::Name(name.into())));
    }
    if !parser.consume_token(&Token::LBracket) {
        return Ok(None);
    }
    let step = match parser.next_token().token {
        Token::Mul => PathStep::Elements,
        Token::SingleQuotedString(text) => PathStep::Name(Name { text, is_quoted: true }),
        Token::Number(digits, _) => {
            let index = digits.parse().map_err(|_| Error::new(ErrorCode::ParseInvalidPathComponent))?;
            PathStep::Index(index)
        }
        _ => return Err(Error::new(ErrorCode::ParseInvalidPathComponent)),
    };
    match parser.consume_token(&Token::RBracket) {
        true => Ok(Some(step)),
        false => Err(unexpected(parser, "]")),
    }
}

impl From<Ident> for Name {
    fn from(ident: Ident) -> Self {
        Self { text: ident.value, is_quoted: ident.quote_style.is_some() }
    }
}

fn unexpected(parser: &Parser<'_>, expected: &str) -> Error {
    let found = excerpt(&parser.peek_token().to_string());
    Error::with(ErrorCode::ParseUnexpectedToken, format!("Expected {expected}, found {found}."))
}

fn syntax_error(error: &ParserError) -> Error {
    Error::with(ErrorCode::ParseUnexpectedToken, excerpt(&error.to_string()))
}

//! Text of a query → tokens. The limits here keep the memory and the stack of the parser small.

use sqlparser::dialect::Dialect;
use sqlparser::keywords::Keyword;
use sqlparser::tokenizer::Token;
use sqlparser::tokenizer::TokenWithSpan;
use sqlparser::tokenizer::Tokenizer;

use super::Error;
use super::bind::unsupported;
use crate::s3::error_code::ErrorCode;

/// Maximum length of a query in bytes.
const EXPRESSION_BYTES_MAX: usize = 256 << 10;

/// Maximum number of tokens in a query, without constants and commas. Each token can add one level of
/// nesting, and [`super::STACK_BYTES`] is large enough for this depth.
const TOKENS_MAX: usize = 5000;

/// Maximum number of commas outside the lists of IN. A column or argument takes the parser about 1 KB.
const COMMAS_MAX: usize = 5000;

/// Maximum number of commas in all lists of IN.
const LIST_COMMAS_MAX: usize = 50_000;

/// Words after which sqlparser tries to read the content of parentheses as a statement.
const BEFORE_STATEMENTS: [Keyword; 6] =
    [Keyword::IN, Keyword::EXISTS, Keyword::ARRAY, Keyword::ANY, Keyword::ALL, Keyword::SOME];

/// Words that begin such a statement, beside SELECT and WITH.
const STATEMENTS: [Keyword; 7] = [
    Keyword::DELETE,
    Keyword::FROM,
    Keyword::INSERT,
    Keyword::MERGE,
    Keyword::TABLE,
    Keyword::UPDATE,
    Keyword::VALUES,
];

/// Returns an error if the text of a query is too long.
pub fn check_length(expression: &str) -> Result<(), Error> {
    match expression.len() > EXPRESSION_BYTES_MAX {
        true => Err(Error::new(ErrorCode::ExpressionTooLong)),
        false => Ok(()),
    }
}

/// Returns the tokens of a query.
pub fn tokenize(dialect: &dyn Dialect, expression: &str) -> Result<Vec<TokenWithSpan>, Error> {
    check_length(expression)?;
    let tokens = Tokenizer::new(dialect, expression).tokenize_with_location();
    let mut tokens = tokens.map_err(|error| Error::with(ErrorCode::LexerInvalidChar, error.to_string()))?;
    // The parser skips white space again each time that it looks ahead.
    tokens.dedup_by(|one, other| is_space(&one.token) && is_space(&other.token));
    tokens.shrink_to_fit();
    check_size(&tokens)?;
    replace_missing(&mut tokens)?;
    Ok(tokens)
}

/// Counts tokens and commas, and keeps the parser away from the grammar of other statements.
fn check_size(tokens: &[TokenWithSpan]) -> Result<(), Error> {
    let (mut count, mut commas, mut list_commas) = (0, 0, 0);
    // For each open parenthesis: `true` if it follows one of BEFORE_STATEMENTS.
    let mut lists = Vec::new();
    let mut previous = &Token::EOF;
    for token in tokens.iter().map(|one| &one.token).filter(|token| !is_space(token)) {
        let is_in_list = lists.last() == Some(&true);
        let is_first = *previous == Token::LParen;
        match token {
            Token::LParen => lists.push(is_first && is_in_list || is_one_of(previous, &BEFORE_STATEMENTS)),
            Token::RParen => drop(lists.pop()),
            Token::Comma if is_in_list => list_commas += 1,
            Token::Comma => commas += 1,
            _ => {}
        }
        let begins_statement = is_one_of(token, &[Keyword::SELECT, Keyword::WITH])
            || is_in_list && is_one_of(token, &STATEMENTS);
        if is_first && begins_statement {
            return Err(unsupported(&"a subquery"));
        }
        count +=
            usize::from(!matches!(token, Token::Comma | Token::Number(..) | Token::SingleQuotedString(_)));
        previous = token;
    }
    let limits = [
        (count, TOKENS_MAX, "names, operators and parentheses"),
        (commas, COMMAS_MAX, "columns and arguments"),
        (list_commas, LIST_COMMAS_MAX, "values after IN"),
    ];
    let Some((_, limit, what)) = limits.into_iter().find(|(count, limit, _)| count > limit) else {
        return Ok(());
    };
    Err(Error::with(
        ErrorCode::MaxOperatorsExceeded,
        format!("The query has more than the limit of {limit} {what}."),
    ))
}

/// Replaces `IS MISSING`, which sqlparser does not know, with `IS UNKNOWN`, which this dialect does not have.
fn replace_missing(tokens: &mut [TokenWithSpan]) -> Result<(), Error> {
    let mut follows_is = false;
    for token in tokens.iter_mut().map(|one| &mut one.token).filter(|token| !is_space(token)) {
        if follows_is && is_one_of(token, &[Keyword::UNKNOWN]) {
            return Err(unsupported(&"IS UNKNOWN"));
        }
        if follows_is && matches!(token, Token::Word(word) if word.value.eq_ignore_ascii_case("missing")) {
            *token = Token::make_keyword("UNKNOWN");
        }
        follows_is = is_one_of(token, &[Keyword::IS]) || follows_is && is_one_of(token, &[Keyword::NOT]);
    }
    Ok(())
}

const fn is_space(token: &Token) -> bool {
    matches!(token, Token::Whitespace(_))
}

fn is_one_of(token: &Token, keywords: &[Keyword]) -> bool {
    matches!(token, Token::Word(word) if keywords.contains(&word.keyword))
}

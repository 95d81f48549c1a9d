//! Complete queries over small objects.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

mod columnar;
mod dialect;
mod hostile;
mod text;

use std::io::Read;
use std::ops::Range;
use std::sync::Arc;

use super::Error;
use super::MessageSink;
use super::Request;
use super::STACK_BYTES;
use super::Source;
use super::run;
use crate::base::Timestamp;
use crate::s3::error_code::ErrorCode;

/// An object in memory.
struct Object(Vec<u8>);

impl Source for Object {
    fn size(&self) -> u64 {
        self.0.len() as u64
    }

    fn open(&self, range: Range<u64>) -> Box<dyn Read + Send> {
        let bytes = self.0[range.start as usize..range.end as usize].to_vec();
        Box::new(std::io::Cursor::new(bytes))
    }
}

/// Received messages: type and payload.
#[derive(Default)]
struct ReceivedMessages(Vec<(String, Vec<u8>)>);

impl MessageSink for ReceivedMessages {
    fn send(&mut self, message: &[u8]) -> Result<(), Error> {
        let headers = u32::from_be_bytes(message[4..8].try_into().unwrap()) as usize;
        // The first header is the event type.
        let kind = usize::from(message[26]);
        let kind = String::from_utf8(message[27..27 + kind].to_vec()).unwrap();
        self.0.push((kind, message[12 + headers..message.len() - 4].to_vec()));
        Ok(())
    }
}

/// Runs a query on a thread with the stack size of the server. `input` and `rest` are elements of the request
/// document.
fn select_messages(
    sql: &str,
    object: &[u8],
    input: &str,
    output: &str,
    rest: &str,
) -> Result<ReceivedMessages, Error> {
    std::thread::scope(|scope| {
        let run = || run_select(sql, object, input, output, rest);
        std::thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, run).unwrap().join().unwrap()
    })
}

fn run_select(
    sql: &str,
    object: &[u8],
    input: &str,
    output: &str,
    rest: &str,
) -> Result<ReceivedMessages, Error> {
    let sql = sql.replace('&', "&amp;").replace('<', "&lt;");
    let document = format!(
        "<SelectObjectContentRequest><Expression>{sql}</Expression><ExpressionType>SQL</ExpressionType>\
         <InputSerialization>{input}</InputSerialization><OutputSerialization><{output}/></OutputSerialization>{rest}\
         </SelectObjectContentRequest>"
    );
    let source: Arc<dyn Source> = Arc::new(Object(object.to_vec()));
    let mut messages = ReceivedMessages::default();
    run(&Request::read(document.as_bytes())?, &source, &mut messages, Timestamp::from_secs(1_700_000_000))?;
    assert_eq!(messages.0.last().map(|(kind, _)| kind.as_str()), Some("End"));
    Ok(messages)
}

fn select(sql: &str, object: &[u8], input: &str, output: &str, rest: &str) -> Result<String, Error> {
    let messages = select_messages(sql, object, input, output, rest)?;
    let records = messages.0.into_iter().filter(|(kind, _)| kind == "Records");
    Ok(String::from_utf8(records.flat_map(|(_, payload)| payload).collect()).unwrap())
}

/// Runs a query over CSV without a header, with CSV output.
fn csv(sql: &str, object: &str) -> Result<String, Error> {
    select(sql, object.as_bytes(), "<CSV/>", "CSV", "")
}

/// Runs a query over JSON, with JSON output.
fn json(sql: &str, object: &str) -> Result<String, Error> {
    select(sql, object.as_bytes(), "<JSON><Type>DOCUMENT</Type></JSON>", "JSON", "")
}

/// Returns the value of a single expression.
fn value(expression: &str) -> String {
    let result = csv(&format!("select {expression} from s3object"), "a,b\n");
    result.map_or_else(|error| format!("{:?}", error.code), |line| line.trim_end_matches('\n').to_owned())
}

fn code<T: std::fmt::Debug>(result: Result<T, Error>) -> ErrorCode {
    result.unwrap_err().code
}

//! A query of SelectObjectContent: the input format as XML in the first line, the SQL in the second line, and
//! then the object.

use std::io::Cursor;
use std::io::Read;
use std::ops::Range;
use std::panic::resume_unwind;
use std::sync::Arc;

use holdall::base::Timestamp;
use holdall::select;
use holdall::select::MessageSink;
use holdall::select::Request;
use holdall::select::Source;

/// Runs the target.
pub fn run(input: &[u8]) -> bool {
    let Some((format, rest)) = super::split_line(input) else { return false };
    let Some((sql, object)) = super::split_line(rest) else { return false };
    // The server gives a query a thread with this stack.
    let thread = std::thread::Builder::new().stack_size(select::STACK_BYTES);
    std::thread::scope(|scope| {
        let both = || query(format, sql, object, "<CSV/>") & query(format, sql, object, "<JSON/>");
        let running = thread.spawn_scoped(scope, both).expect("a thread can be started");
        running.join().unwrap_or_else(|panic| resume_unwind(panic))
    })
}

fn query(input: &str, sql: &str, object: &[u8], output: &str) -> bool {
    let document = format!(
        "<SelectRequest><Expression/><ExpressionType>SQL</ExpressionType>\
         <InputSerialization>{input}</InputSerialization>\
         <OutputSerialization>{output}</OutputSerialization></SelectRequest>"
    );
    let Ok(mut request) = Request::read(document.as_bytes()) else { return false };
    sql.clone_into(&mut request.expression);
    let source: Arc<dyn Source> = Arc::new(Object(object.to_vec()));
    select::run(&request, &source, &mut FrameChecker, Timestamp::from_secs(1_700_000_000)).is_ok()
}

struct Object(Vec<u8>);

impl Source for Object {
    fn size(&self) -> u64 {
        self.0.len() as u64
    }

    fn open(&self, range: Range<u64>) -> Box<dyn Read + Send> {
        Box::new(Cursor::new(self.0[range.start as usize..range.end as usize].to_vec()))
    }
}

/// Checks the length and the checksum of each message.
struct FrameChecker;

impl MessageSink for FrameChecker {
    fn send(&mut self, message: &[u8]) -> Result<(), select::Error> {
        let (content, checksum) = message.split_at(message.len() - 4);
        assert_eq!(content[..4], (message.len() as u32).to_be_bytes());
        assert_eq!(checksum, crc32fast::hash(content).to_be_bytes());
        Ok(())
    }
}

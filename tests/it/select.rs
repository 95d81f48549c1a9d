//! SelectObjectContent through the S3 API.

use std::sync::Arc;
use std::time::Duration;

use holdall_core::sys::timer::TestClock;
use parquet::basic::Compression;
use parquet::data_type::Int64Type;
use parquet::file::properties::WriterProperties;
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::parser::parse_message_type;

use crate::harness::client::Client;
use crate::harness::process::Process;
use crate::harness::raw::RawConnection;
use crate::harness::raw::Reply;
use crate::harness::server::Server;

const CSV: &str = "<CSV/>";

fn document(sql: &str, input: &str) -> String {
    format!(
        "<SelectObjectContentRequest xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"><Expression>{sql}</Expression>\
         <ExpressionType>SQL</ExpressionType><InputSerialization>{input}</InputSerialization>\
         <OutputSerialization><CSV/></OutputSerialization></SelectObjectContentRequest>"
    )
}

fn select(client: &Client, key: &str, sql: &str, input: &str) -> Reply {
    client.request("POST", &format!("/bkt/{key}?select&select-type=2")).body(document(sql, input)).send()
}

/// Returns the messages with type and payload, and verifies their checksums.
fn messages(reply: &Reply) -> Vec<(String, String)> {
    assert_eq!(
        (reply.status, reply.header("content-type")),
        (200, Some("application/vnd.amazon.eventstream"))
    );
    let (mut rest, mut messages) = (reply.body.as_slice(), Vec::new());
    let number = |bytes: &[u8]| u32::from_be_bytes(bytes[..4].try_into().unwrap()) as usize;
    while !rest.is_empty() {
        let (message, after) = rest.split_at(number(rest));
        let (body, checksum) = message.split_at(message.len() - 4);
        assert_eq!(number(checksum) as u32, crc32fast::hash(body));
        let headers = number(&message[4..]);
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let first = 27 + usize::from(message[26]);
        messages.push((text(&message[27..first]), text(&body[12 + headers..])));
        rest = after;
    }
    messages
}

/// Returns the records of a complete reply.
fn records(reply: &Reply) -> String {
    let messages = messages(reply);
    assert_eq!(messages.last().map(|(kind, _)| kind.as_str()), Some("End"));
    messages.into_iter().filter(|(kind, _)| kind == "Records").map(|(_, payload)| payload).collect()
}

/// Returns lines with a number and its square. Large results need several messages.
fn squares(count: u64) -> String {
    (0..count).map(|number| format!("{number},{}\n", number * number)).collect()
}

#[test]
fn small_and_large_objects_can_be_queried() {
    let server = Server::start();
    let client = server.client_with_bucket("bkt");
    for (key, count) in [("small", 100), ("large", 300_000)] {
        assert_eq!(client.put(&format!("/bkt/{key}"), squares(count)).status, 200);
        let sum = (0..count).sum::<u64>();
        let reply = select(&client, key, "select count(*), sum(cast(_1 as int)) from s3object", CSV);
        assert_eq!(records(&reply), format!("{count},{sum}\n"));
        assert_eq!(records(&select(&client, key, "select * from s3object", CSV)), squares(count));
        assert_eq!(records(&select(&client, key, "select _2 from s3object limit 3", CSV)), "0\n1\n4\n");
    }
}

#[test]
fn errors_set_the_status_until_the_reply_has_begun() {
    let server = Server::start();
    let client = server.client_with_bucket("bkt");
    client.put("/bkt/key", squares(300_000) + "x,\n");
    // A query that takes long begins its reply with a keep-alive message.
    client.put("/bkt/short", squares(3_000) + "x,\n");
    for (key, sql, input, status, code) in [
        ("none", "select * from s3object", CSV, 404, "NoSuchKey"),
        ("key", "select * from", CSV, 400, "ParseUnexpectedToken"),
        ("key", "select * from s3object", "", 400, "InvalidDataSource"),
        ("key", "select * from s3object", "<Parquet/>", 400, "ParquetParsingError"),
        ("short", "select sum(cast(_1 as int)) from s3object", CSV, 400, "CastFailed"),
    ] {
        let reply = select(&client, key, sql, input);
        assert_eq!((reply.status, reply.code().as_str()), (status, code), "{sql}");
    }
    let late_error = messages(&select(&client, "key", "select cast(_1 as int) from s3object", CSV));
    assert_eq!(late_error.last().map(|(code, _)| code.as_str()), Some("CastFailed"));
}

#[test]
fn disconnected_clients_do_not_block_other_queries() {
    let Some(clock) = TestClock::take() else { return };
    let server = Server::start();
    let client = server.client_with_bucket("bkt");
    client.put("/bkt/key", squares(1_000_000));
    // No timeout frees a thread.
    let _stopped = clock.stop();
    // There are many more queries than the server runs at once, and no client reads its reply.
    let query =
        client.request("POST", "/bkt/key?select&select-type=2").body(document("select * from s3object", CSV));
    let head = query.head();
    for _ in 0..20 {
        let mut raw = RawConnection::connect(server.address());
        raw.send(&head);
        raw.send(document("select * from s3object", CSV));
        std::thread::sleep(Duration::from_millis(20));
    }
    // A scan of the whole object would take most of the client's timeout, and with a stopped clock no keep-alive message is sent.
    assert_eq!(records(&select(&client, "key", "select * from s3object limit 1000", CSV)), squares(1000));
}

#[test]
fn a_caller_that_reads_no_replies_leaves_a_thread_for_others() {
    // The turns of callers belong to the process, so other tests must not share it.
    let process = Process::start(1, &[]);
    let client = process.s3();
    client.put("/bkt", "");
    client.put("/bkt/key", "a\n".repeat(1000));
    let policy = r#"{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::bkt/*"}]}"#;
    client.request("DELETE", "/bkt?publicAccessBlock").send();
    assert!(client.put("/bkt?policy", policy).status < 300);
    let query = document(&format!("select '{}' from s3object", "x".repeat(100_000)), CSV);
    let head = format!(
        "POST /bkt/key?select&select-type=2 HTTP/1.1\r\nhost: localhost\r\ncontent-length: {}\r\n\r\n",
        query.len()
    );
    let connect = |_| {
        let mut raw = RawConnection::connect(process.address);
        raw.send(format!("{head}{query}"));
        std::thread::sleep(Duration::from_millis(100));
        raw
    };
    let _anonymous: Vec<RawConnection> = (0..8).map(connect).collect();
    assert_eq!(records(&select(&client, "key", "select count(*) from s3object", CSV)), "1000\n");
}

/// Returns a Parquet file with the numbers below `count` in the column `id`.
fn parquet_file(count: i64) -> Vec<u8> {
    let schema = Arc::new(parse_message_type("message rows { required int64 id; }").unwrap());
    let properties = Arc::new(WriterProperties::builder().set_compression(Compression::SNAPPY).build());
    let mut writer = SerializedFileWriter::new(Vec::new(), schema, properties).unwrap();
    let mut group = writer.next_row_group().unwrap();
    let mut column = group.next_column().unwrap().unwrap();
    column.typed::<Int64Type>().write_batch(&(0..count).collect::<Vec<_>>(), None, None).unwrap();
    column.close().unwrap();
    group.close().unwrap();
    writer.into_inner().unwrap()
}

#[test]
fn parquet_with_false_sizes_ends_only_its_query() {
    let process = Process::start(1, &[]);
    let client = process.s3();
    client.put("/bkt", "");
    let mut file = parquet_file(7);
    // The header of the first page has its type, and then its length after decompression: 56 bytes become 2 GiB.
    assert_eq!(file[4..8], [0x15, 4, 0x15, 112]);
    file.splice(7..8, [0xfe, 0xff, 0xff, 0xff, 0x0f]);
    client.put("/bkt/false", file);
    let reply = select(&client, "false", "select * from s3object", "<Parquet/>");
    assert_eq!((reply.status, reply.code().as_str()), (400, "OverMaxParquetBlockSize"));
    assert!(String::from_utf8_lossy(&reply.body).contains("MiB of memory"));

    client.put("/bkt/true", parquet_file(100_000));
    let all: Vec<String> = (0..100_000).map(|number| format!("{number}\n")).collect();
    assert_eq!(records(&select(&client, "true", "select * from s3object", "<Parquet/>")), all.concat());
    let reply = select(&client, "true", "select lower(id) from s3object", "<Parquet/>");
    assert_eq!((reply.status, reply.code().as_str()), (400, "IncorrectSqlFunctionArgumentType"));
}

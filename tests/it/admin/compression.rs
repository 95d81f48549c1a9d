//! `holdall bucket compression`.

use crate::harness::process::Process;

#[test]
fn the_command_shows_and_sets_the_compression_of_a_bucket() {
    let process = Process::start(1, &[]);
    let client = process.s3();
    client.put("/logs", "");
    assert!(process.run_ok(&["bucket", "compression", "logs"]).contains("default (off)"));
    assert!(process.run_ok(&["bucket", "compression", "logs", "zstd"]).contains("zstd"));

    let content = "a line of a log\n".repeat(100_000);
    assert_eq!(client.put("/logs/today", content.as_str()).status, 200);
    assert!(client.get("/logs/today").body == content.as_bytes());
    let metrics = process.admin().get("/metrics").text();
    assert!(metrics.contains("holdall_compression_content_bytes_total 1600000\n"), "{metrics}");

    assert!(process.run_ok(&["bucket", "compression", "logs", "default"]).contains("default (off)"));
    assert_ne!(process.run(&["bucket", "compression", "logs", "gzip"]).code, 0);
    assert_ne!(process.run(&["bucket", "compression", "none", "zstd"]).code, 0);
}

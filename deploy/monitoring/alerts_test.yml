# Tests of alerts.yml. Each alert has a case in which it fires, and one in which it must not:
#
#     promtool test rules alerts_test.yml
rule_files:
  - alerts.yml

evaluation_interval: 1m

tests:
  - name: a new server without requests, then six healthy hours
    interval: 1m
    input_series:
      - series: up{job="holdall", instance="a:9001"}
        values: 1x360
      - series: process_cpu_seconds_total{job="holdall", instance="a:9001"}
        values: 0+1x360
      - series: holdall_panics_total{job="holdall", instance="a:9001"}
        values: 0x360
      - series: holdall_commit_seconds_bucket{job="holdall", instance="a:9001", le="+Inf"}
        values: 0x360
      - series: holdall_blobs_lost{job="holdall", instance="a:9001"}
        values: 0x360
      - series: holdall_repair_queue{job="holdall", instance="a:9001", missing="0"}
        values: 0x360
      - series: holdall_repair_queue{job="holdall", instance="a:9001", missing="1"}
        values: 0x360
      - series: holdall_copies_bad_total{job="holdall", instance="a:9001"}
        values: 0x360
      - series: holdall_copies_dropped_total{job="holdall", instance="a:9001"}
        values: 0x360
      - series: holdall_events_dropped_total{job="holdall", instance="a:9001"}
        values: 0x360
      - series: holdall_lifecycle_lag_seconds{job="holdall", instance="a:9001"}
        values: 0x360
      - series: holdall_volume_state{job="holdall", instance="a:9001", volume="v1", path="/disk1", state="active", health="healthy"}
        values: 1x360
      - series: holdall_volume_capacity_bytes{job="holdall", instance="a:9001", volume="v1", path="/disk1"}
        values: 1e12x360
      - series: holdall_volume_available_bytes{job="holdall", instance="a:9001", volume="v1", path="/disk1"}
        values: 9e11x360
      - series: holdall_job_state{job="holdall", instance="a:9001", exported_job="repair", state="idle"}
        values: 1x360
      - series: holdall_job_state{job="holdall", instance="a:9001", exported_job="repair", state="failed"}
        values: 0x360
    # Every alert that fires also has a series ALERTS.
    promql_expr_test:
      - expr: ALERTS
        eval_time: 1m
      - expr: ALERTS
        eval_time: 30m
      - expr: ALERTS
        eval_time: 6h

  - name: a server that is down, and another one that was restarted
    interval: 1m
    input_series:
      - series: up{job="holdall", instance="a:9001"}
        values: 1 1 0x10
      - series: up{job="holdall", instance="b:9001"}
        values: 1 1 0 1x10
    alert_rule_test:
      - alertname: HoldallDown
        eval_time: 3m
      - alertname: HoldallDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdall, instance: "a:9001"}
            exp_annotations:
              summary: a:9001 does not answer
              runbook: docs/reference/alerts.md#holdalldown
      - alertname: HoldallNoServer
        eval_time: 12m

  - name: other programs are monitored, but no Holdall server
    interval: 1m
    input_series:
      - series: up{job="node", instance="a:9100"}
        values: 1x20
    alert_rule_test:
      - alertname: HoldallNoServer
        eval_time: 9m
      - alertname: HoldallNoServer
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Prometheus finds no Holdall server
              runbook: docs/reference/alerts.md#holdallnoserver

  - name: an upgrade with two starts, and a server that crashes again and again
    interval: 1m
    input_series:
      - series: process_cpu_seconds_total{job="holdall", instance="a:9001"}
        values: 100+1x9 0+1x9 0+1x40
      - series: process_cpu_seconds_total{job="holdall", instance="b:9001"}
        values: 100+1x9 0+1x9 0+1x9 0+1x30
    alert_rule_test:
      - alertname: HoldallRestarts
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "b:9001"}
            exp_annotations:
              summary: b:9001 started 3 times in an hour
              runbook: docs/reference/alerts.md#holdallrestarts

  - name: a request has hit a defect
    interval: 1m
    input_series:
      - series: holdall_panics_total{job="holdall", instance="a:9001"}
        values: 0x9 1x120
    alert_rule_test:
      - alertname: HoldallDefect
        eval_time: 8m
      - alertname: HoldallDefect
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001"}
            exp_annotations:
              summary: a:9001 has hit a defect
              runbook: docs/reference/alerts.md#holdalldefect
      - alertname: HoldallDefect
        eval_time: 90m

  - name: the status stays degraded
    interval: 1m
    input_series:
      - series: holdall_healthy{job="holdall", instance="a:9001"}
        values: 1x9 0x60 1x20
    alert_rule_test:
      - alertname: HoldallDegraded
        eval_time: 30m
      - alertname: HoldallDegraded
        eval_time: 45m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001"}
            exp_annotations:
              summary: a:9001 is degraded
              runbook: docs/reference/alerts.md#holdalldegraded
      - alertname: HoldallDegraded
        eval_time: 80m

  # One request in ten fails on each server: with an error, because of a limit, and because the feature does not exist.
  - name: errors, and replies that look like errors
    interval: 1m
    input_series:
      - series: holdall_requests_total{job="holdall", instance="error:9001", operation="PutObject", status="200"}
        values: 0+90x60
      - series: holdall_requests_total{job="holdall", instance="error:9001", operation="PutObject", status="503"}
        values: 0+10x60
      - series: holdall_requests_total{job="holdall", instance="limit:9001", operation="PutObject", status="200"}
        values: 0+90x60
      - series: holdall_requests_total{job="holdall", instance="limit:9001", operation="PutObject", status="503"}
        values: 0+10x60
      - series: holdall_limited_total{job="holdall", instance="limit:9001", limit="rate.requests"}
        values: 0+10x60
      - series: holdall_requests_total{job="holdall", instance="feature:9001", operation="PutObject", status="200"}
        values: 0+90x60
      - series: holdall_requests_total{job="holdall", instance="feature:9001", operation="Unknown", status="501"}
        values: 0+10x60
      # A single failed request on a server that is hardly used.
      - series: holdall_requests_total{job="holdall", instance="idle:9001", operation="GetObject", status="500"}
        values: 0x20 1x40
    alert_rule_test:
      - alertname: HoldallErrors
        eval_time: 9m
      - alertname: HoldallErrors
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdall, instance: "error:9001"}
            exp_annotations:
              summary: error:9001 answers 10% of all requests with a server error
              runbook: docs/reference/alerts.md#holdallerrors

  # 100 requests a minute. Downloads may take long.
  - name: a slow server and a fast one
    interval: 1m
    input_series:
      - series: holdall_request_seconds_bucket{job="holdall", instance="slow:9001", operation="HeadObject", le="1"}
        values: 0+50x60
      - series: holdall_request_seconds_bucket{job="holdall", instance="slow:9001", operation="HeadObject", le="5"}
        values: 0+100x60
      - series: holdall_request_seconds_bucket{job="holdall", instance="slow:9001", operation="HeadObject", le="+Inf"}
        values: 0+100x60
      - series: holdall_request_seconds_bucket{job="holdall", instance="fast:9001", operation="HeadObject", le="1"}
        values: 0+100x60
      - series: holdall_request_seconds_bucket{job="holdall", instance="fast:9001", operation="HeadObject", le="+Inf"}
        values: 0+100x60
      - series: holdall_request_seconds_bucket{job="holdall", instance="fast:9001", operation="GetObject", le="1"}
        values: 0x60
      - series: holdall_request_seconds_bucket{job="holdall", instance="fast:9001", operation="GetObject", le="+Inf"}
        values: 0+100x60
      - series: holdall_commit_seconds_bucket{job="holdall", instance="slow:9001", le="0.5"}
        values: 0+50x60
      - series: holdall_commit_seconds_bucket{job="holdall", instance="slow:9001", le="1"}
        values: 0+100x60
      - series: holdall_commit_seconds_bucket{job="holdall", instance="slow:9001", le="+Inf"}
        values: 0+100x60
      - series: holdall_commit_seconds_bucket{job="holdall", instance="fast:9001", le="0.5"}
        values: 0+100x60
      - series: holdall_commit_seconds_bucket{job="holdall", instance="fast:9001", le="+Inf"}
        values: 0+100x60
    alert_rule_test:
      - alertname: HoldallSlowRequests
        eval_time: 14m
      - alertname: HoldallSlowRequests
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "slow:9001"}
            exp_annotations:
              summary: slow:9001 takes 4.6s for requests without content
              runbook: docs/reference/alerts.md#holdallslowrequests
      - alertname: HoldallSlowCommits
        eval_time: 14m
      - alertname: HoldallSlowCommits
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "slow:9001"}
            exp_annotations:
              summary: slow:9001 takes 950ms to sync a write of metadata
              runbook: docs/reference/alerts.md#holdallslowcommits

  - name: all copies of three blobs are gone
    interval: 1m
    input_series:
      - series: holdall_blobs_lost{job="holdall", instance="a:9001"}
        values: 0 0 3x20
      # A volume was away for a moment.
      - series: holdall_blobs_lost{job="holdall", instance="b:9001"}
        values: 0 0 3 3 0x20
    alert_rule_test:
      - alertname: HoldallDataWithoutGoodCopy
        eval_time: 5m
      - alertname: HoldallDataWithoutGoodCopy
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdall, instance: "a:9001"}
            exp_annotations:
              summary: a:9001 has neither a good copy nor enough shards of 3 blobs
              runbook: docs/reference/alerts.md#holdalldatawithoutgoodcopy

  # The server removes the series of the old health. Without that, Prometheus shows it for five minutes more.
  - name: a failed volume, which is probed again and again, and a slow one
    interval: 1m
    input_series:
      - series: holdall_volume_state{job="holdall", instance="a:9001", volume="v1", path="/disk1", state="active", health="failed"}
        values: _ _ 1 stale 1 stale 1 stale 1 stale 1 stale 1
      - series: holdall_volume_state{job="holdall", instance="a:9001", volume="v1", path="/disk1", state="active", health="probing"}
        values: _ _ stale 1 stale 1 stale 1 stale 1 stale 1 stale
      - series: holdall_volume_state{job="holdall", instance="a:9001", volume="v2", path="/disk2", state="active", health="suspect"}
        values: 1x20
      - series: holdall_volume_state{job="holdall", instance="a:9001", volume="v3", path="/disk3", state="draining", health="healthy"}
        values: 1x20
    alert_rule_test:
      - alertname: HoldallVolumeNotHealthy
        eval_time: 5m
      - alertname: HoldallVolumeNotHealthy
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdall, instance: "a:9001", volume: v1, path: /disk1}
            exp_annotations:
              summary: The volume /disk1 of a:9001 cannot be used
              runbook: docs/reference/alerts.md#holdallvolumenothealthy

  - name: a server that has lost its last spare volume, one that has one left, and one with a single volume
    interval: 1m
    input_series:
      - series: holdall_volume_failures_tolerated{job="holdall", instance="a:9001", of="metadata"}
        values: 1x9 0x60
      - series: holdall_volume_failures_tolerated{job="holdall", instance="b:9001", of="data"}
        values: 2x9 1x60
      - series: holdall_volume_failures_tolerated{job="holdall", instance="c:9001", of="data"}
        values: 0x70
    alert_rule_test:
      - alertname: HoldallNoVolumeMayFail
        eval_time: 20m
      - alertname: HoldallNoVolumeMayFail
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdall, instance: "a:9001", of: metadata}
            exp_annotations:
              summary: The metadata of a:9001 cannot lose another volume
              runbook: docs/reference/alerts.md#holdallnovolumemayfail

  - name: a higher parity that nobody has applied, and one that the job is applying
    interval: 1m
    input_series:
      - series: holdall_blobs_weaker{job="holdall", instance="a:9001"}
        values: 40x90
      - series: holdall_job_state{job="holdall", instance="a:9001", exported_job="recode", state="running"}
        values: 0x90
      - series: holdall_blobs_weaker{job="holdall", instance="b:9001"}
        values: 40x90
      - series: holdall_job_state{job="holdall", instance="b:9001", exported_job="recode", state="running"}
        values: 1x90
    alert_rule_test:
      - alertname: HoldallParityTooLow
        eval_time: 50m
      - alertname: HoldallParityTooLow
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001"}
            exp_annotations:
              summary: 40 blobs of a:9001 have a lower parity than the settings ask for
              runbook: docs/reference/alerts.md#holdallparitytoolow

  # Both servers lose a disk after ten minutes. The first one repairs; the second one has no volume for the copies.
  - name: a repair that goes on, and one that does not
    interval: 1m
    input_series:
      - series: holdall_repair_queue{job="holdall", instance="a:9001", missing="1"}
        values: 0x9 10000x10 9990-10x300
      - series: holdall_repair_queue{job="holdall", instance="b:9001", missing="1"}
        values: 0x9 10000x300
      # Writes that miss a copy now and then.
      - series: holdall_repair_queue{job="holdall", instance="c:9001", missing="1"}
        values: 5 0 0 3 0 0 7 0 0 5 0 0 3 0 0 7 0 0 5 0 0 3 0 0 7 0 0 5 0 0 3 0 0 7 0 0 5 0 0 3 0 0 7 5x100
    alert_rule_test:
      - alertname: HoldallRepairMakesNoProgress
        eval_time: 80m
      - alertname: HoldallRepairMakesNoProgress
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "b:9001"}
            exp_annotations:
              summary: 10000 blobs of b:9001 or more wait for repair, and the number does not fall
              runbook: docs/reference/alerts.md#holdallrepairmakesnoprogress

  - name: a read has found a damaged copy
    interval: 1m
    input_series:
      - series: holdall_copies_bad_total{job="holdall", instance="a:9001"}
        values: 0x9 2x120
    alert_rule_test:
      - alertname: HoldallDamagedCopies
        eval_time: 8m
      - alertname: HoldallDamagedCopies
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001"}
            exp_annotations:
              summary: a:9001 has found damaged or missing copies or shards
              runbook: docs/reference/alerts.md#holdalldamagedcopies
      - alertname: HoldallDamagedCopies
        eval_time: 90m

  - name: a disk that is too slow all the time, and one that was slow once
    interval: 1m
    input_series:
      - series: holdall_copies_dropped_total{job="holdall", instance="a:9001"}
        values: 0+5x60
      - series: holdall_copies_dropped_total{job="holdall", instance="b:9001"}
        values: 0x9 40x60
    alert_rule_test:
      - alertname: HoldallWritesMissCopies
        eval_time: 25m
      - alertname: HoldallWritesMissCopies
        eval_time: 50m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001"}
            exp_annotations:
              summary: Writes to a:9001 continue without a slow or failing volume
              runbook: docs/reference/alerts.md#holdallwritesmisscopies

  - name: a scrub of ten days and one of fifteen days ago
    interval: 1m
    input_series:
      - series: holdall_scrub{job="holdall", instance="a:9001", of="age_seconds"}
        values: 1296000x120
      - series: holdall_scrub{job="holdall", instance="b:9001", of="age_seconds"}
        values: 864000x120
      - series: holdall_scrub{job="holdall", instance="b:9001", of="bytes"}
        values: 1e12x120
    alert_rule_test:
      - alertname: HoldallScrubTooOld
        eval_time: 30m
      - alertname: HoldallScrubTooOld
        eval_time: 61m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001", of: age_seconds}
            exp_annotations:
              summary: a:9001 last verified all copies 15d 0h 0m 0s ago
              runbook: docs/reference/alerts.md#holdallscrubtooold

  # 10 TB each: full, 10 % free, 30 % free and full in two days, 30 % free and steady. And a full disk of 2 GB.
  - name: disks with little room
    interval: 1m
    input_series:
      - series: holdall_volume_capacity_bytes{job="holdall", instance="a:9001", volume="v1", path="/full"}
        values: 1e13x300
      - series: holdall_volume_available_bytes{job="holdall", instance="a:9001", volume="v1", path="/full"}
        values: 1.1e9x300
      - series: holdall_volume_capacity_bytes{job="holdall", instance="a:9001", volume="v2", path="/nearly"}
        values: 1e13x300
      - series: holdall_volume_available_bytes{job="holdall", instance="a:9001", volume="v2", path="/nearly"}
        values: 1e12x300
      - series: holdall_volume_capacity_bytes{job="holdall", instance="a:9001", volume="v3", path="/soon"}
        values: 1e13x300
      - series: holdall_volume_available_bytes{job="holdall", instance="a:9001", volume="v3", path="/soon"}
        values: 3e12-1e9x300
      - series: holdall_volume_capacity_bytes{job="holdall", instance="a:9001", volume="v4", path="/steady"}
        values: 1e13x300
      - series: holdall_volume_available_bytes{job="holdall", instance="a:9001", volume="v4", path="/steady"}
        values: 3e12x300
      - series: holdall_volume_capacity_bytes{job="holdall", instance="a:9001", volume="v5", path="/small"}
        values: 2e9x300
      - series: holdall_volume_available_bytes{job="holdall", instance="a:9001", volume="v5", path="/small"}
        values: 2e8x300
    alert_rule_test:
      - alertname: HoldallDiskFull
        eval_time: 4m
      - alertname: HoldallDiskFull
        eval_time: 5h
        exp_alerts:
          - exp_labels: {severity: critical, job: holdall, instance: "a:9001", volume: v1, path: /full}
            exp_annotations:
              summary: The disk of /full on a:9001 is full
              runbook: docs/reference/alerts.md#holdalldiskfull
          - exp_labels: {severity: critical, job: holdall, instance: "a:9001", volume: v5, path: /small}
            exp_annotations:
              summary: The disk of /small on a:9001 is full
              runbook: docs/reference/alerts.md#holdalldiskfull
      - alertname: HoldallDiskNearlyFull
        eval_time: 50m
      - alertname: HoldallDiskNearlyFull
        eval_time: 5h
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001", volume: v1, path: /full}
            exp_annotations:
              summary: The disk of /full on a:9001 has 0.011% left, or is full in four days
              runbook: docs/reference/alerts.md#holdalldisknearlyfull
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001", volume: v2, path: /nearly}
            exp_annotations:
              summary: The disk of /nearly on a:9001 has 10% left, or is full in four days
              runbook: docs/reference/alerts.md#holdalldisknearlyfull
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001", volume: v3, path: /soon}
            exp_annotations:
              summary: The disk of /soon on a:9001 has 27% left, or is full in four days
              runbook: docs/reference/alerts.md#holdalldisknearlyfull
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001", volume: v5, path: /small}
            exp_annotations:
              summary: The disk of /small on a:9001 has 10% left, or is full in four days
              runbook: docs/reference/alerts.md#holdalldisknearlyfull

  - name: a job that fails again and again, one that failed once, and one that is paused
    interval: 1m
    input_series:
      - series: holdall_job_state{job="holdall", instance="a:9001", exported_job="archive", state="failed"}
        values: 1 0 1 1 0 0 1 0 1 1 0 0 1 0 1 1 0 0 1 0 1 1 0 0 1 0 1 1 0 0 1 0 1 1 0 0
      - series: holdall_job_state{job="holdall", instance="a:9001", exported_job="scrub", state="failed"}
        values: 0x9 1 0x60
      - series: holdall_job_state{job="holdall", instance="a:9001", exported_job="repair", state="paused"}
        values: 1x60
    alert_rule_test:
      - alertname: HoldallJobFailed
        eval_time: 14m
      - alertname: HoldallJobFailed
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001", exported_job: archive, state: failed}
            exp_annotations:
              summary: The job archive of a:9001 fails
              runbook: docs/reference/alerts.md#holdalljobfailed

  - name: events are dropped
    interval: 1m
    input_series:
      - series: holdall_events_dropped_total{job="holdall", instance="a:9001"}
        values: 0x9 100x120
    alert_rule_test:
      - alertname: HoldallEventsDropped
        eval_time: 8m
      - alertname: HoldallEventsDropped
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001"}
            exp_annotations:
              summary: a:9001 has dropped events, because their target is unreachable
              runbook: docs/reference/alerts.md#holdalleventsdropped

  - name: a target of events that is away
    interval: 1m
    input_series:
      - series: holdall_event_target_oldest_seconds{job="holdall", instance="a:9001", target="old"}
        values: 7200x60
      - series: holdall_event_target_oldest_seconds{job="holdall", instance="a:9001", target="new"}
        values: 600x60
    alert_rule_test:
      - alertname: HoldallEventsWait
        eval_time: 5m
      - alertname: HoldallEventsWait
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001", target: old}
            exp_annotations:
              summary: Events for old have been waiting for 2h 0m 0s
              runbook: docs/reference/alerts.md#holdalleventswait

  - name: a late backup and a standby that is away
    interval: 1m
    input_series:
      - series: holdall_backup_age_seconds{job="holdall", instance="a:9001", target="/scheduled"}
        values: 10800x20
      - series: holdall_backup_interval_seconds{job="holdall", instance="a:9001", target="/scheduled"}
        values: 3600x20
      - series: holdall_backup_age_seconds{job="holdall", instance="a:9001", target="/once"}
        values: 10800x20
      - series: holdall_site_lag_seconds{job="holdall", instance="a:9001"}
        values: 600x20
    alert_rule_test:
      - alertname: HoldallBackupTooOld
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001", target: /scheduled}
            exp_annotations:
              summary: The last backup to /scheduled is 3h 0m 0s old
              runbook: docs/reference/alerts.md#holdallbackuptooold
      - alertname: HoldallSiteLags
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001"}
            exp_annotations:
              summary: The standby is 10m 0s behind its primary
              runbook: docs/reference/alerts.md#holdallsitelags

  - name: a replication target that is away
    interval: 1m
    input_series:
      - series: holdall_replication_lag_seconds{job="holdall", instance="a:9001", bucket="photos", target="old"}
        values: 7200x60
      - series: holdall_replication_lag_seconds{job="holdall", instance="a:9001", bucket="photos", target="new"}
        values: 600x60
    alert_rule_test:
      - alertname: HoldallCopiesWait
        eval_time: 5m
      - alertname: HoldallCopiesWait
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001", bucket: photos, target: old}
            exp_annotations:
              summary: Changes of the bucket photos have been waiting to be copied for 2h 0m 0s
              runbook: docs/reference/alerts.md#holdallcopieswait

  - name: a replication target that lacks versions
    interval: 1m
    input_series:
      - series: holdall_replication_failures{job="holdall", instance="a:9001", bucket="photos", target="old"}
        values: 3x90
      - series: holdall_replication_failures{job="holdall", instance="a:9001", bucket="photos", target="new"}
        values: 0x90
    alert_rule_test:
      - alertname: HoldallCopiesFail
        eval_time: 30m
      - alertname: HoldallCopiesFail
        eval_time: 61m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001", bucket: photos, target: old}
            exp_annotations:
              summary: 3 versions of the bucket photos have no equal copy
              runbook: docs/reference/alerts.md#holdallcopiesfail

  - name: lifecycle rules that are two hours late, and others that are two days late
    interval: 1m
    input_series:
      - series: holdall_lifecycle_lag_seconds{job="holdall", instance="a:9001"}
        values: 172800x120
      - series: holdall_lifecycle_lag_seconds{job="holdall", instance="b:9001"}
        values: 7200x120
    alert_rule_test:
      - alertname: HoldallLifecycleLate
        eval_time: 30m
      - alertname: HoldallLifecycleLate
        eval_time: 61m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001"}
            exp_annotations:
              summary: Lifecycle rules of a:9001 are 2d 0h 0m 0s late
              runbook: docs/reference/alerts.md#holdalllifecyclelate

  - name: a certificate that expires in two days, and one that expires in a month
    # The time of a test begins at 0.
    interval: 1m
    input_series:
      - series: holdall_certificate_expiry_timestamp_seconds{job="holdall", instance="a:9001", file="/tls/old.pem"}
        values: 176460x120
      - series: holdall_certificate_expiry_timestamp_seconds{job="holdall", instance="a:9001", file="/tls/new.pem"}
        values: 2592000x120
    alert_rule_test:
      - alertname: HoldallCertificateEnds
        eval_time: 30m
      - alertname: HoldallCertificateEnds
        eval_time: 61m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001", file: /tls/old.pem}
            exp_annotations:
              summary: The certificate /tls/old.pem of a:9001 expires in 2d 0h 0m 0s
              runbook: docs/reference/alerts.md#holdallcertificateends

  - name: shared engines with every problem, and a database that is away for one minute of a failover
    interval: 1m
    input_series:
      - series: holdall_engine_up{job="holdall", instance="a:9001", engine="part_store", operation="write"}
        values: 0x60
      - series: holdall_engine_up{job="holdall", instance="a:9001", engine="database", operation="read"}
        values: 1 1 0 1x57
      - series: holdall_engine_problems{job="holdall", instance="a:9001", kind="doubt"}
        values: 2x60
      - series: holdall_engine_problems{job="holdall", instance="b:9001", kind="doubt"}
        values: 0x60
      - series: holdall_engine_problems{job="holdall", instance="a:9001", kind="unsafe_setting"}
        values: 2x60
      - series: holdall_engine_problems{job="holdall", instance="b:9001", kind="unsafe_setting"}
        values: 0x60
      - series: holdall_engine_problems{job="holdall", instance="a:9001", kind="differing_setting"}
        values: 2x60
      - series: holdall_engine_problems{job="holdall", instance="b:9001", kind="differing_setting"}
        values: 0x60
      - series: holdall_engine_problems{job="holdall", instance="a:9001", kind="unfinished_move"}
        values: 1x70
    alert_rule_test:
      - alertname: HoldallMoveUnfinished
        eval_time: 59m
      - alertname: HoldallMoveUnfinished
        eval_time: 62m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall}
            exp_annotations:
              summary: Buckets have been moving between databases for an hour
              runbook: docs/reference/alerts.md#holdallmoveunfinished
      - alertname: HoldallEngineDown
        eval_time: 1m
      - alertname: HoldallEngineDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdall, instance: "a:9001", engine: part_store, operation: write}
            exp_annotations:
              summary: The part_store of a:9001 serves no write
              runbook: docs/reference/alerts.md#holdallenginedown
      - alertname: HoldallEnginesInDoubt
        eval_time: 1m
      - alertname: HoldallEnginesInDoubt
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: holdall, instance: "a:9001", kind: doubt}
            exp_annotations:
              summary: a:9001 has found a second primary or a second part store
              runbook: docs/reference/alerts.md#holdallenginesindoubt
      - alertname: HoldallDatabaseNotDurable
        eval_time: 4m
      - alertname: HoldallDatabaseNotDurable
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall, instance: "a:9001", kind: unsafe_setting}
            exp_annotations:
              summary: The database of a:9001 can lose acknowledged writes
              runbook: docs/reference/alerts.md#holdalldatabasenotdurable
      - alertname: HoldallSettingsDiffer
        eval_time: 20m
      - alertname: HoldallSettingsDiffer
        eval_time: 31m
        exp_alerts:
          - exp_labels: {severity: warning, job: holdall}
            exp_annotations:
              summary: The servers of holdall differ in 2 settings
              runbook: docs/reference/alerts.md#holdallsettingsdiffer

# Alert rules for Prometheus. docs/reference/alerts.md explains each alert, and alerts_test.yml tests it.
#
# The rules find the servers by `holdall` in the name of the scrape job. Prometheus renames the label `job` of
# holdall_job_state to `exported_job`, because every series has the scrape job there.
groups:
  - name: holdall
    rules:
      # Is it up?
      - alert: HoldallDown
        expr: up{job=~".*holdall.*"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          runbook: docs/reference/alerts.md#holdalldown
      - alert: HoldallNoServer
        expr: absent(up{job=~".*holdall.*"})
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: Prometheus finds no Holdall server
          runbook: docs/reference/alerts.md#holdallnoserver
      - alert: HoldallRestarts
        expr: resets(process_cpu_seconds_total{job=~".*holdall.*"}[1h]) >= 3
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} started {{ $value }} times in an hour"
          runbook: docs/reference/alerts.md#holdallrestarts
      - alert: HoldallDefect
        expr: increase(holdall_panics_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has hit a defect"
          runbook: docs/reference/alerts.md#holdalldefect
      - alert: HoldallDegraded
        expr: holdall_healthy == 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is degraded"
          runbook: docs/reference/alerts.md#holdalldegraded

      # Does it work, and fast?
      - alert: HoldallErrors
        # 501 is a feature that does not exist. Requests that a rate limit refused get 503 on purpose.
        expr: |
          (
            sum by (job, instance) (rate(holdall_requests_total{status=~"5..", status!="501"}[5m]))
            - (
              sum by (job, instance) (rate(holdall_limited_total[5m]))
              or 0 * sum by (job, instance) (rate(holdall_requests_total[5m]))
            )
          )
          / sum by (job, instance) (rate(holdall_requests_total[5m])) > 0.05
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} answers {{ $value | humanizePercentage }} of all requests with a server error"
          runbook: docs/reference/alerts.md#holdallerrors
      - alert: HoldallSlowRequests
        # These requests have no content, so their time does not depend on the network of the client.
        expr: |
          histogram_quantile(0.95, sum by (job, instance, le) (
            rate(holdall_request_seconds_bucket{operation=~"HeadObject|DeleteObject"}[5m])
          )) > 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} for requests without content"
          runbook: docs/reference/alerts.md#holdallslowrequests
      - alert: HoldallSlowCommits
        expr: histogram_quantile(0.95, sum by (job, instance, le) (rate(holdall_commit_seconds_bucket[5m]))) > 0.5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} to sync a write of metadata"
          runbook: docs/reference/alerts.md#holdallslowcommits

      # Is the data safe?
      - alert: HoldallDataWithoutGoodCopy
        expr: holdall_blobs_lost > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has neither a good copy nor enough shards of {{ $value }} blobs"
          runbook: docs/reference/alerts.md#holdalldatawithoutgoodcopy
      - alert: HoldallVolumeNotHealthy
        # The health of a failed volume changes with each probe, so it must not be a label of the alert.
        expr: max by (job, instance, volume, path) (holdall_volume_state{health!~"healthy|suspect"}) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The volume {{ $labels.path }} of {{ $labels.instance }} cannot be used"
          runbook: docs/reference/alerts.md#holdallvolumenothealthy
      - alert: HoldallNoVolumeMayFail
        # A deployment that never could lose a volume, such as one with a single volume, gets no alert.
        expr: holdall_volume_failures_tolerated == 0 and max_over_time(holdall_volume_failures_tolerated[7d]) > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "The {{ $labels.of }} of {{ $labels.instance }} cannot lose another volume"
          runbook: docs/reference/alerts.md#holdallnovolumemayfail
      - alert: HoldallParityTooLow
        expr: holdall_blobs_weaker > 0 unless on (job, instance) holdall_job_state{exported_job="recode", state="running"} == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} blobs of {{ $labels.instance }} have a lower parity than the settings ask for"
          runbook: docs/reference/alerts.md#holdallparitytoolow
      - alert: HoldallRepairMakesNoProgress
        expr: |
          min_over_time(sum by (job, instance) (holdall_repair_queue)[1h:1m]) > 0
          and sum by (job, instance) (holdall_repair_queue) >= sum by (job, instance) (holdall_repair_queue offset 1h)
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} blobs of {{ $labels.instance }} or more wait for repair, and the number does not fall"
          runbook: docs/reference/alerts.md#holdallrepairmakesnoprogress
      - alert: HoldallDamagedCopies
        expr: increase(holdall_copies_bad_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has found damaged or missing copies or shards"
          runbook: docs/reference/alerts.md#holdalldamagedcopies
      - alert: HoldallWritesMissCopies
        expr: increase(holdall_copies_dropped_total[15m]) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Writes to {{ $labels.instance }} continue without a slow or failing volume"
          runbook: docs/reference/alerts.md#holdallwritesmisscopies
      - alert: HoldallScrubTooOld
        # Two intervals of 7 days.
        expr: holdall_scrub{of="age_seconds"} > 14 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} last verified all copies {{ $value | humanizeDuration }} ago"
          runbook: docs/reference/alerts.md#holdallscrubtooold
      - alert: HoldallBackupTooOld
        expr: holdall_backup_age_seconds > 2 * holdall_backup_interval_seconds
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The last backup to {{ $labels.target }} is {{ $value | humanizeDuration }} old"
          runbook: docs/reference/alerts.md#holdallbackuptooold
      - alert: HoldallSiteLags
        expr: holdall_site_lag_seconds > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The standby is {{ $value | humanizeDuration }} behind its primary"
          runbook: docs/reference/alerts.md#holdallsitelags

      # Do the shared engines work?
      - alert: HoldallEngineDown
        expr: holdall_engine_up == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The {{ $labels.engine }} of {{ $labels.instance }} serves no {{ $labels.operation }}"
          runbook: docs/reference/alerts.md#holdallenginedown
      - alert: HoldallEnginesInDoubt
        expr: holdall_engine_problems{kind="doubt"} > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has found a second primary or a second part store"
          runbook: docs/reference/alerts.md#holdallenginesindoubt
      - alert: HoldallMoveUnfinished
        expr: max by (job) (holdall_engine_problems{kind="unfinished_move"}) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: Buckets have been moving between databases for an hour
          runbook: docs/reference/alerts.md#holdallmoveunfinished
      - alert: HoldallDatabaseNotDurable
        expr: holdall_engine_problems{kind="unsafe_setting"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The database of {{ $labels.instance }} can lose acknowledged writes"
          runbook: docs/reference/alerts.md#holdalldatabasenotdurable
      - alert: HoldallSettingsDiffer
        expr: max by (job) (holdall_engine_problems{kind="differing_setting"}) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The servers of {{ $labels.job }} differ in {{ $value }} settings"
          runbook: docs/reference/alerts.md#holdallsettingsdiffer

      # Is there room?
      - alert: HoldallDiskFull
        # The reserve below which writes are refused, and a tenth more, because a large write is refused earlier.
        expr: holdall_volume_available_bytes < 1.1 * clamp_max(0.1 * holdall_volume_capacity_bytes, 1024 * 1024 * 1024)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.path }} on {{ $labels.instance }} is full"
          runbook: docs/reference/alerts.md#holdalldiskfull
      - alert: HoldallDiskNearlyFull
        expr: |
          holdall_volume_available_bytes / holdall_volume_capacity_bytes < 0.15
          or (
            holdall_volume_available_bytes / holdall_volume_capacity_bytes < 0.4
            and predict_linear(holdall_volume_available_bytes[6h], 4 * 86400) < 0
          )
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.path }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} left, or is full in four days"
          runbook: docs/reference/alerts.md#holdalldisknearlyfull

      # Does the background work make progress?
      - alert: HoldallJobFailed
        # A failed job tries again, and is running for a moment.
        expr: max_over_time(holdall_job_state{state="failed"}[5m]) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The job {{ $labels.exported_job }} of {{ $labels.instance }} fails"
          runbook: docs/reference/alerts.md#holdalljobfailed
      - alert: HoldallCertificateEnds
        expr: holdall_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The certificate {{ $labels.file }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook: docs/reference/alerts.md#holdallcertificateends
      - alert: HoldallEventsDropped
        expr: increase(holdall_events_dropped_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has dropped events, because their target is unreachable"
          runbook: docs/reference/alerts.md#holdalleventsdropped
      - alert: HoldallEventsWait
        expr: max by (job, instance, target) (holdall_event_target_oldest_seconds) > 3600
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Events for {{ $labels.target }} have been waiting for {{ $value | humanizeDuration }}"
          runbook: docs/reference/alerts.md#holdalleventswait
      - alert: HoldallCopiesWait
        expr: max by (job, instance, bucket, target) (holdall_replication_lag_seconds) > 3600
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Changes of the bucket {{ $labels.bucket }} have been waiting to be copied for {{ $value | humanizeDuration }}"
          runbook: docs/reference/alerts.md#holdallcopieswait
      - alert: HoldallCopiesFail
        expr: max by (job, instance, bucket, target) (holdall_replication_failures) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} versions of the bucket {{ $labels.bucket }} have no equal copy"
          runbook: docs/reference/alerts.md#holdallcopiesfail
      - alert: HoldallLifecycleLate
        expr: holdall_lifecycle_lag_seconds > 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Lifecycle rules of {{ $labels.instance }} are {{ $value | humanizeDuration }} late"
          runbook: docs/reference/alerts.md#holdalllifecyclelate

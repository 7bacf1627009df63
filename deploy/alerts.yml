# Alert rules for Prometheus (docs/reference/monitoring.md), for one instance whose nodes are all scraped.
# Every node reports instance-wide values, so the rules aggregate them with max or min instead of sum.
groups:
  - name: eos
    rules:
      - alert: EosHealthFails
        expr: count(eos_health == 2) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The health of the instance is FAIL"
          description: "Run eos health."
      - alert: EosFilesLost
        expr: max(eos_files_unhealthy{state="lost"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} files are lost"
          description: "List them with eos health files lost, and upload them again. Eos backups hold only metadata."
      - alert: EosFilesUnreadable
        expr: max(eos_files_unhealthy{state="offline"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} files are unreadable because disks are offline"
          description: "Run eos health, and start the nodes that are offline."
      - alert: EosFilesDegraded
        expr: max(eos_files_unhealthy{state="degraded"}) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} files are missing replicas or stripes"
          description: "Run eos service status repair."
      - alert: EosNoLeader
        expr: (max(eos_qdb_has_leader) or vector(0)) == 0 # a restarting node does not report this metric
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The metadata store has no leader"
          description: "Start a majority of its voters."
      - alert: EosQuorumAtRisk
        expr: eos_qdb_voters_current < eos_qdb_voters and eos_qdb_is_leader == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Only {{ $value }} voters of the metadata store are up to date"
          description: "Run eos qdb ls."
      - alert: EosTwoVoters
        expr: max(eos_qdb_voters and eos_qdb_is_leader == 1) == 2
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The metadata store has two voters, and stops if either fails"
          description: "Run eos qdb ls, and add a third with eos qdb add."
      - alert: EosMemberInTrouble
        expr: eos_qdb_trouble == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The metadata store on {{ $labels.instance }} cannot write"
          description: "Check the node's /health endpoint and its metadata disk."
      - alert: EosNodeAway
        expr: min by (node) (eos_node_up) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} is offline"
          description: "Start the node. If it is permanently lost, run eos node replace."
      - alert: EosNoMetrics
        expr: absent(eos_health)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "No Eos node is reporting metrics"
          description: "Start the nodes, or fix the scrape configuration."
      - alert: EosDeletionPaused
        expr: max(eos_deletion_paused) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Automatic deletion is paused"
          description: "Run eos health."
      - alert: EosDisksDown
        expr: max by (state) (eos_filesystems{state!="online"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} filesystems are {{ $labels.state }}"
          description: "Run eos health."
      - alert: EosDisksSuspect
        expr: max by (reason) (eos_filesystems_suspect) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} filesystems are suspect: {{ $labels.reason }}"
          description: "Run eos health, and check the kernel log of the disk's node."
      - alert: EosDiskNearlyFull
        expr: max(eos_filesystem_fullest_ratio) > 0.95
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "A filesystem is {{ $value | humanizePercentage }} full"
          description: "Add disks, or enable the balancer."
      - alert: EosSpaceLow
        expr: max by (space) (eos_space_writable_bytes) / max by (space) (eos_space_capacity_bytes) < 0.1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Space {{ $labels.space }} has {{ $value | humanizePercentage }} left"
          description: >-
            {{ range query "max by (kind) (eos_held_bytes)" | sortByLabel "kind" -}}
            {{ .Labels.kind | title }} hold {{ .Value | humanize }}B. {{ end -}}
            Add disks, or run eos df for the steps that free space.
      - alert: EosDrainStuck
        expr: max by (state) (eos_drains{state=~"stalling|expired|failed"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} drains are {{ $labels.state }}"
          description: "Run eos service status drain."
      - alert: EosRepairOff
        expr: max(eos_service_on{service="repair"}) == 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The repair service is disabled"
          description: "Run eos service config repair status=on."
      - alert: EosServiceFailing
        expr: max by (service) (increase(eos_service_failed_total[30m])) > 10
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Jobs of {{ $labels.service }} keep failing"
          description: "Run eos service status {{ $labels.service }}."
      - alert: EosRequestsFailing
        expr: sum(rate(eos_requests_failed_total[5m])) / sum(rate(eos_requests_total[5m])) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of requests are failing"
          description: "Run eos health, and eos rtlog '*' 600 warning."
      - alert: EosBackupOld
        expr: time() - max(eos_backup_time_seconds) > 2 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The metadata has not been backed up for two days"
          description: "Run eos backup, and set eos.backup.interval."
      - alert: EosContentBackupOverdue
        expr: time() - (max(eos_content_backup_overdue_seconds) > 0) > 0
        labels: { severity: warning }
        annotations:
          summary: "The backup of the contents is overdue by {{ $value | humanizeDuration }}"
          description: "Run eos backup status, and journalctl -u eos-backup on the node that makes it."
      - alert: EosBackupFailing
        expr: max(eos_backups_failing) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The last backup failed"
          description: "Run eos backup ls."
      - alert: EosSnapshotsMissed
        expr: max(eos_snapshots_missed) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} trees have missed a scheduled snapshot"
          description: "Run eos health."
      - alert: EosMirrorBehind
        expr: max by (tree) (eos_mirror_lag_seconds) > 3600
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The mirror {{ $labels.tree }} is more than an hour behind"
          description: "Run eos mirror status."
      - alert: EosMirrorIncomplete
        expr: max by (tree) (eos_mirror_failed) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The mirror {{ $labels.tree }} could not copy {{ $value }} entries"
          description: "Run eos mirror status."
      - alert: EosCertificateExpires
        expr: eos_certificate_expiry_seconds - time() < 14 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.port }} certificate of {{ $labels.instance }} expires within 14 days"
          description: "Replace the certificate file and restart the node."

# Alert rules for Prometheus (docs/reference/monitoring.md), for one instance whose nodes are all scraped.
# Each node reports the whole instance, so the rules take max or min, and not the sum.
groups:
  - name: eos
    rules:
      - alert: EosFilesLost
        expr: max(eos_files_unhealthy{state="lost"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} files are lost"
          description: "Run eos health files lost, and restore them from a backup."
      - alert: EosFilesUnreadable
        expr: max(eos_files_unhealthy{state="offline"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} files cannot be read until disks return"
          description: "Run eos health, and start the nodes that are away."
      - alert: EosFilesDegraded
        expr: max(eos_files_unhealthy{state="degraded"}) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} files are short of copies"
          description: "Run eos service status repair."
      - alert: EosNoLeader
        expr: (max(eos_qdb_has_leader) or vector(0)) == 0 # a node that begins anew reports none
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
      - alert: EosMemberInTrouble
        expr: eos_qdb_trouble == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The metadata store on {{ $labels.instance }} cannot write"
          description: "Read /health of the node, and look at its disk."
      - alert: EosNodeAway
        expr: min by (node) (eos_node_up) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} is away"
          description: "Start it. If it is gone for good, run eos node forget."
      - alert: EosNoMetrics
        expr: absent(eos_health)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "No node of Eos answers"
          description: "Start the nodes, or mend the scrape configuration."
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
      - alert: EosDiskNearlyFull
        expr: max(eos_filesystem_fullest_ratio) > 0.95
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "A filesystem is {{ $value | humanizePercentage }} full"
          description: "Add disks, or switch the balancer on."
      - alert: EosSpaceLow
        expr: max by (space) (eos_space_writable_bytes) / max by (space) (eos_space_capacity_bytes) < 0.1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Space {{ $labels.space }} has {{ $value | humanizePercentage }} left"
          description: "Add disks, or remove files."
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
          summary: "The repair is switched off"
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
          summary: "{{ $value | humanizePercentage }} of the requests fail"
          description: "Run eos health, and eos rtlog '*' 600 warning."
      - alert: EosBackupOld
        expr: time() - max(eos_backup_time_seconds) > 2 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The metadata have no backup of the last two days"
          description: "Run eos backup, and set eos.backup.interval."
      - alert: EosBackupFailing
        expr: max(eos_backups_failing) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The last backup has failed"
          description: "Run eos backup ls."
      - alert: EosCertificateExpires
        expr: eos_certificate_expiry_seconds - time() < 14 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.port }} certificate of {{ $labels.instance }} ends within 14 days"
          description: "Replace its file, and restart the node."

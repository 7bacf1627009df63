# Cases for `promtool test rules`. A check without exp_alerts expects silence.
rule_files: [../../../deploy/alerts.yml]
tests:
  - name: FAIL, but not WARNING
    interval: 1m
    input_series:
      - { series: 'eos_health{instance="a"}', values: 1x9 2x9 0x9 }
      - { series: 'eos_health{instance="b"}', values: 1x9 2x9 0x9 }
    alert_rule_test:
      - { alertname: EosHealthFails, eval_time: 9m }
      - { alertname: EosHealthFails, eval_time: 12m }
      - { alertname: EosHealthFails, eval_time: 21m }
      - alertname: EosHealthFails
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: The health of the instance is FAIL
              description: Run eos health.

  - name: two voters, across a change of leader
    interval: 1m
    input_series:
      - { series: 'eos_qdb_voters{instance="a"}', values: 2x39 3x9 }
      - { series: 'eos_qdb_voters{instance="b"}', values: 2x39 3x9 }
      - { series: 'eos_qdb_voters{instance="removed"}', values: 3x49 }
      - { series: 'eos_qdb_is_leader{instance="a"}', values: 1x19 0x29 }
      - { series: 'eos_qdb_is_leader{instance="b"}', values: 0x19 1x29 }
      - { series: 'eos_qdb_is_leader{instance="removed"}', values: 0x49 }
    alert_rule_test:
      - { alertname: EosTwoVoters, eval_time: 10m }
      - { alertname: EosTwoVoters, eval_time: 41m }
      - alertname: EosTwoVoters
        eval_time: 31m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The metadata store has two voters, and stops if either fails
              description: Run eos qdb ls, and add a third with eos qdb add.

  - name: missed snapshots
    interval: 1m
    input_series:
      - { series: 'eos_snapshots_missed{instance="a"}', values: 2x39 0x9 }
      - { series: 'eos_snapshots_missed{instance="b"}', values: 2x39 0x9 }
    alert_rule_test:
      - { alertname: EosSnapshotsMissed, eval_time: 10m }
      - { alertname: EosSnapshotsMissed, eval_time: 41m }
      - alertname: EosSnapshotsMissed
        eval_time: 31m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: 2 trees have missed a scheduled snapshot
              description: Run eos health.

  - name: one of two mirrors falls behind
    interval: 1m
    input_series:
      - { series: 'eos_mirror_lag_seconds{instance="a",tree="/eos/late"}', values: 0+60x99 }
      - { series: 'eos_mirror_lag_seconds{instance="b",tree="/eos/late"}', values: 0+60x99 }
      - { series: 'eos_mirror_lag_seconds{instance="a",tree="/eos/good"}', values: 5x99 }
    alert_rule_test:
      - { alertname: EosMirrorBehind, eval_time: 70m }
      - alertname: EosMirrorBehind
        eval_time: 95m
        exp_alerts:
          - exp_labels: { severity: warning, tree: /eos/late }
            exp_annotations:
              summary: The mirror /eos/late is more than an hour behind
              description: Run eos mirror status.

  - name: one of two mirrors lacks entries
    interval: 1m
    input_series:
      - { series: 'eos_mirror_failed{instance="a",tree="/eos/bad"}', values: 3x69 }
      - { series: 'eos_mirror_failed{instance="a",tree="/eos/good"}', values: 0x69 }
    alert_rule_test:
      - { alertname: EosMirrorIncomplete, eval_time: 30m }
      - alertname: EosMirrorIncomplete
        eval_time: 61m
        exp_alerts:
          - exp_labels: { severity: warning, tree: /eos/bad }
            exp_annotations:
              summary: The mirror /eos/bad could not copy 3 entries
              description: Run eos mirror status.

  - name: an overdue backup of the contents
    interval: 1m
    input_series:
      - { series: 'eos_content_backup_overdue_seconds{instance="a"}', values: 0x9 1200x19 9000x9 }
    alert_rule_test:
      - { alertname: EosContentBackupOverdue, eval_time: 5m }
      - { alertname: EosContentBackupOverdue, eval_time: 19m }
      - { alertname: EosContentBackupOverdue, eval_time: 31m }
      - alertname: EosContentBackupOverdue
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The backup of the contents is overdue by 5m 0s
              description: Run eos backup status, and journalctl -u eos-backup on the node that makes it.

  - name: a space is low, and a node is offline
    interval: 1m
    input_series:
      - { series: 'eos_space_writable_bytes{instance="a",space="default"}', values: 5x39 }
      - { series: 'eos_space_capacity_bytes{instance="a",space="default"}', values: 100x39 }
      - { series: 'eos_held_bytes{instance="a",kind="files"}', values: 2000000000x39 }
      - { series: 'eos_held_bytes{instance="a",kind="bins"}', values: 5000000x39 }
      - { series: 'eos_held_bytes{instance="a",kind="snapshots"}', values: 7000000000x39 }
      - { series: 'eos_node_up{instance="a",node="host3"}', values: 0x39 }
    alert_rule_test:
      - alertname: EosSpaceLow
        eval_time: 31m
        exp_alerts:
          - exp_labels: { severity: warning, space: default }
            exp_annotations:
              summary: Space default has 5% left
              description: >-
                Bins hold 5MB. Files hold 2GB. Snapshots hold 7GB.
                Add disks, or run eos df for the steps that free space.
      - alertname: EosNodeAway
        eval_time: 31m
        exp_alerts:
          - exp_labels: { severity: warning, node: host3 }
            exp_annotations:
              summary: Node host3 is offline
              description: Start the node. If it is permanently lost, run eos node replace.

# promtool test rules. Day 0 is the beginning of time; one sample every five minutes.
rule_files: [../../share/prometheus/proxroll.rules.yml]
evaluation_interval: 10m
tests:
  - name: a site that is patched weekly must be quiet
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x9000' }
      - { series: 'proxroll_last_success_timestamp_seconds{cluster="homelab"}', values: '0x2016 604800x2016' }
      - { series: 'proxroll_last_run_start_timestamp_seconds{cluster="homelab"}', values: '0x2016 604000x2016' }
      - { series: 'proxroll_last_check_timestamp_seconds{cluster="homelab"}', values: '0+300x4032' }
      - { series: 'proxroll_last_run_result{cluster="homelab",result="finished"}', values: '1x4032' }
      - { series: 'proxroll_last_run_result{cluster="homelab",result="failed"}', values: '0x4032' }
      - { series: 'proxroll_machine_failed{cluster="homelab",stage="guests",machine="ct 110 (dns1)"}', values: '0x4032' }
      - { series: 'proxroll_reboot_unplanned{cluster="homelab",stage="pve",machine="pve1"}', values: '0x4032' }
      - { series: 'proxroll_run_paused{cluster="homelab"}', values: '0x4032' }
      - { series: 'proxroll_run_in_progress{cluster="homelab"}', values: '0x4032' }
      - { series: 'proxroll_temporary_changes{cluster="homelab",kind="noout"}', values: '0x4032' }
    alert_rule_test:
      - { alertname: ProxrollStale, eval_time: 14d }
      - { alertname: ProxrollFailed, eval_time: 14d }
      - { alertname: ProxrollMachineFailed, eval_time: 14d }
      - { alertname: ProxrollStartRefused, eval_time: 14d }
      - { alertname: ProxrollPaused, eval_time: 14d }
      - { alertname: ProxrollLoanOutstanding, eval_time: 14d }
      - { alertname: ProxrollRunLong, eval_time: 14d }
      - { alertname: ProxrollRebootPending, eval_time: 14d }
      - { alertname: ProxrollRebootUnplanned, eval_time: 14d }
      - { alertname: ProxrollSecurityPending, eval_time: 14d }
      - { alertname: ProxrollFiguresOld, eval_time: 14d }

  - name: metrics that stop arriving raise an alert that lasts, but a reboot does not
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x12 _x12 1x24' }
      - { series: 'proxroll_info{cluster="office",version="1.0"}', values: '1x144' }
    alert_rule_test:
      - { alertname: ProxrollMetricsMissing, eval_time: 2h }
      - alertname: ProxrollMetricsMissing
        eval_time: 7h
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab }
            exp_annotations:
              summary: Prometheus gets no metrics from proxroll of homelab
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/metrics
              description: No other alert can fire. Check the node where proxroll runs, and its node_exporter
      - alertname: ProxrollMetricsMissing
        eval_time: 8d
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Prometheus gets no metrics from proxroll
              runbook_url: ''
              description: No other alert can fire. Check the node where proxroll runs, and its node_exporter

  - name: a site that has never had a successful run is stale after eight days
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x2400' }
      - { series: 'proxroll_last_check_timestamp_seconds{cluster="homelab"}', values: '0+300x2400' }
    alert_rule_test:
      - { alertname: ProxrollStale, eval_time: 7d23h }
      - alertname: ProxrollStale
        eval_time: 8d1h
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab, scope: first-run }
            exp_annotations:
              summary: No patch run of homelab has succeeded yet
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/how-to/fix-is-missing
              description: 'On the node where proxroll runs: proxroll status, systemctl list-timers proxroll.timer'

  - name: a certificate that clients are shown must be told two weeks before it expires
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x9000' }
      - series: 'proxroll_machine_certificate_expiry_timestamp_seconds{cluster="homelab",stage="certificates",machine="certificate proxy",name="npm.home.arpa"}'
        values: '2592000x8640'
    alert_rule_test:
      - { alertname: ProxrollCertificateExpires, eval_time: 15d }
      - alertname: ProxrollCertificateExpires
        eval_time: 20d
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab, stage: certificates, machine: certificate proxy, name: npm.home.arpa }
            exp_annotations:
              summary: The certificate of npm.home.arpa expires in 10d 0h 0m 0s
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#certificate.failed
              description: 'On the node where proxroll runs: proxroll run --stage certificates renews it, or says why it cannot'

  - name: a site that has missed its weekly run must be told a day later, and not before
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x9000' }
      - { series: 'proxroll_last_success_timestamp_seconds{cluster="homelab"}', values: '0x4800' }
      - { series: 'proxroll_last_check_timestamp_seconds{cluster="homelab"}', values: '0x4800' }
    alert_rule_test:
      - { alertname: ProxrollStale, eval_time: 7d23h }
      - { alertname: ProxrollFiguresOld, eval_time: 7d }
      - alertname: ProxrollStale
        eval_time: 8d6h
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab }
            exp_annotations:
              summary: No patch run of homelab has succeeded for 8d 6h 0m 0s
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/how-to/fix-is-missing
              description: 'A weekly run was missed, did not finish, or a machine failed in it. On the node where proxroll runs: proxroll history, systemctl list-timers proxroll.timer'
      - alertname: ProxrollFiguresOld
        eval_time: 9d
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab }
            exp_annotations:
              summary: The nodes of homelab were last checked 9d 0h 0m 0s ago
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/metrics
              description: 'All other alerts rely on old metrics. To update them every hour: systemctl enable --now proxroll-metrics.timer'

  - name: a reboot that no coming run will do must be told after a day, of a node and of any other machine
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x9000' }
      - { series: 'proxroll_reboot_unplanned{cluster="homelab",stage="pve",machine="pve2"}', values: '1x600' }
      - { series: 'proxroll_reboot_unplanned{cluster="homelab",stage="guests",machine="ct 110 (dns1)"}', values: '1x600' }
      - { series: 'proxroll_reboot_unplanned{cluster="homelab",stage="pve",machine="pve3"}', values: '1x200 0x400' }
    alert_rule_test:
      - { alertname: ProxrollRebootUnplanned, eval_time: 23h }
      - alertname: ProxrollRebootUnplanned
        eval_time: 25h
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab, stage: pve, machine: pve2 }
            exp_annotations:
              summary: pve2 of homelab needs a reboot, and no coming run will do it
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#reboot-due
              description: &unplanned 'It is on hold, skipped, excluded from the configuration or not in it, must not be rebooted, or no timer starts runs. On the node where proxroll runs: proxroll plan, systemctl list-timers proxroll.timer'
          - exp_labels: { severity: warning, cluster: homelab, stage: guests, machine: ct 110 (dns1) }
            exp_annotations:
              summary: ct 110 (dns1) of homelab needs a reboot, and no coming run will do it
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#reboot-due
              description: *unplanned

  - name: a run that nobody carries must be told
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x9000' }
      - { series: 'proxroll_last_run_result{cluster="homelab",result="failed"}', values: '0x3 1x20' }
    alert_rule_test:
      - { alertname: ProxrollFailed, eval_time: 20m }
      - alertname: ProxrollFailed
        eval_time: 40m
        exp_alerts:
          - exp_labels: { severity: critical, cluster: homelab, result: failed }
            exp_annotations:
              summary: The patch run of homelab ended with an error
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/problems
              description: 'On the node where proxroll runs: journalctl -u proxroll, then: proxroll resume'

  - name: a guest that failed must be told by its name until it gets through
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x9000' }
      - { series: 'proxroll_machine_failed{cluster="homelab",stage="guests",machine="ct 110 (dns1)"}', values: '0x3 1x20 0x20' }
      - { series: 'proxroll_machine_failed{cluster="homelab",stage="guests",machine="ct 111 (shop)"}', values: '0x43' }
    alert_rule_test:
      - { alertname: ProxrollMachineFailed, eval_time: 20m }
      - { alertname: ProxrollMachineFailed, eval_time: 3h }
      - alertname: ProxrollMachineFailed
        eval_time: 40m
        exp_alerts:
          - exp_labels: { severity: critical, cluster: homelab, stage: guests, machine: ct 110 (dns1) }
            exp_annotations:
              summary: ct 110 (dns1) of homelab failed in its last patch run
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/how-to/guest-is-down
              description: 'On the node where proxroll runs: proxroll status says why and what to do; the next run tries it again'

  - name: an update command that declines twice in a row must raise an alert, but not one that succeeds a week later
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x2600' }
      - series: 'proxroll_machine_update_command_pending_since_timestamp_seconds{cluster="homelab",stage="guests",machine="ct 110 (dns1)"}'
        values: '0x2600'
      - series: 'proxroll_machine_update_command_pending_since_timestamp_seconds{cluster="homelab",stage="guests",machine="ct 111 (shop)"}'
        values: '0x2030 stale'
    alert_rule_test:
      - { alertname: ProxrollUpdateCommandPending, eval_time: 8d }
      - alertname: ProxrollUpdateCommandPending
        eval_time: 9d
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab, stage: guests, machine: ct 110 (dns1) }
            exp_annotations:
              summary: The update command of ct 110 (dns1) of homelab has not succeeded for 9d 0h 0m 0s
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/how-to/update-applications
              description: 'It has skipped its update, has failed or was not run. On the node where proxroll runs: proxroll report'

  - name: a start that was refused must be told, with and without an earlier run, until a run begins
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="never",version="1.0",web="https://192.0.2.11:8006"}', values: '1x9000' }
      - { series: 'proxroll_info{cluster="since",version="1.0",web="https://192.0.2.11:8006"}', values: '1x9000' }
      - { series: 'proxroll_start_refused_timestamp_seconds{cluster="never"}', values: '60x60' }
      - { series: 'proxroll_start_refused_timestamp_seconds{cluster="since"}', values: '6000x60' }
      - { series: 'proxroll_last_run_start_timestamp_seconds{cluster="since"}', values: '60x20 9000x40' }
    alert_rule_test:
      - alertname: ProxrollStartRefused
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, cluster: never }
            exp_annotations: &refused
              summary: A patch run of never was not started
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/problems
              description: 'A check prevents it, or another run was in progress. On the node where proxroll runs: proxroll check'
          - exp_labels: { severity: warning, cluster: since }
            exp_annotations:
              summary: A patch run of since was not started
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/problems
              description: 'A check prevents it, or another run was in progress. On the node where proxroll runs: proxroll check'
      - alertname: ProxrollStartRefused
        eval_time: 3h
        exp_alerts:
          - exp_labels: { severity: warning, cluster: never }
            exp_annotations: *refused

  - name: a pause must be told once it lasts, with what is on loan
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x9000' }
      - { series: 'proxroll_run_paused{cluster="homelab"}', values: '0x3 1x60' }
      - { series: 'proxroll_run_in_progress{cluster="homelab"}', values: '1x3 0x60' }
      - { series: 'proxroll_temporary_changes{cluster="homelab",kind="noout"}', values: '1x63' }
      - { series: 'proxroll_temporary_changes{cluster="homelab",kind="guest-moved"}', values: '2x63' }
    alert_rule_test:
      - { alertname: ProxrollPaused, eval_time: 20m }
      - { alertname: ProxrollLoanOutstanding, eval_time: 40m }
      - alertname: ProxrollPaused
        eval_time: 40m
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab }
            exp_annotations:
              summary: The patch run of homelab waits for you
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/how-to/run-has-paused
              description: 'On the node where proxroll runs: proxroll status says why and what to do; then: proxroll resume'
      - alertname: ProxrollLoanOutstanding
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab }
            exp_annotations:
              summary: 3 temporary changes in homelab are still in place, and no run is in progress
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/commands/changes
              description: 'HA maintenance, noout, a guest on another node or the like. On the node where proxroll runs: proxroll changes lists them with the commands to undo them'

  - name: a drained node raises no alert about the run, and one of its own after three days
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x1200' }
      - { series: 'proxroll_node_drained{cluster="homelab",node="pve2"}', values: '1x1152 stale' }
      - { series: 'proxroll_node_drained_since_timestamp_seconds{cluster="homelab",node="pve2"}', values: '0x1152 stale' }
      - { series: 'proxroll_run_in_progress{cluster="homelab"}', values: '0x1150 1x49' }
      - { series: 'proxroll_last_run_start_timestamp_seconds{cluster="homelab"}', values: '0x1200' }
      - { series: 'proxroll_temporary_changes{cluster="homelab",kind="noout"}', values: '1x1200' }
      - { series: 'proxroll_update_status{cluster="homelab",stage="pve",machine="pve2",status="unknown"}', values: '1x1152' }
    alert_rule_test:
      - { alertname: ProxrollLoanOutstanding, eval_time: 2d }
      - { alertname: ProxrollDrainLong, eval_time: 2d23h }
      - alertname: ProxrollDrainLong
        eval_time: 3d6h
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab, node: pve2 }
            exp_annotations:
              summary: pve2 of homelab has been drained for 3d 6h 0m 0s
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#node.drained
              description: 'No patch run starts until it is back in service. On the node where proxroll runs: proxroll undrain pve2'
      - alertname: ProxrollUpdatesUnknown
        eval_time: 2d
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab, stage: pve, machine: pve2, status: unknown }
            exp_annotations:
              summary: The pending updates of pve2 of homelab are unknown
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#packages
              description: 'It is drained for maintenance. It is unreachable, or its package lists are stale. On the node where proxroll runs: proxroll updates --refresh'
      # The guests are moving back, four days after the run began.
      - { alertname: ProxrollRunLong, eval_time: 4d2h }
      - { alertname: ProxrollDrainLong, eval_time: 4d2h }

  - name: loans of a run that goes on must be quiet, a run of more than a day must not
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x9000' }
      - { series: 'proxroll_run_in_progress{cluster="homelab"}', values: '1x720' }
      - { series: 'proxroll_last_run_start_timestamp_seconds{cluster="homelab"}', values: '0x720' }
      - { series: 'proxroll_temporary_changes{cluster="homelab",kind="noout"}', values: '1x720' }
    alert_rule_test:
      - { alertname: ProxrollLoanOutstanding, eval_time: 20h }
      - { alertname: ProxrollRunLong, eval_time: 20h }
      - alertname: ProxrollRunLong
        eval_time: 26h
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab }
            exp_annotations:
              summary: The patch run of homelab has been running for more than a day
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#run.deadline
              description: 'On the node where proxroll runs: proxroll status'

  - name: a reboot and security packages that wait too long must name the node
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x9000' }
      - { series: 'proxroll_node_reboot_due_since_timestamp_seconds{cluster="homelab",node="pve2"}', values: '0x2400' }
      - { series: 'proxroll_node_security_pending_since_timestamp_seconds{cluster="homelab",node="pve3"}', values: '0x2400' }
    alert_rule_test:
      - { alertname: ProxrollRebootPending, eval_time: 6d }
      - { alertname: ProxrollSecurityPending, eval_time: 6d }
      - alertname: ProxrollRebootPending
        eval_time: 8d
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab, node: pve2 }
            exp_annotations:
              summary: pve2 of homelab should have rebooted 8d 0h 0m 0s ago
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#reboot-due
              description: 'Until then the old versions keep running. On the node where proxroll runs: proxroll updates pve2'
      - alertname: ProxrollSecurityPending
        eval_time: 8d
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab, node: pve3 }
            exp_annotations:
              summary: Security updates for pve3 of homelab have been waiting for 8d 0h 0m 0s
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/how-to/fix-is-missing
              description: 'On the node where proxroll runs: proxroll updates pve3'
  - name: a node that got worse must be named until it has recovered
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x30' }
      - { series: 'proxroll_update_status{cluster="homelab",stage="pve",machine="pve3",status="got-worse"}', values: '1x12 stale' }
    alert_rule_test:
      - alertname: ProxrollNodeGotWorse
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab, stage: pve, machine: pve3, status: got-worse }
            exp_annotations:
              summary: pve3 of homelab got worse on its new kernel
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/how-to/bad-kernel
              description: 'No other node gets that kernel. On the node where proxroll runs: proxroll check'
      - { alertname: ProxrollNodeGotWorse, eval_time: 2h }
  - name: an old exposure raises an alert, unless the guest is stopped
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x24' }
      - { series: 'proxroll_problem_since_timestamp_seconds{cluster="homelab",machine="nas",kind="overdue"}', values: '0x24' }
      - { series: 'proxroll_exposed_since_timestamp_seconds{cluster="homelab",machine="nas",reason="held"}', values: '-2590200x24' }
      - { series: 'proxroll_exposed_since_timestamp_seconds{cluster="homelab",machine="game",reason="held"}', values: '-2590200x24' }
      - { series: 'proxroll_exposed_since_timestamp_seconds{cluster="homelab",machine="pve1",reason="needs-restart"}', values: '-2590200x24' }
      - { series: 'proxroll_updates_security_since_timestamp_seconds{cluster="homelab",stage="guests",machine="game"}', values: '-2590200x24' }
      - { series: 'proxroll_machine_coverage{cluster="homelab",machine="game",coverage="stopped"}', values: '1x310' }
      - { series: 'proxroll_update_status{cluster="homelab",machine="game",status="unknown"}', values: '1x310' }
    alert_rule_test:
      - { alertname: ProxrollFixHeldBack, eval_time: 30m }
      - { alertname: ProxrollMachineSecurityPending, eval_time: 1h }
      - { alertname: ProxrollUpdatesUnknown, eval_time: 25h }
      - alertname: ProxrollFixOverdue
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab, machine: nas, kind: overdue }
            exp_annotations:
              summary: nas of homelab has been exposed for 1h 0m 0s
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/how-to/fix-is-missing
              description: 'On the node where proxroll runs: proxroll status'
      - alertname: ProxrollFixHeldBack
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab, machine: nas, reason: held }
            exp_annotations:
              summary: A security fix for nas of homelab has been held back for 30d 0h 30m 0s
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/how-to/fix-is-missing
              description: 'On the node where proxroll runs: proxroll updates'
  - name: an overdue fix raises no second alert for a machine
    interval: 5m
    input_series:
      - { series: 'proxroll_problem_since_timestamp_seconds{cluster="homelab",machine="nas",kind="overdue"}', values: '0x24' }
      - { series: 'proxroll_problem_since_timestamp_seconds{cluster="homelab",machine="pve1",kind="overdue"}', values: '0x24' }
      - { series: 'proxroll_problem_since_timestamp_seconds{cluster="homelab",machine="old",kind="overdue"}', values: '0x24' }
      - { series: 'proxroll_problem_since_timestamp_seconds{cluster="office",machine="nas",kind="overdue"}', values: '0x24' }
      - { series: 'proxroll_updates_security_since_timestamp_seconds{cluster="homelab",stage="machines",machine="nas"}', values: '-700000x24' }
      - { series: 'proxroll_node_security_pending_since_timestamp_seconds{cluster="homelab",node="pve1"}', values: '-700000x24' }
      - { series: 'proxroll_support_end_timestamp_seconds{cluster="homelab",stage="machines",machine="old"}', values: '-700000x24' }
    promql_expr_test:
      - expr: count by (cluster, alertname) (ALERTS{alertstate="firing",cluster!=""})
        eval_time: 90m
        exp_samples:
          - { labels: '{cluster="homelab",alertname="ProxrollMachineSecurityPending"}', value: 1 }
          - { labels: '{cluster="homelab",alertname="ProxrollSecurityPending"}', value: 1 }
          - { labels: '{cluster="homelab",alertname="ProxrollOutOfSupport"}', value: 1 }
          - { labels: '{cluster="office",alertname="ProxrollFixOverdue"}', value: 1 }
  - name: unknown updates, old security updates of a guest and ended support must name the machine
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x9000' }
      - { series: 'proxroll_update_status{cluster="homelab",stage="pve",machine="pve1",status="up-to-date"}', values: '1x2400' }
      - { series: 'proxroll_update_status{cluster="homelab",stage="machines",machine="nas",status="stale"}', values: '1x2400' }
      - { series: 'proxroll_update_status{cluster="homelab",stage="machines",machine="home",status="unknown"}', values: '1x2400' }
      - { series: 'proxroll_updates_command_only{cluster="homelab",stage="machines",machine="home"}', values: '1x2400' }
      - { series: 'proxroll_updates_security_since_timestamp_seconds{cluster="homelab",stage="machines",machine="nas"}', values: '0x2400' }
      - { series: 'proxroll_updates_security_since_timestamp_seconds{cluster="homelab",stage="pve",machine="pve2"}', values: '0x2400' }
      - { series: 'proxroll_support_end_timestamp_seconds{cluster="homelab",stage="pve",machine="pve2"}', values: '604800x2400' }
    alert_rule_test:
      - { alertname: ProxrollUpdatesUnknown, eval_time: 23h }
      - { alertname: ProxrollMachineSecurityPending, eval_time: 6d }
      - { alertname: ProxrollOutOfSupport, eval_time: 6d }
      - alertname: ProxrollUpdatesUnknown
        eval_time: 25h
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab, stage: machines, machine: nas, status: stale }
            exp_annotations:
              summary: The pending updates of nas of homelab are unknown
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#packages
              description: 'It is unreachable, or its package lists are stale. On the node where proxroll runs: proxroll updates --refresh'
      - alertname: ProxrollMachineSecurityPending
        eval_time: 8d
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab, stage: machines, machine: nas }
            exp_annotations:
              summary: Security updates for nas of homelab have been waiting for 8d 0h 0m 0s
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/how-to/fix-is-missing
              description: 'On the node where proxroll runs: proxroll updates'
      - alertname: ProxrollOutOfSupport
        eval_time: 8d
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab, stage: pve, machine: pve2 }
            exp_annotations:
              summary: pve2 of homelab runs a release that no longer gets security updates
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#end-of-support
              description: 'Upgrade it to a supported release. On the node where proxroll runs: proxroll updates'

  - name: a nightly schedule of the guests does not hide that nobody has patched the nodes
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x2600' }
      - { series: 'proxroll_last_success_timestamp_seconds{cluster="homelab"}', values: '0x2600' }
      - { series: 'proxroll_nodes_scheduled{cluster="homelab"}', values: '0x2600' }
      - { series: 'proxroll_schedule_stale_timestamp_seconds{cluster="homelab",schedule="nightly"}', values: '172800+300x2600' }
    alert_rule_test:
      - alertname: ProxrollStale
        eval_time: 9d
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab }
            exp_annotations:
              summary: No patch run of homelab has succeeded for 9d 0h 0m 0s
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/how-to/fix-is-missing
              description: 'A weekly run was missed, did not finish, or a machine failed in it. On the node where proxroll runs: proxroll history, systemctl list-timers proxroll.timer'

  - name: a schedule of the nodes becomes stale at its own time, while the nightly one keeps succeeding
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x4700' }
      - { series: 'proxroll_last_success_timestamp_seconds{cluster="homelab"}', values: '0x4700' }
      - { series: 'proxroll_nodes_scheduled{cluster="homelab"}', values: '1x4700' }
      - { series: 'proxroll_schedule_stale_timestamp_seconds{cluster="homelab",schedule="nightly"}', values: '172800+300x4700' }
      - { series: 'proxroll_schedule_stale_timestamp_seconds{cluster="homelab",schedule="nodes"}', values: '1296000x4700' }
    alert_rule_test:
      - { alertname: ProxrollStale, eval_time: 14d23h }
      - alertname: ProxrollStale
        eval_time: 16d
        exp_alerts:
          - exp_labels: { severity: warning, scope: schedule, cluster: homelab, schedule: nodes }
            exp_annotations:
              summary: The schedule nodes of homelab should have succeeded 1d 0h 0m 0s ago
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/how-to/fix-is-missing
              description: 'Its run was missed, held up, did not finish, or a machine failed in it. On the node where proxroll runs: proxroll status'

  - name: a refused schedule is named, and a paused run names the schedules that it holds up
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0",web="https://192.0.2.11:8006"}', values: '1x30' }
      - { series: 'proxroll_run_paused{cluster="homelab"}', values: '0x12 1x17' }
      - { series: 'proxroll_schedule_start_refused{cluster="homelab",schedule="nightly"}', values: '1x30' }
      - { series: 'proxroll_schedule_held_up{cluster="homelab",schedule="nightly"}', values: '0x12 1x17' }
    alert_rule_test:
      - alertname: ProxrollScheduleRefused
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab, schedule: nightly }
            exp_annotations:
              summary: The schedule nightly of homelab was not started
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/problems
              description: 'On the node where proxroll runs: proxroll status says why and what to do'
      - { alertname: ProxrollScheduleRefused, eval_time: 2h }
      - alertname: ProxrollPaused
        eval_time: 2h
        exp_alerts:
          - exp_labels: { severity: warning, cluster: homelab }
            exp_annotations:
              summary: The patch run of homelab waits for you
              runbook_url: https://192.0.2.11:8006/pve-docs/proxroll.html#docs/how-to/run-has-paused
              description: 'It holds up the schedule nightly. On the node where proxroll runs: proxroll status says why and what to do; then: proxroll resume'
  - name: pending work must wait for the run that is responsible for it
    interval: 5m
    input_series:
      - { series: 'proxroll_info{cluster="homelab",version="1.0"}', values: '1x2900' }
      - { series: 'proxroll_node_reboot_due_since_timestamp_seconds{cluster="homelab",node="pve2"}', values: '0x2900' }
      - { series: 'proxroll_node_security_pending_since_timestamp_seconds{cluster="homelab",node="pve2"}', values: '0x2900' }
      - { series: 'proxroll_updates_security_since_timestamp_seconds{cluster="homelab",stage="machines",machine="nas"}', values: '0x2900' }
      - { series: 'proxroll_machine_update_command_pending_since_timestamp_seconds{cluster="homelab",stage="machines",machine="nas"}', values: '0x2900' }
      - { series: 'proxroll_work_deadline_timestamp_seconds{cluster="homelab",stage="pve",machine="pve2",work="reboot"}', values: '777600x2900' }
      - { series: 'proxroll_work_deadline_timestamp_seconds{cluster="homelab",stage="pve",machine="pve2",work="security"}', values: '777600x2900' }
      - { series: 'proxroll_work_deadline_timestamp_seconds{cluster="homelab",stage="machines",machine="nas",work="security"}', values: '777600x2900' }
      - { series: 'proxroll_work_deadline_timestamp_seconds{cluster="homelab",stage="machines",machine="nas",work="update-command"}', values: '777600x2900' }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 8d23h, exp_samples: [] }
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 9d1h, exp_samples: [{ labels: '{}', value: 4 }] }

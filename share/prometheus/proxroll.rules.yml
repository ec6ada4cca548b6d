# Alerts for the metrics of proxroll. Name this file under rule_files in prometheus.yml.
groups:
  - name: proxroll
    rules:
      - alert: ProxrollStale
        # If named schedules cover all nodes, the next rule follows their own times instead.
        expr: time() - proxroll_last_success_timestamp_seconds > 8 * 86400 unless proxroll_nodes_scheduled == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'No patch run of {{ $labels.cluster }} has succeeded for {{ $value | humanizeDuration }}'
          description: 'A weekly run was missed, did not finish, or a machine failed in it. On the node where proxroll runs: proxroll history, systemctl list-timers proxroll.timer'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/how-to/fix-is-missing{{ end }}'

      - alert: ProxrollStale
        expr: time() - proxroll_schedule_stale_timestamp_seconds > 0
        for: 15m
        labels: { severity: warning, scope: schedule }
        annotations:
          summary: 'The schedule {{ $labels.schedule }} of {{ $labels.cluster }} should have succeeded {{ $value | humanizeDuration }} ago'
          description: 'Its run was missed, held up, did not finish, or a machine failed in it. On the node where proxroll runs: proxroll status'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/how-to/fix-is-missing{{ end }}'

      - alert: ProxrollStale
        # The first rule has no time to count from until a run has succeeded.
        expr: proxroll_last_check_timestamp_seconds unless proxroll_last_success_timestamp_seconds unless proxroll_nodes_scheduled == 1
        for: 8d
        labels: { severity: warning, scope: first-run }
        annotations:
          summary: 'No patch run of {{ $labels.cluster }} has succeeded yet'
          description: 'On the node where proxroll runs: proxroll status, systemctl list-timers proxroll.timer'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/how-to/fix-is-missing{{ end }}'

      - alert: ProxrollMetricsMissing
        # The first part notices the loss of one cluster among several. The delay covers the reboot of proxroll's own node.
        expr: (max by (cluster) (max_over_time(proxroll_info[7d])) unless on (cluster) proxroll_info) or absent_over_time(proxroll_info[7d])
        for: 2h
        labels: { severity: warning }
        annotations:
          summary: 'Prometheus gets no metrics from proxroll{{ with $labels.cluster }} of {{ . }}{{ end }}'
          description: 'No other alert can fire. Check the node where proxroll runs, and its node_exporter'
          runbook_url: '{{ with printf "max_over_time(proxroll_info{cluster=%q,web!=\"\"}[7d])" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/metrics{{ end }}'

      - alert: ProxrollScheduleRefused
        expr: proxroll_schedule_start_refused == 1 unless proxroll_schedule_held_up == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The schedule {{ $labels.schedule }} of {{ $labels.cluster }} was not started'
          description: 'On the node where proxroll runs: proxroll status says why and what to do'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/problems{{ end }}'

      - alert: ProxrollFailed
        expr: proxroll_last_run_result{result="failed"} == 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: 'The patch run of {{ $labels.cluster }} ended with an error'
          description: 'On the node where proxroll runs: journalctl -u proxroll, then: proxroll resume'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/problems{{ end }}'

      - alert: ProxrollMachineFailed
        expr: proxroll_machine_failed == 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.machine }} of {{ $labels.cluster }} failed in its last patch run'
          description: 'On the node where proxroll runs: proxroll status says why and what to do; the next run tries it again'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/how-to/guest-is-down{{ end }}'

      - alert: ProxrollStartRefused
        expr: proxroll_start_refused_timestamp_seconds > (proxroll_last_run_start_timestamp_seconds or proxroll_start_refused_timestamp_seconds * 0)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'A patch run of {{ $labels.cluster }} was not started'
          description: 'A check prevents it, or another run was in progress. On the node where proxroll runs: proxroll check'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/problems{{ end }}'

      - alert: ProxrollPaused
        expr: proxroll_run_paused == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The patch run of {{ $labels.cluster }} waits for you'
          description: '{{ range printf "proxroll_schedule_held_up{cluster=%q} == 1" $labels.cluster | query | sortByLabel "schedule" }}It holds up the schedule {{ .Labels.schedule }}. {{ end }}On the node where proxroll runs: proxroll status says why and what to do; then: proxroll resume'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/how-to/run-has-paused{{ end }}'

      - alert: ProxrollDrainLong
        expr: time() - proxroll_node_drained_since_timestamp_seconds > 3 * 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} of {{ $labels.cluster }} has been drained for {{ $value | humanizeDuration }}'
          description: 'No patch run starts until it is back in service. On the node where proxroll runs: proxroll undrain {{ $labels.node }}'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#node.drained{{ end }}'

      - alert: ProxrollLoanOutstanding
        expr: sum without (kind) (proxroll_temporary_changes) > 0 unless proxroll_run_in_progress == 1 unless ignoring (node) proxroll_node_drained == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} temporary changes in {{ $labels.cluster }} are still in place, and no run is in progress'
          description: 'HA maintenance, noout, a guest on another node or the like. On the node where proxroll runs: proxroll changes lists them with the commands to undo them'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/commands/changes{{ end }}'

      - alert: ProxrollRunLong
        # The days that a node spends drained are not part of the run's work.
        expr: proxroll_run_in_progress == 1 and time() - proxroll_last_run_start_timestamp_seconds > 24 * 3600 unless ignoring (node) max_over_time(proxroll_node_drained[1d]) == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The patch run of {{ $labels.cluster }} has been running for more than a day'
          description: 'On the node where proxroll runs: proxroll status'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#run.deadline{{ end }}'

      - alert: ProxrollRebootPending
        expr: time() - proxroll_node_reboot_due_since_timestamp_seconds > 7 * 86400 unless ignoring (stage, machine, work) label_replace(proxroll_work_deadline_timestamp_seconds{stage="pve",work="reboot"}, "node", "$1", "machine", "(.*)") > time()
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.node }} of {{ $labels.cluster }} should have rebooted {{ $value | humanizeDuration }} ago'
          description: 'Until then the old versions keep running. On the node where proxroll runs: proxroll updates {{ $labels.node }}'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#reboot-due{{ end }}'

      - alert: ProxrollRebootUnplanned
        expr: proxroll_reboot_unplanned == 1
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.machine }} of {{ $labels.cluster }} needs a reboot, and no coming run will do it'
          description: 'It is on hold, skipped, excluded from the configuration or not in it, must not be rebooted, or no timer starts runs. On the node where proxroll runs: proxroll plan, systemctl list-timers proxroll.timer'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#reboot-due{{ end }}'

      - alert: ProxrollSecurityPending
        expr: time() - proxroll_node_security_pending_since_timestamp_seconds > 7 * 86400 unless ignoring (stage, machine, work) label_replace(proxroll_work_deadline_timestamp_seconds{stage="pve",work="security"}, "node", "$1", "machine", "(.*)") > time()
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Security updates for {{ $labels.node }} of {{ $labels.cluster }} have been waiting for {{ $value | humanizeDuration }}'
          description: 'On the node where proxroll runs: proxroll updates {{ $labels.node }}'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/how-to/fix-is-missing{{ end }}'

      - alert: ProxrollFiguresOld
        expr: time() - proxroll_last_check_timestamp_seconds > 8 * 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The nodes of {{ $labels.cluster }} were last checked {{ $value | humanizeDuration }} ago'
          description: 'All other alerts rely on old metrics. To update them every hour: systemctl enable --now proxroll-metrics.timer'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/metrics{{ end }}'

      - alert: ProxrollCertificateExpires
        expr: proxroll_machine_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The certificate of {{ $labels.name }} expires in {{ $value | humanizeDuration }}'
          description: 'On the node where proxroll runs: proxroll run --stage certificates renews it, or says why it cannot'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#certificate.failed{{ end }}'

      - alert: ProxrollUpdatesUnknown
        expr: proxroll_update_status{status=~"unknown|stale"} == 1 unless ignoring (status) proxroll_updates_command_only == 1 unless on (cluster, machine) proxroll_machine_coverage{coverage=~"stopped|excluded|unsupported"}
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: 'The pending updates of {{ $labels.machine }} of {{ $labels.cluster }} are unknown'
          description: '{{ with printf "proxroll_node_drained{cluster=%q,node=%q} == 1" $labels.cluster $labels.machine | query }}It is drained for maintenance. {{ end }}It is unreachable, or its package lists are stale. On the node where proxroll runs: proxroll updates --refresh'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#packages{{ end }}'

      - alert: ProxrollNodeGotWorse
        expr: proxroll_update_status{status="got-worse"} == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.machine }} of {{ $labels.cluster }} got worse on its new kernel'
          description: 'No other node gets that kernel. On the node where proxroll runs: proxroll check'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/how-to/bad-kernel{{ end }}'

      - alert: ProxrollMachineSecurityPending
        expr: time() - proxroll_updates_security_since_timestamp_seconds{stage!="pve"} > 7 * 86400 unless ignoring (work) proxroll_work_deadline_timestamp_seconds{work="security"} > time() unless on (cluster, machine) proxroll_machine_coverage{coverage=~"stopped|excluded|unsupported"}
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Security updates for {{ $labels.machine }} of {{ $labels.cluster }} have been waiting for {{ $value | humanizeDuration }}'
          description: 'On the node where proxroll runs: proxroll updates'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/how-to/fix-is-missing{{ end }}'

      - alert: ProxrollFixOverdue
        expr: time() - proxroll_problem_since_timestamp_seconds{kind="overdue"} unless on (cluster, machine) (ALERTS{alertname=~"ProxrollMachineSecurityPending|ProxrollUpdatesUnknown"} or proxroll_support_end_timestamp_seconds < time() or label_replace(ALERTS{alertname="ProxrollSecurityPending"}, "machine", "$1", "node", "(.*)"))
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.machine }} of {{ $labels.cluster }} has been exposed for {{ $value | humanizeDuration }}'
          description: 'On the node where proxroll runs: proxroll status'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/how-to/fix-is-missing{{ end }}'

      - alert: ProxrollFixHeldBack
        expr: time() - proxroll_exposed_since_timestamp_seconds{reason=~"held|kept-back|withheld|left-out|kernel-pinned"} > 30 * 86400 unless on (cluster, machine) proxroll_machine_coverage{coverage=~"stopped|excluded|unsupported"}
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'A security fix for {{ $labels.machine }} of {{ $labels.cluster }} has been held back for {{ $value | humanizeDuration }}'
          description: 'On the node where proxroll runs: proxroll updates'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/how-to/fix-is-missing{{ end }}'

      - alert: ProxrollUpdateCommandPending
        expr: time() - proxroll_machine_update_command_pending_since_timestamp_seconds > 8 * 86400 unless ignoring (work) proxroll_work_deadline_timestamp_seconds{work="update-command"} > time()
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The update command of {{ $labels.machine }} of {{ $labels.cluster }} has not succeeded for {{ $value | humanizeDuration }}'
          description: 'It has skipped its update, has failed or was not run. On the node where proxroll runs: proxroll report'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#docs/how-to/update-applications{{ end }}'

      - alert: ProxrollOutOfSupport
        expr: proxroll_support_end_timestamp_seconds < time() unless on (cluster, machine) proxroll_machine_coverage{coverage="stopped"}
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.machine }} of {{ $labels.cluster }} runs a release that no longer gets security updates'
          description: 'Upgrade it to a supported release. On the node where proxroll runs: proxroll updates'
          runbook_url: '{{ with printf "proxroll_info{cluster=%q,web!=\"\"}" $labels.cluster | query }}{{ . | first | label "web" }}/pve-docs/proxroll.html#end-of-support{{ end }}'

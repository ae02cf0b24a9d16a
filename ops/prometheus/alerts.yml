# Alerts of a Holdfast cluster. Each says in a sentence what to do.
groups:
  - name: holdfast
    rules:
      - alert: HoldfastNodeDown
        expr: up{job="holdfast"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer, or its cluster does without it"
          runbook: Its shards serve elsewhere. If it runs, its page /readyz and its log say why. Otherwise start it again, or run `cachectl node remove` if it will not come back.
      - alert: HoldfastShardsDown
        expr: max(holdfast_shards_without_primary) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} shards have no primary"
          runbook: Run `cachectl status`, which names the shards and what they wait for, and start the nodes that had them.
      - alert: HoldfastNoLeader
        expr: (sum(holdfast_raft_leader) or vector(0)) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: No node leads the control plane
          runbook: Start the missing voters (`cachectl raft status` names them); without a majority nothing fails over.
      - alert: HoldfastCopiesMissing
        expr: max(holdfast_shards_lacking_copies) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} shards lack a copy"
          runbook: Another failure may lose their items; bring the missing node back, or add one (`cachectl node add`).
      - alert: HoldfastVotersMissing
        expr: max(holdfast_voters_missing) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} voters of the control plane are missing"
          runbook: Once no majority is left, nothing fails over. Start them again, or run `cachectl node remove` if they will not come back.
      - alert: HoldfastUnhealthy
        expr: max(holdfast_healthy) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The cluster is unhealthy
          runbook: Run `cachectl health`, which says why.
      - alert: HoldfastNodeOutside
        expr: holdfast_lease_held == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} runs outside of its cluster"
          runbook: Its page /readyz and its log say why. Look at firewalls, `--advertise`, `--peers` and certificates.
      - alert: HoldfastClockWrong
        expr: abs(holdfast_time_seconds - timestamp(holdfast_time_seconds)) > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.instance }} is wrong by {{ $value | humanizeDuration }}"
          runbook: Let the machine follow a time server, since certificates and tokens begin and end by its clock.
      - alert: HoldfastWritesLost
        expr: max(increase(holdfast_cluster_events_total{kind="loss"}[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: A failover has lost writes
          runbook: Run `cachectl losses` for the shards; use write_concern=insync for namespaces that cannot bear it.
      - alert: HoldfastInvalidItemsDropped
        expr: increase(holdfast_invalid_items_dropped_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} dropped items with invalid tags that an older release stored"
          runbook: Its log names the shards; fix the client that sends HOLDFAST.SET with empty, overlong or more than 16 tags.
      - alert: HoldfastMemoryShort
        expr: holdfast_memory_allowance < 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} evicts more than its namespaces ask for"
          runbook: Add a node, or lower the budgets (`cachectl namespace set NAME max_bytes=…`).
      - alert: HoldfastSlowDisk
        expr: histogram_quantile(0.99, sum by (le, instance) (rate(holdfast_raft_sync_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} to sync its control log"
          runbook: Move its data directory to a faster disk, since every failover waits for a majority of the voters' disks.
      - alert: HoldfastOverloaded
        expr: nodejs_eventloop_lag_p99_seconds{job="holdfast"} > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is overloaded"
          runbook: Look for hot keys (`cachectl hotkeys`), then add a node or give this one more processor time.
      - alert: HoldfastRequestsFail
        expr: sum by (namespace) (rate(holdfast_request_failures_total[5m])) / sum by (namespace) (rate(holdfast_request_seconds_count[5m])) > 0.01
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.namespace }} fail"
          runbook: The console shows since when; compare that with its events, and the clients' error codes with docs/reference/errors.md.
      - alert: HoldfastCertificateExpires
        expr: holdfast_certificate_expires_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }}, or its authority, expires in {{ $value | humanizeDuration }}"
          runbook: Put a new one in place (`holdfast cert node NAME`); the node reads it without a restart. Its log says if the authority ends first (docs/operations/security.md).
      - alert: HoldfastLogLost
        expr: rate(holdfast_log_lines_lost_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot write its log"
          runbook: Make room on the disk that `--log` names; the node itself goes on.

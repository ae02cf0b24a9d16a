# Prometheus alerting rules for Holdfast. Each `runbook` annotation says what to do.
# With several clusters, give their targets the label `holdfast_cluster`. Every aggregation keeps
# it, so that a healthy cluster cannot hide the state of another.
groups:
  - name: holdfast
    rules:
      - alert: HoldfastNodeDown
        expr: up{job="holdfast"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is down, or disconnected from its cluster"
          runbook: Its shards have failed over. If the process is running, check its /readyz endpoint and its log. Otherwise restart it, or run `cachectl node remove` if it will not return. That abandons any last replicas, including durable data.
      - alert: HoldfastShardsDown
        expr: max by (holdfast_cluster) (holdfast_shards_without_primary) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} shards have no primary"
          runbook: Run `cachectl status` to see which shards are unavailable and why, then start the nodes that hosted them.
      - alert: HoldfastNamespaceClosed
        expr: max by (holdfast_cluster) (holdfast_namespaces_closed) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} durable namespaces wait for recovery"
          runbook: Start the nodes that `cachectl status` names. If they will not return, `cachectl namespace recover` ends the wait and may lose all durable items of those shards.
      - alert: HoldfastJournalFailing
        expr: increase(holdfast_journal_errors_total[1m]) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot write its journal"
          runbook: Free or replace the node's disk; its log has the cause. Until then its replicas of durable namespaces are out of sync.
      - alert: HoldfastDiskUnhealthy
        expr: holdfast_disk_healthy == 0 or holdfast_disk_unsynced_seconds > 10
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} hangs, fails or is nearly full"
          runbook: Free or replace the disk; `cachectl status` has the cause. A power cut would lose the writes that are not synced.
      - alert: HoldfastStateDiverged
        expr: holdfast_health_warnings{kind="state_diverged"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The control state of a node differs from that of the leader, {{ $labels.instance }}"
          runbook: Compare the state hashes in `cachectl raft status`, and replace the node that differs from the majority, even if it is the leader.
      - alert: HoldfastReplicaDiverged
        expr: holdfast_health_warnings{kind="replica_diverged"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "A shard whose primary is {{ $labels.instance }} failed its verification"
          runbook: Run `cachectl shard verify`, and decide which side is wrong before you repair or restart anything.
      - alert: HoldfastNoLeader
        # Nodes without a leader may serve no metrics. The alternatives stand for a cluster whose
        # targets are all down, one whose targets have left service discovery, and no target at all.
        expr: |
          (
            sum by (holdfast_cluster) (holdfast_raft_leader)
            or 0 * count by (holdfast_cluster) (up{job="holdfast"})
            or 0 * count by (holdfast_cluster) (count_over_time(up{job="holdfast",holdfast_cluster!=""}[1h]))
            or on () vector(0)
          ) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: The control plane has no Raft leader
          runbook: Start the missing voters (`cachectl raft status` lists them). Failover is impossible without a quorum.
      - alert: HoldfastCopiesMissing
        expr: max by (holdfast_cluster) (holdfast_shards_lacking_copies) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} shards are under-replicated"
          runbook: Another failure may lose their items. Restore the missing node, or add one (`cachectl node add`).
      - alert: HoldfastVotersMissing
        expr: max by (holdfast_cluster) (holdfast_voters_missing) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} Raft voters are missing"
          runbook: Failover stops if the quorum is lost. Restart them, or run `cachectl node remove` if they will not return. That abandons any last replicas, including durable data.
      - alert: HoldfastUnhealthy
        expr: max by (holdfast_cluster) (holdfast_healthy) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The cluster is unhealthy
          runbook: Run `cachectl health` to see the cause.
      - alert: HoldfastNodeOutside
        expr: holdfast_lease_held == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is running but holds no lease from its cluster"
          runbook: Check its /readyz endpoint and its log, then firewalls, `--advertise`, `--peers` and certificates.
      - alert: HoldfastClockWrong
        expr: abs(holdfast_time_seconds - timestamp(holdfast_time_seconds)) > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Clock skew on {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          runbook: Synchronize the host's clock with NTP. Certificate validity and token expiry depend on it.
      - alert: HoldfastWritesLost
        expr: time() - max by (holdfast_cluster) (holdfast_last_loss_time_seconds) < 600
        labels: { severity: warning }
        annotations:
          summary: Writes or items were lost in a failover, a promotion or a recovery
          runbook: Run `cachectl losses` to see the affected shards. Set write_concern=insync on namespaces that cannot tolerate lost writes.
      - alert: HoldfastInvalidItemsDropped
        expr: increase(holdfast_invalid_items_dropped_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} dropped items with invalid tags that an older release stored"
          runbook: Its log lists the shards. Fix the client that sends HOLDFAST.SET with empty, overlong or too many tags.
      - alert: HoldfastMemoryShort
        expr: holdfast_memory_allowance < 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} lacks the memory for its reservations or replicas"
          runbook: Add a node, or lower the memory limits (`cachectl namespace set NAME max_bytes=…`).
      - alert: HoldfastNamespaceNearlyFull
        expr: holdfast_unevictable_ratio > 0.9
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A namespace on {{ $labels.instance }} is {{ $value | humanizePercentage }} full of data that cannot be evicted"
          runbook: Find it with `cachectl memory`. Raise its max_bytes, add a node, or delete data before writes fail with OUT_OF_MEMORY.
      - alert: HoldfastSlowDisk
        expr: histogram_quantile(0.99, sum by (holdfast_cluster, le, instance) (rate(holdfast_raft_sync_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "p99 Raft log fsync latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          runbook: Move its data directory to a faster disk. Every failover waits for an fsync on a majority of the voters.
      - alert: HoldfastSlowJournal
        expr: histogram_quantile(0.99, sum by (holdfast_cluster, le, instance) (rate(holdfast_journal_sync_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "p99 journal fsync latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          runbook: Move its data directory to a faster disk. With journal=synced, every durable write waits for an fsync.
      - alert: HoldfastJournalSetAside
        expr: holdfast_journal_set_aside_bytes > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps a journal or checkpoint that may have writes which the cluster lacks"
          runbook: Export or discard it with the commands that `cachectl status` shows.
      - alert: HoldfastCheckpointDeleted
        expr: holdfast_health_warnings{kind="checkpoint_deleted"} > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} deleted an old checkpoint that may have had the only copy of some data"
          runbook: Check `cachectl losses`, export what `cachectl status` still lists, and free disk space.
      - alert: HoldfastNamespaceRejectsWrites
        expr: holdfast_health_warnings{kind="namespace_full"} > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "An unevictable namespace is full on {{ $labels.instance }}"
          runbook: Find its name with `cachectl health`. Delete items, raise its limits or add memory.
      - alert: HoldfastOriginTaken
        expr: max by (holdfast_cluster) (holdfast_health_warnings{kind="origin_taken"}) > 0
        labels: { severity: critical }
        annotations:
          summary: Write-behind has stopped, because another cluster has taken over the database
          runbook: If this cluster is the one to write, stop the writes to the other, and run `cachectl origin reclaim`.
      - alert: HoldfastTokenExpiring
        expr: max by (holdfast_cluster) (holdfast_health_warnings{kind="token_expiring"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A token that is in use expires soon
          runbook: Find the token with `cachectl health` and its owner with `cachectl user list`. Give its clients a new token, then revoke the old one.
      - alert: HoldfastHealthWarning
        # Every kind without a rule of its own, such as a missing or failing origin worker, purger
        # or importer, stalled write-behind, an open circuit breaker or a stalled move.
        expr: max by (holdfast_cluster, kind) (holdfast_health_warnings{kind!~"state_diverged|replica_diverged|checkpoint_deleted|namespace_full|origin_taken|token_expiring|link_lagging"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The cluster reports the warning {{ $labels.kind }}"
          runbook: Run `cachectl health`, which gives the cause, the consequence and the remedy.
      - alert: HoldfastOverloaded
        expr: nodejs_eventloop_lag_p99_seconds{job="holdfast"} > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is overloaded (high event loop lag)"
          runbook: Check for hot keys (`cachectl hotkeys`), then add a node or give this one more CPU.
      - alert: HoldfastSlowNode
        expr: holdfast_delay_seconds{kind="event_loop"} >= 0.025 and holdfast_delay_seconds{kind="event_loop"} >= on (holdfast_cluster, job) group_left 5 * min by (holdfast_cluster, job) (holdfast_delay_seconds{kind="event_loop"})
        labels: { severity: warning }
        annotations:
          summary: "The event loop of {{ $labels.instance }} lags {{ $value | humanizeDuration }}, far more than its peers'"
          runbook: Check its machine for CPU throttling, swapping and noisy neighbours. `cachectl node drain` moves its shards away.
      - alert: HoldfastRequestsQueue
        expr: holdfast_shedding == 1 or holdfast_delay_seconds{kind!="event_loop"} >= 1
        labels: { severity: warning }
        annotations:
          summary: "Requests arrive faster than {{ $labels.instance }} or its links can serve them"
          runbook: "`cachectl status` shows where they queue. Check for hot keys, large values and bulk loads, then add nodes or bandwidth."
      - alert: HoldfastRequestsFail
        # The second condition keeps a short outage from alerting minutes after its end.
        expr: |
          sum by (holdfast_cluster, namespace) (rate(holdfast_request_failures_total[5m])) / sum by (holdfast_cluster, namespace) (rate(holdfast_request_seconds_count[5m])) > 0.01
          and sum by (holdfast_cluster, namespace) (rate(holdfast_request_failures_total[2m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of requests to namespace {{ $labels.namespace }} are failing"
          runbook: Find the start time in the console and compare it with the event history. Look up the clients' error codes in docs/reference/errors.md.
      - alert: HoldfastLinkLagging
        expr: max by (holdfast_cluster, link) (holdfast_link_lag_seconds) > 30
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Invalidations for link {{ $labels.link }} are {{ $value | humanizeDuration }} behind, so that region may serve old values"
          runbook: Run `cachectl link status` for the cause. Check the link worker, the network to the target, and its database replicas.
      - alert: HoldfastIncomingLinkLagging
        expr: max by (holdfast_cluster, link) (holdfast_link_incoming_lag_seconds) > 30
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Invalidations from {{ $labels.link }} are {{ $value | humanizeDuration }} behind, so this region may serve old values"
          runbook: Run `cachectl link status` here and in that region. If it is gone for good, run `cachectl link remove`.
      - alert: HoldfastCertificateExpires
        expr: holdfast_certificate_expires_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The TLS certificate or CA of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook: Install a new certificate (`holdfast cert node NAME`); the node reloads it without a restart. Its log says if the CA expires first (docs/operations/security.md).
      - alert: HoldfastLogLost
        expr: rate(holdfast_log_lines_lost_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is dropping log lines"
          runbook: Free space on the disk that holds the `--log` file. The node keeps serving.

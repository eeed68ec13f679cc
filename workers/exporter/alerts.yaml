# Example alerting rules for Prometheus: for a node, a cluster, and shards.
# The nodes of a cluster are expected to be the targets of one job. Shards may
# share a job: kvstore_shard_info then says which nodes form a cluster.
# "page": data or service is at risk now; "ticket": needs attention soon.
groups:
- name: kvstore-node
  rules:
  - alert: KvstoreDown
    expr: up{job=~"kvstore.*"} == 0 or kvstore_up == 0
    for: 1m
    labels: {severity: page}
    annotations:
      summary: "{{ $labels.instance }} is down or not ready: see its /readyz"
  - alert: KvstoreOftenUnready
    expr: resets(kvstore_up[15m]) > 3
    labels: {severity: page}
    annotations:
      summary: "{{ $labels.instance }} keeps becoming unready, so requests
        stall or fail at times: see kvctl doctor"
  - alert: KvstoreWritesRefused
    expr: kvstore_write_state >= 2
    for: 1m
    labels: {severity: page}
    annotations:
      summary: "{{ $labels.instance }} refuses writes: see kvctl status"
  - alert: KvstoreDiskShort
    expr: kvstore_disk_state > 0
    labels: {severity: page}
    annotations:
      summary: "{{ $labels.instance }} is low on disk space: free some space"
  - alert: KvstoreDatabaseFull
    expr: avg_over_time(kvstore_database_full[5m]) > 0.2
    labels: {severity: ticket}
    annotations:
      summary: "database {{ $labels.db }} of {{ $labels.instance }} refuses
        writes at its size limit: delete keys, or raise it with kvctl limit set"
  - alert: KvstoreCacheShrunk
    expr: kvstore_database_shrunk > 0
    for: 5m
    labels: {severity: ticket}
    annotations:
      summary: "database {{ $labels.db }} of {{ $labels.instance }} evicts below
        its size limit, because disk space is low: free some space"
  - alert: KvstoreTablesDamaged
    expr: kvstore_damaged_tables > 0
    labels: {severity: page}
    annotations:
      summary: "{{ $labels.instance }} has damaged tables: replace its disk"
  - alert: KvstoreCompactionBehind
    expr: kvstore_write_delay_seconds > 0
    for: 30m
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} throttles writes, because they arrive
        faster than its disk can compact them"
  # A single node syncs its journal, and a member its replicated log.
  - alert: KvstoreDiskSlow
    expr: histogram_quantile(0.99,
        rate(kvstore_journal_sync_duration_seconds_bucket[5m])) > 0.25
      or histogram_quantile(0.99,
        rate(kvstore_replication_log_sync_duration_seconds_bucket[5m])) > 0.25
    for: 5m
    labels: {severity: ticket}
    annotations:
      summary: "the disk of {{ $labels.instance }} syncs slowly, which delays
        writes: see its log (slow_sync)"
  # Adapt the limit to your application.
  - alert: KvstoreRequestsSlow
    expr: histogram_quantile(0.99, sum without (protocol) (
        rate(kvstore_operation_duration_seconds_bucket{op=~"get|put"}[5m]))) > 0.5
    for: 5m
    labels: {severity: ticket}
    annotations:
      summary: "1 % of the {{ $labels.op }} requests at {{ $labels.instance }} take
        over half a second: see its log, and kvctl top"
  - alert: KvstoreTokenEnds
    expr: 0 < kvstore_token_end_timestamp_seconds < time() + 7 * 86400
    labels: {severity: ticket}
    annotations:
      summary: "a token of {{ $labels.instance }} expires within a week, and its
        clients with it: kvctl status names the user"
  - alert: KvstoreWorkersRestart
    expr: increase(kvstore_worker_failures_total[1h]) > 3
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.worker }} of {{ $labels.instance }} keeps restarting"
  - alert: KvstoreClientsRefused
    expr: increase(kvstore_connections_refused_total[15m]) > 0
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} refuses connections: its log shows
        whether to raise limits.connections or ulimit -n"
  # Every node of a cluster reports each group. Adapt the limit to your queues.
  - alert: KvstoreConsumersBehind
    expr: max without (instance) (kvstore_stream_group_lag_entries +
      kvstore_stream_group_pending_entries) > 10000
    for: 10m
    labels: {severity: ticket}
    annotations:
      summary: "consumers in database {{ $labels.db }} have {{ $value }} entries
        to process: see XINFO GROUPS {{ $labels.stream }}"
  - alert: KvstoreIndexerDown
    expr: avg_over_time(kvstore_indexer_up[5m]) < 0.5
    for: 1m
    labels: {severity: page}
    annotations:
      summary: "{{ $labels.instance }} answers no FT.SEARCH: see kvctl status"
  # Raise the limit if your largest index takes longer to build.
  - alert: KvstoreIndexBehind
    expr: max without (db, index) (kvstore_index_stalled > 0 or
      kvstore_index_lag_seconds > 300)
    for: 1m
    labels: {severity: page}
    annotations:
      summary: "{{ $labels.instance }} has an index that cannot answer: see
        kvctl index list"
  - alert: KvstoreIndexUnwritable
    expr: max without (db, index) (kvstore_index_unwritable) > 0
    for: 10m
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} cannot write index files: see kvctl index
        list"
  - alert: KvstoreDocumentsNotIndexed
    expr: max without (instance) (kvstore_index_failed_documents) > 0
    for: 10m
    labels: {severity: ticket}
    annotations:
      summary: "index {{ $labels.index }} omits documents: see FT.INFO"
- name: kvstore-cluster
  rules:
  - alert: KvstoreNoLeader
    expr: max by (job, deployment_id, shard_number) (
        kvstore_replication_role{role="leader"}
          * on (job, instance) group_left (deployment_id, shard_number)
          kvstore_shard_info
        or kvstore_replication_role{role="leader"}
          unless on (job, instance) kvstore_shard_waiting) == 0
    for: 15s
    labels: {severity: page}
    annotations:
      summary: "{{ $labels.job }}{{ with $labels.shard_number }}, shard
        {{ . }},{{ end }} has no leader, so writes are unavailable"
  - alert: KvstoreReplicasDiffer
    expr: max by (job, deployment_id, shard_number) (
        kvstore_replication_differing_nodes
          * on (job, instance) group_left (deployment_id, shard_number)
          kvstore_shard_info
        or kvstore_replication_differing_nodes
          unless on (job, instance) kvstore_shard_waiting) > 0
    labels: {severity: page}
    annotations:
      summary: "nodes of {{ $labels.job }}{{ with $labels.shard_number }}, shard
        {{ . }},{{ end }} hold different data: kvctl cluster status names them"
  - alert: KvstoreLimitsDiffer
    expr: max by (job, deployment_id, shard_number) (
        kvstore_replication_differing_limits_nodes
          * on (job, instance) group_left (deployment_id, shard_number)
          kvstore_shard_info
        or kvstore_replication_differing_limits_nodes
          unless on (job, instance) kvstore_shard_waiting) > 0
    for: 10m
    labels: {severity: ticket}
    annotations:
      summary: "nodes of {{ $labels.job }}{{ with $labels.shard_number }}, shard
        {{ . }},{{ end }} are configured with different size limits:
        kvctl cluster status names them"
  - alert: KvstoreHealed
    expr: increase(kvstore_replication_healed_total[1d]) > 0
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} has repaired damaged or diverged data
        from a peer: check its disk and memory"
  - alert: KvstoreReplicasNotCompared
    expr: time() - (max by (job, deployment_id, shard_number) (
        kvstore_replication_audit_last_round_timestamp_seconds
          * on (job, instance) group_left (deployment_id, shard_number)
          kvstore_shard_info
        or kvstore_replication_audit_last_round_timestamp_seconds
          unless on (job, instance) kvstore_shard_waiting) > 0) > 3 * 86400
    labels: {severity: ticket}
    annotations:
      summary: "replicas of {{ $labels.job }}{{ with $labels.shard_number }}, shard
        {{ . }},{{ end }} have not been compared for days: is a node down, or
        cluster.audit_rate too low?"
  - alert: KvstoreNodeBehind
    expr: kvstore_replication_apply_lag_entries > 10000
    for: 10m
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} is lagging behind its cluster"
  # A second site would lose this much. The leader also reports a stopped member.
  - alert: KvstoreMemberLags
    expr: kvstore_replication_lag_seconds > 60 or
      kvstore_replication_peer_lag_seconds > 60
    for: 1m
    labels: {severity: ticket}
    annotations:
      summary: "{{ or $labels.peer $labels.instance }} is more than a minute
        behind its leader: see kvctl cluster status"
  - alert: KvstoreClockOff
    expr: kvstore_replication_clock_error_seconds > 0
    for: 5m
    labels: {severity: ticket}
    annotations:
      summary: "the clock of {{ $labels.instance }} differs from the other
        nodes: check its time synchronization"
  - alert: KvstoreBackupOld
    expr: kvstore_backup_last_timestamp_seconds > 0 and
      time() - kvstore_backup_last_timestamp_seconds > 2 * 86400
    labels: {severity: ticket}
    annotations:
      summary: "the last successful backup of {{ $labels.instance }} is days
        old: check the backup job (systemctl status kvstore-backup)"
  # Each directory and bucket is a target, until kvctl backup forget retires it.
  # If a first backup takes longer than 10 minutes, this fires until it ends.
  - alert: KvstoreBackupTargetEmpty
    expr: kvstore_backup_target_restorable_timestamp_seconds == 0
      unless kvstore_backup_target_recurring == 0
    for: 10m
    labels: {severity: page}
    annotations:
      summary: "{{ $labels.target }} can restore nothing of
        {{ $labels.instance }}: see kvctl doctor"
  - alert: KvstoreBackupTargetOld
    expr: 0 < kvstore_backup_target_overdue_timestamp_seconds < time() or
      kvstore_backup_target_last_timestamp_seconds > time() + 3600
    labels: {severity: ticket}
    annotations:
      summary: "the next backup of {{ $labels.instance }} in
        {{ $labels.target }} is overdue, or the last is dated in the future:
        see kvctl doctor"
  - alert: KvstoreBackupStepFails
    expr: kvstore_backup_target_failing > 0
    for: 10m
    labels: {severity: ticket}
    annotations:
      summary: "the last {{ $labels.step }} of {{ $labels.target }} failed on
        {{ $labels.instance }}: see kvctl doctor"
  - alert: KvstoreBackupFollowDown
    expr: kvstore_backup_follow_up == 0 or (kvstore_backup_follow_up and
      0 < kvstore_backup_target_checked_timestamp_seconds < time() - 900)
    for: 5m
    labels: {severity: ticket}
    annotations:
      summary: "kvctl backup follow on {{ $labels.instance }} has stopped, or
        cannot check {{ $labels.target }}: see its log"
  # With kvctl backup follow, this is the age of the last upload to the bucket.
  # If backup.archive_interval is minutes long, add it to the 300 seconds.
  - alert: KvstoreArchiveBehind
    expr: kvstore_archive_last_timestamp_seconds > 0 and
      time() - kvstore_archive_last_timestamp_seconds > 300
    labels: {severity: ticket}
    annotations:
      summary: "the archive of {{ $labels.instance }} is minutes behind: see
        the node's log (archive_behind), or that of kvctl backup follow"
  - alert: KvstoreArchiveGap
    expr: kvstore_archive_gap_timestamp_seconds > 0
    for: 10m
    labels: {severity: ticket}
    annotations:
      summary: "no backup of {{ $labels.instance }} can be restored to the
        present time: make a new one (kvctl backup create)"
  - alert: KvstoreCertificateEnds
    expr: kvstore_replication_certificate_end_timestamp_seconds > 0 and
      kvstore_replication_certificate_end_timestamp_seconds - time() < 7 * 86400
    labels: {severity: ticket}
    annotations:
      summary: "the cluster certificate of {{ $labels.instance }} expires soon:
        renew the files in cluster.tls_...; they are reloaded automatically"
  - alert: KvstorePortCertificateEnds
    expr: kvstore_certificate_end_timestamp_seconds > 0 and
      kvstore_certificate_end_timestamp_seconds - time() < 7 * 86400
    labels: {severity: ticket}
    annotations:
      summary: "the certificate that {{ $labels.instance }} presents to clients
        expires soon: renew the files in tls.certificate and tls.key; they are
        reloaded automatically"
  - alert: KvstoreFileRefused
    expr: kvstore_file_refused > 0
    for: 5m
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} refuses the file in {{ $labels.setting }},
        and needs it at the server's next start: see kvctl doctor"
  - alert: KvstoreLeaderUnsteady
    expr: increase(kvstore_replication_leader_changes_total[10m]) > 5
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} sees frequent leader changes: check the
        network and the disks, or raise cluster.election_timeout"
- name: kvstore-shards
  rules:
  - alert: KvstoreShardWaits
    expr: kvstore_shard_waiting > 0
    for: 5m
    labels: {severity: page}
    annotations:
      summary: "{{ $labels.instance }} serves no keys, and waits for kvctl shard
        {{ $labels.command }}: see its status page"
  - alert: KvstoreSlotsUnowned
    expr: max by (job) (kvstore_shard_unowned_slots) > 0
    for: 1m
    labels: {severity: page}
    annotations:
      summary: "{{ $value }} slots have no owner in a map of {{ $labels.job }},
        so requests for their keys fail: see kvctl shard status"
  # The sum finds shards that cannot reach each other. It takes the least number
  # of each shard, because a follower may lag behind a move.
  - alert: KvstoreSlotsHaveTwoOwners
    expr: max by (deployment_id) (
        (kvstore_shard_contested_slots > 0
            or kvstore_shard_fenced{reason="overlapped"} > 0)
          * on (job, instance) group_left (deployment_id) kvstore_shard_info)
      or sum by (deployment_id) (min by (deployment_id, shard_number) (
        (kvstore_shard_slots unless on (job, instance) kvstore_shard_waiting > 0)
          * on (job, instance) group_left (deployment_id, shard_number)
          kvstore_shard_info)) > 16384
    for: 1m
    labels: {severity: page}
    annotations:
      summary: "two shards of deployment {{ $labels.deployment_id }} have served
        the same slots, and one of them is outdated: see kvctl shard status"
  # One alert for each unreachable shard, however many shards report it.
  - alert: KvstoreShardUnreachable
    expr: max by (deployment_id, peer_shard) (
        (kvstore_shard_row_age_seconds > 30)
          * on (job, instance) group_left (deployment_id) kvstore_shard_info)
    for: 1m
    labels: {severity: page}
    annotations:
      summary: "another shard cannot reach shard {{ $labels.peer_shard }}, or
        log in to it, so its map is stale: see kvctl shard status"
  - alert: KvstoreShardMessagesLost
    expr: increase(kvstore_shard_messages_lost_total[15m]) > 0
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} could not forward published messages to
        another shard: see kvctl shard status"
  # The source's leader takes the steps, and a shard purges by itself.
  - alert: KvstoreMoveStalled
    expr: max by (deployment_id, shard_number) (
        (kvstore_move_slots{stage!="importing"} > 0)
          * on (job, instance) group_left (deployment_id, shard_number)
          kvstore_shard_info)
      unless on (deployment_id, shard_number) (
        (increase(kvstore_move_steps_total[5m]) > 0)
          * on (job, instance) group_left (deployment_id, shard_number)
          kvstore_shard_info)
    for: 5m
    labels: {severity: ticket}
    annotations:
      summary: "a move of {{ $value }} slots makes no progress at shard
        {{ $labels.shard_number }}: see kvctl shard status"

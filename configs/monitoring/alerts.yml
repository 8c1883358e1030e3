# Prometheus alerting rules. Each runbook annotation names the manual's entry for that alert.
# If Prometheus scrapes several clusters, give the targets of each its own value of the label `site`.
# The rules need a scrape at least once a minute, which is Prometheus's default.
groups:
  - name: starling
    rules:
      - alert: StarlingNodeDown
        expr: up{job="starling"} == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: "Start it again. If its disk is lost, start it on an empty one: it takes over its former place."
          runbook: "docs/operate/monitoring.md#starlingnodedown"

      # Service discovery drops a target that is gone, so its `up` ends instead of becoming 0.
      - alert: StarlingClusterGone
        expr: group by (job, site) (last_over_time(up{job="starling"}[1d])) unless on (site) up{job="starling"}
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "All nodes{{ with $labels.site }} of {{ . }}{{ end }} have vanished from Prometheus's targets"
          description: "Find out why its pods or machines are gone. If you have removed or renamed the site, silence this alert for a day."
          runbook: "docs/operate/monitoring.md#starlingclustergone"

      - alert: StarlingNoTargets
        expr: absent(up{job="starling"})
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus knows of no Starling node"
          description: "Check that the nodes exist, and that Prometheus discovers them with the job name 'starling'."
          runbook: "docs/operate/monitoring.md#starlingnotargets"

      - alert: StarlingNotReady
        expr: starling_ready == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is running but not ready"
          description: "Its /readyz endpoint gives the reason."
          runbook: "docs/operate/monitoring.md#starlingnotready"

      # If the last minute has fewer than two samples, as at the default interval, irate takes the last two.
      # A longer window for rate would turn one brief burst into an alert.
      - alert: StarlingOverloaded
        expr: |
          rate(starling_events_total{event=~"shed_for_.*"}[1m]) > 0
            or irate(starling_events_total{event=~"shed_for_.*"}[5m]) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is shedding load: {{ $labels.event }}"
          description: "'kvcli status' names the bottleneck. Reduce the load, or add nodes."
          runbook: "docs/operate/monitoring.md#starlingoverloaded"

      - alert: StarlingQuorumLost
        expr: starling_partitions_short{left="minority"} > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions have no quorum, as seen from {{ $labels.instance }}"
          description: "'kvcli status' on that node names the replicas that are unreachable or recovering."
          runbook: "docs/operate/monitoring.md#starlingquorumlost"

      - alert: StarlingNoFailureTolerated
        expr: starling_failures_tolerated == 0 and on (site, instance) starling_partitions_short{left="majority"} > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "One more failure would cause quorum loss, as seen from {{ $labels.instance }}"
          description: "Bring back the missing replica. Stop no node until 'kvcli cluster can-stop' allows it."
          runbook: "docs/operate/monitoring.md#starlingnofailuretolerated"

      - alert: StarlingProblems
        expr: starling_problems > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} reports {{ $value }} problems"
          description: "'kvcli status' on that node lists each problem with its remedy."
          runbook: "docs/operate/monitoring.md#starlingproblems"

      - alert: StarlingRequestsFail
        expr: |
          sum by (site, instance) (rate(starling_requests_total{outcome=~"UNAVAILABLE|TIMED_OUT|IN_DOUBT|OVERLOADED|NOT_READY|DISK_FULL|STORAGE_FAILED"}[5m]))
            > 0.01 * sum by (site, instance) (rate(starling_requests_total[5m]))
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The error rate of {{ $labels.instance }} is above 1 %"
          description: "Run 'kvcli status' on that node to find the cause."
          runbook: "docs/operate/monitoring.md#starlingrequestsfail"

      - alert: StarlingRingsDiffer
        expr: max by (site) (starling_ring_epoch) != min by (site) (starling_ring_epoch)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Nodes disagree on the ring epoch"
          description: "A node may be cut off from the others. Compare 'kvcli status' on each node. Several clusters need the label 'site'."
          runbook: "docs/operate/monitoring.md#starlingringsdiffer"

      - alert: StarlingDiskFills
        expr: predict_linear(starling_disk_free_bytes[6h], 24 * 3600) < 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} is predicted to fill within 24 hours"
          description: "Free disk space, or add a node. A node with a full disk refuses writes."
          runbook: "docs/operate/monitoring.md#starlingdiskfills"

      - alert: StarlingDiskLow
        expr: starling_disk_free_bytes < 0.1 * starling_data_bytes
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Free disk space on {{ $labels.instance }} is below 10 % of its data size"
          description: "Enlarge the disk, delete keys or add nodes."
          runbook: "docs/operate/monitoring.md#starlingdisklow"

      - alert: StarlingDiskSlow
        expr: rate(starling_storage_sync_seconds_total[5m]) / rate(starling_storage_syncs_total[5m]) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} takes over half a second to sync"
          description: "Look for a failing or throttled disk, or another program that uses it."
          runbook: "docs/operate/monitoring.md#starlingdiskslow"

      - alert: StarlingOutOfInodes
        expr: starling_disk_out_of_inodes == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has no free inodes"
          description: "Remove unused files from the file system of its data directory."
          runbook: "docs/operate/monitoring.md#starlingoutofinodes"

      - alert: StarlingIndexNearlyFull
        expr: starling_index_entries > 0.8 * (starling_index_capacity > 0)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The key index of {{ $labels.instance }} is over 80 % full"
          description: "Restart it with more memory, delete keys or add nodes."
          runbook: "docs/operate/monitoring.md#starlingindexnearlyfull"

      - alert: StarlingMemoryHigh
        expr: process_resident_memory_bytes > 0.9 * starling_memory_limit_bytes
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses over 90 % of its memory limit"
          description: "Raise the limit, or lower storage.cache."
          runbook: "docs/operate/monitoring.md#starlingmemoryhigh"

      - alert: StarlingRestarts
        expr: resets(starling_uptime_seconds[1h]) > 3
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} keeps restarting"
          description: "Read its log, and the kernel's log for out-of-memory kills."
          runbook: "docs/operate/monitoring.md#starlingrestarts"

      - alert: StarlingRowsLost
        expr: starling_events_total{event="row_restored"} > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} silently lost rows, which other replicas have restored"
          description: "Check its disk and memory, and run 'kvcli repair now'."
          runbook: "docs/operate/monitoring.md#starlingrowslost"

      - alert: StarlingHintsStay
        expr: starling_hints_oldest_seconds > 3600
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has had undelivered hints for {{ $labels.node }} for over an hour"
          description: "Start {{ $labels.node }} again, or replace it."
          runbook: "docs/operate/monitoring.md#starlinghintsstay"

      - alert: StarlingRepairLate
        expr: starling_repair_oldest_verified_seconds > 6 * 3600
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Anti-entropy on {{ $labels.instance }} is over 6 hours behind"
          description: "'kvcli repair status' on that node names the unreachable replicas."
          runbook: "docs/operate/monitoring.md#starlingrepairlate"

      - alert: StarlingManyActors
        expr: starling_context_entries >= 100 or starling_actors >= 2000
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Crashes or replaced nodes have left many actors on {{ $labels.instance }}"
          description: "'kvcli status' says what they cost, and what to do."
          runbook: "docs/operate/monitoring.md#starlingmanyactors"

      - alert: StarlingBackupLate
        expr: starling_backup_age_seconds > 26 * 3600
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The last complete backup known to {{ $labels.instance }} is over 26 hours old"
          description: "Check the job that runs 'kvcli backup'."
          runbook: "docs/operate/monitoring.md#starlingbackuplate"

      - alert: StarlingNoBackup
        expr: (starling_ready and starling_ready offset 26h) unless starling_backup_age_seconds
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has no record of a complete backup after 26 hours"
          description: "Schedule 'kvcli backup', or remove this rule for a cache or a standby cluster."
          runbook: "docs/operate/monitoring.md#starlingnobackup"

      - alert: StarlingErasureLate
        expr: starling_erasure_overdue_seconds > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Deleted data is not erased in time, according to {{ $labels.instance }}"
          description: "'kvcli status' names the node and the reason."
          runbook: "docs/operate/monitoring.md#starlingerasurelate"

      - alert: StarlingFewDescriptors
        expr: process_open_fds{job="starling"} > 0.8 * process_max_fds{job="starling"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses over 80 % of its file descriptor limit"
          description: "Close idle connections, or raise LimitNOFILE= in its systemd unit."
          runbook: "docs/operate/monitoring.md#starlingfewdescriptors"

      - alert: StarlingCertificateExpires
        expr: starling_certificate_remaining_seconds < 30 * 24 * 3600
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within 30 days"
          description: "Replace the file in security.certificate with a renewed one. The node needs no restart."
          runbook: "docs/operate/monitoring.md#starlingcertificateexpires"

      - alert: StarlingCredentialsUnusable
        expr: starling_unusable_credentials > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A key or certificate file of {{ $labels.instance }} is invalid or missing"
          description: "Repair it before the node restarts. 'kvcli status' on that node names the file."
          runbook: "docs/operate/monitoring.md#starlingcredentialsunusable"

      - alert: StarlingLoginsFail
        expr: rate(starling_failed_logins_total[5m]) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has more than one failed login per second"
          description: "Its audit log names the addresses. A client may still have a replaced token."
          runbook: "docs/operate/monitoring.md#starlingloginsfail"

      - alert: StarlingTokenExpires
        expr: min by (job, site, user, token) (starling_token_remaining_seconds) < 14 * 24 * 3600
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A token of user {{ $labels.user }} expires within 14 days"
          description: "Replace it with 'kvcli user rotate --keep-old', and then drop the old one."
          runbook: "docs/operate/monitoring.md#starlingtokenexpires"

      - alert: StarlingUsersUnconfirmed
        expr: starling_users_age_seconds > 600
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The user list of {{ $labels.instance }} is stale, so removed users may still log in"
          description: "The node cannot reach a majority of the members. Restore connectivity, or stop it."
          runbook: "docs/operate/monitoring.md#starlingusersunconfirmed"

      - alert: StarlingUserLimited
        expr: rate(starling_limited_requests_total[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A user is being throttled on {{ $labels.instance }}"
          description: "'kvcli status' names the user and the limit."
          runbook: "docs/operate/monitoring.md#starlinguserlimited"

      - alert: StarlingLinkLagging
        expr: max by (job, site, link, direction) (starling_link_lag_seconds) > 300
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The link {{ $labels.link }} ({{ $labels.direction }}) is over five minutes behind"
          description: "Losing its source now would lose those writes. 'kvcli link list' at the receiving site says why."
          runbook: "docs/operate/monitoring.md#starlinglinklagging"

      - alert: StarlingLinkSuspended
        expr: max by (job, site, link, direction) (starling_link_suspended) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The link {{ $labels.link }} ({{ $labels.direction }}) is suspended"
          description: "Restore the connection, or run 'kvcli link resume' after a pause. Remove it if it is obsolete."
          runbook: "docs/operate/monitoring.md#starlinglinksuspended"

      - alert: StarlingLinkNotRunning
        expr: max by (job, site, link, direction) (starling_link_state{state!="running", direction!="feed"}) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The link {{ $labels.link }} ({{ $labels.direction }}) has not been in step for ten minutes"
          description: "'kvcli link list' at the receiving site gives its state and the cause."
          runbook: "docs/operate/monitoring.md#starlinglinknotrunning"

      - alert: StarlingSiteClocksDiffer
        expr: max by (job, site, link) (abs(starling_link_clock_skew_seconds)) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The clocks here differ from those of site {{ $labels.link }}"
          description: "Values expire at different times, and a home may not move. Synchronise the clocks."
          runbook: "docs/operate/monitoring.md#starlingsiteclocksdiffer"

      - alert: StarlingHomeMoving
        expr: max by (job, site) (starling_homes_moving) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Some atomic keys take no writes, because a move of their home has not ended"
          description: "Restore the link, or take over with 'kvcli link promote --force'."
          runbook: "docs/operate/monitoring.md#starlinghomemoving"

      - alert: StarlingWritesDiscarded
        expr: max by (job, site) (starling_discarded_writes) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A failover or a rollback has discarded atomic writes"
          description: "They are kept for 30 days. 'kvcli status' says how to export them."
          runbook: "docs/operate/monitoring.md#starlingwritesdiscarded"

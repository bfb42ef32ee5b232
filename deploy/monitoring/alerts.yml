# Prometheus alerts for muster: see docs/guides/monitoring.md. The nodes of one cluster must share `job`, and `namespace` if
# they have one.
groups:
  - name: muster
    rules:
      # Each node serves the page that the alerts link to, without a token. Those that respond now get a higher value.
      - record: muster:runbook_node:info
        expr: muster_ready + 1 or 0 * last_over_time(muster_ready[1d]) or 0 * up{job="muster"}

      # One for each cluster. If your pager cannot reach the nodes, put the URL of a proxy or a copy in the last line.
      - record: muster:runbook:info
        expr: |
          label_replace(label_join(topk by (job, namespace) (1,
            label_replace(muster:runbook_node:info and last_over_time(muster_tls_certificate_expiry_seconds[1d]),
                          "scheme", "https", "", "")
            or on (job, namespace, instance) label_replace(muster:runbook_node:info, "scheme", "http", "", "")
          ), "url", "://", "scheme", "instance"),
          "url", "$1/ui/troubleshooting.html", "url", "(.*)")

      # The first part remembers the cluster for a day, also if its targets have disappeared.
      - alert: MusterUnavailable
        expr: |
          count by (job, namespace) (last_over_time(muster_ready[1d]))
          unless count by (job, namespace) (muster_ready == 1)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ $labels.job }} serves clients."
          description: "Check that musterd runs, read its log, and ask its /readyz. Then check Prometheus's token."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-is-a-node-not-ready-or-not-linked'

      # In a job with another name, a target counts as a node if it was one in the last day.
      - alert: MusterNodeDown
        expr: |
          (up{job="muster"} == 0 or (up == 0 and on (job, instance) last_over_time(muster_ready[1d])))
          unless on (job, namespace, instance) label_replace(muster_peer_retired, "instance", "$1", "peer", "(.*)")
          or muster_ready == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} does not respond, or is not ready."
          description: "`muster status` has the cause. Start the node again, or `muster retire --node` it."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-is-a-node-not-ready-or-not-linked'

      # A pod that cannot be scheduled has no address. It is neither a target nor a peer, so nothing shows it as down.
      # The nodes say how many they should be only after `muster retire --node`.
      - alert: MusterNodesMissing
        expr: |
          count by (job, namespace) (muster_ready or up == 0)
          < (
            max by (job, namespace) (muster_nodes_wanted)
            or min by (job, namespace) (last_over_time(muster_nodes_wanted[1d]))
            or max by (job, namespace) (max_over_time(muster_peers_expected[1d])) + 1
          )
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has fewer nodes than it had in the last day: {{ $value }}."
          description: "Bring it back, or run `muster retire --node ADDRESS`."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-is-a-node-not-ready-or-not-linked'

      - alert: MusterNodeIsolated
        expr: muster_isolated == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.instance }} reaches less than half of the other nodes, so its lists may be old."
          description: "Start the other nodes, or repair the network."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-is-a-node-not-ready-or-not-linked'

      # During a rolling restart, some link is missing most of the time.
      - alert: MusterLinkMissing
        expr: muster_peers_linked < muster_peers_expected
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} lacks a link to another node."
          description: "`muster status` names the other node."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-is-a-node-not-ready-or-not-linked'

      - alert: MusterRegistriesDiffer
        expr: muster_peer_differing_records > 0 and muster_peer_equal == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The registries of {{ $labels.instance }} and {{ $labels.peer }} differ."
          description: "`muster diff` names the records."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-do-nodes-differ'

      - alert: MusterSettingsDiffer
        expr: muster_peer_differing_settings > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} and {{ $labels.peer }} have different tokens or settings."
          description: "`muster status` names them. Make them equal, and send SIGHUP."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-do-nodes-differ'

      # A node that is not ready has only a part of the registry. Preserved instances alone do not count as UP.
      - alert: MusterServiceDown
        expr: |
          max by (job, namespace, service) (
            (0 * muster_service_only_preserved or ignoring (status) muster_instances{status="UP"})
            and on (job, instance) muster_ready == 1
            unless on (job, instance, service) muster_service_stopped
          ) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No instance of {{ $labels.service }} is UP."
          description: "`muster why {{ $labels.service }}` has the cause. If it is gone for good, `muster retire` it."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-has-a-service-no-instance-up'

      - alert: MusterServiceStopped
        expr: max by (job, namespace, service) (muster_service_stopped and on (job, instance) muster_ready == 1) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "All instances of {{ $labels.service }} have deregistered."
          description: "No caller is seen. If {{ $labels.service }} is gone for good, `muster retire` it."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-has-a-service-no-instance-up'

      - alert: MusterServiceFailedOver
        expr: max by (job, namespace, service) (muster_service_failed_over and on (job, instance) muster_ready == 1) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Only the reserve is left in {{ $labels.service }}."
          description: "Its own instances have failed. `muster why {{ $labels.service }}` has the cause."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-does-a-service-live-on-its-reserve'

      - alert: MusterServiceOnReserve
        expr: max by (job, namespace, service) (muster_service_on_reserve and on (job, instance) muster_ready == 1) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The reserve gets calls for {{ $labels.service }}."
          description: "See `muster why {{ $labels.service }}`. The calls return when enough of its own instances work."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-does-a-service-live-on-its-reserve'

      - alert: MusterChecksTimeOut
        expr: max by (job, namespace, service) (muster_service_checks_time_out and on (job, instance) muster_ready == 1) > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Checks time out in {{ $labels.service }}."
          description: "Callers still get its instances. See `muster why {{ $labels.service }}`: they hang or are dead, or a firewall blocks the nodes."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-do-the-checks-of-a-service-time-out'

      - alert: MusterServiceMostlySilent
        expr: max by (job, namespace, service) (muster_service_mostly_silent and on (job, instance) muster_ready == 1) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Timeouts hide most instances of {{ $labels.service }}."
          description: "If `muster instances {{ $labels.service }}` lists live ones as DOWN, let the nodes through the firewall. Deregister the dead ones."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-is-most-of-a-service-hidden'

      - alert: MusterAddressTaken
        expr: max by (job, namespace, service) (muster_service_address_taken and on (job, instance) muster_ready == 1) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Another instance may have taken the address of {{ $labels.service }}."
          description: "See `muster instances {{ $labels.service }}` and `muster why {{ $labels.service }}`. If the older instance is dead, deregister it. If it still runs, register it again. If it is the last one that is UP, callers find none without it."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-does-another-instance-hide-mine'

      - alert: MusterInstancesPreserved
        expr: max by (job, namespace) (muster_preserved_instances) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Instances that have stopped renewing are still listed: {{ $value }}."
          description: "If they are dead, see `muster preservation list`, and release them. A service that has no other instance UP then has none."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-is-a-dead-instance-still-listed'

      # The nodes count the failures, and end this after 15 quiet minutes.
      - alert: MusterInstanceFlapping
        expr: max by (job, namespace, service) (muster_flapping_instances) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "An instance of {{ $labels.service }} fails again and again."
          description: "`muster why {{ $labels.service }}` names it and its version. If a deployment has brought this, roll it back."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-is-an-instance-flapping'

      # The nodes have watched the version for half a minute already.
      - alert: MusterVersionFails
        expr: max by (job, namespace, service) (muster_versions_failing) > 0
        labels: {severity: warning}
        annotations:
          summary: "A version of {{ $labels.service }} fails more often than the others."
          description: "`muster split {{ $labels.service }}` has the counts. Give that version a share of 0, and stop or replace its instances."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#what-if-a-release-is-bad'

      - alert: MusterInstanceAvoided
        expr: max by (job, namespace, service) (muster_instances_avoided) > 0
        labels: {severity: warning}
        annotations:
          summary: "Callers avoid an instance of {{ $labels.service }} that is UP."
          description: "Its calls fail, or its callers cannot reach it. See `muster why {{ $labels.service }}`, and read its log."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#what-if-a-release-is-bad'

      - alert: MusterDrainForgotten
        expr: max by (job, namespace, host) (muster_endless_drain_age_seconds) > 3600
        labels: {severity: warning}
        annotations:
          summary: "A drain on {{ $labels.host }} has no end, and is {{ $value | humanizeDuration }} old."
          description: "`muster status` says who has set it, and shows the command that ends it."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#what-if-a-drain-was-forgotten'

      # A single pause stays in the lag for about a minute. A node that is behind keeps its lag short, and may catch up
      # for moments.
      - alert: MusterNodeOverloaded
        expr: muster_loop_lag_seconds > 1 or avg_over_time(muster_behind[2m]) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} delays or drops requests."
          description: "Give it more CPU, or spread its clients over the nodes."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-is-a-node-slow'

      - alert: MusterNodeFull
        expr: >-
          rate(muster_http_connections_replaced_total[5m]) > 0 or rate(muster_http_connections_refused_total[5m]) > 0
          or rate(muster_watchers_refused_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} has no room for more connections or watchers."
          description: "`muster status` names the limits. Raise them, so that one node can take all clients."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-is-a-node-full'

      - alert: MusterNodeNearLimit
        expr: muster_limit_used_ratio >= 0.75
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its limit for {{ $labels.limit }}."
          description: "`muster status` names the limit. Raise it before it is reached."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-is-a-node-full'

      - alert: MusterMemoryFull
        expr: muster_memory_full == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.instance }} refuses new and larger instances for lack of memory."
          description: "Give all nodes more memory, or deregister what has grown: see `muster services`."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#what-if-memory-is-short'

      # A node that starts needs a moment to get the data from its peers.
      - alert: MusterDataDamaged
        expr: muster_damaged_files > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.instance }} has damaged data that no peer could supply."
          description: "Checked instances and drains may be lost. `muster status` names the files."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#what-if-data-is-damaged'

      - alert: MusterSnapshotsFail
        expr: increase(muster_snapshot_failures_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} cannot write its snapshots."
          description: "`muster status` has the error. Check the free space and the rights of data_dir."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-can-a-node-not-use-a-file'

      # A certificate and its key are not replaced at the same moment.
      - alert: MusterFileUnusable
        expr: muster_file_error == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} cannot use its {{ $labels.file }} file."
          description: "`muster status` has the error. Check the file, its rights and the free space."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-can-a-node-not-use-a-file'

      # A change reaches the files of all nodes some minutes before the last one has restarted.
      - alert: MusterConfigurationNotApplied
        expr: muster_configuration_not_applied == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} runs with other settings or secrets than its files have."
          description: "`muster status` has the cause. Correct the file, and reload or restart the node."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-has-a-change-of-the-configuration-no-effect'

      # Once it has expired, Prometheus refuses the node too. The alert must not end then.
      - alert: MusterCertificateExpires
        expr: |
          muster_tls_certificate_expiry_seconds - time() < 14 * 86400
          or min without (setting) (muster_check_certificate_expiry_seconds) - time() < 14 * 86400
          or (last_over_time(muster_tls_certificate_expiry_seconds[1d]) - time() < 0 and on (job, instance) up == 0)
          unless on (job, namespace, instance) label_replace(muster_peer_retired, "instance", "$1", "peer", "(.*)")
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 14 days, or has expired."
          description: "Overwrite tls.certificate_file and tls.key_file, or the files of checks; that needs no restart."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#what-if-a-certificate-expires'

      - alert: MusterTokenExpires
        expr: min by (job, namespace, identity) (muster_token_expiry_seconds) - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A token of {{ $labels.identity }} is in use, and expires within 14 days or has expired."
          description: "Give the clients a new token, and revoke the old one. Or move its date in the tokens file of every node."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#what-if-a-token-expires'

      - alert: MusterRequestsRefused
        expr: rate(muster_access_refused_total[5m]) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} refuses more than one request a second ({{ $labels.reason }})."
          description: "Its log names the clients; check their tokens."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-are-requests-refused'

      # Clients that move together after a restart may be throttled for a moment.
      - alert: MusterClientsThrottled
        expr: rate(muster_access_throttled_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Clients of {{ $labels.instance }} are over a rate limit ({{ $labels.kind }})."
          description: "Its log names the clients; slow them down, or raise rate_limits."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-are-requests-refused'

      # It does not wait, since some clients drop the error and never try again.
      - alert: MusterRegistrationRefused
        expr: muster_refused_registrations > 0
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} has refused registrations because of a setting."
          description: "`muster status` names the services, the callers and the cure."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-was-a-registration-refused'

      # Dubbo is left out, since it asks at each start even if it needs nothing. `muster status` still shows it.
      - alert: MusterConfigurationRequested
        expr: muster_configuration_callers{kind!="dubbo"} > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Programs ask {{ $labels.instance }} for configuration or keys ({{ $labels.kind }}), and get none."
          description: "`muster status` names them. Keep Nacos or Consul for that, and send these requests there."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#a-program-asks-for-configuration-or-keys'

      # The restart of a Eureka server takes minutes.
      - alert: MusterJavaPeerBehind
        expr: muster_eureka_peer_up == 0 or muster_eureka_peer_backlog_seconds > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The Eureka server {{ $labels.peer }} gets the changes of {{ $labels.instance }} late, or not at all."
          description: "`muster nodes` has the reason. If that server is switched off, remove it from eureka.peers."
          runbook_url: '{{ with printf "muster:runbook:info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "url" }}{{ end }}#why-does-a-java-server-get-no-changes'

  # For the processes of muster-sync, which need a job of their own. The nodes do not know this alert.
  - name: muster-sync
    rules:
      # It fires ten minutes before copies from Kubernetes or from another cluster give way to other instances.
      - alert: MusterSyncCopiesStale
        expr: muster_sync_unreachable_seconds > 300
        labels: {severity: warning}
        annotations:
          summary: "muster-sync at {{ $labels.instance }} cannot read one side ({{ $labels.side }}), so its copies are getting old."
          description: "Its log has the reason. Check the network, its token and its rights."
          runbook_url: '{{ with query "muster:runbook:info" }}{{ first . | label "url" }}{{ end }}#why-are-copies-stale'

      # A new load balancer may need some minutes to get its address.
      - alert: MusterSyncSkipsInstances
        expr: muster_sync_skipped > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "muster-sync at {{ $labels.instance }} cannot copy {{ $value }} entries of one side ({{ $labels.side }})."
          description: "Its log and --dry-run name each with the reason, such as a wrong label or a missing role."
          runbook_url: '{{ with query "muster:runbook:info" }}{{ first . | label "url" }}{{ end }}#why-does-muster-sync-skip-instances'

      - alert: MusterSyncPortNotNamed
        expr: muster_sync_unnamed_ports > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "muster-sync at {{ $labels.instance }} may lose the port of {{ $value }} services when they have no pods."
          description: "Its log names each with the port that it keeps. Put that port into the label muster/port."
          runbook_url: '{{ with query "muster:runbook:info" }}{{ first . | label "url" }}{{ end }}#why-must-i-name-the-port-of-a-service'

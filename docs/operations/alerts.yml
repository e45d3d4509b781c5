# Prometheus alert rules for ProcessHub nodes; docs/reference/metrics.md describes the metrics.
groups:
  - name: processhub
    rules:
      - alert: ProcessHubNodeGone
        expr: sum by (hub) (processhub_members{state="down"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: a node is down"
          action: "zmq-monitor doctor names the node; its children run on the other nodes"
      - alert: ProcessHubAllNodesGone
        # The other rules need a living node. This one ends a day after the hub's last scrape.
        expr: count by (hub) (last_over_time(processhub_info[1d])) unless count by (hub) (processhub_info)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Hub {{ $labels.hub }}: no node answers Prometheus"
          action: "start the nodes, or repair the network between them and Prometheus"
      - alert: ProcessHubNoQuorum
        expr: processhub_partitioned == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Hub {{ $labels.hub }}: {{ $labels.node }} has no quorum and runs no workers"
          action: "bring nodes back, or hubctl reset-cluster-size if they are permanently gone"
      - alert: ProcessHubViewsDiffer
        # Where children come and go, scrapes of different moments differ: only digests that stay are compared.
        expr: >-
          count by (hub) (count_values by (hub) ("digest", processhub_registry_digest)) > 1
          unless on (hub) max by (hub) (changes(processhub_registry_digest[5m])) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Hub {{ $labels.hub }}: the registries of its nodes differ"
          action: "zmq-monitor views shows blocked links, and registry-diff the children that differ"
      - alert: ProcessHubLockHeld
        expr: processhub_locked == 1 and processhub_lock_age_seconds > 30
        labels: {severity: critical}
        annotations:
          summary: "Hub {{ $labels.hub }}: the event queue of {{ $labels.node }} is locked for over 30 s"
          action: "zmq-monitor locks shows the holder"
      - alert: ProcessHubLoopLags
        expr: >-
          histogram_quantile(0.99, sum by (hub, node, le) (rate(processhub_loop_lag_seconds_bucket[5m]))) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: the event loop of {{ $labels.node }} is lagging"
          action: "the machine is overloaded, or inline handlers are slow: see processhub_inline_overruns_total"
      - alert: ProcessHubMailboxFills
        expr: processhub_mailbox_largest > 0.5 * processhub_mailbox_limit
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: a mailbox on {{ $labels.node }} is half full"
          action: "zmq-monitor doctor names the child"
      - alert: ProcessHubBacklog
        expr: max by (hub, node) (processhub_mailbox_wait_seconds) > 5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: a child on {{ $labels.node }} is {{ $value | humanizeDuration }} behind, calls to it time out"
          action: "zmq-monitor doctor names the child"
      - alert: ProcessHubMessagesDropped
        # Once is over after the window of 5 minutes: what lasts longer goes on.
        expr: sum by (hub, node, reason) (increase(processhub_drops_total{reason!="bad_frame"}[5m])) > 0
        for: 6m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: {{ $labels.node }} keeps dropping messages ({{ $labels.reason }})"
          action: "zmq-monitor doctor says which kind, for which child, and what to do"
      - alert: ProcessHubPublicationsLost
        expr: >-
          sum by (hub, node) (increase(processhub_topic_missed_total[5m])) > 0
          or sum by (hub, node) (increase(processhub_topic_refused_total[5m])) > 0
        for: 6m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: {{ $labels.node }} keeps losing or refusing publications"
          action: "zmq-monitor topics shows the pattern and its backlog"
      - alert: ProcessHubNodesKeepDying
        expr: max by (hub) (increase(processhub_member_changes_total{change="down"}[15m])) > 2.5
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: nodes have gone down three times in 15 minutes"
          action: "zmq-monitor doctor names the node; look for the OOM killer in its machine's journal"
      - alert: ProcessHubNearLimit
        expr: >-
          processhub_process_open_files > 0.8 * processhub_process_open_files_limit
          or (processhub_memory_available_bytes > 0 < 2^31) < processhub_process_memory_bytes * 0.15 / 0.85
          or (processhub_store_disk_available_bytes > 0 < 2^31) < processhub_store_disk_used_bytes / 9
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: {{ $labels.node }} is running out of file descriptors, memory or disk space"
          action: "zmq-monitor doctor says which"
      - alert: ProcessHubNodeDiffers
        expr: >-
          (processhub_process_memory_bytes > 2^30) > on (hub) group_left 4 * quantile by (hub) (0.5, processhub_process_memory_bytes)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: {{ $labels.node }} uses four times the memory of the other nodes"
          action: "zmq-monitor hot --by state shows the largest workers"
      - alert: ProcessHubWorkersCrash
        expr: sum by (hub, node) (increase(processhub_worker_crashes_total[5m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: workers crash on {{ $labels.node }}"
          action: "hubctl list --state failed; the log has the exceptions"
      - alert: ProcessHubChildQuarantined
        expr: max by (hub) (processhub_children_quarantined) > 0
        labels: {severity: critical}
        annotations:
          summary: "Hub {{ $labels.hub }}: a child has crashed a node, and does not run until it is restarted"
          action: "zmq-monitor doctor names the child, the message and the signal; zmq-monitor explain shows the stack"
      - alert: ProcessHubWorkerStuck
        expr: increase(processhub_workers_stuck_total[5m]) > 0 or processhub_stuck_handlers > 0
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: a handler on {{ $labels.node }} took over a second"
          action: "zmq-monitor doctor names the child; blocking work belongs on the dedicated executor"
      - alert: ProcessHubCallsFail
        expr: >-
          sum by (hub, node) (rate(processhub_calls_total{result!="ok"}[5m]))
          > 0.05 * sum by (hub, node) (rate(processhub_calls_total[5m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: over 5 % of the calls from {{ $labels.node }} fail"
          action: "the label result of processhub_calls_total has the error codes"
      - alert: ProcessHubTypeFails
        expr: >-
          sum by (hub, type) (rate({__name__=~"processhub_(message_errors|failed_starts)_total"}[2m]))
          > 0.5 * sum by (hub, type) (rate({__name__=~"processhub_(message_handled|failed_starts)_total"}[2m]))
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: over half of the messages and starts of the type {{ $labels.type }} fail"
          action: "zmq-monitor doctor shows the commonest error"
      - alert: ProcessHubWorkflowsFail
        expr: >-
          sum by (hub, type) (rate(processhub_workflows_ended_total{status="failed"}[2m]))
          > 0.5 * sum by (hub, type) (rate(processhub_workflows_ended_total[2m]))
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: over half of the workflows of the type {{ $labels.type }} fail"
          action: "zmq-monitor doctor shows the commonest error"
      - alert: ProcessHubGatewayFails
        expr: >-
          sum by (hub, status) (rate(processhub_gateway_responses_total{status=~"5.."}[2m]))
          > on (hub) group_left 0.1 * sum by (hub) (rate(processhub_gateway_responses_total[2m]))
          or sum by (hub, status) (rate(processhub_gateway_responses_total{status=~"4.."}[2m]))
          > on (hub) group_left 0.8 * sum by (hub) (rate(processhub_gateway_responses_total[2m]))
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: many HTTP requests get the status {{ $labels.status }}"
          action: "zmq-monitor doctor shows the commonest error"
      - alert: ProcessHubStoreSilent
        expr: processhub_store_wait_seconds > 5
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Hub {{ $labels.hub }}: {{ $labels.node }} gets no answer from its store, durable children wait"
          action: "zmq-monitor doctor shows why, such as a full disk or an unavailable server"
      - alert: ProcessHubStoreSlow
        # A scrape meets a request halfway through its wait, on average.
        expr: quantile_over_time(0.5, processhub_store_wait_seconds[5m]) > 0.5 unless processhub_store_wait_seconds > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: the store of {{ $labels.node }} takes over a second, and so do calls to durable children"
          action: "check the load on the store's disk or server"
      - alert: ProcessHubStoreOverloaded
        expr: rate(processhub_store_shed_total[2m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: {{ $labels.node }} refuses work because its store is overloaded"
          action: "reduce the load, or give the store a faster disk or server"
      - alert: ProcessHubMessagesWait
        expr: max by (hub) (processhub_sent_messages_oldest_seconds) > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: a sent message has waited for over 5 minutes"
          action: "zmq-monitor doctor names receivers that cannot take messages; hubctl messages lists all"
      - alert: ProcessHubSentMessagesDead
        expr: max by (hub) (processhub_sent_messages_dead) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: sent messages have failed every attempt, and are dead letters"
          action: "hubctl messages --dead shows the errors; then hubctl messages retry TAG, or drop TAG"
      - alert: ProcessHubWorkflowsBlocked
        expr: sum by (hub) (processhub_workflows_blocked) > 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: {{ $value }} workflows are blocked"
          action: "zmq-monitor doctor names one and its step; hubctl inspect ID shows why"
      - alert: ProcessHubStoreMissing
        expr: max by (hub, type) (processhub_durable_without_store) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Hub {{ $labels.hub }}: the durable type {{ $labels.type }} loses every change, because no node has a store"
          action: "set the option store"
      - alert: ProcessHubNotSettled
        expr: processhub_settled == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: {{ $labels.node }} has not agreed with the others for 5 minutes"
          action: "zmq-monitor views"
      - alert: ProcessHubGatewayFull
        expr: increase(processhub_gateway_refused_connections_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: the gateway of {{ $labels.node }} is full and has refused connections"
          action: "raise gateway_connections, or spread the clients over more nodes"
      - alert: ProcessHubGatewayTokenFileBroken
        expr: processhub_gateway_token_file_broken == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: {{ $labels.node }} cannot use its token file, so the previous tokens stay valid"
          action: "zmq-monitor doctor names the mistake"
      - alert: ProcessHubGatewayCertificateExpiring
        expr: (processhub_gateway_certificate_expiry_timestamp_seconds > 0) - time() < 14 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: the gateway certificate of {{ $labels.node }} has expired or expires within 14 days"
          action: "renew the certificate"
      - alert: ProcessHubCollectorRefuses
        expr: avg_over_time(processhub_span_export_failing[2m]) > 0.25
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Hub {{ $labels.hub }}: the OpenTelemetry collector does not take the spans of {{ $labels.node }}"
          action: "zmq-monitor doctor shows the collector's answer"

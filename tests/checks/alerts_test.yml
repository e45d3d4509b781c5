# Which alerts of docs/operations/alerts.yml fire on given series, and no others: `promtool test rules` runs this
# (tests/checks/alerts.py). "every alert is silent" has the worst values that are still good.
rule_files: [../../docs/operations/alerts.yml]
evaluation_interval: 15s

tests:
  - name: every alert is silent
    interval: 15s
    input_series:
      - {series: 'processhub_members{hub="shop",node="a",state="up"}', values: '3x80'}
      - {series: 'processhub_members{hub="shop",node="a",state="down"}', values: '0x19 1x3 0x56'}
      - {series: 'processhub_partitioned{hub="shop",node="a"}', values: '0x19 1 0x59'}
      - {series: 'processhub_registry_digest{hub="shop",node="a"}', values: '7x19 8x3 9x56'}  # a change travels
      - {series: 'processhub_registry_digest{hub="shop",node="b"}', values: '7x23 9x56'}
      - {series: 'processhub_registry_digest{hub="other",node="x"}', values: '5x80'}
      - {series: 'processhub_locked{hub="shop",node="a"}', values: '1x80'}
      - {series: 'processhub_lock_age_seconds{hub="shop",node="a"}', values: '30x80'}
      - {series: 'processhub_loop_lag_seconds_bucket{hub="shop",node="a",le="0.05"}', values: '0+100x80'}
      - {series: 'processhub_loop_lag_seconds_bucket{hub="shop",node="a",le="+Inf"}', values: '0+101x80'}
      - {series: 'processhub_mailbox_largest{hub="shop",node="a"}', values: '50000x80'}
      - {series: 'processhub_mailbox_limit{hub="shop",node="a"}', values: '100000x80'}
      - {series: 'processhub_drops_total{hub="shop",node="a",reason="bad_frame"}', values: '0+9x80'}
      - {series: 'processhub_drops_total{hub="shop",node="a",reason="dead_letter"}', values: '4x19 5x20 9x39'}
      - {series: 'processhub_drops_total{hub="shop",node="a",reason="mailbox_full"}', values: '0x30 1000x49'}
      - {series: 'processhub_mailbox_wait_seconds{hub="shop",node="a",child="c"}', values: '5x80'}
      - {series: 'processhub_mailbox_wait_seconds{hub="shop",node="b"}', values: '0x80'}
      - {series: 'processhub_worker_crashes_total{hub="shop",node="a"}', values: '0x9 4x70'}
      - {series: 'processhub_workers_stuck_total{hub="shop",node="a"}', values: '2x80'}
      - {series: 'processhub_children_quarantined{hub="shop",node="a"}', values: '0x80'}
      - {series: 'processhub_calls_total{hub="shop",node="a",result="ok"}', values: '0+96x80'}
      - {series: 'processhub_calls_total{hub="shop",node="a",result="timeout"}', values: '0+4x80'}
      - {series: 'processhub_settled{hub="shop",node="a"}', values: '0x15 1x64'}  # a large cluster starts
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[20m])', eval_time: 20m}

  - name: children come and go on a healthy cluster, and no two scrapes are of one moment
    interval: 15s
    input_series:
      - {series: 'processhub_registry_digest{hub="shop",node="a"}', values: '1+2x80'}
      - {series: 'processhub_registry_digest{hub="shop",node="b"}', values: '2+2x80'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[20m])', eval_time: 20m}

  - name: scraped once a minute, as by default
    interval: 1m
    input_series:
      - {series: 'processhub_drops_total{hub="shop",node="a",reason="dead_letter"}', values: '0+1x30'}
      - {series: 'processhub_drops_total{hub="shop",node="b",reason="dead_letter"}', values: '0x9 1x20'}
      - {series: 'processhub_registry_digest{hub="shop",node="a"}', values: '7x30'}
      - {series: 'processhub_registry_digest{hub="shop",node="b"}', values: '7x3 9x26'}
    promql_expr_test:
      - expr: 'count by (alertname, node) (ALERTS{alertstate="firing"})'
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="ProcessHubMessagesDropped",node="a"}', value: 1}
          - {labels: '{alertname="ProcessHubViewsDiffer"}', value: 1}

  - name: something is lost, repeats, nears its limit, or differs
    interval: 1m
    input_series:
      - {series: 'processhub_topic_missed_total{hub="shop",node="a",where="client"}', values: '0+5x30'}
      - {series: 'processhub_topic_missed_total{hub="shop",node="b",where="client"}', values: '0x9 5x20'}
      - {series: 'processhub_member_changes_total{hub="shop",node="a",change="down"}', values: '0x3 1 2 3x24'}
      - {series: 'processhub_member_changes_total{hub="other",node="x",change="down"}', values: '0x3 1x26'}
      - {series: 'processhub_process_open_files{hub="shop",node="a"}', values: '900x30'}
      - {series: 'processhub_process_open_files_limit{hub="shop",node="a"}', values: '1024x30'}
      - {series: 'processhub_process_memory_bytes{hub="shop",node="a"}', values: '100000000x30'}
      - {series: 'processhub_process_memory_bytes{hub="shop",node="b"}', values: '100000000x30'}
      - {series: 'processhub_process_memory_bytes{hub="shop",node="c"}', values: '2000000000x30'}
      - {series: 'processhub_memory_available_bytes{hub="shop",node="c"}', values: '100000000x30'}
      - {series: 'processhub_store_disk_used_bytes{hub="shop",node="b"}', values: '900000000000x30'}
      - {series: 'processhub_store_disk_available_bytes{hub="shop",node="b"}', values: '50000000000x30'}
    promql_expr_test:
      - expr: 'count by (alertname, node) (ALERTS{alertstate="firing"})'
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="ProcessHubPublicationsLost",node="a"}', value: 1}
          - {labels: '{alertname="ProcessHubNodesKeepDying"}', value: 1}
          - {labels: '{alertname="ProcessHubNearLimit",node="a"}', value: 1}
          - {labels: '{alertname="ProcessHubNearLimit",node="c"}', value: 1}
          - {labels: '{alertname="ProcessHubNodeDiffers",node="c"}', value: 1}

  - name: a node is down from 1m to 5m
    interval: 15s
    input_series:
      - {series: 'processhub_members{hub="shop",node="a",state="down"}', values: '0x3 1x16 0x20'}
    promql_expr_test:
      - {expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 1m45s}
      - {expr: *firing, eval_time: 2m15s, exp_samples: [{labels: '{alertname="ProcessHubNodeGone"}', value: 1}]}
      - {expr: *firing, eval_time: 6m}

  - name: a side has no quorum from 1m to 5m
    interval: 15s
    input_series:
      - {series: 'processhub_partitioned{hub="shop",node="a"}', values: '0x3 1x16 0x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m}
      - {expr: *firing, eval_time: 1m30s, exp_samples: [{labels: '{alertname="ProcessHubNoQuorum"}', value: 1}]}
      - {expr: *firing, eval_time: 6m}

  - name: two registries differ from 1m to 11m
    interval: 15s
    input_series:
      - {series: 'processhub_registry_digest{hub="shop",node="a"}', values: '7x60'}
      - {series: 'processhub_registry_digest{hub="shop",node="b"}', values: '7x3 9x40 7x16'}
    promql_expr_test:
      - {expr: *firing, eval_time: 6m30s}
      - {expr: *firing, eval_time: 7m30s, exp_samples: [{labels: '{alertname="ProcessHubViewsDiffer"}', value: 1}]}
      - {expr: *firing, eval_time: 12m}

  - name: a child is behind from 1m to 5m
    interval: 15s
    input_series:
      - {series: 'processhub_mailbox_wait_seconds{hub="shop",node="a"}', values: '0x3 _x18 0x20'}
      - {series: 'processhub_mailbox_wait_seconds{hub="shop",node="a",child="c"}', values: '_x4 147x8'}
      - {series: 'processhub_mailbox_wait_seconds{hub="shop",node="a",child="d"}', values: '_x13 20x8'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m45s}
      - {expr: *firing, eval_time: 4m, exp_samples: [{labels: '{alertname="ProcessHubBacklog"}', value: 1}]}
      - {expr: *firing, eval_time: 12m}

  - name: a lock is held from 1m to 3m
    interval: 15s
    input_series:
      - {series: 'processhub_locked{hub="shop",node="a"}', values: '0x3 1x8 0x20'}
      - {series: 'processhub_lock_age_seconds{hub="shop",node="a"}', values: '0x3 0+15x8 0x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m30s}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="ProcessHubLockHeld"}', value: 1}]}
      - {expr: *firing, eval_time: 3m30s}

  - name: 2 % of the loop's turns take over 50 ms until 10m
    interval: 15s
    input_series:
      - {series: 'processhub_loop_lag_seconds_bucket{hub="shop",node="a",le="0.05"}', values: '0+98x40 3920x80'}
      - {series: 'processhub_loop_lag_seconds_bucket{hub="shop",node="a",le="0.1"}', values: '0+100x40 4000x80'}
      - {series: 'processhub_loop_lag_seconds_bucket{hub="shop",node="a",le="+Inf"}', values: '0+100x40 4000x80'}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="ProcessHubLoopLags"}', value: 1}]}
      - {expr: *firing, eval_time: 16m}

  - name: a mailbox is over half full from 1m to 3m
    interval: 15s
    input_series:
      - {series: 'processhub_mailbox_largest{hub="shop",node="a"}', values: '0x3 50001x8 0x20'}
      - {series: 'processhub_mailbox_limit{hub="shop",node="a"}', values: '100000x40'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m15s}
      - {expr: *firing, eval_time: 1m45s, exp_samples: [{labels: '{alertname="ProcessHubMailboxFills"}', value: 1}]}
      - {expr: *firing, eval_time: 3m30s}

  - name: messages are dropped until 10m
    interval: 15s
    input_series:
      - {series: 'processhub_drops_total{hub="shop",node="a",reason="mailbox_full"}', values: '0+1x40 40x40'}
    promql_expr_test:
      - {expr: *firing, eval_time: 6m}
      - {expr: *firing, eval_time: 6m30s, exp_samples: [{labels: '{alertname="ProcessHubMessagesDropped"}', value: 1}]}
      - {expr: *firing, eval_time: 16m}

  - name: workers crash until 2m
    interval: 15s
    input_series:
      - {series: 'processhub_worker_crashes_total{hub="shop",node="a"}', values: '0+1x8 8x40'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="ProcessHubWorkersCrash"}', value: 1}]}
      - {expr: *firing, eval_time: 8m}

  - name: a handler takes too long at 2m
    interval: 15s
    input_series:
      - {series: 'processhub_workers_stuck_total{hub="shop",node="a"}', values: '0x7 1x40'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m45s}
      - {expr: *firing, eval_time: 2m15s, exp_samples: [{labels: '{alertname="ProcessHubWorkerStuck"}', value: 1}]}
      - {expr: *firing, eval_time: 8m}

  - name: a handler does not return from 2m to 20m
    interval: 15s
    input_series:
      - {series: 'processhub_workers_stuck_total{hub="shop",node="a"}', values: '0x7 1x100'}
      - {series: 'processhub_stuck_handlers{hub="shop",node="a"}', values: '0x7 1x72 0x27'}
    promql_expr_test:
      - {expr: *firing, eval_time: 15m, exp_samples: [{labels: '{alertname="ProcessHubWorkerStuck"}', value: 1}]}
      - {expr: *firing, eval_time: 22m}

  - name: a child crashes a node at 2m, and is restarted at 10m
    interval: 15s
    input_series:
      - {series: 'processhub_children_quarantined{hub="shop",node="a"}', values: '0x7 1x32 0x20'}
      - {series: 'processhub_children_quarantined{hub="shop",node="b"}', values: '0x7 1x32 0x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m45s}
      - {expr: *firing, eval_time: 2m15s, exp_samples: [{labels: '{alertname="ProcessHubChildQuarantined"}', value: 1}]}
      - {expr: *firing, eval_time: 11m}

  - name: 6 % of the calls fail until 10m
    interval: 15s
    input_series:
      - {series: 'processhub_calls_total{hub="shop",node="a",result="ok"}', values: '0+94x40 3760x80'}
      - {series: 'processhub_calls_total{hub="shop",node="a",result="timeout"}', values: '0+6x40 240x80'}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
      - {expr: *firing, eval_time: 6m, exp_samples: [{labels: '{alertname="ProcessHubCallsFail"}', value: 1}]}
      - {expr: *firing, eval_time: 16m}

  - name: a store does not answer from 1m to 3m
    interval: 15s
    input_series:
      - {series: 'processhub_store_wait_seconds{hub="shop",node="a"}', values: '0x3 6+15x8 0x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m15s}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="ProcessHubStoreSilent"}', value: 1}]}
      - {expr: *firing, eval_time: 5m}

  - name: a store takes two seconds from 5m to 20m
    interval: 1m
    input_series:
      - series: 'processhub_store_wait_seconds{hub="shop",node="a"}'
        values: '0x4 1.3 0.2 0.9 1.8 0.7 1.1 0.1 1.6 0.8 1.2 0.4 1.9 0.7 1.4 0.9 0x10'
    promql_expr_test:
      - {expr: *firing, eval_time: 10m}
      - {expr: *firing, eval_time: 16m, exp_samples: [{labels: '{alertname="ProcessHubStoreSlow"}', value: 1}]}
      - {expr: *firing, eval_time: 26m}

  - name: a store is overloaded from 0m to 10m
    interval: 30s
    input_series:
      - {series: 'processhub_store_shed_total{hub="shop",node="a"}', values: '0+100x20 2000x10'}
    promql_expr_test:
      - {expr: *firing, eval_time: 3m}
      - {expr: *firing, eval_time: 8m, exp_samples: [{labels: '{alertname="ProcessHubStoreOverloaded"}', value: 1}]}
      - {expr: *firing, eval_time: 14m}

  - name: a sent message waits from 0m to 10m, and is a dead letter from then until 15m
    interval: 1m
    input_series:
      - {series: 'processhub_sent_messages_oldest_seconds{hub="shop",node="a"}', values: '0+60x9 0x10'}
      - {series: 'processhub_sent_messages_dead{hub="shop",node="a"}', values: '0x9 1x4 0x5'}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
      - {expr: *firing, eval_time: 8m, exp_samples: [{labels: '{alertname="ProcessHubMessagesWait"}', value: 1}]}
      - {expr: *firing, eval_time: 13m, exp_samples: [{labels: '{alertname="ProcessHubSentMessagesDead"}', value: 1}]}
      - {expr: *firing, eval_time: 17m}

  - name: two workflows are blocked until 10m
    interval: 1m
    input_series:
      - {series: 'processhub_workflows_blocked{hub="shop",node="a"}', values: '2x9 0x5'}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m}
      - {expr: *firing, eval_time: 5m, exp_samples: [{labels: '{alertname="ProcessHubWorkflowsBlocked"}', value: 1}]}
      - {expr: *firing, eval_time: 12m}

  - name: no node has a store until 10m
    interval: 1m
    input_series:
      - {series: 'processhub_durable_without_store{hub="shop",node="a",type="cart"}', values: '1x9 stale'}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m, exp_samples: [{labels: '{alertname="ProcessHubStoreMissing"}', value: 1}]}
      - {expr: *firing, eval_time: 12m}

  - name: a node does not agree with the others until 10m
    interval: 15s
    input_series:
      - {series: 'processhub_settled{hub="shop",node="a"}', values: '0x40 1x40'}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m45s}
      - {expr: *firing, eval_time: 5m15s, exp_samples: [{labels: '{alertname="ProcessHubNotSettled"}', value: 1}]}
      - {expr: *firing, eval_time: 11m}

  - name: one node of two ends at 5m, and the other at 10m
    interval: 15s
    input_series:
      - {series: 'processhub_info{hub="shop",node="a"}', values: '1x20 stale'}
      - {series: 'processhub_info{hub="shop",node="b"}', values: '1x40 stale'}
    promql_expr_test:
      - {expr: *firing, eval_time: 10m}
      - {expr: *firing, eval_time: 13m, exp_samples: [{labels: '{alertname="ProcessHubAllNodesGone"}', value: 1}]}

  - name: a gateway refuses connections at 7m
    interval: 1m
    input_series:
      - {series: 'processhub_gateway_refused_connections_total{hub="shop",node="a"}', values: '0x6 3x13'}
      - {series: 'processhub_gateway_refused_connections_total{hub="shop",node="b"}', values: '0x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - {expr: *firing, eval_time: 8m, exp_samples: [{labels: '{alertname="ProcessHubGatewayFull"}', value: 1}]}
      - {expr: *firing, eval_time: 15m}

  - name: a token file is broken until 10m
    interval: 1m
    input_series:
      - {series: 'processhub_gateway_token_file_broken{hub="shop",node="a"}', values: '1x10 0x9'}
      - {series: 'processhub_gateway_token_file_broken{hub="shop",node="b"}', values: '0x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - {expr: *firing, eval_time: 8m, exp_samples: [{labels: '{alertname="ProcessHubGatewayTokenFileBroken"}', value: 1}]}
      - {expr: *firing, eval_time: 15m}

  - name: a certificate with 13 days left is renewed at 10m, and another node has no TLS
    interval: 1m
    input_series:
      - {series: 'processhub_gateway_certificate_expiry_timestamp_seconds{hub="shop",node="a"}', values: '1123200x10 1296000x9'}
      - {series: 'processhub_gateway_certificate_expiry_timestamp_seconds{hub="shop",node="b"}', values: '0x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - {expr: *firing, eval_time: 8m, exp_samples: [{labels: '{alertname="ProcessHubGatewayCertificateExpiring"}', value: 1}]}
      - {expr: *firing, eval_time: 15m}

  - name: a collector refuses spans until 10m
    interval: 1m
    input_series:
      - {series: 'processhub_span_export_failing{hub="shop",node="a"}', values: '1x10 0x9'}
      - {series: 'processhub_span_export_failing{hub="shop",node="b"}', values: '0x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - {expr: *firing, eval_time: 8m, exp_samples: [{labels: '{alertname="ProcessHubCollectorRefuses"}', value: 1}]}
      - {expr: *firing, eval_time: 15m}

  - name: most starts of a type fail until 10m
    interval: 1m
    input_series:
      - {series: 'processhub_failed_starts_total{hub="shop",node="a",type="cart"}', values: '0+60x10 600x9'}
      - {series: 'processhub_message_handled_total{hub="shop",node="a",type="cart",message="get"}', values: '0+10x20'}
      - {series: 'processhub_message_errors_total{hub="shop",node="a",type="cart",message="get"}', values: '0+1x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m}
      - {expr: *firing, eval_time: 8m, exp_samples: [{labels: '{alertname="ProcessHubTypeFails"}', value: 1}]}
      - {expr: *firing, eval_time: 15m}

  - name: most workflows of a type fail until 10m
    interval: 1m
    input_series:
      - {series: 'processhub_workflows_ended_total{hub="shop",node="a",type="order",status="failed"}', values: '0+60x10 600x9'}
      - {series: 'processhub_workflows_ended_total{hub="shop",node="a",type="order",status="completed"}', values: '0+10x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m}
      - {expr: *firing, eval_time: 8m, exp_samples: [{labels: '{alertname="ProcessHubWorkflowsFail"}', value: 1}]}
      - {expr: *firing, eval_time: 15m}

  - name: a proxy has an old token until 10m
    interval: 1m
    input_series:
      - {series: 'processhub_gateway_responses_total{hub="shop",node="a",status="401"}', values: '0+60x10 600x9'}
      - {series: 'processhub_gateway_responses_total{hub="shop",node="a",status="200"}', values: '0+10x20'}
      - {series: 'processhub_gateway_responses_total{hub="shop",node="a",status="503"}', values: '0+1x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m}
      - {expr: *firing, eval_time: 8m, exp_samples: [{labels: '{alertname="ProcessHubGatewayFails"}', value: 1}]}
      - {expr: *firing, eval_time: 15m}

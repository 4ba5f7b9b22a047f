# promtool test rules alerts.test.yaml
rule_files:
  - alerts.yaml
evaluation_interval: 1m
tests:
  - name: only a certificate that expires soon raises an alert
    interval: 1m
    input_series:
      - series: mqtt_dq_certificate_expiring{instance="a", section="remotes.cloud", role="own"}
        values: 1x20
      - series: mqtt_dq_certificate_expiring{instance="a", section="remotes.cloud", role="ca"}
        values: 0x20
    alert_rule_test:
      - eval_time: 16m
        alertname: MqttDqCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, section: remotes.cloud, role: own}
            exp_annotations:
              summary: A certificate (own) of remotes.cloud expires soon, or has expired
              description: Renew it. GET /status names the certificate and the date.
              runbook: docs/reference/alerts.md#mqttdqcertificateexpiring

  - name: a service that is gone is told of, one of another kind is not
    interval: 1m
    input_series:
      - series: up{job="dq", instance="a"}
        values: 1x10 0x20
      - series: emqx_bridge_mqtt_dq_uptime_seconds{job="dq", instance="a"}
        values: 0+60x10
      - series: up{job="dq", instance="b"}
        values: 1x30
      - series: emqx_bridge_mqtt_dq_uptime_seconds{job="dq", instance="b"}
        values: 0+60x20
      - series: up{job="others", instance="c"}
        values: 0x30
    alert_rule_test:
      - {eval_time: 12m, alertname: MqttDqDown}
      - eval_time: 15m
        alertname: MqttDqDown
        exp_alerts:
          - exp_labels: {severity: critical, job: dq, instance: a}
            exp_annotations:
              summary: mqtt-dq is down at a
              description: Check the process and its log. Source brokers hold new messages only until their queues overflow or the sessions expire.
              runbook: docs/reference/alerts.md#mqttdqdown

  - name: where nobody tells of mqtt-dq any more, not even a target that fails, that is told of
    interval: 1m
    input_series:
      - series: emqx_bridge_mqtt_dq_uptime_seconds{job="dq", instance="a"}
        values: 0+60x10
    alert_rule_test:
      - {eval_time: 12m, alertname: MqttDqDown}
      - eval_time: 25m
        alertname: MqttDqDown
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: mqtt-dq is down
              description: Check the process and its log. Source brokers hold new messages only until their queues overflow or the sessions expire.
              runbook: docs/reference/alerts.md#mqttdqdown

  - name: a volume that fills is told of hours before, one that is nearly full and stays so is not
    interval: 1m
    input_series:
      - series: mqtt_dq_volume_free_bytes{instance="a"}
        values: 30000000000-100000000x120
      - series: mqtt_dq_volume_free_bytes{instance="b"}
        values: 1000000x120
    alert_rule_test:
      - {eval_time: 40m, alertname: MqttDqVolumeFills}
      - eval_time: 90m
        alertname: MqttDqVolumeFills
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: The volume of a will be full within four hours
              description: Enlarge the volume or reduce the backlog. When it is full, the source broker must hold new messages.
              runbook: docs/reference/alerts.md#mqttdqvolumefills

  - name: a remote that goes on refusing is told of, one that did so once or cannot be reached is not
    interval: 1m
    input_series:
      - series: emqx_bridge_mqtt_dq_bridge_retry_reason_total{instance="a", bridge="refused", reason="reason_code"}
        values: 0x5 1+1x40
      - series: emqx_bridge_mqtt_dq_bridge_retry_reason_total{instance="a", bridge="once", reason="reason_code"}
        values: 0x5 1x40
      - series: emqx_bridge_mqtt_dq_bridge_retry_reason_total{instance="a", bridge="away", reason="connect_failed"}
        values: 0+1x40
    alert_rule_test:
      - eval_time: 30m
        alertname: MqttDqRemoteRefuses
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, bridge: refused}
            exp_annotations:
              summary: The remote of bridge refused is rejecting messages
              description: The affected topics are blocked, and the log names them. Allow them in the remote's ACL or add them to exclude_topic.
              runbook: docs/reference/alerts.md#mqttdqremoterefuses

  - name: a message queue that fills is told of hours before where nobody consumes it
    interval: 1m
    input_series:
      - series: mqtt_dq_queue_subscribers{instance="a", queue="left"}
        values: 0x60
      - series: mqtt_dq_queue_messages{instance="a", queue="left"}
        values: 0+100x60
      - series: mqtt_dq_queue_limit_messages{instance="a", queue="left"}
        values: 20000x60
      - series: mqtt_dq_queue_subscribers{instance="a", queue="consumed"}
        values: 1x60
      - series: mqtt_dq_queue_messages{instance="a", queue="consumed"}
        values: 0+100x60
      - series: mqtt_dq_queue_limit_messages{instance="a", queue="consumed"}
        values: 20000x60
      - series: mqtt_dq_queue_subscribers{instance="a", queue="quiet"}
        values: 0x60
      - series: mqtt_dq_queue_messages{instance="a", queue="quiet"}
        values: 19000x60
      - series: mqtt_dq_queue_limit_messages{instance="a", queue="quiet"}
        values: 20000x60
    alert_rule_test:
      - eval_time: 50m
        alertname: MqttDqQueueFills
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, queue: left}
            exp_annotations:
              summary: Message queue left has no consumers and will be full within four hours
              description: Start consumers or raise the limits. At the limit, the oldest messages are dropped.
              runbook: docs/reference/alerts.md#mqttdqqueuefills

  - name: a bridge in error, disconnected or partial is told of after a while, a healthy one never
    interval: 1m
    input_series:
      - series: emqx_bridge_mqtt_dq_bridge_status{instance="a", bridge="broken", status="error"}
        values: 1x30
      - series: emqx_bridge_mqtt_dq_bridge_status{instance="a", bridge="down", status="disconnected"}
        values: 1x30
      - series: emqx_bridge_mqtt_dq_bridge_status{instance="a", bridge="half", status="partial"}
        values: 1x30
      - series: emqx_bridge_mqtt_dq_bridge_status{instance="a", bridge="well", status="error"}
        values: 0x30
      - series: emqx_bridge_mqtt_dq_bridge_status{instance="a", bridge="well", status="ok"}
        values: 1x30
    alert_rule_test:
      - {eval_time: 0m, alertname: MqttDqBridgeError}
      - eval_time: 2m
        alertname: MqttDqBridgeError
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, bridge: broken, status: error}
            exp_annotations:
              summary: Bridge broken has failed
              description: Fix the cause shown in the web UI or in status_reason. The bridge retries automatically.
              runbook: docs/reference/alerts.md#mqttdqbridgeerror
      - {eval_time: 4m, alertname: MqttDqBridgeDisconnected}
      - eval_time: 6m
        alertname: MqttDqBridgeDisconnected
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, bridge: down, status: disconnected}
            exp_annotations:
              summary: Bridge down cannot connect to its remote
              description: Check the remote broker, the network and the credentials. Messages are queued up to queue.max_total_bytes.
              runbook: docs/reference/alerts.md#mqttdqbridgedisconnected
      - {eval_time: 14m, alertname: MqttDqBridgePartial}
      - eval_time: 16m
        alertname: MqttDqBridgePartial
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, bridge: half, status: partial}
            exp_annotations:
              summary: Bridge half is degraded
              description: Check the cause in the web UI or in status_reason.
              runbook: docs/reference/alerts.md#mqttdqbridgepartial

  - name: a lost local subscription is told of, but not that of a disabled bridge or a remote source
    interval: 1m
    input_series:
      - series: mqtt_dq_bridge_local_connected{instance="a", bridge="lost"}
        values: 0x10
      - series: emqx_bridge_mqtt_dq_bridge_status{instance="a", bridge="lost", status="disabled"}
        values: 0x10
      - series: mqtt_dq_bridge_local_connected{instance="a", bridge="commands"}
        values: 0x10
      - series: mqtt_dq_bridge_source_is_remote{instance="a", bridge="commands"}
        values: 1x10
      - series: mqtt_dq_bridge_local_connected{instance="a", bridge="off"}
        values: 0x10
      - series: emqx_bridge_mqtt_dq_bridge_status{instance="a", bridge="off", status="disabled"}
        values: 1x10
    alert_rule_test:
      - eval_time: 5m
        alertname: MqttDqLocalDisconnected
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, bridge: lost}
            exp_annotations:
              summary: Bridge lost is not subscribed at its source
              description: Check the source broker and the credentials before the session overflows or expires.
              runbook: docs/reference/alerts.md#mqttdqlocaldisconnected

  - name: old messages and full partitions are told of
    interval: 1m
    input_series:
      - series: mqtt_dq_buffer_oldest_age_seconds{instance="a", bridge="old", index="0"}
        values: 3600x20
      - series: mqtt_dq_buffer_oldest_age_seconds{instance="a", bridge="old", index="1"}
        values: 2x20
      - series: mqtt_dq_buffer_oldest_age_seconds{instance="a", bridge="young", index="0"}
        values: 599x20
      - series: mqtt_dq_buffer_disk_bytes{instance="a", bridge="full", index="0"}
        values: 950x20
      - series: mqtt_dq_buffer_limit_bytes{instance="a", bridge="full", index="0"}
        values: 1000x20
      - series: mqtt_dq_buffer_disk_bytes{instance="a", bridge="full", index="1"}
        values: 500x20
      - series: mqtt_dq_buffer_limit_bytes{instance="a", bridge="full", index="1"}
        values: 1000x20
    alert_rule_test:
      - eval_time: 10m
        alertname: MqttDqBacklogOld
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, bridge: old}
            exp_annotations:
              summary: The oldest message of bridge old is 1h 0m 0s old
              description: The bridge is paused, or its remote is unreachable or too slow. The advice in its status names the remedy.
              runbook: docs/reference/alerts.md#mqttdqbacklogold
      - eval_time: 10m
        alertname: MqttDqDiskHalfFull
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, bridge: full, index: "0"}
            exp_annotations:
              summary: Partition 0 of bridge full is 95% full
              description: Restore throughput or raise queue.max_total_bytes. At 100%, the oldest messages are dropped.
              runbook: docs/reference/alerts.md#mqttdqdiskhalffull
      - eval_time: 10m
        alertname: MqttDqDiskAlmostFull
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, bridge: full, index: "0"}
            exp_annotations:
              summary: Partition 0 of bridge full is 95% full
              description: Raise queue.max_total_bytes (if it is auto, free disk space) now, or the oldest messages will be dropped.
              runbook: docs/reference/alerts.md#mqttdqdiskalmostfull

  - name: drops are told of, a deletion is not
    interval: 1m
    input_series:
      - series: mqtt_dq_bridge_drop_reason_total{instance="a", bridge="b", reason="overflow"}
        values: 0x5 5+5x15
      - series: mqtt_dq_bridge_drop_reason_total{instance="a", bridge="b", reason="expired"}
        values: 0x5 1+1x15
      - series: mqtt_dq_bridge_drop_reason_total{instance="a", bridge="b", reason="deleted"}
        values: 0x5 9+9x15
      - series: mqtt_dq_bridge_drop_reason_total{instance="a", bridge="quiet", reason="overflow"}
        values: 7x20
    alert_rule_test:
      - eval_time: 4m
        alertname: MqttDqOverflow
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, bridge: quiet, reason: overflow}
            exp_annotations:
              summary: Bridge quiet is dropping its oldest messages
              description: A partition has reached queue.max_total_bytes. Raise the limit (if it is auto, free disk space) or restore throughput.
              runbook: docs/reference/alerts.md#mqttdqoverflow
      - eval_time: 12m
        alertname: MqttDqOverflow
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, bridge: b, reason: overflow}
            exp_annotations:
              summary: Bridge b is dropping its oldest messages
              description: A partition has reached queue.max_total_bytes. Raise the limit (if it is auto, free disk space) or restore throughput.
              runbook: docs/reference/alerts.md#mqttdqoverflow
      - eval_time: 12m
        alertname: MqttDqDropped
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, bridge: b, reason: expired}
            exp_annotations:
              summary: Bridge b is dropping messages (expired)
              description: Search the log for mqtt_dq_publish_dropped or for corrupt files.
              runbook: docs/reference/alerts.md#mqttdqdropped

  - name: what was lost before the first scrape is told of, and so are messages that the remote does not take
    interval: 1m
    input_series:
      - series: mqtt_dq_bridge_drop_reason_total{instance="a", bridge="b", reason="corrupt"}
        values: 3x30
      - series: mqtt_dq_bridge_drop_reason_total{instance="a", bridge="b", reason="loop"}
        values: 0x30
      - series: mqtt_dq_bridge_dead_letters{instance="a", bridge="b"}
        values: 2x30
      - series: mqtt_dq_bridge_dead_letters{instance="a", bridge="c"}
        values: 0x30
    alert_rule_test:
      - eval_time: 1m
        alertname: MqttDqDropped
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, bridge: b, reason: corrupt}
            exp_annotations:
              summary: Bridge b is dropping messages (corrupt)
              description: Search the log for mqtt_dq_publish_dropped or for corrupt files.
              runbook: docs/reference/alerts.md#mqttdqdropped
      - {eval_time: 20m, alertname: MqttDqDropped}
      - {eval_time: 14m, alertname: MqttDqDeadLetters}
      - eval_time: 16m
        alertname: MqttDqDeadLetters
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, bridge: b}
            exp_annotations:
              summary: Bridge b has 2 dead letters
              description: Inspect them in the web UI, fix the cause, then resend or delete them.
              runbook: docs/reference/alerts.md#mqttdqdeadletters

  - name: a refused configuration and a slow disk are told of
    interval: 1m
    input_series:
      - series: mqtt_dq_config_rejected{instance="a"}
        values: 1x30
      - series: mqtt_dq_config_rejected{instance="b"}
        values: 0x30
      - series: mqtt_dq_enqueue_latency_seconds_bucket{instance="a", bridge="slow", le="0.5"}
        values: 0x30
      - series: mqtt_dq_enqueue_latency_seconds_bucket{instance="a", bridge="slow", le="2"}
        values: 0+60x30
      - series: mqtt_dq_enqueue_latency_seconds_bucket{instance="a", bridge="slow", le="+Inf"}
        values: 0+60x30
      - series: mqtt_dq_enqueue_latency_seconds_bucket{instance="a", bridge="fast", le="0.5"}
        values: 0+60x30
      - series: mqtt_dq_enqueue_latency_seconds_bucket{instance="a", bridge="fast", le="+Inf"}
        values: 0+60x30
    alert_rule_test:
      - eval_time: 5m
        alertname: MqttDqConfigRejected
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: Instance a rejected its new configuration
              description: The previous configuration is still active. Fix the problems listed by GET /status.
              runbook: docs/reference/alerts.md#mqttdqconfigrejected
      - eval_time: 25m
        alertname: MqttDqSlowDisk
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, bridge: slow}
            exp_annotations:
              summary: Write latency of bridge slow exceeds one second
              description: Use a faster disk, or set queue.sync = os if a power failure may lose the latest messages.
              runbook: docs/reference/alerts.md#mqttdqslowdisk
  - name: of several instances the one in trouble is told of, once
    interval: 1m
    input_series:
      - series: emqx_bridge_mqtt_dq_bridge_status{instance="a", bridge="shared", status="error"}
        values: 0x30
      - series: emqx_bridge_mqtt_dq_bridge_status{instance="b", bridge="shared", status="error"}
        values: 1x30
    alert_rule_test:
      - eval_time: 2m
        alertname: MqttDqBridgeError
        exp_alerts:
          - exp_labels: {severity: critical, instance: b, bridge: shared, status: error}
            exp_annotations:
              summary: Bridge shared has failed
              description: Fix the cause shown in the web UI or in status_reason. The bridge retries automatically.
              runbook: docs/reference/alerts.md#mqttdqbridgeerror

  - name: an outage of a queue's remote source is only a warning, after a while
    interval: 1m
    input_series:
      - series: mqtt_dq_queue_local_connected{instance="a", queue="commands"}
        values: 0x20
      - series: mqtt_dq_queue_source_is_remote{instance="a", queue="commands"}
        values: 1x20
    alert_rule_test:
      - {eval_time: 20m, alertname: MqttDqQueueLocalDisconnected}
      - {eval_time: 14m, alertname: MqttDqQueueRemoteDisconnected}
      - eval_time: 16m
        alertname: MqttDqQueueRemoteDisconnected
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, queue: commands}
            exp_annotations:
              summary: Message queue commands is not subscribed at its remote source
              description: Check the link, the remote broker and the credentials before the session overflows or expires.
              runbook: docs/reference/alerts.md#mqttdqqueueremotedisconnected

  - name: a message queue in trouble is told of, once and with the right words
    interval: 1m
    input_series:
      - series: mqtt_dq_queue_local_connected{instance="a", queue="lost"}
        values: 0x10
      - series: mqtt_dq_queue_problem{instance="a", queue="lost"}
        values: 1x10
      - series: mqtt_dq_queue_local_connected{instance="a", queue="full-disk"}
        values: 1x10
      - series: mqtt_dq_queue_problem{instance="a", queue="full-disk"}
        values: 1x10
      - series: mqtt_dq_queue_silent{instance="a", queue="full-disk"}
        values: 0x3 1x6
      - series: mqtt_dq_queue_local_connected{instance="a", queue="misunderstood"}
        values: 1x10
      - series: mqtt_dq_queue_problem{instance="a", queue="misunderstood"}
        values: 0x10
      - series: mqtt_dq_queue_silent{instance="a", queue="misunderstood"}
        values: 2x10
      - series: mqtt_dq_queue_local_connected{instance="a", queue="well"}
        values: 1x10
      - series: mqtt_dq_queue_problem{instance="a", queue="well"}
        values: 0x10
    alert_rule_test:
      - {eval_time: 1m, alertname: MqttDqQueueLocalDisconnected}
      - eval_time: 6m
        alertname: MqttDqQueueLocalDisconnected
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, queue: lost}
            exp_annotations:
              summary: Message queue lost is not subscribed at the local broker
              description: Check the queue's problem and the broker before the session overflows or expires.
              runbook: docs/reference/alerts.md#mqttdqqueuelocaldisconnected
      - eval_time: 6m
        alertname: MqttDqQueueProblem
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, queue: full-disk}
            exp_annotations:
              summary: Message queue full-disk has a problem
              description: Fix the cause shown in the web UI or in the queues health entry, such as a full disk.
              runbook: docs/reference/alerts.md#mqttdqqueueproblem
      - eval_time: 6m
        alertname: MqttDqQueueSilent
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, queue: misunderstood}
            exp_annotations:
              summary: 2 subscribers of message queue misunderstood receive nothing
              description: Their topic filter differs from the queue's. Correct or omit it in the subscription.
              runbook: docs/reference/alerts.md#mqttdqqueuesilent

  - name: a message queue whose subscribers do nothing is told of, a busy one and one without subscribers are not
    interval: 1m
    input_series:
      - series: mqtt_dq_queue_oldest_age_seconds{instance="a", queue="stalled"}
        values: 0+60x40
      - series: mqtt_dq_queue_subscribers{instance="a", queue="stalled"}
        values: 1x40
      - series: mqtt_dq_queue_acked_total{instance="a", queue="stalled"}
        values: 5x40
      - series: mqtt_dq_queue_oldest_age_seconds{instance="a", queue="busy"}
        values: 3600x40
      - series: mqtt_dq_queue_subscribers{instance="a", queue="busy"}
        values: 1x40
      - series: mqtt_dq_queue_acked_total{instance="a", queue="busy"}
        values: 0+1x40
      - series: mqtt_dq_queue_oldest_age_seconds{instance="a", queue="left"}
        values: 3600x40
      - series: mqtt_dq_queue_subscribers{instance="a", queue="left"}
        values: 0x40
      - series: mqtt_dq_queue_acked_total{instance="a", queue="left"}
        values: 5x40
    alert_rule_test:
      - {eval_time: 20m, alertname: MqttDqQueueStalled}
      - eval_time: 30m
        alertname: MqttDqQueueStalled
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, queue: stalled}
            exp_annotations:
              summary: Message queue stalled is stalled; its oldest message is 30m 0s old
              description: Consumers are connected but acknowledge nothing. Check whether they hang, reject messages or limit the packet size.
              runbook: docs/reference/alerts.md#mqttdqqueuestalled

  - name: a queue that nobody consumes is told of late
    interval: 1m
    input_series:
      - series: mqtt_dq_queue_subscribers{instance="a", job="dq", queue="consumed"}
        values: 2x800
      - series: mqtt_dq_queue_messages{instance="a", job="dq", queue="consumed"}
        values: 3x800
      - series: mqtt_dq_queue_subscribers{instance="a", job="dq", queue="left"}
        values: 0x800
      - series: mqtt_dq_queue_messages{instance="a", job="dq", queue="left"}
        values: 3x800
      - series: mqtt_dq_queue_subscribers{instance="a", job="dq", queue="empty"}
        values: 0x800
      - series: mqtt_dq_queue_messages{instance="a", job="dq", queue="empty"}
        values: 0x800
    alert_rule_test:
      - {eval_time: 11h, alertname: MqttDqQueueNotConsumed}
      - eval_time: 13h
        alertname: MqttDqQueueNotConsumed
        exp_alerts:
          - exp_labels: {severity: info, instance: a, job: dq, queue: left}
            exp_annotations:
              summary: Message queue left has no consumers
              description: Start a consumer before the messages expire, or delete the queue.
              runbook: docs/reference/alerts.md#mqttdqqueuenotconsumed

  - name: a message queue near one of its limits and one that drops are told of
    interval: 1m
    input_series:
      - series: mqtt_dq_queue_messages{instance="a", queue="many"}
        values: 95x20
      - series: mqtt_dq_queue_limit_messages{instance="a", queue="many"}
        values: 100x20
      - series: mqtt_dq_queue_bytes{instance="a", queue="many"}
        values: 10x20
      - series: mqtt_dq_queue_limit_bytes{instance="a", queue="many"}
        values: 100x20
      - series: mqtt_dq_queue_messages{instance="a", queue="large"}
        values: 10x20
      - series: mqtt_dq_queue_bytes{instance="a", queue="large"}
        values: 95x20
      - series: mqtt_dq_queue_limit_bytes{instance="a", queue="large"}
        values: 100x20
      - series: mqtt_dq_queue_messages{instance="a", queue="boundless"}
        values: 1000000x20
      - series: mqtt_dq_queue_dropped_total{instance="a", queue="many"}
        values: 0x5 1+1x15
      - series: mqtt_dq_queue_dropped_total{instance="a", queue="large"}
        values: 7x20
    alert_rule_test:
      - eval_time: 10m
        alertname: MqttDqQueueAlmostFull
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, queue: many}
            exp_annotations:
              summary: Message queue many is at 95% of its limit
              description: Add consumers or raise the limit. At 100%, the oldest messages are dropped.
              runbook: docs/reference/alerts.md#mqttdqqueuealmostfull
          - exp_labels: {severity: warning, instance: a, queue: large}
            exp_annotations:
              summary: Message queue large is at 95% of its limit
              description: Add consumers or raise the limit. At 100%, the oldest messages are dropped.
              runbook: docs/reference/alerts.md#mqttdqqueuealmostfull
      # Lost before the first scrape, as when damaged files were opened.
      - eval_time: 4m
        alertname: MqttDqQueueDropped
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, queue: large}
            exp_annotations:
              summary: Message queue large is dropping messages
              description: Check the log for the cause, which is a limit, max_deliveries, a missing key or a corrupt file.
              runbook: docs/reference/alerts.md#mqttdqqueuedropped
      - eval_time: 12m
        alertname: MqttDqQueueDropped
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, queue: many}
            exp_annotations:
              summary: Message queue many is dropping messages
              description: Check the log for the cause, which is a limit, max_deliveries, a missing key or a corrupt file.
              runbook: docs/reference/alerts.md#mqttdqqueuedropped

  - name: a listener that is down, full or attacked is told of
    interval: 1m
    input_series:
      - series: mqtt_dq_listener_problem{instance="a"}
        values: 1x30
      - series: mqtt_dq_listener_problem{instance="b"}
        values: 0x30
      - series: mqtt_dq_listener_refused_logins_total{instance="a"}
        values: 0+1x30
      - series: mqtt_dq_listener_refused_logins_total{instance="b"}
        values: 0+20x30
      - series: mqtt_dq_listener_refused_connections_total{instance="a"}
        values: 3x30
      - series: mqtt_dq_listener_refused_connections_total{instance="b"}
        values: 0+1x30
    alert_rule_test:
      - eval_time: 5m
        alertname: MqttDqListenerDown
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: The listener of a is down
              description: Check the log for a port conflict or an invalid SSL bundle. The listener retries every 5 s.
              runbook: docs/reference/alerts.md#mqttdqlistenerdown
      - eval_time: 20m
        alertname: MqttDqListenerRefusesLogins
        exp_alerts:
          - exp_labels: {severity: warning, instance: b}
            exp_annotations:
              summary: The listener of b has many authentication failures
              description: The log names the clients. Correct their passwords, or block brute-force attempts.
              runbook: docs/reference/alerts.md#mqttdqlistenerrefuseslogins
      - eval_time: 20m
        alertname: MqttDqListenerFull
        exp_alerts:
          - exp_labels: {severity: warning, instance: b}
            exp_annotations:
              summary: The listener of b is at or near its connection limit
              description: Raise the heap, the file descriptor limit or listener.max_connections. After a refusal, mqtt-dq status names which.
              runbook: docs/reference/alerts.md#mqttdqlistenerfull

  - name: lasting refusals and orphans alert, and a single refusal does not
    interval: 1m
    input_series:
      - series: mqtt_dq_listener_refused_publishes_total{instance="a", reason="denied"}
        values: 0+1x80
      - series: mqtt_dq_listener_unintended_refusals_total{instance="a"}
        values: 0x66 1x10
      - series: mqtt_dq_listener_unintended_refusals_total{instance="b"}
        values: 0+1x80
      - series: mqtt_dq_orphaned_queues{instance="a"}
        values: 0x80
      - series: mqtt_dq_orphaned_queues{instance="b"}
        values: 1x80
    alert_rule_test:
      - eval_time: 70m
        alertname: MqttDqListenerRefusesPublishes
        exp_alerts:
          - exp_labels: {severity: warning, instance: b}
            exp_annotations:
              summary: The listener of b keeps refusing published messages
              description: The status and the log name the client, the topic and the remedy.
              runbook: docs/reference/alerts.md#mqttdqlistenerrefusespublishes
      - eval_time: 70m
        alertname: MqttDqOrphanedQueue
        exp_alerts:
          - exp_labels: {severity: warning, instance: b}
            exp_annotations:
              summary: Instance b has the queue of a removed bridge
              description: Run the status command to count its messages. To deliver them, name it in the renamed_from of a bridge.
              runbook: docs/reference/alerts.md#mqttdqorphanedqueue

  - name: a canary alerts after failing for 15 minutes, and not if it is only unverified
    interval: 1m
    input_series:
      - series: mqtt_dq_canary_outcome{bridge="up", outcome="failed"}
        values: 1x20
      - series: mqtt_dq_canary_outcome{bridge="other", outcome="acknowledged_not_verified"}
        values: 1x20
    alert_rule_test:
      - {eval_time: 10m, alertname: MqttDqCanaryFailed}
      - eval_time: 16m
        alertname: MqttDqCanaryFailed
        exp_alerts:
          - exp_labels: {severity: warning, bridge: up, outcome: failed}
            exp_annotations:
              summary: Canary messages through bridge up do not arrive
              description: Run mqtt-dq verify with this bridge and topic to see the cause.
              runbook: docs/reference/alerts.md#mqttdqcanaryfailed

  - name: lasting engine faults alert, and a takeover or rolling update does not
    interval: 1m
    input_series:
      - series: mqtt_dq_engine_available{instance="cut"}
        values: 0x30
      - series: mqtt_dq_engine_unowned_slots{instance="cut"}
        values: 3x30
      - series: mqtt_dq_engine_available{instance="a"}
        values: 1x30
      - series: mqtt_dq_engine_unowned_slots{instance="a"}
        values: 1x30
      - series: mqtt_dq_engine_warnings{instance="a"}
        values: 1x30
      - series: mqtt_dq_engine_commit_seconds_sum{instance="a"}
        values: 0+30x30
      - series: mqtt_dq_engine_commit_seconds_count{instance="a"}
        values: 0+60x30
      - series: mqtt_dq_engine_available{instance="brief"}
        values: 1x18 0 1x10
      - series: mqtt_dq_engine_unowned_slots{instance="brief"}
        values: 0x19 1 0x9
      - series: mqtt_dq_engine_warnings{instance="brief"}
        values: 0x10 1x12 0x6
      - series: mqtt_dq_engine_commit_seconds_sum{instance="brief"}
        values: 0+30x30
      - series: mqtt_dq_engine_commit_seconds_count{instance="brief"}
        values: 0+3000x30
    alert_rule_test:
      - eval_time: 19m
        alertname: MqttDqEngineUnavailable
        exp_alerts:
          - exp_labels: {severity: critical, instance: cut}
            exp_annotations:
              summary: Instance cut cannot use Kafka
              description: Fix the cause in cluster.engine_problems of GET /status. If all instances are affected, source brokers must hold new messages.
              runbook: docs/reference/alerts.md#mqttdqengineunavailable
      - eval_time: 20m
        alertname: MqttDqEngineSlotUnowned
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: Instance a sees slots without an owner
              description: Their bridges and queues are stopped. Check cluster.engine_problems of GET /status, and look for restarting instances.
              runbook: docs/reference/alerts.md#mqttdqengineslotunowned
      - eval_time: 20m
        alertname: MqttDqEngineSlowCommits
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: Kafka commits of a average over 250 ms
              description: This limits intake. Check Kafka's disks, its replication and the network.
              runbook: docs/reference/alerts.md#mqttdqengineslowcommits
      - eval_time: 20m
        alertname: MqttDqEngineWarnings
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: The Kafka engine of a has lasting warnings
              description: Fix the topics or differing configurations listed in cluster.engine_problems of GET /status.
              runbook: docs/reference/alerts.md#mqttdqenginewarnings

  - name: counts that a new owner inherits are not new drops
    interval: 1m
    input_series:
      - series: mqtt_dq_engine_available{instance="new"}
        values: _x20 1x30
      - series: mqtt_dq_bridge_drop_reason_total{bridge="b", reason="overflow", instance="old"}
        values: 5x19 stale
      - series: mqtt_dq_bridge_drop_reason_total{bridge="b", reason="overflow", instance="new"}
        values: _x20 5x4 6x20
      - series: mqtt_dq_bridge_drop_reason_total{bridge="b", reason="corrupt", instance="old"}
        values: 5x19 stale
      - series: mqtt_dq_bridge_drop_reason_total{bridge="b", reason="corrupt", instance="new"}
        values: _x20 5x4 6x20
      - series: mqtt_dq_queue_dropped_total{queue="q", instance="old"}
        values: 5x19 stale
      - series: mqtt_dq_queue_dropped_total{queue="q", instance="new"}
        values: _x20 5x4 6x20
      - series: mqtt_dq_queue_dropped_total{queue="dropped-at-takeover", instance="old"}
        values: 5x19 stale
      - series: mqtt_dq_queue_dropped_total{queue="dropped-at-takeover", instance="new"}
        values: _x20 6x20
    promql_expr_test:
      - expr: count by (queue) (ALERTS{alertname=~".*(Dropped|Overflow)"})
        eval_time: 22m
        exp_samples:
          - {labels: '{queue="dropped-at-takeover"}', value: 1}
      - expr: count(ALERTS{alertname=~".*(Dropped|Overflow)"})
        eval_time: 27m
        exp_samples:
          - {labels: '{}', value: 4}

  - name: each site alerts once for two monitoring instances, and an offline site only as offline
    interval: 1m
    input_series:
      - series: mqtt_dq_fleet_connected{instance="a"}
        values: 1x20
      - series: mqtt_dq_fleet_connected{instance="b"}
        values: 0x20
      - series: mqtt_dq_site_up{instance="a", node="gone"}
        values: 0x20
      - series: mqtt_dq_site_up{instance="b", node="gone"}
        values: 0x20
      - series: mqtt_dq_site_bridge_ok{instance="a", node="gone", bridge="up"}
        values: 0x20
      - series: mqtt_dq_site_oldest_age_seconds{instance="a", node="gone", bridge="up"}
        values: 900x20
      - series: mqtt_dq_site_up{instance="a", node="slow"}
        values: 1x20
      - series: mqtt_dq_site_stale{instance="a", node="slow"}
        values: 0x20
      - series: mqtt_dq_site_stale{instance="b", node="slow"}
        values: 1x20
      - series: mqtt_dq_site_stale{instance="a", node="quiet"}
        values: 1x20
      - series: mqtt_dq_site_bridge_ok{instance="a", node="slow", bridge="up"}
        values: 0x20
      - series: mqtt_dq_site_oldest_age_seconds{instance="a", node="slow", bridge="up"}
        values: 900x20
      - series: mqtt_dq_site_dead_letters{instance="a", node="slow", bridge="up"}
        values: 2x20
    alert_rule_test:
      - {eval_time: 10m, alertname: MqttDqSiteOffline}
      - eval_time: 16m
        alertname: MqttDqFleetDisconnected
        exp_alerts:
          - exp_labels: {severity: critical, instance: b}
            exp_annotations:
              summary: b receives no status messages from the sites
              description: Run mqtt-dq fleet to see the cause. The other site alerts use outdated figures meanwhile.
              runbook: docs/reference/alerts.md#mqttdqfleetdisconnected
      - eval_time: 16m
        alertname: MqttDqSiteOffline
        exp_alerts:
          - exp_labels: {severity: warning, node: gone}
            exp_annotations:
              summary: Site gone is offline
              description: Check the site's power and network link. While its service runs, it queues messages up to its limits.
              runbook: docs/reference/alerts.md#mqttdqsiteoffline
      - eval_time: 16m
        alertname: MqttDqSiteStale
        exp_alerts:
          - exp_labels: {severity: warning, node: quiet}
            exp_annotations:
              summary: Site quiet is marked online but does not report
              description: Check the site's link, and that its notify.interval_s is below fleet.stale_after_s.
              runbook: docs/reference/alerts.md#mqttdqsitestale
      - eval_time: 16m
        alertname: MqttDqSiteBridgeUnhealthy
        exp_alerts:
          - exp_labels: {severity: warning, node: slow, bridge: up}
            exp_annotations:
              summary: Bridge up of site slow is not ok
              description: Run mqtt-dq fleet to see the reason.
              runbook: docs/reference/alerts.md#mqttdqsitebridgeunhealthy
      - eval_time: 16m
        alertname: MqttDqSiteBacklogOld
        exp_alerts:
          - exp_labels: {severity: warning, node: slow, bridge: up}
            exp_annotations:
              summary: Site slow is over ten minutes behind on bridge up
              description: Check the site's link, and run mqtt-dq top there to find its heaviest topics.
              runbook: docs/reference/alerts.md#mqttdqsitebacklogold
      - eval_time: 16m
        alertname: MqttDqSiteDeadLetters
        exp_alerts:
          - exp_labels: {severity: warning, node: slow, bridge: up}
            exp_annotations:
              summary: Bridge up of site slow has dead letters
              description: Fix the cause at the site, then resend or delete the dead letters.
              runbook: docs/reference/alerts.md#mqttdqsitedeadletters

  - name: a site has a problem and its disk fills
    interval: 1m
    input_series:
      - series: 'mqtt_dq_site_up{node="ship"}'
        values: '1x30'
      - series: 'mqtt_dq_site_problem{node="ship"}'
        values: '1x30'
      - series: 'mqtt_dq_site_free_bytes{node="ship"}'
        values: '900000-1000x30'
      - series: 'mqtt_dq_site_up{node="fine"}'
        values: '1x30'
      - series: 'mqtt_dq_site_problem{node="fine"}'
        values: '0x30'
      - series: 'mqtt_dq_site_free_bytes{node="fine"}'
        values: '900000x30'
    alert_rule_test:
      - eval_time: 20m
        alertname: MqttDqSiteNeedsAttention
        exp_alerts:
          - exp_labels: {severity: warning, node: ship}
            exp_annotations:
              summary: Site ship needs attention
              description: Run mqtt-dq fleet to see the cause, such as a rejected configuration, an expiring certificate or low disk space.
              runbook: docs/reference/alerts.md#mqttdqsiteneedsattention
      - eval_time: 20m
        alertname: MqttDqSiteVolumeFills
        exp_alerts:
          - exp_labels: {severity: warning, node: ship}
            exp_annotations:
              summary: A volume of site ship will be full within a day
              description: Restore the site's throughput, or free some of its disk space.
              runbook: docs/reference/alerts.md#mqttdqsitevolumefills

  - name: a Pending replica raises an alert, and a scale-down does not
    interval: 1m
    input_series:
      - {series: 'mqtt_dq_cluster_configured_replicas{job="dq", namespace="pending", instance="a"}', values: 2x30}
      - {series: 'up{job="dq", namespace="pending", instance="a"}', values: 1x30}
      - {series: 'mqtt_dq_cluster_configured_replicas{job="dq", namespace="single", instance="b"}', values: 1x4 stale}
      - {series: 'up{job="dq", namespace="single", instance="b"}', values: 1x4 stale}
      - {series: 'mqtt_dq_cluster_configured_replicas{job="dq", namespace="scaled", instance="c"}', values: 2x4 1x25}
      - {series: 'up{job="dq", namespace="scaled", instance="c"}', values: 1x30}
      - {series: 'mqtt_dq_cluster_configured_replicas{job="dq", namespace="scaled", instance="d"}', values: 2x4 stale}
      - {series: 'up{job="dq", namespace="scaled", instance="d"}', values: 1x4 stale}
    alert_rule_test:
      - {eval_time: 9m, alertname: MqttDqReplicaMissing}
      - eval_time: 20m
        alertname: MqttDqReplicaMissing
        exp_alerts:
          - exp_labels: {severity: critical, job: dq, namespace: pending}
            exp_annotations: &missing
              summary: A replica of dq is not running
              description: Check the pods with kubectl describe. The backlog and the message queues of that replica are unavailable.
              runbook: docs/reference/alerts.md#mqttdqreplicamissing
          - exp_labels: {severity: critical, job: dq, namespace: single}
            exp_annotations: *missing

  - name: a replica that was removed with a backlog raises an alert
    interval: 1m
    input_series:
      - {series: 'mqtt_dq_cluster_undrained_replicas{job="dq", instance="a"}', values: 1x10}
      - {series: 'mqtt_dq_cluster_undrained_replicas{job="other", instance="b"}', values: 0x10}
    alert_rule_test:
      - eval_time: 6m
        alertname: MqttDqReplicaNotDrained
        exp_alerts:
          - exp_labels: {severity: critical, job: dq, instance: a}
            exp_annotations:
              summary: A removed replica of dq still holds messages or a broker session
              description: Keep its volume, and raise replicaCount again until its backlog has drained. GET /status names the replica.
              runbook: docs/reference/alerts.md#mqttdqreplicanotdrained

  - name: absent devices raise no alert, but dead letters and a stuck message do
    interval: 1m
    input_series:
      - {series: 'mqtt_dq_queue_group_levels{instance="a", queue="absent"}', values: 2x730}
      - {series: 'mqtt_dq_queue_subscribers{instance="a", queue="absent"}', values: 0x730}
      - {series: 'mqtt_dq_queue_messages{instance="a", queue="absent"}', values: 1+1x730}
      - {series: 'mqtt_dq_queue_limit_messages{instance="a", queue="absent"}', values: 900x730}
      - {series: 'mqtt_dq_queue_group_levels{instance="a", queue="some-absent"}', values: 2x730}
      - {series: 'mqtt_dq_queue_subscribers{instance="a", queue="some-absent"}', values: 5x730}
      - {series: 'mqtt_dq_queue_oldest_age_seconds{instance="a", queue="some-absent"}', values: 0+60x730}
      - {series: 'mqtt_dq_queue_acked_total{instance="a", queue="some-absent"}', values: 0x730}
      - {series: 'mqtt_dq_queue_group_levels{instance="a", queue="failing"}', values: 2x730}
      - {series: 'mqtt_dq_queue_stalled{instance="a", queue="failing"}', values: 1x730}
      - {series: 'mqtt_dq_queue_dead_letters{instance="a", queue="failing"}', values: 3x730}
      - {series: 'mqtt_dq_queue_group_levels{instance="a", queue="plain"}', values: 0x730}
      - {series: 'mqtt_dq_queue_subscribers{instance="a", queue="plain"}', values: 0x730}
      - {series: 'mqtt_dq_queue_messages{instance="a", queue="plain"}', values: 1x730}
    promql_expr_test:
      - eval_time: 725m
        expr: count by (alertname, queue) (ALERTS{alertstate="firing", queue!=""})
        exp_samples:
          - {labels: '{alertname="MqttDqQueueDeadLetters", queue="failing"}', value: 1}
          - {labels: '{alertname="MqttDqQueueMessageStuck", queue="failing"}', value: 1}
          - {labels: '{alertname="MqttDqQueueNotConsumed", queue="plain"}', value: 1}

  - name: a grouped queue without consumers alerts only if it is for workers
    interval: 1m
    input_series:
      - {series: 'mqtt_dq_queue_subscribers{instance="a", queue="jobs"}', values: 0x730}
      - {series: 'mqtt_dq_queue_messages{instance="a", queue="jobs"}', values: 5x730}
      - {series: 'mqtt_dq_queue_group_levels{instance="a", queue="jobs"}', values: 2x730}
      - {series: 'mqtt_dq_queue_for_workers{instance="a", queue="jobs"}', values: 1x730}
      - {series: 'mqtt_dq_queue_subscribers{instance="a", queue="commands"}', values: 0x730}
      - {series: 'mqtt_dq_queue_messages{instance="a", queue="commands"}', values: 5x730}
      - {series: 'mqtt_dq_queue_group_levels{instance="a", queue="commands"}', values: 2x730}
      - {series: 'mqtt_dq_queue_for_workers{instance="a", queue="commands"}', values: 0x730}
    promql_expr_test:
      - eval_time: 725m
        expr: count by (queue) (ALERTS{alertname="MqttDqQueueNotConsumed", alertstate="firing"})
        exp_samples: [{labels: '{queue="jobs"}', value: 1}]

  - name: failing devices and missing outcomes alert if they last
    interval: 1m
    input_series:
      - {series: 'mqtt_dq_queue_group_problem{instance="a", queue="lasting"}', values: 1x10}
      - {series: 'mqtt_dq_queue_group_problem{instance="a", queue="brief"}', values: 0x7 1x2}
      - {series: 'mqtt_dq_queue_outcome_problem{instance="a", queue="lasting"}', values: 1x10}
    promql_expr_test:
      - eval_time: 10m
        expr: count by (alertname, queue) (ALERTS{queue!="", alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="MqttDqQueueDeviceProblem", queue="lasting"}', value: 1}
          - {labels: '{alertname="MqttDqQueueOutcomes", queue="lasting"}', value: 1}

# Prometheus alerting rules. Runbook: docs/operations/alerts.md
groups:
  - name: mqtt-dq
    rules:
      - alert: MqttDqDown
        # A target that told of mqtt-dq within the last day and does not answer now; or nobody tells of it any more.
        expr: >-
          up == 0 and on (job, instance) last_over_time(emqx_bridge_mqtt_dq_uptime_seconds[1d])
          or absent(emqx_bridge_mqtt_dq_uptime_seconds)
          unless on () (up == 0 and on (job, instance) last_over_time(emqx_bridge_mqtt_dq_uptime_seconds[1d]))
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: mqtt-dq does not answer{{ with $labels.instance }} at {{ . }}{{ end }}
          description: See whether its process runs, and why not in the last lines of its log. The brokers keep messages for its sessions only for a time.

      - alert: MqttDqVolumeFills
        expr: predict_linear(mqtt_dq_volume_free_bytes[1h], 4 * 3600) < 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: The volume of {{ $labels.instance }} is full within four hours
          description: Enlarge it, or find what fills it; where that is mqtt-dq, have the remotes take more. When it is full nothing is stored any more, and the local broker has to keep it.

      - alert: MqttDqBridgeError
        expr: emqx_bridge_mqtt_dq_bridge_status{status="error"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Bridge {{ $labels.bridge }} cannot do its work
          description: Read its status_reason on the page or in /stats, and mend what it names; the bridge goes on by itself. Until then the local broker keeps what is not yet stored.

      - alert: MqttDqBridgeDisconnected
        expr: emqx_bridge_mqtt_dq_bridge_status{status="disconnected"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Bridge {{ $labels.bridge }} does not reach its remote
          description: See whether the remote runs, can be reached from here, and takes this login. Messages collect on disk meanwhile, up to queue.max_total_bytes.

      - alert: MqttDqBridgePartial
        expr: emqx_bridge_mqtt_dq_bridge_status{status="partial"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Bridge {{ $labels.bridge }} works only in part
          description: Read its status_reason on the page or in /stats; where it is paused, resume it.

      - alert: MqttDqLocalDisconnected
        expr: >-
          mqtt_dq_bridge_local_connected == 0
          unless on (instance, bridge) emqx_bridge_mqtt_dq_bridge_status{status="disabled"} == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Bridge {{ $labels.bridge }} takes no messages in
          description: See whether the local broker runs and takes this login. It keeps QoS 1 and 2 messages for local.session_expiry_s.

      - alert: MqttDqBacklogOld
        expr: max by (instance, bridge) (mqtt_dq_buffer_oldest_age_seconds) > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Messages of bridge {{ $labels.bridge }} wait for {{ $value | humanizeDuration }}
          description: The remote is away, or slower than the messages come in; then raise max_inflight or pool_size, or what the remote takes.

      - alert: MqttDqDiskHalfFull
        expr: max by (instance, bridge, index) (mqtt_dq_buffer_disk_bytes / mqtt_dq_buffer_limit_bytes) > 0.5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Partition {{ $labels.index }} of bridge {{ $labels.bridge }} is {{ $value | humanizePercentage }} full
          description: Have the remote take more, or raise queue.max_total_bytes where the volume has room. At 100 % the oldest messages are dropped.

      - alert: MqttDqDiskAlmostFull
        expr: max by (instance, bridge, index) (mqtt_dq_buffer_disk_bytes / mqtt_dq_buffer_limit_bytes) > 0.9
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Partition {{ $labels.index }} of bridge {{ $labels.bridge }} is {{ $value | humanizePercentage }} full
          description: Raise queue.max_total_bytes now where the volume has room, or its oldest messages are dropped.

      - alert: MqttDqOverflow
        expr: |
          increase(mqtt_dq_bridge_drop_reason_total{reason="overflow"}[10m]) > 0
          or (mqtt_dq_bridge_drop_reason_total{reason="overflow"} > 0 unless mqtt_dq_bridge_drop_reason_total offset 10m)
        labels:
          severity: critical
        annotations:
          summary: Bridge {{ $labels.bridge }} drops its oldest messages
          description: A partition has reached queue.max_total_bytes. Raise it where the volume has room, or have the remote take more.

      - alert: MqttDqDropped
        # The second part is for what was lost before the first scrape, as when a damaged queue was opened.
        expr: |
          sum by (instance, bridge, reason) (increase(mqtt_dq_bridge_drop_reason_total{reason!~"overflow|purged|deleted|replaced|too_old|offline|topic_interval"}[10m])) > 0
          or sum by (instance, bridge, reason) (mqtt_dq_bridge_drop_reason_total{reason!~"overflow|purged|deleted|replaced|too_old|offline|topic_interval"} unless mqtt_dq_bridge_drop_reason_total offset 10m) > 0
        labels:
          severity: warning
        annotations:
          summary: Bridge {{ $labels.bridge }} drops messages ({{ $labels.reason }})
          description: The log names topic and cause in a line mqtt_dq_publish_dropped, or the damaged file where some were lost on the disk.

      - alert: MqttDqRemoteRefuses
        expr: sum by (instance, bridge) (increase(emqx_bridge_mqtt_dq_bridge_retry_reason_total{reason="reason_code"}[10m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The remote of bridge {{ $labels.bridge }} refuses messages
          description: The log names topic and reason. Allow its login to publish there, or take the topic out with exclude_topic. Later messages of these topics wait.

      - alert: MqttDqDeadLetters
        expr: max by (instance, bridge) (mqtt_dq_bridge_dead_letters) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The remote of bridge {{ $labels.bridge }} did not take {{ $value }} messages
          description: Look at them under Messages of the bridge on the page; send them again when the remote takes them, or delete them.

      - alert: MqttDqConfigRejected
        expr: mqtt_dq_config_rejected == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The configuration of {{ $labels.instance }} is refused; the previous one is in force
          description: GET /status lists every problem in it. Correct the file; it is read again by itself.

      - alert: MqttDqSlowDisk
        expr: histogram_quantile(0.99, sum by (instance, bridge, le) (rate(mqtt_dq_enqueue_latency_seconds_bucket[10m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Storing takes bridge {{ $labels.bridge }} more than a second
          description: Give it a faster disk, or set queue.sync = os where a power failure may cost the last seconds.

      - alert: MqttDqQueueLocalDisconnected
        expr: mqtt_dq_queue_local_connected == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Message queue {{ $labels.queue }} takes no messages in
          description: It is not subscribed at the local broker, or could not be opened. The broker keeps QoS 1 and 2 messages only as long as the session lives.

      - alert: MqttDqQueueProblem
        expr: >-
          mqtt_dq_queue_problem == 1 and on (instance, queue) mqtt_dq_queue_local_connected == 1
          unless on (instance, queue) mqtt_dq_queue_silent > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Message queue {{ $labels.queue }} cannot do its work
          description: The health entry queues names the problem, such as a full disk. Until it is gone the local broker keeps what is not yet stored.

      - alert: MqttDqQueueSilent
        expr: mqtt_dq_queue_silent > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} subscribers of message queue {{ $labels.queue }} receive nothing"
          description: They name another topic filter than the queue has.

      - alert: MqttDqQueueStalled
        expr: >-
          mqtt_dq_queue_oldest_age_seconds > 900
          and on (instance, queue) mqtt_dq_queue_subscribers > 0
          and on (instance, queue) increase(mqtt_dq_queue_acked_total[15m]) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Nobody acknowledges messages of queue {{ $labels.queue }}; the oldest waits for {{ $value | humanizeDuration }}
          description: Subscribers are there, but they hang, reject what they get, or cannot take it.

      - alert: MqttDqQueueNotConsumed
        expr: mqtt_dq_queue_subscribers == 0 and on (instance, queue) mqtt_dq_queue_messages > 0
        for: 12h
        labels:
          severity: info
        annotations:
          summary: Nobody consumes message queue {{ $labels.queue }}
          description: Messages wait, until they are too old or a limit is reached.

      - alert: MqttDqQueueFills
        expr: >-
          mqtt_dq_queue_subscribers == 0 and on (instance, queue) (
          predict_linear(mqtt_dq_queue_messages[1h], 4 * 3600) > mqtt_dq_queue_limit_messages
          or predict_linear(mqtt_dq_queue_bytes[1h], 4 * 3600) > mqtt_dq_queue_limit_bytes)
          unless on (instance, queue) (mqtt_dq_queue_messages / mqtt_dq_queue_limit_messages > 0.9
          or mqtt_dq_queue_bytes / mqtt_dq_queue_limit_bytes > 0.9)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Nobody consumes message queue {{ $labels.queue }}, and it is full within four hours
          description: Start its consumers, or raise its limits. At the limit its oldest messages are dropped.

      - alert: MqttDqQueueAlmostFull
        expr: >-
          mqtt_dq_queue_messages / mqtt_dq_queue_limit_messages > 0.9
          or mqtt_dq_queue_bytes / mqtt_dq_queue_limit_bytes > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Message queue {{ $labels.queue }} is at {{ $value | humanizePercentage }} of its limit
          description: At 100 % its oldest messages are dropped.

      - alert: MqttDqQueueDropped
        expr: |
          increase(mqtt_dq_queue_dropped_total[10m]) > 0
          or (mqtt_dq_queue_dropped_total > 0 unless mqtt_dq_queue_dropped_total offset 10m)
        labels:
          severity: warning
        annotations:
          summary: Message queue {{ $labels.queue }} drops messages
          description: A limit is reached, a message was delivered too often, its key cannot be found, or files are damaged.

      - alert: MqttDqListenerDown
        expr: mqtt_dq_listener_problem == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: No consumer of message queues can connect to {{ $labels.instance }}
          description: The port or the SSL bundle of the listener cannot be used; the log has the cause. It is tried again every 5 s.

      - alert: MqttDqListenerRefusesLogins
        expr: increase(mqtt_dq_listener_refused_logins_total[10m]) > 100
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The listener of {{ $labels.instance }} refuses many logins
          description: A consumer has a wrong password and tries for ever, or somebody guesses. The log names addresses and reasons.

      - alert: MqttDqListenerFull
        expr: increase(mqtt_dq_listener_refused_connections_total[10m]) > 0
        labels:
          severity: warning
        annotations:
          summary: The listener of {{ $labels.instance }} takes no more connections
          description: There are as many connections as it may have.

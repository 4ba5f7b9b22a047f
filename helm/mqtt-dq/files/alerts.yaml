# Prometheus alerting rules. Runbook: docs/reference/alerts.md
groups:
  - name: mqtt-dq
    rules:
      - alert: MqttDqDown
        # A target that reported mqtt-dq metrics within the last day is down, or no target reports them.
        expr: >-
          up == 0 and on (job, instance) last_over_time(emqx_bridge_mqtt_dq_uptime_seconds[1d])
          or absent(emqx_bridge_mqtt_dq_uptime_seconds)
          unless on () (up == 0 and on (job, instance) last_over_time(emqx_bridge_mqtt_dq_uptime_seconds[1d]))
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: mqtt-dq is down{{ with $labels.instance }} at {{ . }}{{ end }}
          description: Check the process and its log. Source brokers hold new messages only until their queues overflow or the sessions expire.
          runbook: docs/reference/alerts.md#mqttdqdown

      - alert: MqttDqReplicaMissing
        # A Pending pod is no scrape target. The other replicas report how many there should be; the second part covers
        # a release without any target.
        expr: >-
          max by (job, namespace) (mqtt_dq_cluster_configured_replicas)
          > count by (job, namespace) (mqtt_dq_cluster_configured_replicas)
          or max by (job, namespace) (last_over_time(mqtt_dq_cluster_configured_replicas[1d]))
          unless on (job, namespace) up
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: A replica of {{ $labels.job }} is not running
          description: Check the pods with kubectl describe. The backlog and the message queues of that replica are unavailable.
          runbook: docs/reference/alerts.md#mqttdqreplicamissing

      - alert: MqttDqReplicaNotDrained
        expr: mqtt_dq_cluster_undrained_replicas > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: A removed replica of {{ $labels.job }} still holds messages or a broker session
          description: Keep its volume, and raise replicaCount again until its backlog has drained. GET /status names the replica.
          runbook: docs/reference/alerts.md#mqttdqreplicanotdrained

      - alert: MqttDqVolumeFills
        expr: predict_linear(mqtt_dq_volume_free_bytes[1h], 4 * 3600) < 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: The volume of {{ $labels.instance }} will be full within four hours
          description: Enlarge the volume or reduce the backlog. When it is full, the source broker must hold new messages.
          runbook: docs/reference/alerts.md#mqttdqvolumefills

      - alert: MqttDqBridgeError
        expr: emqx_bridge_mqtt_dq_bridge_status{status="error"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Bridge {{ $labels.bridge }} has failed
          description: Fix the cause shown in the web UI or in status_reason. The bridge retries automatically.
          runbook: docs/reference/alerts.md#mqttdqbridgeerror

      - alert: MqttDqBridgeDisconnected
        expr: emqx_bridge_mqtt_dq_bridge_status{status="disconnected"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Bridge {{ $labels.bridge }} cannot connect to its remote
          description: Check the remote broker, the network and the credentials. Messages are queued up to queue.max_total_bytes.
          runbook: docs/reference/alerts.md#mqttdqbridgedisconnected

      - alert: MqttDqBridgePartial
        expr: emqx_bridge_mqtt_dq_bridge_status{status="partial"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Bridge {{ $labels.bridge }} is degraded
          description: Check the cause in the web UI or in status_reason.
          runbook: docs/reference/alerts.md#mqttdqbridgepartial

      - alert: MqttDqLocalDisconnected
        # An outage of a remote source is a link outage, which MqttDqBridgePartial reports.
        expr: >-
          mqtt_dq_bridge_local_connected == 0
          unless on (instance, bridge) emqx_bridge_mqtt_dq_bridge_status{status="disabled"} == 1
          unless on (instance, bridge) mqtt_dq_bridge_source_is_remote == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Bridge {{ $labels.bridge }} is not subscribed at its source
          description: Check the source broker and the credentials before the session overflows or expires.
          runbook: docs/reference/alerts.md#mqttdqlocaldisconnected

      - alert: MqttDqBacklogOld
        expr: max by (instance, bridge) (mqtt_dq_buffer_oldest_age_seconds) > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The oldest message of bridge {{ $labels.bridge }} is {{ $value | humanizeDuration }} old
          description: The bridge is paused, or its remote is unreachable or too slow. The advice in its status names the remedy.
          runbook: docs/reference/alerts.md#mqttdqbacklogold

      - alert: MqttDqDiskHalfFull
        expr: max by (instance, bridge, index) (mqtt_dq_buffer_disk_bytes / mqtt_dq_buffer_limit_bytes) > 0.5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Partition {{ $labels.index }} of bridge {{ $labels.bridge }} is {{ $value | humanizePercentage }} full
          description: Restore throughput or raise queue.max_total_bytes. At 100%, the oldest messages are dropped.
          runbook: docs/reference/alerts.md#mqttdqdiskhalffull

      - alert: MqttDqDiskAlmostFull
        expr: max by (instance, bridge, index) (mqtt_dq_buffer_disk_bytes / mqtt_dq_buffer_limit_bytes) > 0.9
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Partition {{ $labels.index }} of bridge {{ $labels.bridge }} is {{ $value | humanizePercentage }} full
          description: Raise queue.max_total_bytes (if it is auto, free disk space) now, or the oldest messages will be dropped.
          runbook: docs/reference/alerts.md#mqttdqdiskalmostfull

      - alert: MqttDqOverflow
        # A loss alert has three terms: an increase, a counter that is new, and a restart, after which a counter may have
        # regained its old value. With Kafka, a new owner continues the drop counters, and such inherited counts are ignored.
        expr: |
          increase(mqtt_dq_bridge_drop_reason_total{reason="overflow"}[10m]) > 0
          or (mqtt_dq_bridge_drop_reason_total{reason="overflow"} > 0 unless mqtt_dq_bridge_drop_reason_total offset 10m
            unless (mqtt_dq_bridge_drop_reason_total <= on (job, namespace, bridge, reason) group_left
              max by (job, namespace, bridge, reason) (max_over_time(mqtt_dq_bridge_drop_reason_total[1h] offset 10m))
              and on (job, instance) mqtt_dq_engine_available))
          or (mqtt_dq_bridge_drop_reason_total{reason="overflow"} > 0 and on (job, instance) emqx_bridge_mqtt_dq_uptime_seconds < 600
            unless on (job, instance) mqtt_dq_engine_available)
        labels:
          severity: critical
        annotations:
          summary: Bridge {{ $labels.bridge }} is dropping its oldest messages
          description: A partition has reached queue.max_total_bytes. Raise the limit (if it is auto, free disk space) or restore throughput.
          runbook: docs/reference/alerts.md#mqttdqoverflow

      - alert: MqttDqDropped
        # The second term covers drops before the first scrape, such as corruption found at startup.
        expr: |
          sum by (instance, bridge, reason) (increase(mqtt_dq_bridge_drop_reason_total{reason!~"overflow|deleted|exported|replaced|too_old|offline|topic_interval|late"}[10m])) > 0
          or sum by (instance, bridge, reason) (mqtt_dq_bridge_drop_reason_total{reason!~"overflow|deleted|exported|replaced|too_old|offline|topic_interval|late"} unless mqtt_dq_bridge_drop_reason_total offset 10m
            unless (mqtt_dq_bridge_drop_reason_total <= on (job, namespace, bridge, reason) group_left
              max by (job, namespace, bridge, reason) (max_over_time(mqtt_dq_bridge_drop_reason_total[1h] offset 10m))
              and on (job, instance) mqtt_dq_engine_available)) > 0
          or sum by (instance, bridge, reason) (mqtt_dq_bridge_drop_reason_total{reason!~"overflow|deleted|exported|replaced|too_old|offline|topic_interval|late"} > 0
            and on (job, instance) emqx_bridge_mqtt_dq_uptime_seconds < 600
            unless on (job, instance) mqtt_dq_engine_available)
        labels:
          severity: warning
        annotations:
          summary: Bridge {{ $labels.bridge }} is dropping messages ({{ $labels.reason }})
          description: Search the log for mqtt_dq_publish_dropped or for corrupt files.
          runbook: docs/reference/alerts.md#mqttdqdropped

      - alert: MqttDqSourceDropped
        expr: |
          increase(mqtt_dq_bridge_source_dropped_total[10m]) > 0
          or (mqtt_dq_bridge_source_dropped_total > 0 unless mqtt_dq_bridge_source_dropped_total offset 10m)
          or (mqtt_dq_bridge_source_dropped_total > 0 and on (job, instance) emqx_bridge_mqtt_dq_uptime_seconds < 600)
        labels:
          severity: critical
        annotations:
          summary: The source broker of bridge {{ $labels.bridge }} has dropped messages
          description: Raise the broker's queue limit. It counts over all its clients, and its log names them.
          runbook: docs/reference/alerts.md#mqttdqsourcedropped

      - alert: MqttDqSourceSessionLost
        expr: |
          increase(mqtt_dq_bridge_sessions_lost_total[10m]) > 0
          or (mqtt_dq_bridge_sessions_lost_total > 0 unless mqtt_dq_bridge_sessions_lost_total offset 10m)
          or (mqtt_dq_bridge_sessions_lost_total > 0 and on (job, instance) emqx_bridge_mqtt_dq_uptime_seconds < 600)
        labels:
          severity: critical
        annotations:
          summary: The source broker of bridge {{ $labels.bridge }} has lost its session
          description: Messages published since the disconnect are lost. Check the broker's persistence and session expiry.
          runbook: docs/reference/alerts.md#mqttdqsourcesessionlost

      - alert: MqttDqRemoteRefuses
        expr: sum by (instance, bridge) (increase(emqx_bridge_mqtt_dq_bridge_retry_reason_total{reason="reason_code"}[10m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The remote of bridge {{ $labels.bridge }} is rejecting messages
          description: The affected topics are blocked, and the log names them. Allow them in the remote's ACL or add them to exclude_topic.
          runbook: docs/reference/alerts.md#mqttdqremoterefuses

      - alert: MqttDqDeadLetters
        expr: max by (instance, bridge) (mqtt_dq_bridge_dead_letters) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Bridge {{ $labels.bridge }} has {{ $value }} dead letters
          description: Inspect them in the web UI, fix the cause, then resend or delete them.
          runbook: docs/reference/alerts.md#mqttdqdeadletters

      - alert: MqttDqCanaryFailed
        expr: mqtt_dq_canary_outcome{outcome="failed"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Canary messages through bridge {{ $labels.bridge }} do not arrive
          description: Run mqtt-dq verify with this bridge and topic to see the cause.
          runbook: docs/reference/alerts.md#mqttdqcanaryfailed

      - alert: MqttDqConfigRejected
        expr: mqtt_dq_config_rejected == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Instance {{ $labels.instance }} rejected its new configuration
          description: The previous configuration is still active. Fix the problems listed by GET /status.
          runbook: docs/reference/alerts.md#mqttdqconfigrejected

      - alert: MqttDqCertificateExpiring
        expr: mqtt_dq_certificate_expiring == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: A certificate ({{ $labels.role }}) of {{ $labels.section }} expires soon, or has expired
          description: Renew it. GET /status names the certificate and the date.
          runbook: docs/reference/alerts.md#mqttdqcertificateexpiring

      - alert: MqttDqSlowDisk
        expr: histogram_quantile(0.99, sum by (instance, bridge, le) (rate(mqtt_dq_enqueue_latency_seconds_bucket[10m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Write latency of bridge {{ $labels.bridge }} exceeds one second
          description: Use a faster disk, or set queue.sync = os if a power failure may lose the latest messages.
          runbook: docs/reference/alerts.md#mqttdqslowdisk

      - alert: MqttDqQueueLocalDisconnected
        expr: mqtt_dq_queue_local_connected == 0 unless on (instance, queue) mqtt_dq_queue_source_is_remote == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Message queue {{ $labels.queue }} is not subscribed at the local broker
          description: Check the queue's problem and the broker before the session overflows or expires.
          runbook: docs/reference/alerts.md#mqttdqqueuelocaldisconnected

      - alert: MqttDqQueueRemoteDisconnected
        # A link outage, with the severity and the delay that MqttDqBridgePartial has for a bridge.
        expr: mqtt_dq_queue_local_connected == 0 and on (instance, queue) mqtt_dq_queue_source_is_remote == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Message queue {{ $labels.queue }} is not subscribed at its remote source
          description: Check the link, the remote broker and the credentials before the session overflows or expires.
          runbook: docs/reference/alerts.md#mqttdqqueueremotedisconnected

      - alert: MqttDqQueueProblem
        expr: mqtt_dq_queue_problem == 1 and on (instance, queue) mqtt_dq_queue_local_connected == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Message queue {{ $labels.queue }} has a problem
          description: Fix the cause shown in the web UI or in the queues health entry, such as a full disk.
          runbook: docs/reference/alerts.md#mqttdqqueueproblem

      - alert: MqttDqQueueSilent
        expr: mqtt_dq_queue_silent > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} subscribers of message queue {{ $labels.queue }} receive nothing"
          description: Their topic filter differs from the queue's. Correct or omit it in the subscription.
          runbook: docs/reference/alerts.md#mqttdqqueuesilent

      - alert: MqttDqQueueStalled
        expr: >-
          mqtt_dq_queue_oldest_age_seconds > 900
          and on (instance, queue) mqtt_dq_queue_subscribers > 0
          and on (instance, queue) increase(mqtt_dq_queue_acked_total[15m]) == 0
          unless on (instance, queue) (mqtt_dq_queue_group_levels > 0 unless mqtt_dq_queue_for_workers == 1)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Message queue {{ $labels.queue }} is stalled; its oldest message is {{ $value | humanizeDuration }} old
          description: Consumers are connected but acknowledge nothing. Check whether they hang, reject messages or limit the packet size.
          runbook: docs/reference/alerts.md#mqttdqqueuestalled

      - alert: MqttDqQueueMessageStuck
        expr: mqtt_dq_queue_stalled == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: A consumer of message queue {{ $labels.queue }} hangs, or a message keeps failing
          description: Read the queue's problem. Fix the consumer, or set ack_timeout and max_deliveries.
          runbook: docs/reference/alerts.md#mqttdqqueuemessagestuck

      - alert: MqttDqQueueDeviceProblem
        expr: mqtt_dq_queue_group_problem == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A device of message queue {{ $labels.queue }} keeps failing or is refused, or two clients contest its group
          description: Read the queue's findings, which name the device and the remedy.
          runbook: docs/reference/alerts.md#mqttdqqueuedeviceproblem

      - alert: MqttDqQueueOutcomes
        expr: mqtt_dq_queue_outcome_problem == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: Outcomes of message queue {{ $labels.queue }} are skipped or delayed
          description: Check the disk, and that the outcome_queue exists and has room. Delivery continues.
          runbook: docs/reference/alerts.md#mqttdqqueueoutcomes

      - alert: MqttDqQueueDeadLetters
        expr: max by (instance, queue) (mqtt_dq_queue_dead_letters) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Message queue {{ $labels.queue }} has {{ $value }} dead letters
          description: Inspect them in the web UI, fix the cause, then resend or delete them.
          runbook: docs/reference/alerts.md#mqttdqqueuedeadletters

      - alert: MqttDqQueueNotConsumed
        expr: >-
          mqtt_dq_queue_subscribers == 0 and on (instance, queue) mqtt_dq_queue_messages > 0
          unless on (instance, queue) (mqtt_dq_queue_group_levels > 0 unless mqtt_dq_queue_for_workers == 1)
          unless on (instance, queue) mqtt_dq_queue_for_outcomes == 1
        for: 12h
        labels:
          severity: info
        annotations:
          summary: Message queue {{ $labels.queue }} has no consumers
          description: Start a consumer before the messages expire, or delete the queue.
          runbook: docs/reference/alerts.md#mqttdqqueuenotconsumed

      - alert: MqttDqQueueFills
        expr: >-
          mqtt_dq_queue_subscribers == 0 and on (instance, queue) (
          predict_linear(mqtt_dq_queue_messages[1h], 4 * 3600) > mqtt_dq_queue_limit_messages
          or predict_linear(mqtt_dq_queue_bytes[1h], 4 * 3600) > mqtt_dq_queue_limit_bytes)
          unless on (instance, queue) (mqtt_dq_queue_messages / mqtt_dq_queue_limit_messages > 0.9
          or mqtt_dq_queue_bytes / mqtt_dq_queue_limit_bytes > 0.9)
          unless on (instance, queue) (mqtt_dq_queue_group_levels > 0 unless mqtt_dq_queue_for_workers == 1)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Message queue {{ $labels.queue }} has no consumers and will be full within four hours
          description: Start consumers or raise the limits. At the limit, the oldest messages are dropped.
          runbook: docs/reference/alerts.md#mqttdqqueuefills

      - alert: MqttDqQueueAlmostFull
        expr: >-
          mqtt_dq_queue_messages / mqtt_dq_queue_limit_messages > 0.9
          or mqtt_dq_queue_bytes / mqtt_dq_queue_limit_bytes > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Message queue {{ $labels.queue }} is at {{ $value | humanizePercentage }} of its limit
          description: Add consumers or raise the limit. At 100%, the oldest messages are dropped.
          runbook: docs/reference/alerts.md#mqttdqqueuealmostfull

      - alert: MqttDqQueueDropped
        expr: |
          increase(mqtt_dq_queue_dropped_total[10m]) > 0
          or (mqtt_dq_queue_dropped_total > 0 unless mqtt_dq_queue_dropped_total offset 10m
            unless (mqtt_dq_queue_dropped_total <= on (job, namespace, queue) group_left
              max by (job, namespace, queue) (max_over_time(mqtt_dq_queue_dropped_total[1h] offset 10m))
              and on (job, instance) mqtt_dq_engine_available))
          or (mqtt_dq_queue_dropped_total > 0 and on (job, instance) emqx_bridge_mqtt_dq_uptime_seconds < 600
            unless on (job, instance) mqtt_dq_engine_available)
        labels:
          severity: warning
        annotations:
          summary: Message queue {{ $labels.queue }} is dropping messages
          description: Check the log for the cause, which is a limit, max_deliveries, a missing key or a corrupt file.
          runbook: docs/reference/alerts.md#mqttdqqueuedropped

      - alert: MqttDqQueueRetention
        expr: |
          increase(mqtt_dq_queue_too_old_total[10m]) > 0
          or (mqtt_dq_queue_too_old_total > 0 unless mqtt_dq_queue_too_old_total offset 10m
            unless (mqtt_dq_queue_too_old_total <= on (job, namespace, queue) group_left
              max by (job, namespace, queue) (max_over_time(mqtt_dq_queue_too_old_total[1h] offset 10m))
              and on (job, instance) mqtt_dq_engine_available))
          or (mqtt_dq_queue_too_old_total > 0 and on (job, instance) emqx_bridge_mqtt_dq_uptime_seconds < 600
            unless on (job, instance) mqtt_dq_engine_available)
        labels:
          severity: warning
        annotations:
          summary: Message queue {{ $labels.queue }} has removed messages that were not consumed in time
          description: Check the consumers, or raise data_retention_period. The log names the latest groups.
          runbook: docs/reference/alerts.md#mqttdqqueueretention

      - alert: MqttDqListenerDown
        expr: mqtt_dq_listener_problem == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The listener of {{ $labels.instance }} is down
          description: Check the log for a port conflict or an invalid SSL bundle. The listener retries every 5 s.
          runbook: docs/reference/alerts.md#mqttdqlistenerdown

      - alert: MqttDqListenerRefusesLogins
        expr: increase(mqtt_dq_listener_refused_logins_total[10m]) > 100
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The listener of {{ $labels.instance }} has many authentication failures
          description: The log names the clients. Correct their passwords, or block brute-force attempts.
          runbook: docs/reference/alerts.md#mqttdqlistenerrefuseslogins

      - alert: MqttDqListenerFull
        expr: >-
          increase(mqtt_dq_listener_refused_connections_total[10m]) > 0
          or mqtt_dq_listener_connections > 0.95 * mqtt_dq_listener_max_connections
        labels:
          severity: warning
        annotations:
          summary: The listener of {{ $labels.instance }} is at or near its connection limit
          description: Raise the heap, the file descriptor limit or listener.max_connections. After a refusal, mqtt-dq status names which.
          runbook: docs/reference/alerts.md#mqttdqlistenerfull

      - alert: MqttDqPublishRefused
        expr: |
          increase(mqtt_dq_listener_unintended_refusals_total[10m]) > 0
          or (mqtt_dq_listener_unintended_refusals_total > 0 unless mqtt_dq_listener_unintended_refusals_total offset 10m)
          or (mqtt_dq_listener_unintended_refusals_total > 0 and on (job, instance) emqx_bridge_mqtt_dq_uptime_seconds < 600)
        labels:
          severity: warning
        annotations:
          summary: The listener of {{ $labels.instance }} has refused a published message
          description: It is lost unless its client sends it again. The log names the client, the topic and the remedy.
          runbook: docs/reference/alerts.md#mqttdqpublishrefused

      - alert: MqttDqListenerRefusesPublishes
        expr: increase(mqtt_dq_listener_unintended_refusals_total[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The listener of {{ $labels.instance }} keeps refusing published messages
          description: The status and the log name the client, the topic and the remedy.
          runbook: docs/reference/alerts.md#mqttdqlistenerrefusespublishes

      - alert: MqttDqOrphanedQueue
        expr: mqtt_dq_orphaned_queues > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: Instance {{ $labels.instance }} has the queue of a removed bridge
          description: Run the status command to count its messages. To deliver them, name it in the renamed_from of a bridge.
          runbook: docs/reference/alerts.md#mqttdqorphanedqueue

      - alert: MqttDqEngineUnavailable
        expr: mqtt_dq_engine_available == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Instance {{ $labels.instance }} cannot use Kafka
          description: Fix the cause in cluster.engine_problems of GET /status. If all instances are affected, source brokers must hold new messages.
          runbook: docs/reference/alerts.md#mqttdqengineunavailable

      - alert: MqttDqEngineSlotUnowned
        expr: mqtt_dq_engine_unowned_slots > 0 and mqtt_dq_engine_available == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Instance {{ $labels.instance }} sees slots without an owner
          description: Their bridges and queues are stopped. Check cluster.engine_problems of GET /status, and look for restarting instances.
          runbook: docs/reference/alerts.md#mqttdqengineslotunowned

      - alert: MqttDqEngineSlowCommits
        expr: rate(mqtt_dq_engine_commit_seconds_sum[5m]) / rate(mqtt_dq_engine_commit_seconds_count[5m]) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Kafka commits of {{ $labels.instance }} average over 250 ms
          description: This limits intake. Check Kafka's disks, its replication and the network.
          runbook: docs/reference/alerts.md#mqttdqengineslowcommits

      - alert: MqttDqEngineWarnings
        expr: mqtt_dq_engine_warnings > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The Kafka engine of {{ $labels.instance }} has lasting warnings
          description: Fix the topics or differing configurations listed in cluster.engine_problems of GET /status.
          runbook: docs/reference/alerts.md#mqttdqenginewarnings

      - alert: MqttDqFleetDisconnected
        expr: mqtt_dq_fleet_connected == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} receives no status messages from the sites"
          description: Run mqtt-dq fleet to see the cause. The other site alerts use outdated figures meanwhile.
          runbook: docs/reference/alerts.md#mqttdqfleetdisconnected

      - alert: MqttDqSiteOffline
        expr: max by (node) (mqtt_dq_site_up) == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Site {{ $labels.node }} is offline
          description: Check the site's power and network link. While its service runs, it queues messages up to its limits.
          runbook: docs/reference/alerts.md#mqttdqsiteoffline

      - alert: MqttDqSiteStale
        expr: min by (node) (mqtt_dq_site_stale) == 1 and on () max(mqtt_dq_fleet_connected) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Site {{ $labels.node }} is marked online but does not report
          description: Check the site's link, and that its notify.interval_s is below fleet.stale_after_s.
          runbook: docs/reference/alerts.md#mqttdqsitestale

      - alert: MqttDqSiteBridgeUnhealthy
        expr: max by (node, bridge) (mqtt_dq_site_bridge_ok and on (node) mqtt_dq_site_up == 1) == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Bridge {{ $labels.bridge }} of site {{ $labels.node }} is not ok
          description: Run mqtt-dq fleet to see the reason.
          runbook: docs/reference/alerts.md#mqttdqsitebridgeunhealthy

      - alert: MqttDqSiteBacklogOld
        expr: min by (node, bridge) (mqtt_dq_site_oldest_age_seconds and on (node) mqtt_dq_site_up == 1) > 600
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Site {{ $labels.node }} is over ten minutes behind on bridge {{ $labels.bridge }}
          description: Check the site's link, and run mqtt-dq top there to find its heaviest topics.
          runbook: docs/reference/alerts.md#mqttdqsitebacklogold

      - alert: MqttDqSiteDeadLetters
        expr: max by (node, bridge) (mqtt_dq_site_dead_letters) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Bridge {{ $labels.bridge }} of site {{ $labels.node }} has dead letters
          description: Fix the cause at the site, then resend or delete the dead letters.
          runbook: docs/reference/alerts.md#mqttdqsitedeadletters

      - alert: MqttDqSiteNeedsAttention
        expr: max by (node) (mqtt_dq_site_problem and on (node) mqtt_dq_site_up == 1) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Site {{ $labels.node }} needs attention
          description: Run mqtt-dq fleet to see the cause, such as a rejected configuration, an expiring certificate or low disk space.
          runbook: docs/reference/alerts.md#mqttdqsiteneedsattention

      - alert: MqttDqSiteVolumeFills
        expr: max by (node) (predict_linear(mqtt_dq_site_free_bytes[6h], 24 * 3600) and on (node) mqtt_dq_site_up == 1) < 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: A volume of site {{ $labels.node }} will be full within a day
          description: Restore the site's throughput, or free some of its disk space.
          runbook: docs/reference/alerts.md#mqttdqsitevolumefills

package dev.mqttdq.api.metrics;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.batch.BatchStats;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.bridge.status.BufferSnapshot;
import dev.mqttdq.bridge.status.CompletenessReport;
import dev.mqttdq.cluster.view.ClusterView;
import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.egress.ConnectorSnapshot;
import dev.mqttdq.egress.flow.Bottleneck;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.queues.QueueView;
import dev.mqttdq.response.queue.QueueFinding;
import dev.mqttdq.response.queue.QueueStats;
import dev.mqttdq.store.DropReason;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Map.Entry;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A metric of bridges, queues or the configuration. {@link #ALL} is the single definition for the REST API,
 * {@code /actuator/prometheus} and the table in docs/reference/metrics.md. Names and labels are public: dashboards and
 * alert rules depend on them.
 *
 * @param each the objects that get one line each
 * @param name the Prometheus name; that of a counter ends in {@code _total}
 * @param value NaN omits the line
 */
public record Series<T>(Each<T> each, String name, String help, ToDoubleFunction<T> value) {

    /** The snapshot to measure: of this instance, or of the whole cluster. */
    public record Now(
            ClusterView view, List<BridgeSnapshot> bridges, ConfigurationState configuration, List<QueueView> queues) {

        public Now(ClusterView view, ConfigurationState configuration, List<QueueView> queues) {
            this(view, view.bridges(), configuration, queues);
        }
    }

    private static final Each<Now> SERVICE = new Each<>(List.of(), now -> Stream.of(new Found<>(now, Tags.empty())));
    private static final Each<BridgeSnapshot> BRIDGE = SERVICE.each("bridge", Now::bridges, BridgeSnapshot::name);
    private static final Each<BatchStats> BATCHES = BRIDGE.its(BridgeSnapshot::batches);
    private static final Each<BufferSnapshot> BUFFER =
            BRIDGE.each("index", BridgeSnapshot::buffers, buffer -> String.valueOf(buffer.index()));
    private static final Each<ConnectorSnapshot> CONNECTOR =
            BRIDGE.each("index", BridgeSnapshot::connectors, connector -> String.valueOf(connector.index()));
    private static final Each<QueueView> QUEUE_VIEW =
            SERVICE.each("queue", Now::queues, queue -> queue.definition().name());
    private static final Each<QueueStats> QUEUE = QUEUE_VIEW.its(QueueView::stats);
    private static final Each<MessageQueueSettings> QUEUE_SETTINGS =
            QUEUE_VIEW.its(queue -> queue.definition().settings());

    private static final Each<Entry<String, Long>> LINK = SERVICE.each("remote", Series::linkBytes, Entry::getKey);

    // Every status and reason has a line from the start, even at 0, so that Prometheus sees its first increase.
    private static final Each<Entry<String, Long>> STATUS = BRIDGE.each(
            "status",
            bridge -> Stream.of(BridgeStatus.values())
                    .map(status -> Map.entry(status.label(), status == bridge.status() ? 1L : 0L))
                    .toList(),
            Entry::getKey);
    private static final Each<Entry<String, Long>> BOTTLENECK = BRIDGE.each(
            "limit",
            bridge -> Stream.of(Bottleneck.values())
                    .map(limit ->
                            Map.entry(limit.label(), limit == bridge.link().bottleneck() ? 1L : 0L))
                    .toList(),
            Entry::getKey);
    private static final Each<CompletenessReport> CLAIM = BRIDGE.its(BridgeSnapshot::completeness);
    private static final Each<String> CLAIM_REASON = CLAIM.each(
            "reason", claim -> Stream.ofNullable(claim.completeReason()).toList(), Function.identity());
    private static final Each<Entry<String, Instant>> DOUBT =
            CLAIM.each("kind", claim -> List.copyOf(claim.doubts().entrySet()), Entry::getKey);
    private static final Each<Entry<String, Long>> RETRY_REASON = BRIDGE.each(
            "reason",
            bridge -> Stream.of(RemoteException.Reason.values())
                    .map(reason -> count(reason.label(), bridge.counts().retriedByReason()))
                    .toList(),
            Entry::getKey);
    private static final Each<Entry<String, Long>> DROP_REASON = BRIDGE.each(
            "reason",
            bridge -> DropReason.ofBridges().stream()
                    .map(reason -> count(reason.label(), bridge.counts().dropByReason()))
                    .toList(),
            Entry::getKey);

    /** The name prefix of exactly those series that the EMQX plugin also has. */
    public static final String OF_PLUGIN = PluginApi.PLUGIN + "_";

    public static final List<Series<?>> ALL = List.of(
            SERVICE.series(
                    "emqx_bridge_mqtt_dq_uptime_seconds",
                    "Seconds since the service started",
                    now -> now.view().uptimeSeconds()),
            BRIDGE.series(
                    "emqx_bridge_mqtt_dq_bridge_enqueue_total",
                    "Messages accepted into the queue",
                    bridge -> bridge.counts().enqueue()),
            BRIDGE.series(
                    "emqx_bridge_mqtt_dq_bridge_dequeue_total",
                    "Messages settled on disk (published or dropped)",
                    bridge -> bridge.counts().dequeue()),
            BRIDGE.series(
                    "emqx_bridge_mqtt_dq_bridge_publish_total",
                    "Messages delivered to the remote",
                    bridge -> bridge.counts().publish()),
            BRIDGE.series(
                    "emqx_bridge_mqtt_dq_bridge_drop_total",
                    "Messages dropped or dead-lettered",
                    bridge -> bridge.counts().drop()),
            STATUS.series(
                    "emqx_bridge_mqtt_dq_bridge_status",
                    "1 for the current status of the bridge, 0 for the others",
                    Entry::getValue),
            RETRY_REASON.series("emqx_bridge_mqtt_dq_bridge_retry_reason_total", "Retries, by reason", Entry::getValue),
            BUFFER.series(
                    "emqx_bridge_mqtt_dq_buffer_buffered",
                    "Messages on disk, not yet read by a connector",
                    BufferSnapshot::buffered),
            CONNECTOR.series(
                    "emqx_bridge_mqtt_dq_connector_backlog",
                    "Messages in the connector, not yet sent",
                    ConnectorSnapshot::backlog),
            CONNECTOR.series(
                    "emqx_bridge_mqtt_dq_connector_inflight",
                    "Messages sent, not yet acknowledged",
                    ConnectorSnapshot::inflight),
            SERVICE.series(
                    "emqx_bridge_mqtt_dq_summary_buffered",
                    "Messages on disk of all bridges",
                    now -> now.bridges().stream()
                            .mapToLong(BridgeSnapshot::buffered)
                            .sum()),
            SERVICE.series(
                    "mqtt_dq_volume_free_bytes",
                    "Free bytes of the volume that holds the messages, or of the fullest if there are several",
                    Series::freeBytes),
            DROP_REASON.series(
                    "mqtt_dq_bridge_drop_reason_total",
                    "Messages dropped or dead-lettered, by reason",
                    Entry::getValue),
            BRIDGE.series(
                    "mqtt_dq_bridge_local_connected",
                    "1 while the bridge is subscribed at its source",
                    bridge -> flag(bridge.enabled() && bridge.localConnected())),
            BRIDGE.series("mqtt_dq_bridge_paused", "1 while the bridge is paused", bridge -> flag(bridge.paused())),
            BRIDGE.series(
                    "mqtt_dq_bridge_source_is_remote",
                    "1 if the bridge subscribes at a remote",
                    bridge -> flag(bridge.hasRemoteSource())),
            BRIDGE.series(
                    "mqtt_dq_bridge_oldest_age_seconds",
                    "Age of the bridge's oldest message",
                    bridge -> bridge.oldestAgeMs() / 1000.0),
            BRIDGE.series(
                    "mqtt_dq_bridge_drained_in_seconds",
                    "Estimated time until the backlog is delivered, while it shrinks",
                    bridge -> secondsUntil(bridge.outlook().drainedAt())),
            BRIDGE.series(
                    "mqtt_dq_bridge_full_in_seconds",
                    "Estimated time until a partition or the volume is full, while the backlog grows",
                    bridge -> secondsUntil(bridge.outlook().fullAt())),
            BRIDGE.series(
                    "mqtt_dq_bridge_dead_letters",
                    "Dead letters stored on disk",
                    bridge -> bridge.losses().deadLetters()),
            BRIDGE.series(
                    "mqtt_dq_bridge_dead_letters_evicted_total",
                    "Dead letters that were dropped at queue.dead_letter_bytes",
                    bridge -> bridge.losses().evictedDeadLetters()),
            BRIDGE.series(
                    "mqtt_dq_bridge_sessions_lost_total",
                    "Reconnects at which the source broker no longer had the session",
                    bridge -> bridge.sourceReport().sessionsLost()),
            BRIDGE.series(
                    "mqtt_dq_bridge_deadline_gap_seconds_total",
                    "Time in which a bridge with a deadline may have missed messages, because it discarded its session",
                    bridge -> bridge.sourceReport().deadlineGapMs() / 1000.0),
            BRIDGE.series(
                    "mqtt_dq_bridge_source_dropped_total",
                    "Messages that the source broker reported as dropped, over all its clients",
                    bridge -> bridge.sourceReport().sourceDropped()),
            BRIDGE.series(
                    "mqtt_dq_bridge_echoes_total",
                    "Messages that were skipped because this site had forwarded them",
                    bridge -> bridge.sourceReport().echoes()),
            BRIDGE.series(
                    "mqtt_dq_bridge_arrival_field_skipped_total",
                    "Non-empty payloads that were delivered unchanged, because they cannot take arrival_field",
                    bridge -> bridge.counts().arrivalFieldSkipped()),
            BRIDGE.series(
                    "mqtt_dq_bridge_no_subscribers_total",
                    "Published messages that the remote accepted without a matching subscriber (MQTT 5)",
                    bridge -> bridge.counts().noSubscribers()),
            CLAIM.its(CompletenessReport::completeFrom)
                    .series(
                            "mqtt_dq_bridge_complete_from_timestamp_seconds",
                            "Start of the period in which the destination has confirmed every stored message",
                            Instant::getEpochSecond),
            CLAIM.its(CompletenessReport::completeUntil)
                    .series(
                            "mqtt_dq_bridge_complete_until_timestamp_seconds",
                            "End of the period in which the destination has confirmed every stored message",
                            Instant::getEpochSecond),
            CLAIM_REASON.series(
                    "mqtt_dq_bridge_complete_reason",
                    "1 for the reason why that period does not begin earlier",
                    any -> 1),
            DOUBT.series(
                    "mqtt_dq_bridge_doubt_timestamp_seconds",
                    "Last time of an event that may have cost messages before they were stored, or after they were confirmed",
                    doubt -> doubt.getValue().getEpochSecond()),
            BRIDGE.series(
                    "mqtt_dq_bridge_sent_first_total",
                    "Messages that live_first has sent ahead of a backlog",
                    bridge -> bridge.counts().sentFirst()),
            BRIDGE.series(
                    "mqtt_dq_bridge_rtt_seconds",
                    "Smoothed round-trip time of a publish, including queueing",
                    bridge -> bridge.link().rttMs() / 1000.0),
            BRIDGE.series(
                    "mqtt_dq_bridge_window_messages",
                    "Messages that may be in flight",
                    bridge -> bridge.link().window()),
            BRIDGE.series(
                    "mqtt_dq_bridge_sent_bytes_total",
                    "MQTT bytes handed to the bridge's connections, whether or not they were transferred",
                    bridge -> bridge.link().bytesSent()),
            LINK.series(
                    "mqtt_dq_link_month_bytes",
                    "Bytes that the link to the remote has carried in this UTC month, in both directions",
                    Entry::getValue),
            BATCHES.series(
                    "mqtt_dq_bridge_batches_sent_total", "Batches published, including resends", BatchStats::sent),
            BATCHES.series("mqtt_dq_bridge_batches_received_total", "Valid batches received", BatchStats::received),
            BATCHES.series("mqtt_dq_bridge_batch_messages_total", "Messages in the batches", BatchStats::messages),
            BATCHES.series(
                    "mqtt_dq_bridge_batch_before_bytes_total",
                    "Bytes that the batched messages would take as separate packets",
                    BatchStats::bytesBefore),
            BATCHES.series("mqtt_dq_bridge_batch_after_bytes_total", "Bytes of the batches", BatchStats::bytesAfter),
            BATCHES.series(
                    "mqtt_dq_bridge_batch_duplicates_total",
                    "Unpacked messages that were already stored",
                    BatchStats::duplicates),
            BATCHES.series(
                    "mqtt_dq_bridge_batch_gaps_total",
                    "Received batches whose predecessor was missing",
                    BatchStats::gaps),
            BATCHES.series(
                    "mqtt_dq_bridge_batch_discarded_total",
                    "Unpacked messages that were left to the sender to resend",
                    BatchStats::discarded),
            BATCHES.series(
                    "mqtt_dq_bridge_batch_conflicts_total",
                    "Signs that more than one receiver confirms a stream",
                    BatchStats::conflicts),
            BOTTLENECK.series(
                    "mqtt_dq_bridge_bottleneck",
                    "1 for the limit on the drain rate, 0 for the others",
                    Entry::getValue),
            BUFFER.series("mqtt_dq_buffer_disk_bytes", "Bytes of the partition's files", BufferSnapshot::diskBytes),
            BUFFER.series(
                    "mqtt_dq_buffer_limit_bytes", "queue.max_total_bytes of the partition", BufferSnapshot::limitBytes),
            BUFFER.series(
                    "mqtt_dq_buffer_oldest_age_seconds",
                    "Age of the partition's oldest message",
                    buffer -> buffer.oldestAgeMs() / 1000.0),
            CONNECTOR.series(
                    "mqtt_dq_connector_connected",
                    "1 while the connector is connected to the remote",
                    connector -> flag(connector.connected())),
            CONNECTOR.series(
                    "mqtt_dq_connector_reconnects_total", "Reconnects to the remote", ConnectorSnapshot::reconnects),
            SERVICE.series(
                    "mqtt_dq_config_generation",
                    "Generation of the active configuration",
                    now -> now.configuration().generation()),
            SERVICE.series(
                    "mqtt_dq_config_rejected",
                    "1 while the latest configuration is rejected",
                    now -> flag(now.configuration().isRejected())),
            SERVICE.series(
                    "mqtt_dq_config_last_reload_timestamp_seconds",
                    "Unix time of the last reload attempt",
                    now -> now.configuration().lastReload().at().getEpochSecond()),
            QUEUE.series(
                    "mqtt_dq_queue_messages", "Messages in the queue, including those in flight", QueueStats::messages),
            QUEUE.series("mqtt_dq_queue_bytes", "Size of the queued messages in bytes", QueueStats::bytes),
            QUEUE.series("mqtt_dq_queue_bytes_on_disk", "Bytes of the queue's files", QueueStats::bytesOnDisk),
            QUEUE_SETTINGS.series(
                    "mqtt_dq_queue_limit_messages",
                    "limits.max_message_count of the queue, if set",
                    queue -> limit(queue.maxMessages())),
            QUEUE_SETTINGS.series(
                    "mqtt_dq_queue_limit_bytes",
                    "limits.max_message_bytes of the queue, if set",
                    queue -> limit(queue.maxMessageBytes())),
            QUEUE.series(
                    "mqtt_dq_queue_oldest_age_seconds",
                    "Age of the oldest message",
                    queue -> queue.oldestAgeMs() / 1000.0),
            QUEUE.series("mqtt_dq_queue_subscribers", "Subscriptions attached to the queue", QueueStats::subscribers),
            QUEUE.series(
                    "mqtt_dq_queue_silent",
                    "Subscriptions that receive nothing because their filter differs from the queue's",
                    QueueStats::silent),
            QUEUE.series("mqtt_dq_queue_inflight", "Messages sent, not yet acknowledged", QueueStats::inflight),
            QUEUE.series("mqtt_dq_queue_enqueued_total", "Messages accepted into the queue", QueueStats::enqueued),
            QUEUE.series(
                    "mqtt_dq_queue_delivered_total",
                    "Deliveries to consumers, including redeliveries",
                    QueueStats::delivered),
            QUEUE.series("mqtt_dq_queue_acked_total", "Messages consumed", QueueStats::acked),
            QUEUE.series("mqtt_dq_queue_rejected_total", "Deliveries rejected by consumers", QueueStats::rejected),
            QUEUE.series(
                    "mqtt_dq_queue_replaced_total",
                    "Messages replaced by a newer one with the same key",
                    QueueStats::replaced),
            QUEUE.series("mqtt_dq_queue_expired_total", "Messages that expired", QueueStats::expired),
            QUEUE.series(
                    "mqtt_dq_queue_too_old_total",
                    "Expired messages that data_retention_period removed",
                    QueueStats::tooOld),
            QUEUE.series("mqtt_dq_queue_deleted_total", "Messages that an operator deleted", QueueStats::deleted),
            QUEUE.series(
                    "mqtt_dq_queue_exported_total",
                    "Messages that an operator removed after exporting them",
                    QueueStats::exported),
            QUEUE.series(
                    "mqtt_dq_queue_resent_total",
                    "Dead letters of other queues that an operator sent back",
                    QueueStats::resent),
            QUEUE.series(
                    "mqtt_dq_queue_skipped_outcomes_total",
                    "Messages that left without a record in the outcome_queue",
                    QueueStats::skippedOutcomes),
            QUEUE.series(
                    "mqtt_dq_queue_dropped_total",
                    "Messages dropped: over a limit, rejected too often, corrupt, or without a key",
                    QueueStats::dropped),
            QUEUE.series("mqtt_dq_queue_dead_letters", "Dead letters kept with the queue", QueueStats::deadLetters),
            QUEUE.series(
                    "mqtt_dq_queue_stalled",
                    "1 while a consumer hangs or a message keeps failing",
                    queue -> flag(queue.hasStall())),
            QUEUE_VIEW.series(
                    "mqtt_dq_queue_group_levels",
                    "The setting group_levels; 0 without groups",
                    queue -> queue.definition().settings().groupLevels()),
            QUEUE_SETTINGS.series(
                    "mqtt_dq_queue_for_workers",
                    "1 if the queue has consumers = workers",
                    queue -> flag(queue.consumers() == MessageQueueSettings.ConsumerType.WORKERS)),
            QUEUE_SETTINGS.series(
                    "mqtt_dq_queue_for_outcomes",
                    "1 if the queue has no source and the filter #, as an outcome queue does",
                    queue -> flag(queue.holdsOutcomes())),
            QUEUE_SETTINGS.series(
                    "mqtt_dq_queue_source_is_remote",
                    "1 if the queue subscribes at a remote",
                    queue -> flag(queue.hasRemoteSource())),
            QUEUE.series(
                    "mqtt_dq_queue_local_connected",
                    "1 while the queue is connected to its source",
                    queue -> flag(queue.localConnected())),
            QUEUE.series(
                    "mqtt_dq_queue_group_problem",
                    "1 while a device keeps failing a command, two clients contest a group, or a client is refused",
                    queue -> flag(has(queue, QueueFinding.Kind.GROUP_FAILING)
                            || has(queue, QueueFinding.Kind.GROUP_CONTESTED)
                            || has(queue, QueueFinding.Kind.CLIENT_REFUSED))),
            QUEUE.series(
                    "mqtt_dq_queue_outcome_problem",
                    "1 while outcome records are skipped, or cannot reach the outcome_queue",
                    queue -> flag(has(queue, QueueFinding.Kind.OUTCOMES))),
            QUEUE.series(
                    "mqtt_dq_queue_paused",
                    "1 while the queue is paused",
                    queue -> flag(has(queue, QueueFinding.Kind.PAUSED))),
            QUEUE.series(
                    "mqtt_dq_queue_degraded",
                    "1 while the status lists a problem of the queue: a critical finding or a warning",
                    queue -> flag(queue.problem() != null)),
            QUEUE.series(
                    "mqtt_dq_queue_problem",
                    "1 while the queue has a critical finding",
                    queue -> flag(queue.hasCriticalProblem())));

    /** Whether the value is monotonic for the life of the process. */
    public boolean isCounter() {
        return name.endsWith("_total");
    }

    /** The lines of all series with this name prefix, in table order. */
    public static Map<Line, Double> lines(Now now, String prefix) {
        Map<Line, Double> lines = new LinkedHashMap<>();
        ALL.stream().filter(series -> series.name.startsWith(prefix)).forEach(series -> series.addTo(lines, now));
        return lines;
    }

    private void addTo(Map<Line, Double> lines, Now now) {
        each.all.apply(now).forEach(found -> {
            double number = value.applyAsDouble(found.it);
            if (!Double.isNaN(number)) {
                lines.put(new Line(this, found.tags), number);
            }
        });
    }

    private static Entry<String, Long> count(String reason, Map<String, Long> counts) {
        return Map.entry(reason, counts.getOrDefault(reason, 0L));
    }

    /**
     * The least free space of all volumes, since bridges may use other volumes than the data directory. A value of 0
     * means unknown.
     */
    private static double freeBytes(Now now) {
        if (now.configuration().configuration().engine().isKafka()) {
            // With Kafka, the local volume holds no messages, so the line is omitted.
            return Double.NaN;
        }
        long own = now.configuration().configuration().dataDir().toFile().getUsableSpace();
        return LongStream.concat(
                        LongStream.of(own),
                        now.bridges().stream()
                                .mapToLong(bridge -> bridge.outlook().freeBytes()))
                .filter(free -> free > 0)
                .min()
                .orElse(0);
    }

    private static double secondsUntil(@Nullable Instant time) {
        return time == null
                ? Double.NaN
                : Math.max(0, Duration.between(Instant.now(), time).toSeconds());
    }

    private static boolean has(QueueStats queue, QueueFinding.Kind kind) {
        return queue.findings().stream().anyMatch(finding -> finding.has(kind));
    }

    private static List<Entry<String, Long>> linkBytes(Now now) {
        Map<String, Long> byRemote = new TreeMap<>();
        now.bridges().forEach(bridge -> byRemote.putAll(bridge.link().linkBytes()));
        return List.copyOf(byRemote.entrySet());
    }

    private static double flag(boolean set) {
        return set ? 1 : 0;
    }

    private static double limit(long limit) {
        return limit == Long.MAX_VALUE ? Double.NaN : limit;
    }

    /** The identity of one line in the Prometheus text format. */
    public record Line(Series<?> series, Tags tags) {}

    private record Found<T>(T it, Tags tags) {}

    /**
     * Selects all objects of one kind from a snapshot, such as all bridges. A series has one line for each of them.
     *
     * @param labels the names of the tags that distinguish them
     */
    public record Each<T>(List<String> labels, Function<Now, Stream<Found<T>>> all) {

        private <U> Each<U> each(String label, Function<T, List<U>> parts, Function<U, String> name) {
            return new Each<>(
                    Stream.concat(labels.stream(), Stream.of(label)).toList(),
                    now -> all.apply(now)
                            .flatMap(found -> parts.apply(found.it).stream()
                                    .map(part -> new Found<>(part, found.tags.and(label, name.apply(part))))));
        }

        /** Selects a part of each object; an object that lacks it gets no line. */
        private <U> Each<U> its(Function<T, @Nullable U> part) {
            return new Each<>(
                    labels,
                    now -> all.apply(now)
                            .flatMap(found -> Stream.ofNullable(part.apply(found.it))
                                    .map(present -> new Found<>(present, found.tags))));
        }

        private Series<T> series(String name, String help, ToDoubleFunction<T> value) {
            return new Series<>(this, name, help, value);
        }
    }
}

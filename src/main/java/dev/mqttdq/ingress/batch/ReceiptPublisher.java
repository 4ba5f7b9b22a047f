package dev.mqttdq.ingress.batch;

import dev.mqttdq.batch.BatchHeader;
import dev.mqttdq.batch.Receipt;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.ClientIdHash;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.ConnectionLog;
import dev.mqttdq.mqtt.client.RenewedFiles;
import dev.mqttdq.mqtt.client.SupervisedConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Publishes receipts at the source, which tell the sender of batches what is stored here. The connection opens with the
 * first receipt. Receipts are cumulative, so only the latest of each stream waits, and a lost one costs the sender at
 * most a resend. Belongs to the ingress loop.
 */
final class ReceiptPublisher implements ConnectionListener<PublishingConnection> {

    private static final int MAX_INFLIGHT = 100;

    /** A pending entry takes about as much memory as this many characters of a topic. */
    private static final int CHARS_PER_ENTRY = 100;

    private final SupervisedConnection supervisor;
    private final SerialLoop loop;
    private final SourceMonitor monitor;
    private final String receiver;

    /** The waiting entries by batch topic, then by stream and kind. */
    private final Map<String, Map<String, Receipt.StreamReport>> pending = new LinkedHashMap<>();

    private int pendingEntries;
    private @Nullable PublishingConnection connection;
    private int inflight;
    private boolean stopped;

    ReceiptPublisher(LocalSubscription subscription, ClientRuntime runtime, SourceMonitor monitor) {
        this.monitor = monitor;
        loop = runtime.loop();
        receiver = BatchHeader.newStreamId(runtime.network().random());
        BrokerSettings source = subscription.source();
        String clientId = source.clientidPrefix() + "receipts-" + ClientIdHash.of(subscription.clientId());
        supervisor = SupervisedConnection.publishing(
                        new ConnectionLog(subscription.bridge(), loop::nanoTime),
                        loop,
                        runtime.network().nextIoThread(),
                        () -> ConnectionSettings.ofPublisher(source, source.protoVer(), clientId, source.keepalive())
                                .negotiatingVersion(),
                        new BackOff(runtime.network().random()),
                        this)
                .carrying(() -> inflight > 0 || !pending.isEmpty())
                .guardedBy(runtime.lease());
        RenewedFiles.watch(source, runtime, supervisor::reconnect);
    }

    void add(String batchTopic, Receipt.StreamReport entry) {
        if (pendingEntries < 2 * StreamPositions.MAX_STREAMS) {
            if (!pending.containsKey(batchTopic)) {
                pendingEntries += batchTopic.length() / CHARS_PER_ENTRY;
            }
            Map<String, Receipt.StreamReport> ofTopic =
                    pending.computeIfAbsent(batchTopic, any -> new LinkedHashMap<>());
            // Keep only one refusal for each topic. Each has the text of its cause, so many would make the receipt too
            // large.
            String gap = entry.gap() == null ? "" : " gap";
            String kind = entry.refused() != null ? " refused" : entry.id() + gap;
            if (ofTopic.put(kind, entry) == null) {
                pendingEntries++;
            }
        }
    }

    void flush() {
        if (pending.isEmpty() || stopped) {
            return;
        }
        supervisor.start();
        PublishingConnection open = connection;
        while (open != null && inflight < MAX_INFLIGHT && !pending.isEmpty()) {
            String batchTopic = pending.keySet().iterator().next();
            List<Receipt.StreamReport> entries = List.copyOf(
                    Objects.requireNonNull(pending.remove(batchTopic)).values());
            pendingEntries -= entries.size() + batchTopic.length() / CHARS_PER_ENTRY;
            for (int from = 0; from < entries.size(); from += Receipt.MAX_ENTRIES) {
                publish(
                        open,
                        Receipt.topic(batchTopic),
                        new Receipt(
                                Receipt.VERSION,
                                receiver,
                                entries.subList(from, Math.min(entries.size(), from + Receipt.MAX_ENTRIES))));
            }
        }
    }

    private void publish(PublishingConnection open, String topic, Receipt receipt) {
        if (OutboundPublish.utf8Length(topic) > TopicFilter.MAX_BYTES) {
            monitor.receiptFailed("the topic for the receipts of " + Printable.of(topic) + " is too long");
            return;
        }
        inflight++;
        open.publish(
                new OutboundPublish(topic, receipt.encode(), Qos.AT_LEAST_ONCE, false, MessageProperties.NONE),
                rejection -> loop.execute(() -> {
                    if (open.equals(connection)) {
                        inflight--;
                        supervisor.progressed();
                        if (rejection != null) {
                            monitor.receiptFailed(
                                    "a receipt for " + Printable.of(topic) + " was " + rejection.getMessage());
                        }
                        flush();
                    }
                }));
    }

    @Override
    public void connected(PublishingConnection accepted, Connack connack) {
        connection = accepted;
        inflight = 0;
        flush();
    }

    @Override
    public void disconnected(RemoteException reason) {
        connection = null;
        inflight = 0;
    }

    void stop() {
        stopped = true;
        connection = null;
        supervisor.stop();
    }
}

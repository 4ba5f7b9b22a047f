package dev.mqttdq.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.batch.BatchCodec;
import dev.mqttdq.batch.InvalidBatchException;
import dev.mqttdq.bridge.status.CompletenessReport;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.Origin;
import dev.mqttdq.store.StorageException;
import io.netty.handler.codec.mqtt.MqttProperties;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * A site that sends receipts, and an auditor who knows which of them the destination has. The auditor goes by the time
 * at which the source broker accepted a receipt, which asks more than the claim promises.
 */
final class ProofSite implements AutoCloseable {

    static final String DENIED = "receipts/denied";
    static final String BATCHES = "batches";

    final ScriptedSite site;

    /** The error of the site's system clock. */
    Duration clockError = Duration.ZERO;

    String name = "up";
    boolean denies = true;
    boolean hasSubscriber = true;

    /** The true time of each message that the destination does not have, by its payload. */
    private final Map<String, Instant> unconfirmed = new HashMap<>();

    private int messages;

    ProofSite(Path directory) {
        site = new ScriptedSite(directory);
        site.systemClock = () -> now().plus(clockError);
        site.cloud.model.policies.add(0, new BrokerPolicy() {
            @Override
            public Verdict onPublish(ModelConnection connection, Publication message, int id, boolean duplicate) {
                if (denies && message.topic().equals(DENIED)) {
                    return Verdict.reject(0x87);
                }
                return hasSubscriber ? Verdict.ACCEPT : Verdict.NO_SUBSCRIBERS;
            }

            @Override
            public void routed(Publication message) {
                confirm(message);
            }
        });
    }

    private void confirm(Publication message) {
        if (message.topic().startsWith("receipts/")) {
            unconfirmed.remove(message.text());
        } else if (message.topic().equals(BATCHES)) {
            try {
                BatchCodec.decode(message.payload(), "", 0, BatchCodec.MIN_UNPACKED_BYTES)
                        .messages()
                        .forEach(inner -> unconfirmed.remove(new String(inner.payload(), UTF_8)));
            } catch (InvalidBatchException e) {
                throw new AssertionError(e);
            }
        }
    }

    Instant now() {
        return site.scheduler.clock().instant();
    }

    static String bridge(String name, String settings) {
        return "bridges.%s { remote = cloud, filter_topic = \"receipts/#\", %s }\n".formatted(name, settings);
    }

    Instant publish() {
        return publish("receipts/till", 0, 0);
    }

    /** @param expirySeconds 0 for none */
    Instant publish(String topic, int padding, int expirySeconds) {
        MqttProperties properties = new MqttProperties();
        if (expirySeconds > 0) {
            properties.add(
                    new MqttProperties.IntegerProperty(MqttProperties.PUBLICATION_EXPIRY_INTERVAL, expirySeconds));
        }
        String payload = ++messages + " ".repeat(padding);
        unconfirmed.put(payload, now());
        site.local.model.route(new Publication(topic, payload.getBytes(UTF_8), 1, false, properties, null), null);
        return now();
    }

    static Publication forwardedTwice() {
        MqttProperties properties = new MqttProperties();
        properties.add(new MqttProperties.UserProperty("mqtt-dq-hops", "2"));
        return new Publication("receipts/looping", new byte[0], 1, false, properties, null);
    }

    /** Imports or resends a message that keeps an arrival time of its own. It counts from when it is stored. */
    void insert(String topic, Duration age, boolean resent) {
        String payload = Integer.toString(++messages);
        ApplicationMessage message = new ApplicationMessage(
                topic,
                payload.getBytes(UTF_8),
                Qos.AT_LEAST_ONCE,
                false,
                site.messageClock().millis() - age.toMillis(),
                MessageProperties.NONE);
        AppendListener listener = new AppendListener() {
            @Override
            public void stored() {
                unconfirmed.put(payload, now());
            }

            @Override
            public void failed(StorageException reason) {
                site.trace.add("the message is not inserted: " + reason.getMessage());
            }
        };
        if (resent) {
            site.contents(name).partitionOf(topic).append(message, Origin.Resent.KEY, listener);
        } else {
            site.contents(name).appendImported(message, listener);
        }
    }

    CompletenessReport claim() {
        return site.bridge(name).completeness();
    }

    /** Refutes the claim if it is false. Its times are those of the site's clock, so that must be right. */
    private void audit(CompletenessReport claim) {
        if (claim.completeFrom() != null && clockError.isZero()) {
            assertThat(unconfirmed.entrySet())
                    .as("unconfirmed at %s within %s", now(), claim)
                    .noneMatch(message -> covers(claim, message.getValue()));
        }
    }

    static boolean covers(CompletenessReport claim, Instant time) {
        return claim.completeFrom() != null
                && !time.isBefore(claim.completeFrom())
                && time.isBefore(claim.completeUntil());
    }

    /** Runs, and audits the claim every second. */
    void run(Duration duration) {
        run(duration, Duration.ofSeconds(1), any -> {});
    }

    void run(Duration duration, Duration interval, Consumer<CompletenessReport> reports) {
        for (long left = duration.toMillis(); left > 0; left -= interval.toMillis()) {
            site.run(Duration.ofMillis(Math.min(left, interval.toMillis())));
            CompletenessReport claim = claim();
            audit(claim);
            reports.accept(claim);
        }
    }

    int unconfirmed() {
        return unconfirmed.size();
    }

    @Override
    public void close() {
        site.close();
    }
}

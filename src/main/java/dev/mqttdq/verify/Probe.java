package dev.mqttdq.verify;

import dev.mqttdq.config.Route;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.loop.Polling;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.transport.TlsClients;
import dev.mqttdq.response.Verification;
import dev.mqttdq.response.Verification.Outcome;
import dev.mqttdq.verify.ProbeConnection.Target;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * One verification: subscribes at the destination, publishes numbered messages at the source, and compares. Used once.
 */
final class Probe {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /** How long acknowledged messages may take to arrive before the probe looks for a cause. */
    private static final Duration ARRIVAL_GRACE = Duration.ofSeconds(2);

    private final BridgeSettings bridge;
    private final BrokerSettings source;
    private final BrokerSettings remote;
    private final Route route;
    private final Verifier.Request request;
    private final BridgeProgress progress;
    private final Flows flows;
    private final TlsClients tls;
    private final Deadline deadline;
    private final Tally tally;
    private final String destination;
    private final ProbeFraming atSource;
    private final ProbeFraming atDestination;
    private final String sourceTopic;
    private final byte[] control;
    private volatile boolean controlArrived;
    private int sent;

    Probe(
            BridgeSettings bridge,
            BrokerSettings source,
            BrokerSettings remote,
            Route route,
            Verifier.Request request,
            BridgeProgress progress,
            Flows flows,
            TlsClients tls,
            Deadline deadline) {
        this.bridge = bridge;
        this.source = source;
        this.remote = remote;
        this.route = route;
        this.request = request;
        this.progress = progress;
        this.flows = flows;
        this.tls = tls;
        this.deadline = deadline;
        tally = new Tally(deadline.nanoTime());
        destination = bridge.remote().displayName();
        sourceTopic = bridge.unbatch() ? Objects.requireNonNull(route.batchTopic()) : request.topic();
        atSource = bridge.unbatch()
                ? new ProbeFraming.Batched(request.topic().substring(sourceTopic.length() + 1))
                : ProbeFraming.PLAIN;
        atDestination = bridge.batch().isEnabled()
                ? new ProbeFraming.Batched(bridge.remoteTopic(request.topic()))
                : ProbeFraming.PLAIN;
        control = atDestination.control(progress.lastPayload() + " control");
    }

    Verification run() {
        if (!request.observe()) {
            return runUnobserved("observation is disabled");
        }
        Target target = new Target(
                remote,
                bridge.protoVer(),
                bridge.clientidPrefix(),
                Objects.requireNonNullElse(bridge.batch().topic(), bridge.remoteTopic(request.topic())),
                tls);
        Deadline setup = deadline.half();
        try (ProbeConnection observer = ProbeConnection.open(target, flows, setup)) {
            observer.subscribe(this::arrived, setup);
            return publish().orElseGet(() -> observe(observer));
        } catch (IOException e) {
            return runUnobserved(String.valueOf(e.getMessage()));
        }
    }

    private void arrived(byte[] payload) {
        if (Arrays.equals(payload, control)) {
            controlArrived = true;
        }
        atDestination.unwrap(payload).forEach(tally::arrived);
    }

    private Verification runUnobserved(String why) {
        return publish()
                .orElseGet(() -> waitFor(() -> progress.isAcknowledged(sent), deadline)
                        ? unverified(why)
                        : failed(progress.obstacle(bridge)));
    }

    /** Publishes the test messages at the source. Returns a failed result if that fails, and otherwise nothing. */
    private Optional<Verification> publish() {

        // These settings drop all but the last of a topic's messages on purpose, so send only one.
        boolean thinned = bridge.queue().keep() == StorageSettings.Keep.LATEST
                || !bridge.topicInterval().isZero();
        int count = thinned ? 1 : request.count();
        Target target = new Target(source, ProtocolVersion.V4, source.clientidPrefix(), sourceTopic, tls);
        try (ProbeConnection publisher = ProbeConnection.open(target, flows, deadline)) {
            for (; sent < count; sent++) {
                String payload = progress.lastPayload() + (sent == count - 1 ? "" : " " + (sent + 1) + "/" + count);
                tally.publishing(payload);
                Optional<String> refusal = publisher.publish(atSource.wrap(payload), deadline);
                if (refusal.isPresent()) {
                    throw new IOException(refusal.get() + ". Allow the service's account to publish to this topic");
                }
            }
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(
                    failed("The probe cannot publish at " + bridge.source().displayName() + ": " + e.getMessage()));
        }
    }

    private Verification observe(ProbeConnection observer) {
        // If the bridge uses batch receipts, seeing the messages at the broker is not enough. They count as delivered
        // only once the receiving instance has confirmed them.
        if (!waitFor(() -> (isComplete() && !bridge.batch().receipts()) || progress.isAcknowledged(sent), deadline)) {
            return failed(progress.obstacle(bridge));
        }
        return waitFor(this::isComplete, grace()) ? verified() : diagnose(observer);
    }

    /**
     * Finds out why messages that the destination has acknowledged did not reach the probe. The probe publishes a
     * control message there directly, which shows whether the broker denies writing or reading the topic.
     */
    private Verification diagnose(ProbeConnection observer) {
        if (bridge.batch().receipts()) {
            return confirmedByReceipt();
        }
        Optional<String> refusal;
        try {
            refusal = observer.publish(control, deadline.hasPassed() ? grace() : deadline);
        } catch (IOException e) {
            return unverified("the connection failed: " + e.getMessage());
        }
        if (waitFor(this::isComplete, refusal.isPresent() ? grace() : deadline)) {
            return verified();
        }
        if (controlArrived || tally.delivered() > 0) {
            return failed("Messages that " + destination
                    + " acknowledged did not arrive. Check its ACL for the bridge's client IDs, and its log");
        }
        boolean bridgeSeesRefusals = bridge.protoVer() == ProtocolVersion.V5
                && usesAcknowledgements()
                && (!bridge.allowsVersionFallback() || observer.reportsRefusals());
        if (bridgeSeesRefusals || (refusal.isEmpty() && observer.reportsRefusals())) {
            return unverified("it sends nothing to the subscriber. Allow the account to read the topic");
        }
        return failed(refusal.map(why ->
                        "The ACL of %s denies publishing to '%s': %s. The bridge's messages are discarded silently. Allow the topic, and use proto_ver = v5 with QoS 1"
                                .formatted(destination, destinationTopic(), why))
                .orElse(
                        "No message arrived: the ACL of %s denies publishing or reading '%s'. MQTT 3.1.1 does not report which"
                                .formatted(destination, destinationTopic())));
    }

    private String destinationTopic() {
        return bridge.batch().isEnabled() ? Objects.requireNonNull(route.batchTopic()) : route.remoteTopic();
    }

    private boolean usesAcknowledgements() {
        return bridge.batch().isEnabled()
                || bridge.remoteQos()
                                .apply(Qos.AT_LEAST_ONCE.atMost(bridge.source().subscribeQos()))
                        != Qos.AT_MOST_ONCE;
    }

    private boolean isComplete() {
        return tally.delivered() == sent;
    }

    private Deadline grace() {
        return Deadline.after(ARRIVAL_GRACE, deadline.nanoTime());
    }

    /**
     * Polls until the condition holds or the deadline passes. It always pauses once first, which also gives duplicates
     * time to arrive.
     */
    private static boolean waitFor(BooleanSupplier condition, Deadline until) {
        do {
            Polling.pause(POLL_INTERVAL);
            if (condition.getAsBoolean()) {
                return true;
            }
        } while (!until.hasPassed() && !Thread.currentThread().isInterrupted());
        return false;
    }

    private Verification verified() {
        return tally.result(route, request.topic(), sent, Outcome.VERIFIED, null);
    }

    /** A receipt proves that the receiver has stored the messages, even if the probe cannot read the batch topic. */
    private Verification confirmedByReceipt() {
        return new Verification(
                bridge.name(),
                request.topic(),
                route.remoteTopic(),
                Outcome.VERIFIED,
                null,
                sent,
                sent,
                0,
                0,
                null,
                null,
                null);
    }

    private Verification unverified(String why) {
        if (bridge.batch().receipts()) {
            return confirmedByReceipt();
        }
        String reason = "The probe cannot observe " + destination + ": " + why
                + (usesAcknowledgements() ? "" : ". The bridge uses QoS 0, so the messages were only sent");
        return tally.result(route, request.topic(), sent, Outcome.ACKNOWLEDGED_NOT_VERIFIED, reason);
    }

    private Verification failed(String reason) {
        return tally.result(route, request.topic(), sent, Outcome.FAILED, reason);
    }
}

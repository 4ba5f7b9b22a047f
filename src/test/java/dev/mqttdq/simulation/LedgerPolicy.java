package dev.mqttdq.simulation;

import dev.mqttdq.batch.Receipt;
import dev.mqttdq.simulation.ModelBroker.Outgoing;
import dev.mqttdq.simulation.ModelBroker.Publication;
import dev.mqttdq.simulation.ModelBroker.Session;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Reports a broker's traffic to the {@link Ledger}, and refuses poison messages and oversized batches. */
final class LedgerPolicy implements BrokerPolicy {
    private static final int PACKET_TOO_LARGE = 0x95;

    private static final Duration SUBSCRIBER_DELAY = Duration.ofSeconds(2);

    final BatchRelay batches;
    private final Scheduler scheduler;
    private final Ledger ledger;

    /** The messages whose rejection a one-way link has swallowed. */
    private final Map<ModelConnection, List<Message>> lostRejections = new HashMap<>();

    private final Map<ModelConnection, Long> connectedAt = new HashMap<>();

    private final int rateLimit;
    private final Map<ModelConnection, Deque<Long>> publishTimes = new HashMap<>();

    private LedgerPolicy(BatchRelay batches, Scheduler scheduler, Ledger ledger, int rateLimit) {
        this.batches = batches;
        this.scheduler = scheduler;
        this.ledger = ledger;
        this.rateLimit = rateLimit;
    }

    /**
     * A broker with this policy, {@link Restrictions} and mosquitto's limits.
     *
     * @param rateLimit the messages per second and connection that the service must not exceed; 0 for no limit
     */
    static ModelBroker broker(
            String name, Scheduler scheduler, Ledger ledger, Trace trace, int rateLimit, Random random) {
        ModelBroker broker = new ModelBroker(name, trace::add, new Restrictions(scheduler), new MosquittoPolicy());
        BatchRelay batches = new BatchRelay(broker, scheduler, ledger, random);
        broker.policies.add(0, new LedgerPolicy(batches, scheduler, ledger, rateLimit));
        return broker;
    }

    private static boolean isMarker(String topic) {
        return topic.startsWith("$");
    }

    /** Or a receipt. */
    private static boolean isBatch(String topic) {
        return topic.startsWith(Scenario.BATCH_TOPIC);
    }

    private Message read(Publication message) {
        return isBatch(message.topic())
                ? batches.read(message.topic(), message.qos(), message.payload())
                : ledger.of(message.payload());
    }

    @Override
    public void written(byte[] packet) {
        String topic = WireTap.topic(packet);
        if (!isMarker(topic) && !isBatch(topic) && Message.endsWithId(packet)) {
            ledger.sent(ledger.find(packet, packet.length));
        }
    }

    @Override
    public Verdict onConnect(ModelConnection connection) {
        connectedAt.put(connection, scheduler.nanoTime());
        return Verdict.ACCEPT;
    }

    private boolean lacksSubscriber(ModelConnection connection, Publication publication) {
        boolean reported = connection.v5 && publication.qos() == 1 && !publication.retain();
        if (!reported || !ledger.mayLackSubscriber(read(publication))) {
            return false;
        }
        return scheduler.nanoTime() - connectedAt.get(connection) < SUBSCRIBER_DELAY.toNanos()
                || read(publication).topic.equals(ledger.abandonedTopic);
    }

    @Override
    public Verdict onPublish(ModelConnection connection, Publication message, int packetId, boolean duplicate) {
        if (!isBatch(message.topic())) {
            if (isMarker(message.topic())) {
                return Verdict.ACCEPT;
            }
            if (!read(message).poison) {
                return lacksSubscriber(connection, message) ? Verdict.NO_SUBSCRIBERS : Verdict.ACCEPT;
            }
            // The fault lasts for as long as the message is retried.
            ledger.faults.begins(Fault.POISON, Duration.ZERO);
            return connection.broker.choices.contains(ModelBroker.Choice.NAMES_DEFECT)
                    ? Verdict.disconnect(PACKET_TOO_LARGE)
                    : Verdict.CLOSE;
        }
        if (Receipt.isTopic(message.topic()) || message.payload().length <= batches.maxBytes) {
            return Verdict.ACCEPT;
        }
        return connection.v5 && batches.maxBytes % 2 == 1 ? Verdict.reject(PACKET_TOO_LARGE) : Verdict.CLOSE;
    }

    @Override
    public void decided(ModelConnection connection, Publication publication, Verdict verdict) {
        if (isMarker(publication.topic())) {
            return;
        }
        Message message = read(publication);
        connection.broker.trace.accept(
                connection.name + " receives PUBLISH with QoS " + publication.qos() + ": " + message);
        checkRate(connection);
        boolean rejected = verdict.action() == Verdict.Action.REJECT && verdict.code() != 0;
        List<Message> carried = message.contents == null ? List.of(message) : message.contents;
        for (Message each : carried) {
            each.hungUp |= verdict.action() == Verdict.Action.CLOSE;
            each.provenDefective |= connection.v5 && carried.size() == 1 && verdict.code() == PACKET_TOO_LARGE;
        }
        if (message.contents == null) {
            ledger.published(message);
            ledger.subscriberWaits.answered(
                    message, connection.v5 && publication.qos() == 1 && verdict.equals(Verdict.ACCEPT));
            if (rejected) {
                ledger.rejected(message);
            }
            if (verdict.equals(Verdict.NO_SUBSCRIBERS)) {
                ledger.reachedNoSubscriber(
                        message, firstOpenAt(connection), () -> isConnected(connection.broker, connection.clientId));
            }
            if (!connection.transport.reachesClient()) {
                List<Message> lost = lostRejections.computeIfAbsent(connection, any -> new ArrayList<>());
                lost.forEach(ledger::rejectionStillInTransit);
                if (rejected) {
                    lost.add(message);
                }
            }
            return;
        }
        message.contents.forEach(ledger::sent);
        message.contents.forEach(ledger::publishedInBatch);
        if (!verdict.equals(Verdict.ACCEPT)) {
            message.contents.forEach(ledger::rejected);
            ledger.batchReordered(message);
        }
    }

    /** A connector may have moved here from a shared connection that is still open, which begins no new wait. */
    private long firstOpenAt(ModelConnection connection) {
        String bridgePrefix = connection.clientId.replaceFirst("\\d+$", "");
        return connection.broker.sessions.values().stream()
                .filter(session -> session.connection != null && session.clientId.startsWith(bridgePrefix))
                .mapToLong(session -> connectedAt.get(session.connection))
                .reduce(connectedAt.get(connection), Math::min);
    }

    private static boolean isConnected(ModelBroker broker, String clientId) {
        Session session = broker.sessions.get(clientId);
        return session != null && session.connection != null;
    }

    /** Allows the service's burst of a tenth of a second. */
    private void checkRate(ModelConnection connection) {
        if (rateLimit > 0) {
            long now = scheduler.nanoTime();
            Deque<Long> times = publishTimes.computeIfAbsent(connection, any -> new ArrayDeque<>());
            times.add(now);
            times.removeIf(time -> now - time >= Duration.ofSeconds(1).toNanos());
            ledger.require(
                    times.size() <= rateLimit * 1.1 + 1,
                    "%s received %d messages in a second",
                    connection.name,
                    times.size());
        }
    }

    @Override
    public boolean routes(ModelConnection connection, Publication publication) {
        if (isMarker(publication.topic())) {
            return true;
        }
        Message message = read(publication);
        if (message.contents != null) {
            batches.accept(message);
        } else {
            ledger.delivered(message, publication.topic(), connection.number);
            if (publication.retain()) {
                ledger.retainedAtDestination(message);
            }
        }
        return false;
    }

    @Override
    public boolean queues(Session session, Outgoing outgoing) {
        Message message = outgoing.message().tracked();
        if (message != null && !outgoing.copy()) {
            message.guaranteed |= outgoing.qos() > 0;
        }
        return true;
    }

    @Override
    public void sent(ModelConnection connection, Outgoing outgoing, boolean duplicate) {
        Message message = outgoing.message().tracked();
        if (message != null) {
            connection.broker.trace.accept(
                    connection.name + " sends PUBLISH: " + message + (outgoing.copy() ? ", a retained copy" : ""));
            if (message.contents == null) {
                ledger.sentBySource(message, duplicate);
            }
        }
    }

    @Override
    public void acknowledged(Outgoing outgoing) {
        Message message = outgoing.message().tracked();
        if (message != null && !outgoing.copy() && message.contents == null) {
            ledger.acknowledgedToSource(message);
        }
    }

    @Override
    public void lost(Outgoing outgoing) {
        if (outgoing.message().tracked() != null) {
            ledger.lostAtSource(outgoing.message().tracked());
        }
    }
}

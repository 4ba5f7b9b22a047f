package dev.mqttdq.simulation;

import dev.mqttdq.queues.dispatch.CloseCause;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.OfferResult;
import dev.mqttdq.queues.dispatch.QueueTopic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The consumers of the message queue, attached where the listener attaches its clients. They respond in order. */
final class ModelConsumers {

    enum Mode {
        ACKNOWLEDGING,
        /** They reject one topic. */
        REJECTING,
        SILENT
    }

    private final Scheduler scheduler;
    private final Ledger ledger;
    private final int count;
    private final Duration processingTime;
    private final List<QueueSubscriptions.Attachment> unsubscribes = new ArrayList<>();
    private final List<Message> unanswered = new ArrayList<>();
    private @Nullable QueueSubscriptions queues;
    private Mode mode = Mode.ACKNOWLEDGING;
    private int connection;

    ModelConsumers(Scheduler scheduler, Ledger ledger, int count, Duration processingTime) {
        this.scheduler = scheduler;
        this.ledger = ledger;
        this.count = count;
        this.processingTime = processingTime;
    }

    /** @param next null when the process has ended */
    void connect(@Nullable QueueSubscriptions next) {
        queues = next;
        connection++;
        unanswered.clear();
        unsubscribes.forEach(attachment -> attachment.close(CloseCause.LOST));
        unsubscribes.clear();
        for (int i = 0; next != null && i < count; i++) {
            unsubscribes.add(next.subscribe(
                    QueueTopic.parse("$queue/" + Scenario.QUEUE).orElseThrow(),
                    new Client("consumer" + i, connection)));
        }
    }

    /** A message that a consumer leaves unanswered counts as a failed attempt, and is overtaken like a rejected one. */
    void reconnect() {
        unanswered.forEach(ledger::rejected);
        connect(queues);
    }

    void setMode(Mode next) {
        if (mode == Mode.SILENT) {
            reconnect();
        }
        mode = next;
    }

    /** Adds a consumer that never responds, and returns the action that disconnects it. */
    Runnable addSilent(Consumer<Message> received) {
        QueueSubscriptions.Attachment attachment = queues.subscribe(
                QueueTopic.parse("$queue/" + Scenario.QUEUE).orElseThrow(), new QueueSubscriptions.Subscriber() {
                    @Override
                    public String clientId() {
                        return "silent";
                    }

                    @Override
                    public OfferResult offer(Delivery delivery, Runnable onCapacity) {
                        Message message = ledger.of(delivery.message().payload());
                        ledger.sent(message);
                        ledger.rejected(message);
                        received.accept(message);
                        return OfferResult.SENT;
                    }
                });
        return () -> attachment.close(CloseCause.LOST);
    }

    boolean areHealthy() {
        return mode == Mode.ACKNOWLEDGING;
    }

    private final class Client implements QueueSubscriptions.Subscriber {
        private final String clientId;
        private final int since;

        Client(String clientId, int since) {
            this.clientId = clientId;
            this.since = since;
        }

        @Override
        public String clientId() {
            return clientId;
        }

        @Override
        public OfferResult offer(Delivery delivery, Runnable onCapacity) {
            if (since != connection) {
                return OfferResult.NO_ROOM;
            }
            Message message = ledger.of(delivery.message().payload());
            ledger.sent(message);
            ledger.published(message);
            unanswered.add(message);
            scheduler.after(processingTime, () -> {
                if (since == connection && mode != Mode.SILENT) {
                    respond(message, delivery);
                }
            });
            return OfferResult.SENT;
        }

        private void respond(Message message, Delivery delivery) {
            unanswered.remove(message);
            boolean accepted = mode != Mode.REJECTING || !message.topic.endsWith("/t1");
            if (accepted) {
                ledger.delivered(message, delivery.message().topic(), since);
            } else {
                ledger.rejected(message);
            }
            delivery.onResponse().accept(accepted ? 0 : 0x80);
        }
    }
}

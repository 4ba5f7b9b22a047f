package dev.mqttdq.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import dev.mqttdq.queues.dispatch.CloseCause;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.Delivery;
import dev.mqttdq.queues.dispatch.QueueSubscriptions.OfferResult;
import dev.mqttdq.queues.dispatch.QueueTopic;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Workers of the queue {@code q}, as users write them: they prefetch, take time for a job, work on one or several
 * threads, and acknowledge afterwards. A job is named by its payload.
 */
final class ModelWorkers {

    private static final Duration RESTART_TIME = ofSeconds(2);

    /** Each run of a job, in the order of starting. */
    final List<String> started = new ArrayList<>();

    /** Each successful run, in the order of finishing. */
    final List<String> succeeded = new ArrayList<>();

    Function<String, Duration> jobTime = job -> ofSeconds(1);
    Consumer<String> onReceived = job -> {};
    Predicate<String> rejects = job -> false;

    /** Such a job is neither acknowledged nor rejected. */
    Predicate<String> ignores = job -> false;

    /** Such a job ends its worker at once, which is then restarted. */
    Predicate<String> crashes = job -> false;

    int receiveMaximum = Integer.MAX_VALUE;

    private final ScriptedSite site;
    private int connections;

    ModelWorkers(ScriptedSite site) {
        this.site = site;
    }

    Worker start(int threads) {
        return start("$queue/q", threads);
    }

    Worker start(String topic, int threads) {
        return new Worker(topic, threads);
    }

    final class Worker implements QueueSubscriptions.Subscriber {

        final List<String> received = new ArrayList<>();

        private final String clientId = "worker-" + ++connections;
        private final String topic;
        private final int threads;
        private final Deque<Delivery> prefetched = new ArrayDeque<>();
        private final QueueSubscriptions.Attachment attachment;
        private int running;
        private int unacknowledged;
        private Runnable onAcknowledged = () -> {};
        private boolean leaving;
        private boolean closed;

        private Worker(String topic, int threads) {
            this.topic = topic;
            this.threads = threads;
            attachment = site.queues
                    .subscriptions()
                    .subscribe(QueueTopic.parse(topic).orElseThrow(), this);
        }

        @Override
        public String clientId() {
            return clientId;
        }

        @Override
        public OfferResult offer(Delivery delivery, Runnable onCapacity) {
            if (closed || leaving) {
                return OfferResult.NO_ROOM;
            }
            if (unacknowledged >= receiveMaximum) {
                onAcknowledged = onCapacity;
                return OfferResult.NO_ROOM;
            }
            unacknowledged++;
            received.add(nameOf(delivery));
            onReceived.accept(nameOf(delivery));
            prefetched.add(delivery);
            site.scheduler.after(ofMillis(1), this::work);
            return OfferResult.SENT;
        }

        @Override
        public void displace() {
            disconnect();
        }

        @Override
        public void disconnectAfterTimeouts() {
            disconnect();
            site.scheduler.after(RESTART_TIME, () -> start(topic, threads));
        }

        /** Unsubscribes, finishes the running jobs, and disconnects. */
        void leave() {
            leaving = true;
            attachment.unsubscribe();
            work();
        }

        void disconnect() {
            closed = true;
            attachment.close(CloseCause.LOST);
        }

        private void work() {
            while (!closed && !leaving && running < threads && !prefetched.isEmpty()) {
                begin(prefetched.remove());
            }
            if (leaving && running == 0) {
                disconnect();
            }
        }

        private void begin(Delivery delivery) {
            String job = nameOf(delivery);
            started.add(job);
            if (crashes.test(job)) {
                disconnect();
                site.scheduler.after(RESTART_TIME, () -> start(topic, threads));
            } else {
                running++;
                site.scheduler.after(jobTime.apply(job), () -> finish(job, delivery));
            }
        }

        private void finish(String job, Delivery delivery) {
            running--;
            if (!closed && ignores.test(job)) {
                work();
            } else if (!closed) {
                boolean success = !rejects.test(job);
                if (success) {
                    succeeded.add(job);
                }
                unacknowledged--;
                delivery.onResponse().accept(success ? 0 : 0x80);
                onAcknowledged.run();
                onAcknowledged = () -> {};
                work();
            }
        }
    }

    private static String nameOf(Delivery delivery) {
        return new String(delivery.message().payload(), UTF_8);
    }
}

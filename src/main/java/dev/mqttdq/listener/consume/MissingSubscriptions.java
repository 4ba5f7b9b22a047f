package dev.mqttdq.listener.consume;

import dev.mqttdq.cache.BoundedMap;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.listener.report.ClientReports;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports clients that expect their session to hold their subscriptions, although it does not, while messages wait for
 * them. Such a client subscribes only once, and so receives nothing after its session has expired or was lost. Confined
 * to the listener's thread.
 */
public final class MissingSubscriptions {

    private static final Logger log = LoggerFactory.getLogger(MissingSubscriptions.class);

    /** The time between checks, which is also how long a client has to subscribe before it is checked. */
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /**
     * The maximum number of clients, and of worker queues, that are checked in one interval. Each check may need a
     * request to another instance.
     */
    private static final int CHECKS_PER_INTERVAL = 20;

    private static final int MAX_CLIENTS = 1_000;

    /** A client that has asked to resume its session, and has no subscription. */
    public interface Client {

        String displayName();

        boolean isConnected();

        /**
         * The groups of this queue that probably belong to the client, judging by its ACL rules, user name and client
         * ID.
         */
        List<String> ownGroups(MessageQueueSettings queue);

        /**
         * Guesses whether the client is a worker of this queue: it may read the whole queue, and is not known to only
         * publish.
         */
        boolean mayBeWorkerOf(MessageQueueSettings queue);
    }

    private final QueueSubscriptions queues;
    private final ClientReports reports;
    private final TaskLoop loop;
    private final RandomGenerator random;

    /** The clients to check, each with the time at which it was added, the earliest first. */
    private final Map<Client, Long> waiting = new BoundedMap<>(MAX_CLIENTS);

    private final Set<Client> checking = new LinkedHashSet<>();
    private boolean scheduled;

    public MissingSubscriptions(
            QueueSubscriptions queues, ClientReports reports, TaskLoop loop, RandomGenerator random) {
        this.queues = queues;
        this.reports = reports;
        this.loop = loop;
        this.random = random;
    }

    public void watch(Client client) {
        waiting.putIfAbsent(client, loop.nanoTime());

        schedule();
    }

    public void subscribed(Client client) {
        waiting.remove(client);
        checking.remove(client);
        reports.subscribed(client.displayName());
    }

    private void schedule() {
        if (!scheduled && !waiting.isEmpty()) {
            scheduled = true;
            loop.schedule(INTERVAL, this::checkDue);
        }
    }

    private void checkDue() {
        scheduled = false;
        checking.clear();
        long now = loop.nanoTime();
        waiting.entrySet().stream()
                .limit(CHECKS_PER_INTERVAL)
                .filter(entry -> now - entry.getValue() >= INTERVAL.toNanos())
                .forEach(entry -> checking.add(entry.getKey()));
        for (Client client : checking) {
            waiting.remove(client);
            if (client.isConnected()) {
                // Check a connected client again later, because the first message for it may arrive days from now.
                waiting.put(client, now);
            }
        }
        if (!checking.isEmpty()) {
            queues.groupedQueues().forEach(this::checkDevices);
            sampleOf(queues.workerQueues()).forEach(this::checkWorkers);
        }
        schedule();
    }

    /**
     * Chooses the queues to check in this interval. The choice is random: clients are checked in rotation, and rotating
     * the queues too could keep pairing the same clients with the same queues.
     */
    private List<MessageQueueSettings> sampleOf(List<MessageQueueSettings> all) {
        if (all.size() <= CHECKS_PER_INTERVAL) {
            return all;
        }
        int first = random.nextInt(all.size());
        return IntStream.range(first, first + CHECKS_PER_INTERVAL)
                .mapToObj(index -> all.get(index % all.size()))
                .toList();
    }

    private void checkDevices(MessageQueueSettings queue) {
        for (Client client : checking) {
            for (String group : client.ownGroups(queue)) {
                reportIf(queues.awaitsConsumer(queue.name(), group), List.of(client), queue.name(), group);
            }
        }
    }

    private void checkWorkers(MessageQueueSettings queue) {
        List<Client> workers = checking.stream()
                .filter(client -> client.isConnected() && client.mayBeWorkerOf(queue))
                .toList();
        if (!workers.isEmpty()) {
            reportIf(queues.awaitsConsumer(queue.name()), workers, queue.name(), null);
        }
    }

    private void reportIf(
            CompletableFuture<Boolean> awaitsConsumer, List<Client> clients, String queue, @Nullable String group) {
        awaitsConsumer.whenCompleteAsync(
                (waits, failure) -> {
                    if (failure != null) {
                        log.debug("Cannot check the consumers of queue {}, whose status has the cause", queue, failure);
                    } else if (waits) {
                        clients.stream()
                                .filter(checking::contains)
                                .forEach(client -> reports.missingSubscription(client.displayName(), queue, group));
                    }
                },
                loop::execute);
    }
}

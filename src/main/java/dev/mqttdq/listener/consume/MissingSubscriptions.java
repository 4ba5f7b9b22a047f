package dev.mqttdq.listener.consume;

import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.listener.report.ClientReports;
import dev.mqttdq.loop.TaskLoop;
import dev.mqttdq.queues.dispatch.QueueSubscriptions;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Names the clients that rely on a session which no longer has their subscriptions, while messages wait for them. Such
 * a client subscribes only once, and so receives nothing after a restart of this service. Confined to the listener's
 * thread.
 */
public final class MissingSubscriptions {

    private static final Logger log = LoggerFactory.getLogger(MissingSubscriptions.class);

    /** Also the time that a client has to subscribe. */
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /** Each check may be a request to another instance. */
    private static final int CHECKS_PER_INTERVAL = 20;

    private static final int MAX_CLIENTS = 1_000;

    /** A client that has asked to resume its session, and has no subscription. */
    public interface Client {

        String displayName();

        boolean isConnected();

        /** The groups that it may read, and that its ACL rules, user name or client ID single out. */
        List<String> ownGroups(MessageQueueSettings queue);
    }

    private final QueueSubscriptions queues;
    private final ClientReports reports;
    private final TaskLoop loop;

    /** When each was added, the earliest first. */
    private final Map<Client, Long> waiting = new LinkedHashMap<>();

    private final Set<Client> checking = new LinkedHashSet<>();
    private boolean scheduled;

    public MissingSubscriptions(QueueSubscriptions queues, ClientReports reports, TaskLoop loop) {
        this.queues = queues;
        this.reports = reports;
        this.loop = loop;
    }

    public void watch(Client client) {
        waiting.putIfAbsent(client, loop.nanoTime());
        if (waiting.size() > MAX_CLIENTS) {
            waiting.remove(waiting.keySet().iterator().next());
        }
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
        List<MessageQueueSettings> grouped = queues.groupedQueues();
        for (Client client : checking) {
            waiting.remove(client);
            for (MessageQueueSettings queue : grouped) {
                client.ownGroups(queue).forEach(group -> check(client, queue.name(), group));
            }
        }
        schedule();
    }

    private void check(Client client, String queue, String group) {
        if (client.isConnected()) {
            // Its first message may come days later.
            watch(client);
        }
        queues.awaitsConsumer(queue, group)
                .whenCompleteAsync(
                        (waits, failure) -> {
                            if (failure != null) {
                                log.debug(
                                        "Cannot check a group of queue {}, whose status has the cause", queue, failure);
                            } else if (waits && checking.contains(client)) {
                                reports.missingSubscription(client.displayName(), queue, group);
                            }
                        },
                        loop::execute);
    }
}

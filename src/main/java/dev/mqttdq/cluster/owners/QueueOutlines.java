package dev.mqttdq.cluster.owners;

import dev.mqttdq.cluster.view.QueueNode;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.validation.MessageQueueReader;
import dev.mqttdq.queues.placement.Instances;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The queues of peers, as each last reported them, so that any instance decides on a subscription as the owner would.
 * Confined to the polling thread, except for {@link #byName}.
 */
final class QueueOutlines {

    private static final Logger log = LoggerFactory.getLogger(QueueOutlines.class);

    /** For each peer, its outlines with their parsed form, which is empty if it is invalid. */
    private final Map<ServerAddress, Map<Map<String, Object>, Optional<MessageQueueSettings>>> byPeer = new HashMap<>();

    private volatile Map<String, MessageQueueSettings> byName = Map.of();

    Map<String, MessageQueueSettings> byName() {
        return byName;
    }

    void record(ServerAddress peer, QueueNode node) {
        var known = byPeer.getOrDefault(peer, Map.of());
        Map<Map<String, Object>, Optional<MessageQueueSettings>> parsed = new HashMap<>();
        for (Map<String, Object> outline : node.outlines()) {
            parsed.put(outline, Objects.requireNonNullElseGet(known.get(outline), () -> parse(peer, outline)));
        }
        byPeer.put(peer, parsed);
    }

    private static Optional<MessageQueueSettings> parse(ServerAddress peer, Map<String, Object> outline) {
        try {
            return Optional.of(MessageQueueReader.stored(outline));
        } catch (InvalidConfigurationException e) {
            log.warn(
                    "Cannot read the settings of a queue at {}, so only that peer checks its subscriptions; run the same release on all instances:\n{}",
                    peer,
                    Problem.lines(e.problems()));
            return Optional.empty();
        }
    }

    /** Updates {@link #byName}, and returns whether it has changed. The word of a former owner does not count. */
    boolean publish(List<ServerAddress> peers) {
        byPeer.keySet().retainAll(peers);
        Map<String, MessageQueueSettings> all = new HashMap<>();
        byPeer.forEach((peer, queues) -> queues.values().stream()
                .flatMap(Optional::stream)
                .filter(queue -> Instances.owner(queue.name(), peers).equals(peer))
                .forEach(queue -> {
                    all.put(queue.name(), queue);
                    if (queue.renamedFrom() != null) {
                        all.putIfAbsent(queue.renamedFrom(), queue);
                    }
                }));
        boolean changed = !all.equals(byName);
        byName = Map.copyOf(all);
        return changed;
    }
}

package dev.mqttdq.ingress.session.stored;

import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.StoredProperties;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last reading of the broker's drop counter for each session, so that drops during a restart are noticed.
 * Thread-safe.
 */
public final class DropBaselines {

    public static final Pattern COUNT = Pattern.compile("\\d{1,18}");

    public static final long UNKNOWN = -1;

    private static final Logger log = LoggerFactory.getLogger(DropBaselines.class);
    private static final int VERSION = 1;
    private static final int MAX_NODES = 64;
    private static final String NODE_SEPARATOR = "/$SYS/";

    private final StoredProperties byClientId;

    /**
     * The counters of brokers that have one on each node, such as EMQX. They have a document of their own, so that the
     * other document keeps the format of earlier releases.
     */
    private final StoredProperties byNode;

    DropBaselines(Catalog catalog, String key) {
        byClientId = open(catalog, key + ".drops");
        byNode = open(catalog, key + ".node-drops");
    }

    private static StoredProperties open(Catalog catalog, String key) {
        return new StoredProperties(
                catalog,
                key,
                VERSION,
                reason -> log.warn(
                        "Cannot save the broker's drop counter; drops may be reported again after a restart: {}",
                        reason));
    }

    /** @param node the node of a broker that has a counter on each node; otherwise empty */
    public long get(String clientId, String node) {
        String count = document(node).get(key(clientId, node));
        return count != null && COUNT.matcher(count).matches() ? Long.parseLong(count) : UNKNOWN;
    }

    /** Whether the session has read a counter of a broker that has one on each node. */
    public boolean hasNodes(String clientId) {
        return nodeKeys(clientId).findAny().isPresent();
    }

    public void put(String clientId, String node, long count) {
        if (get(clientId, node) == UNKNOWN) {
            // Limit the entries of a session, because node names can change with each restart of a container.
            nodeKeys(clientId).skip(MAX_NODES - 1).forEach(key -> byNode.put(key, null));
        }
        document(node).putLazily(key(clientId, node), Long.toString(count));
    }

    void deferWith(Executor delayed) {
        byClientId.deferWith(delayed);
        byNode.deferWith(delayed);
    }

    private StoredProperties document(String node) {
        return node.isEmpty() ? byClientId : byNode;
    }

    private static String key(String clientId, String node) {
        return node.isEmpty() ? clientId : clientId + NODE_SEPARATOR + node;
    }

    private Stream<String> nodeKeys(String clientId) {
        return byNode.names().stream().filter(key -> key.startsWith(clientId + NODE_SEPARATOR));
    }

    public void remove(String clientId) {
        byClientId.put(clientId, null);
        nodeKeys(clientId).forEach(key -> byNode.put(key, null));
    }
}

package dev.mqttdq.cluster.kubernetes;

import dev.mqttdq.cluster.view.ReplicaState;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.file.JsonStateFile;
import dev.mqttdq.response.FailedNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The first replica's durable record of the other replicas. An entry stays until its replica reports a complete drain,
 * so that a scale-down cannot leave messages behind unnoticed. Not thread-safe.
 */
final class ReplicaLedger {

    private static final Logger log = LoggerFactory.getLogger(ReplicaLedger.class);
    private static final int VERSION = 1;

    /** Consecutive failed polls after which a replica counts as stopped. */
    static final int MAX_MISSES = 3;

    private final JsonStateFile<Content> file;
    private final Map<ServerAddress, ReplicaRecord> entries = new LinkedHashMap<>();
    private final Map<ServerAddress, Integer> misses = new HashMap<>();

    private record Content(List<ReplicaRecord> replicas) {}

    /**
     * One replica in the ledger.
     *
     * @param leftover what the replica still held according to its final drain report; null if there was no report
     */
    private record ReplicaRecord(
            String name, String host, int port, @Nullable String leftover) {}

    ReplicaLedger(Path dataDir) {
        file = new JsonStateFile<>(dataDir.resolve("replicas.json"), VERSION, Content.class);
        file.read()
                .ifPresent(content -> content.replicas()
                        .forEach(entry -> entries.put(new ServerAddress(entry.host(), entry.port()), entry)));
    }

    Set<ServerAddress> addresses() {
        return Set.copyOf(entries.keySet());
    }

    /** Records the state of a replica that has joined or is about to. */
    void responded(ServerAddress address, String name, ReplicaState state) {
        misses.remove(address);
        if (!state.drainEnded() || state.leftover() != null) {
            entries.put(address, new ReplicaRecord(name, address.host(), address.port(), state.leftover()));
        } else if (entries.remove(address) != null) {
            log.info("Replica {} has drained completely", name);
        }
        file.write(new Content(List.copyOf(entries.values())));
    }

    void missed(ServerAddress address) {
        if (entries.containsKey(address) && isRunning(address)) {
            misses.merge(address, 1, Integer::sum);
        }
    }

    private boolean isRunning(ServerAddress address) {
        return misses.getOrDefault(address, 0) < MAX_MISSES;
    }

    boolean hasRunningReplicas() {
        return entries.keySet().stream().anyMatch(this::isRunning);
    }

    /** The replicas without a final drain report. */
    List<String> active() {
        return entries.values().stream()
                .filter(entry -> entry.leftover() == null)
                .map(ReplicaRecord::name)
                .toList();
    }

    /** The replicas that were removed from the peer list and did not drain completely. */
    List<FailedNode> undrained(List<ServerAddress> peers) {
        List<FailedNode> undrained = new ArrayList<>();
        entries.forEach((address, entry) -> {
            if (!peers.contains(address) && (entry.leftover() != null || !isRunning(address))) {
                String state = entry.leftover() == null
                        ? "was removed without draining and may still hold messages and broker sessions"
                        : "was removed and still holds " + entry.leftover();
                undrained.add(new FailedNode(entry.name(), state + ". Scale up again to recover them"));
            }
        });
        return undrained;
    }
}

package dev.mqttdq.api.rest;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/** Adapts JSON bodies so that clients written for EMQX's queue API work unchanged. */
final class EmqxQueueFields {

    /** The fields that tune EMQX's own storage and consumer processes, and so have no meaning here. */
    private static final Set<String> UNSUPPORTED = Set.of(
            "regular_queue_retention_period",
            "ping_interval",
            "consumer_max_inactive",
            "consumer_persistence_interval",
            "busy_session_retry_interval",
            "local_max_inflight",
            "stream_max_buffer_size",
            "stream_max_unacked");

    private static final Map<String, String> LIMIT_ALIASES = new TreeMap<>(
            Map.of("max_message_count", "max_shard_message_count", "max_message_bytes", "max_shard_message_bytes"));

    private EmqxQueueFields() {}

    /**
     * Removes the EMQX fields that are not supported, also from the queue templates under {@code auto_create}. Returns
     * one warning per removed field.
     */
    static List<String> removeUnsupported(Map<?, ?> body) {
        List<String> warnings = new ArrayList<>();
        body.forEach((key, value) -> {
            if (UNSUPPORTED.contains(key)) {
                warnings.add(key + " is accepted for compatibility with EMQX and has no effect");
            } else if (value instanceof Map<?, ?> nested) {
                warnings.addAll(removeUnsupported(nested));
            }
        });
        body.keySet().removeAll(UNSUPPORTED);
        return warnings;
    }

    static void addLimitAliases(Map<String, Object> queue) {
        Map<Object, Object> limits = new LinkedHashMap<>(limits(queue));
        LIMIT_ALIASES.forEach((name, alias) -> limits.put(alias, Objects.requireNonNull(limits.get(name))));
        queue.put("limits", limits);
    }

    /**
     * Removes one name of each limit that the body has under both our name and EMQX's alias. That happens when a client
     * edits a response and sends it back, so the value that differs from the current one is kept. If the client changed
     * both to different values, both stay and validation rejects them. For a new queue, which has no current settings,
     * our name is kept.
     */
    static void resolveLimitAliases(Map<String, Object> body, Map<String, Object> current) {
        Map<?, ?> limits = limits(body);
        LIMIT_ALIASES.forEach((name, alias) -> {
            if (limits.containsKey(name) && limits.containsKey(alias)) {
                String own = String.valueOf(limits.get(name));
                String aliased = String.valueOf(limits.get(alias));
                String before = String.valueOf(limits(current).get(name));
                if (current.isEmpty() || aliased.equals(own) || aliased.equals(before)) {
                    limits.remove(alias);
                } else if (own.equals(before)) {
                    limits.remove(name);
                }
            }
        });
    }

    private static Map<?, ?> limits(Map<String, Object> queue) {
        return queue.get("limits") instanceof Map<?, ?> limits ? limits : Map.of();
    }
}

package dev.mqttdq.cluster.view;

import dev.mqttdq.response.FailedNode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link NodeView} with which the pods of a StatefulSet coordinate scaling.
 *
 * @param sharing whether this replica uses shared subscriptions
 * @param drainEnded whether a drain has completed or timed out
 * @param leftover a description of the data and sessions that remain after the drain; null if there are none
 * @param active first replica only: the other replicas whose final drain report it has not recorded
 * @param undrained first replica only: removed replicas that may still hold data or a session
 */
public record ReplicaState(
        boolean sharing,
        boolean drainEnded,
        @Nullable String leftover,
        List<String> active,
        List<FailedNode> undrained) {}

package dev.mqttdq.queues;

import dev.mqttdq.egress.deadletter.DeadLetters;
import dev.mqttdq.lifecycle.DrainReport.Progress;
import dev.mqttdq.queues.placement.Instances;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The drain state of this instance's queues. Thread-safe. A queue with an owner unsubscribes only through
 * {@link QueuePlacement}, because until then no other instance receives its messages.
 */
final class QueueDrain {

    private final Instances instances;
    private volatile boolean requested;

    QueueDrain(Instances instances) {
        this.instances = instances;
    }

    /** Returns whether the queues may unsubscribe immediately. */
    boolean request() {
        requested = true;
        return !instances.haveOwners();
    }

    /** Extends the progress of the unsubscribing queues with the local queues whose handover is incomplete. */
    List<Progress> progress(List<Progress> unsubscribing, Stream<ManagedQueue> local) {
        if (!requested || !instances.haveOwners()) {
            return unsubscribing;
        }
        Map<String, Progress> byName =
                unsubscribing.stream().collect(Collectors.toMap(Progress::name, Function.identity()));
        return local.map(queue -> progress(queue, byName.get(queue.name()))).toList();
    }

    private static Progress progress(ManagedQueue queue, @Nullable Progress unsubscribing) {
        if (unsubscribing == null) {
            return new Progress(
                    queue.name(),
                    queue.directory(),
                    queue.view().stats().messages(),
                    false,
                    "no other instance has taken it over; remove this instance from mqtt-dq.cluster.peers");
        }
        DeadLetters letters = queue.deadLetters();
        long count = letters == null ? 0 : letters.count();
        if (unsubscribing.drained() && count > 0) {
            return new Progress(
                    queue.name(),
                    queue.directory(),
                    count,
                    true,
                    "its dead letters have not reached the new owner yet");
        }
        return unsubscribing;
    }
}

package dev.mqttdq.simulation;

import dev.mqttdq.replay.ReplayProgress;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Follows a replay. If that reports success, it must have sent every message of its period. */
final class ReplayWatch {

    private final World world;
    private final SimulatedService service;
    private final Supplier<ReplayProgress> progress;
    private final ReplayProgress first;

    /** With the reason why each may be missing. */
    private final Map<Message, Optional<String>> expected;

    private final Map<Message, Integer> replaysBefore = new HashMap<>();

    ReplayWatch(
            World world,
            Map<Message, Optional<String>> expected,
            SimulatedService service,
            Supplier<ReplayProgress> progress) {
        this.world = world;
        this.expected = expected;
        this.service = service;
        this.progress = progress;
        first = progress.get();
        expected.keySet().forEach(message -> replaysBefore.put(message, message.replays));
    }

    void poll() {
        ReplayProgress now = progress.get();
        if (!service.platform.isAlive() || !now.range().equals(first.range())) {
            return;
        }
        if (now.state().isActive()) {
            world.scheduler.after(Duration.ofMillis(500), this::poll);
        } else if (now.state() == ReplayProgress.State.DONE && !expected.isEmpty()) {
            world.ledger.reach.occurred(Reach.Event.COMPLETE_REPLAY);
            if (expected.size() > world.sizes.queues().browsedMessages()) {
                world.ledger.reach.occurred(Reach.Event.REPLAY_OF_SEVERAL_PAGES);
            }
            expected.forEach(this::requireReplayed);
        }
    }

    private void requireReplayed(Message message, Optional<String> exemption) {
        // A replay leaves out what queue.max_age would drop.
        if (!world.ledger.isTooOld(message, world.scenario.route(message.route))) {
            world.ledger.reach.count(Reach.Invariant.REPLAYED, exemption.orElse(null));
            world.ledger.require(
                    message.replays > replaysBefore.get(message) || exemption.isPresent(),
                    "the replay reports success without %s",
                    message);
        }
    }
}

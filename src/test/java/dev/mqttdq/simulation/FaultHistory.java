package dev.mqttdq.simulation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** When each fault was active. */
final class FaultHistory {

    private record Period(Fault fault, String host, long end) {}

    private final Scheduler scheduler;
    private final List<Period> periods = new ArrayList<>();

    FaultHistory(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    void begins(Fault fault, Duration duration) {
        begins(fault, Scenario.MAIN_HOST, duration);
    }

    void begins(Fault fault, String host, Duration duration) {
        periods.add(new Period(fault, host, scheduler.nanoTime() + duration.toNanos()));
    }

    boolean ever(Predicate<Fault> kind) {
        return periods.stream().map(Period::fault).anyMatch(kind);
    }

    boolean isEmpty() {
        return periods.isEmpty();
    }

    /** Whether such a fault is active, or has ended within this time. */
    boolean within(Duration time, Predicate<Fault> kind) {
        long since = scheduler.nanoTime() - time.toNanos();
        return periods.stream().anyMatch(period -> period.end >= since && kind.test(period.fault));
    }

    /** The same for the faults of one host. */
    boolean within(Duration time, String host, Predicate<Fault> kind) {
        long since = scheduler.nanoTime() - time.toNanos();
        return periods.stream()
                .anyMatch(period -> period.end >= since && period.host.equals(host) && kind.test(period.fault));
    }
}

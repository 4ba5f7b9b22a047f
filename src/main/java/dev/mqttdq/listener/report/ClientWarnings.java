package dev.mqttdq.listener.report;

import dev.mqttdq.config.RuntimeWarnings;
import dev.mqttdq.ingress.direct.ListenerSources;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.status.WarningKind;
import java.util.List;
import java.util.function.LongSupplier;
import org.springframework.stereotype.Component;

/** Lists the problems of clients in the instance's status, which also works if the listener feeds no bridge. */
@Component
final class ClientWarnings implements RuntimeWarnings {

    private final ListenerSources sources;
    private final LongSupplier nanoTime;

    ClientWarnings(Flows flows, LongSupplier nanoTime) {
        sources = flows.listenerSources();
        this.nanoTime = nanoTime;
    }

    @Override
    public List<String> warnings() {
        return sources.problems().recent(nanoTime.getAsLong()).stream()
                .map(problem -> problem.message() + ". " + problem.advice())
                .toList();
    }

    @Override
    public boolean degradesStatus() {
        long now = nanoTime.getAsLong();
        return sources.bridgesMayMissMessages(now)
                || sources.problems().recent(now).stream()
                        .anyMatch(problem -> problem.is(WarningKind.SUBSCRIPTION_MISSING)
                                || problem.is(WarningKind.PUBLISH_WAITING_FOR_BROKER));
    }
}

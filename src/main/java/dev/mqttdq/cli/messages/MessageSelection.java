package dev.mqttdq.cli.messages;

import dev.mqttdq.cli.support.BridgeOrQueue;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.messages.Counted;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The arguments that name a service, one of its bridges or queues, and the topics. */
final class MessageSelection {

    /** Keeps each request to a few seconds, far below the timeouts of the client and of a forwarding instance. */
    static final String STEP = "&max_scanned=200000";

    @Mixin
    ServiceClient.Address address = new ServiceClient.Address();

    @Mixin
    BridgeOrQueue target = new BridgeOrQueue();

    @Option(names = "--topic", paramLabel = "FILTER", description = "Topic filter (default, except for delete: all).")
    @Nullable
    String topic;

    String filter() {
        return Objects.requireNonNullElse(topic, "#");
    }

    String path(ServiceClient service) {
        return target.path(service) + "/messages";
    }

    String query(boolean dead) {
        return "?topic=" + ServiceClient.encode(filter()) + state(dead);
    }

    static String state(boolean dead) {
        return dead ? "&state=dead" : "&state=waiting";
    }

    static String cursor(@Nullable String cursor) {
        return cursor == null ? "" : "&cursor=" + ServiceClient.encode(cursor);
    }

    /** Counts the messages of a query. The result's snapshot limits an operation to them. */
    Counted count(ServiceClient service, String query) {
        String path = path(service) + "/count" + query + STEP;
        Counted step = Responses.read(service.get(path), Counted.class);
        long count = step.count();
        while (step.cursor() != null) {
            step = Responses.read(
                    service.get(path + "&snapshot=" + step.snapshot() + cursor(step.cursor())), Counted.class);
            count += step.count();
        }
        return new Counted(count, step.snapshot(), null);
    }
}

package dev.mqttdq.cli.messages;

import dev.mqttdq.cli.support.BridgeOrQueue;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.messages.Counted;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** The arguments that name a service, one of its bridges or queues, and the topics. */
final class MessageSelection {

    /**
     * A query parameter that limits the messages which one request scans. It keeps each request to a few seconds, far
     * below the timeouts of the client and of a forwarding instance.
     */
    static final String STEP = "&max_scanned=200000";

    private static final int IDS_PER_REQUEST = 200;

    @Mixin
    ServiceClient.Address address = new ServiceClient.Address();

    @Mixin
    BridgeOrQueue target = new BridgeOrQueue();

    @Option(
            names = "--topic",
            paramLabel = "FILTER",
            description = "Source topic filter (default, except for delete: all).")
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

    /** The IDs as query strings, each of which fits into a request line. */
    static List<String> idPages(List<String> ids) {
        List<String> pages = new ArrayList<>();
        for (int start = 0; start < ids.size(); start += IDS_PER_REQUEST) {
            pages.add(ids.subList(start, Math.min(ids.size(), start + IDS_PER_REQUEST)).stream()
                    .map(id -> "id=" + ServiceClient.encode(id))
                    .collect(Collectors.joining("&")));
        }
        return pages;
    }

    static String state(boolean dead) {
        return dead ? "&state=dead" : "&state=waiting";
    }

    static String cursor(@Nullable String cursor) {
        return cursor == null ? "" : "&cursor=" + ServiceClient.encode(cursor);
    }

    /**
     * Repeats a request until its response has no cursor.
     *
     * @param request gets the cursor as a query parameter, which is empty at first
     * @param onStep gets each response
     */
    static void inSteps(Function<String, JsonNode> request, Consumer<JsonNode> onStep) {
        String cursor = null;
        do {
            JsonNode step = request.apply(cursor(cursor));
            onStep.accept(step);
            cursor = step.path("cursor").stringValue(null);
        } while (cursor != null);
    }

    /**
     * Counts the messages of a query. The result has a snapshot token, which limits a later operation to exactly those
     * messages.
     */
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

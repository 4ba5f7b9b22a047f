package dev.mqttdq.api.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.api.FakeQueues;
import dev.mqttdq.api.Paging;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.queues.QueueView;
import dev.mqttdq.queues.placement.Instances.Response;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

class QueueRoutingTest {

    private final FakeQueues queues = new FakeQueues();

    private List<QueueView> views(String... names) {
        return Stream.of(names)
                .map(name -> queues.create(FakeQueues.queue(name, "t")))
                .toList();
    }

    private static ObjectNode page(
            List<QueueView> own, @Nullable String cursor, Map<String, CompletableFuture<Response>> others) {
        return JsonMapper.shared()
                .valueToTree(QueueRouting.list(
                        Paging.asked("2", 2, cursor),
                        own,
                        queue -> Map.of("name", queue.definition().name()),
                        others));
    }

    private static Response answer(int status, Object body) {
        return new Response(status, PluginApi.JSON, body.toString().getBytes(StandardCharsets.UTF_8), null);
    }

    @Test
    void paginatesTheQueuesOfAllInstancesByName() {
        List<QueueView> here = views("a", "d", "e");
        List<QueueView> there = views("b", "c", "f", "g");
        List<String> names = new ArrayList<>();
        String cursor = null;
        JsonNode meta;
        do {
            Response other = answer(200, page(there, cursor, Map.of()));
            ObjectNode page = page(here, cursor, Map.of("other:8080", CompletableFuture.completedFuture(other)));
            JsonNode read = JsonMapper.shared().readTree(page.toString());
            read.path("data").forEach(queue -> names.add(queue.path("name").asString()));
            meta = read.path("meta");
            cursor = meta.path("cursor").asString(null);
        } while (meta.path("hasnext").asBoolean());

        assertThat(names).containsExactly("a", "b", "c", "d", "e", "f", "g");
    }

    @Test
    void namesTheInstancesWhoseQueuesAreMissing() {
        JsonNode meta = page(
                        views("a"),
                        null,
                        Map.of(
                                "off:8080",
                                CompletableFuture.completedFuture(answer(503, "{\"message\": \"Not enabled\"}")),
                                "away:8080",
                                CompletableFuture.failedFuture(new IllegalStateException("away:8080 hangs"))))
                .path("meta");

        assertThat(meta.toString())
                .contains("{\"node\":\"off:8080\",\"reason\":\"returned an error: Not enabled\"}")
                .contains("{\"node\":\"away:8080\",\"reason\":\"away:8080 hangs\"}");
    }
}

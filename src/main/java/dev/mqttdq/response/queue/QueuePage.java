package dev.mqttdq.response.queue;

import dev.mqttdq.response.PageMeta;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * A page of the list of queues. Each queue is a JSON tree of its settings, with {@link QueueStats} below {@code stats}.
 */
public record QueuePage(List<JsonNode> data, PageMeta meta) {}

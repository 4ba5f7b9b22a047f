package dev.mqttdq.response.queue;

import dev.mqttdq.response.PageMeta;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** Each queue is a tree of its settings, with {@link QueueStats} below {@code stats}. */
public record QueuePage(List<JsonNode> data, PageMeta meta) {}

package dev.mqttdq.response.queue;

import dev.mqttdq.response.PageMeta;
import java.util.List;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/** A page of the groups that have a backlog. */
public record QueueGroups(List<Group> data, PageMeta meta) {

    /**
     * The backlog of one group.
     *
     * @param group The first levels of its topics
     * @param messages Stored messages, including those that are delayed or in flight
     * @param oldestAgeMs Age of its first message in milliseconds; 0 if all are delayed
     * @param consumers Connected consumers that read it, including those of the whole queue
     */
    @JsonNaming(SnakeCaseStrategy.class)
    public record Group(String group, long messages, long oldestAgeMs, int consumers) {}
}

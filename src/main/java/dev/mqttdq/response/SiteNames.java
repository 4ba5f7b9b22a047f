package dev.mqttdq.response;

import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/** The node names after and before a change. */
@JsonNaming(SnakeCaseStrategy.class)
public record SiteNames(String node, String formerNode) {}

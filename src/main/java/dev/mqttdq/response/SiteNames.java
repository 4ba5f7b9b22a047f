package dev.mqttdq.response;

import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/** The node name of this instance, and the name under which its data directory was used before. */
@JsonNaming(SnakeCaseStrategy.class)
public record SiteNames(String node, String formerNode) {}

package dev.mqttdq.response;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/** What a replay would send. */
@JsonNaming(SnakeCaseStrategy.class)
public record ReplayPreview(
        long messages, long bytes, @Nullable Instant incompleteBefore, String cursor) {}

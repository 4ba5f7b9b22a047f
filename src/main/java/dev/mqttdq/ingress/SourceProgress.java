package dev.mqttdq.ingress;

import dev.mqttdq.status.Completeness.Doubt;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * How far a flow has received the messages of its source.
 *
 * @param lag every message that was published at least this long ago is stored; null if that is not known for any time
 * @param doubts the conditions that may cost messages at present
 */
public record SourceProgress(boolean subscribed, @Nullable Duration lag, Set<Doubt> doubts) {}

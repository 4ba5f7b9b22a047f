package dev.mqttdq.batch;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import dev.mqttdq.message.ApplicationMessage;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An early copy of a message that a later batch carries at its position. A receiver stores only the first of the two.
 * One that ignores previews loses nothing.
 *
 * @param after the previous queued message of its topic, which must be stored first; null if there is none
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonPropertyOrder({"at", "after", "message"})
public record Preview(Place at, @Nullable Place after, MessageLine message) {

    /** The identity of a message within its batch topic. */
    @JsonPropertyOrder({"id", "position"})
    public record Place(String id, long position) {

        public Place {
            BatchHeader.requireStreamId(id);
            if (position < 0 || position > PositionRange.MAX) {
                throw new IllegalArgumentException("a preview's position is out of range");
            }
        }
    }

    public Preview {
        Objects.requireNonNull(at, "at is missing");
        Objects.requireNonNull(message, "message is missing");
    }

    public static Preview of(Place at, @Nullable Place after, ApplicationMessage message) {
        return new Preview(at, after, MessageLine.of(message));
    }
}

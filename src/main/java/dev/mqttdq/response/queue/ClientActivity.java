package dev.mqttdq.response.queue;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * What the listeners have recorded since their start for one user name or client ID.
 *
 * @param hasAccount Whether a user of this name has a password
 * @param lastLogin Absent if none is on record
 * @param lastDisconnect The end of the latest connection at an instance; absent if none is on record
 * @param refusals The latest of each action at each instance, newest first
 */
@JsonNaming(SnakeCaseStrategy.class)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ClientActivity(
        boolean hasAccount,
        @Nullable Instant lastLogin,
        @Nullable Instant lastDisconnect,
        List<Refused> refusals) {

    public static final ClientActivity NONE = new ClientActivity(false, null, null, List.of());

    /**
     * @param action {@code login}, {@code subscribe} or {@code publish}
     * @param username Of a login, as the client claimed it
     * @param rule The index in {@code listener.rules} of the deny rule that has matched; absent if none has
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record Refused(
            Instant at,
            String action,
            @Nullable String username,
            @Nullable String clientid,
            @Nullable String topic,
            String reason,
            @Nullable Integer rule) {}

    public ClientActivity plus(ClientActivity other) {
        return new ClientActivity(
                hasAccount || other.hasAccount,
                later(lastLogin, other.lastLogin),
                later(lastDisconnect, other.lastDisconnect),
                Stream.concat(refusals.stream(), other.refusals.stream())
                        .sorted(Comparator.comparing(Refused::at).reversed())
                        .toList());
    }

    private static @Nullable Instant later(@Nullable Instant one, @Nullable Instant other) {
        return one == null || (other != null && other.isAfter(one)) ? other : one;
    }
}

package dev.mqttdq.response;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * The state of this instance's listener.
 *
 * @param port Absent while the listener is closed
 * @param problem Why a port is closed although it is enabled
 * @param connectionCount All authenticated connections, of which the list may be a part
 * @param refusedPublishes Since the start
 * @param lastRefusal Of any client, connected or not. A refusal is no longer listed once it has been corrected
 * @param connections By user name and client ID
 * @param tlsPort Absent without TLS; the same as port if there is no plain port
 * @param refusedLogins The latest 20 that differ in user, address or reason, newest first
 * @param recentRefusals Up to 30 refused messages and subscriptions, at most three of each client, newest first
 */
@JsonNaming(SnakeCaseStrategy.class)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ListenerView(
        @Nullable Integer port,
        @Nullable String problem,
        int connectionCount,
        long refusedPublishes,
        @Nullable LastRefusal lastRefusal,
        List<Connection> connections,
        @Nullable Integer tlsPort,
        @Nullable List<RefusedLogin> refusedLogins,
        @Nullable List<LastRefusal> recentRefusals) {

    /**
     * @param at Of the latest attempt
     * @param username As the client sent it; absent if it sent none, or failed before its CONNECT
     * @param count Attempts
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record RefusedLogin(Instant at, @Nullable String username, String address, String reason, long count) {}

    /**
     * @param username Absent for an anonymous client
     * @param published Messages received on this connection, without the refused ones
     * @param publishRate Per second, over the last ten seconds
     * @param consumed Deliveries that it has acknowledged or rejected
     * @param consumeRate Per second, over the last ten seconds
     * @param unstored Its messages that wait for storage
     * @param throttled Whether backpressure pauses reading
     * @param refused Messages of this connection that were not stored
     */
    @JsonNaming(SnakeCaseStrategy.class)
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record Connection(
            String clientid,
            @Nullable String username,
            String address,
            Instant since,
            long published,
            double publishRate,
            long consumed,
            double consumeRate,
            int unstored,
            boolean throttled,
            List<String> subscriptions,
            @Nullable LastRefusal lastRefusal,
            long refused) {}

    /**
     * @param username Absent for an anonymous client
     * @param topic Of the message or subscription; absent if the packet could not be read
     * @param action {@code subscribe} or {@code publish}; absent if the packet could not be read
     * @param rule The index in {@code listener.rules} of the deny rule that has matched; absent if none has
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record LastRefusal(
            Instant at,
            String clientid,
            @Nullable String username,
            @Nullable String topic,
            String reason,
            @Nullable String action,
            @Nullable Integer rule) {}
}

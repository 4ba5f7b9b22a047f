package dev.mqttdq.bridge.status;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * One problem of a bridge.
 *
 * @param kind A stable identifier, such as none_connected or dropping. Later releases may add others
 * @param status The status that this problem alone would cause
 * @param lost Whether messages were lost, certainly or probably
 * @param title The problem in a few words
 * @param detail The error or observation; null if there is none
 * @param advice The remedy; null if none is needed
 * @param since When this problem was first noticed; resets at startup. Null if unknown
 */
@JsonInclude(JsonInclude.Include.ALWAYS)
public record BridgeFinding(
        String kind,
        BridgeStatus status,
        boolean lost,
        String title,
        @Nullable String detail,
        @Nullable String advice,
        @Nullable Instant since) {}

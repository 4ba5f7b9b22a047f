package dev.mqttdq.api.rest;

import dev.mqttdq.api.PluginApi;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.springframework.http.HttpHeaders;
import org.springframework.http.ResponseEntity;
import org.springframework.stereotype.Component;
import org.springframework.util.DigestUtils;
import tools.jackson.databind.json.JsonMapper;

/**
 * Conditional responses for clients that poll frequently. The entity tag stays the same for up to ten seconds if only
 * time-dependent fields change. A client that sends it back mostly gets an empty 304, and its data is never older than
 * that.
 */
@Component
class EtagResponses {

    /**
     * Matches the time-dependent fields. Their values contain no comma or quote, and quotes inside JSON strings are
     * escaped. The byte counts of the links are among them, because MQTT pings increase them even while no message
     * flows.
     */
    private static final Pattern PASSING =
            Pattern.compile("\"(uptime_seconds|oldest_age_ms|free_bytes|full_at|drained_at|per_minute)\":[^,}]*"
                    + "|\"link_bytes\":\\{[^}]*");

    private static final long SAME_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final LongSupplier nanoTime;

    EtagResponses(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    ResponseEntity<byte[]> answer(Record body) {
        String json = JsonMapper.shared().writeValueAsString(body);
        byte[] lasting = PASSING.matcher(json).replaceAll("").getBytes(StandardCharsets.UTF_8);
        String tag = DigestUtils.md5DigestAsHex(lasting) + "-" + nanoTime.getAsLong() / SAME_NANOS;
        return ResponseEntity.ok()
                .header(HttpHeaders.CONTENT_TYPE, PluginApi.JSON)
                // A weak tag, because the bodies are not byte-identical.
                .eTag("W/\"" + tag + "\"")
                .body(json.getBytes(StandardCharsets.UTF_8));
    }
}

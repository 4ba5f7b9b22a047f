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
import tools.jackson.databind.node.ObjectNode;

/**
 * Answers for those who ask every other second. Their entity tag stays the same where nothing but time has passed, for up to ten
 * seconds: so whoever sends it back gets an empty 304 most of the time, and no figure that he has is older than that.
 */
@Component
class EtagResponses {

    /** Fields that change by themselves; none is text that may have a comma or a quote in it, and in a text each quote is escaped. */
    private static final Pattern PASSING =
            Pattern.compile("\"(uptime_seconds|oldest_age_ms|free_bytes|full_at|drained_at|per_minute)\":[^,}]*");

    private static final long SAME_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final LongSupplier nanoTime;

    EtagResponses(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    ResponseEntity<byte[]> answer(ObjectNode body) {
        String json = JsonMapper.shared().writeValueAsString(body);
        byte[] lasting = PASSING.matcher(json).replaceAll("").getBytes(StandardCharsets.UTF_8);
        String tag = DigestUtils.md5DigestAsHex(lasting) + "-" + nanoTime.getAsLong() / SAME_NANOS;
        return ResponseEntity.ok()
                .header(HttpHeaders.CONTENT_TYPE, PluginApi.JSON)
                // Weak, for it is not the same to the byte.
                .eTag("W/\"" + tag + "\"")
                .body(json.getBytes(StandardCharsets.UTF_8));
    }
}

package dev.mqttdq.api.rest;

import static dev.mqttdq.api.ApiErrors.badRequest;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.response.Verification;
import dev.mqttdq.verify.Verifier;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** Runs an end-to-end verification of a bridge. */
@RestController
@RequestMapping(PluginApi.BASE)
class VerifyController {

    private static final int DEFAULT_COUNT = 5;

    /**
     * The default count for a test of how many messages the source broker keeps for a disconnected session. It exceeds
     * the default queue limit of any common broker.
     */
    private static final int DEFAULT_FIRST_HOP_COUNT = 2_500;

    private final Verifier verifier;

    VerifyController(Verifier verifier) {
        this.verifier = verifier;
    }

    @PostMapping("/bridges/{bridge}/verify")
    ResponseEntity<Verification> verify(
            @PathVariable String bridge,
            @RequestParam String topic,
            @RequestParam(required = false) @Nullable Integer count,
            @RequestParam(name = "timeout_s", defaultValue = "15") int timeout,
            @RequestParam(defaultValue = "true") boolean observe,
            @RequestParam(name = "first_hop", defaultValue = "false") boolean firstHop,
            @RequestParam(defaultValue = "true") boolean qos0) {
        int messages = Objects.requireNonNullElse(count, firstHop ? DEFAULT_FIRST_HOP_COUNT : DEFAULT_COUNT);
        try {
            return PluginApi.json(verifier.verify(new Verifier.Request(
                    bridge, topic, messages, Duration.ofSeconds(timeout), observe, firstHop, qos0)));
        } catch (IllegalArgumentException e) {
            throw badRequest(e.getMessage(), e);
        } catch (Verifier.BusyException e) {
            throw new ResponseStatusException(HttpStatus.SERVICE_UNAVAILABLE, e.getMessage(), e);
        }
    }
}

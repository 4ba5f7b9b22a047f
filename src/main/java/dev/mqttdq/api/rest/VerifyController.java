package dev.mqttdq.api.rest;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.verify.Verification;
import dev.mqttdq.verify.Verifier;
import java.time.Duration;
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

    private final Verifier verifier;

    VerifyController(Verifier verifier) {
        this.verifier = verifier;
    }

    @PostMapping("/bridges/{bridge}/verify")
    ResponseEntity<Verification> verify(
            @PathVariable String bridge,
            @RequestParam String topic,
            @RequestParam(defaultValue = "5") int count,
            @RequestParam(name = "timeout_s", defaultValue = "15") int timeout,
            @RequestParam(defaultValue = "true") boolean observe) {
        try {
            return PluginApi.json(
                    verifier.verify(new Verifier.Request(bridge, topic, count, Duration.ofSeconds(timeout), observe)));
        } catch (IllegalArgumentException e) {
            throw new ResponseStatusException(HttpStatus.BAD_REQUEST, e.getMessage(), e);
        } catch (Verifier.BusyException e) {
            throw new ResponseStatusException(HttpStatus.SERVICE_UNAVAILABLE, e.getMessage(), e);
        }
    }
}

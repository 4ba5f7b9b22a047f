package dev.mqttdq.api.rest;

import static dev.mqttdq.api.ApiErrors.badRequest;

import dev.mqttdq.api.Paging;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.listener.MqttListener;
import dev.mqttdq.response.ListenerView;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.security.crypto.bcrypt.BCryptPasswordEncoder;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/** The endpoints for this instance's listener, the built-in MQTT port for publishers and consumers. */
@RestController
@RequestMapping(PluginApi.BASE)
class ListenerController {

    private static final int DEFAULT_LIMIT = 100;
    private static final int BCRYPT_MAX_BYTES = 72;
    private static final int MAX_BODY_BYTES = 4096;

    private final MqttListener listener;

    ListenerController(MqttListener listener) {
        this.listener = listener;
    }

    @GetMapping("/listener")
    ResponseEntity<ListenerView> view(
            @RequestParam(defaultValue = "") String search, @RequestParam(required = false) @Nullable String limit) {
        return PluginApi.json(
                listener.view(search, Paging.asked(limit, DEFAULT_LIMIT, null).limit()));
    }

    /**
     * Hashes a password, so that the web UI can add a user to the configuration without writing the password in plain
     * text.
     */
    @PostMapping("/listener/hash")
    ResponseEntity<Map<String, String>> hash(InputStream body) throws IOException {
        String password = passwordIn(body.readNBytes(MAX_BODY_BYTES));
        if (password.isEmpty() || password.getBytes(StandardCharsets.UTF_8).length > BCRYPT_MAX_BYTES) {
            throw badRequest("The password must have 1 to " + BCRYPT_MAX_BYTES + " bytes");
        }
        return PluginApi.json(Map.of("hash", "{bcrypt}" + new BCryptPasswordEncoder().encode(password)));
    }

    private static String passwordIn(byte[] body) {
        try {
            return JsonMapper.shared()
                    .readTree(body)
                    .path("password")
                    .stringValueOpt()
                    .orElse("");
        } catch (JacksonException e) {
            // Do not pass on the parser's message, because it would quote the password.
            throw badRequest("Expected JSON with the text field password");
        }
    }
}

package dev.mqttdq.api.rest;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.config.NameChange;
import dev.mqttdq.config.reload.ConfigurationService;
import java.util.Objects;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/** Receives the operator's answer to a change of this instance's node name. */
@RestController
@RequestMapping(PluginApi.BASE + "/site")
class SiteController {

    private final ConfigurationService configurations;

    @JsonNaming(SnakeCaseStrategy.class)
    record Names(String node, String formerNode) {}

    SiteController(ConfigurationService configurations) {
        this.configurations = configurations;
    }

    @PostMapping("/renamed")
    ResponseEntity<Names> renamed() {
        return answer(NameChange.Answer.RENAMED);
    }

    @PostMapping("/copied")
    ResponseEntity<Names> copied() {
        return answer(NameChange.Answer.COPIED);
    }

    private ResponseEntity<Names> answer(NameChange.Answer answer) {
        configurations.answerNameChange(answer).join().ifPresent(obstacle -> {
            throw new ResponseStatusException(HttpStatus.CONFLICT, obstacle);
        });
        return PluginApi.json(new Names(
                configurations.current().nodeName(),
                Objects.requireNonNull(configurations.nameChange()).formerName()));
    }
}

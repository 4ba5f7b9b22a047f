package dev.mqttdq.api.rest;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.config.NameChange;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.response.SiteNames;
import java.util.Objects;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/**
 * Lets an operator say, after this instance's node name has changed, whether the site was renamed or is a copy of
 * another site. That decides whether it may continue the broker sessions of the former name (see {@link NameChange}).
 */
@RestController
@RequestMapping(PluginApi.BASE + "/site")
class SiteController {

    private final ConfigurationService configurations;

    SiteController(ConfigurationService configurations) {
        this.configurations = configurations;
    }

    @PostMapping("/renamed")
    ResponseEntity<SiteNames> renamed() {
        return answer(NameChange.Answer.RENAMED);
    }

    @PostMapping("/copied")
    ResponseEntity<SiteNames> copied() {
        return answer(NameChange.Answer.COPIED);
    }

    private ResponseEntity<SiteNames> answer(NameChange.Answer answer) {
        configurations.answerNameChange(answer).join().ifPresent(obstacle -> {
            throw new ResponseStatusException(HttpStatus.CONFLICT, obstacle);
        });
        return PluginApi.json(new SiteNames(
                configurations.current().nodeName(),
                Objects.requireNonNull(configurations.properties().nameChange()).formerName()));
    }
}

package dev.mqttdq.api.rest;

import dev.mqttdq.api.Paging;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.listener.QueueListener;
import dev.mqttdq.response.ListenerView;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** The listener of this instance. */
@RestController
@RequestMapping(PluginApi.BASE)
class ListenerController {

    private static final int DEFAULT_LIMIT = 100;

    private final QueueListener listener;

    ListenerController(QueueListener listener) {
        this.listener = listener;
    }

    @GetMapping("/listener")
    ResponseEntity<ListenerView> view(
            @RequestParam(defaultValue = "") String search, @RequestParam(required = false) @Nullable String limit) {
        return PluginApi.json(
                listener.view(search, Paging.asked(limit, DEFAULT_LIMIT, null).limit()));
    }
}

package dev.mqttdq.api.rest;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.cluster.view.QueueNode;
import dev.mqttdq.egress.deadletter.DeadLetter;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.store.catalog.MessageClock;
import java.util.List;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/**
 * Receives messages from cluster peers, and responds once they are durable. {@code now} is the sender's message clock,
 * which can differ from ours by weeks, so all times are shifted by the difference.
 */
@RestController
class QueueTransferController {

    private final MessageQueues queues;

    private final MessageClock clock;

    QueueTransferController(MessageQueues queues, MessageClock clock) {
        this.clock = clock;
        this.queues = queues;
    }

    @PostMapping(QueueNode.BACKLOG)
    ResponseEntity<Void> backlog(
            @RequestParam String name, @RequestParam long now, @RequestBody List<ApplicationMessage> messages) {
        long shift = clock.millis() - now;
        queues.putAll(
                name, messages.stream().map(message -> shifted(message, shift)).toList());
        return ResponseEntity.noContent().build();
    }

    @PostMapping(QueueNode.DEAD_LETTERS)
    ResponseEntity<List<Boolean>> deadLetters(
            @RequestParam String name, @RequestParam long now, @RequestBody List<DeadLetter> letters) {

        long shift = clock.millis() - now;
        List<DeadLetter> local = letters.stream()
                .map(letter -> new DeadLetter(
                        shifted(letter.message(), shift),
                        letter.reason(),
                        letter.attempts(),
                        letter.detail(),
                        letter.givenUpAtMillis() + shift))
                .toList();
        return PluginApi.json(queues.putDeadLetters(name, local));
    }

    private static ApplicationMessage shifted(ApplicationMessage message, long millis) {
        return message.withArrival(message.arrivedAtMillis() + millis);
    }
}

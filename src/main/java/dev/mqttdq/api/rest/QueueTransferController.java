package dev.mqttdq.api.rest;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.cluster.QueueNode;
import dev.mqttdq.egress.DeadLetter;
import dev.mqttdq.message.BridgeMessage;
import dev.mqttdq.queues.Instances.Destination;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.store.DropReason;
import java.util.List;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** Receives messages from cluster peers. Each response is sent after the messages are durable. */
@RestController
class QueueTransferController {

    private final MessageQueues queues;

    QueueTransferController(MessageQueues queues) {
        this.queues = queues;
    }

    @PostMapping(QueueNode.BACKLOG)
    ResponseEntity<Void> backlog(@RequestParam String name, @RequestBody List<BridgeMessage> messages) {
        queues.putAll(name, messages);
        return ResponseEntity.noContent().build();
    }

    @PostMapping(QueueNode.DEAD_LETTERS + "/{destination}")
    ResponseEntity<List<Boolean>> deadLetters(
            @RequestParam String name, @PathVariable Destination destination, @RequestBody List<DeadLetter> letters) {
        return PluginApi.json(queues.putDeadLetters(name, destination, letters));
    }

    @PostMapping(QueueNode.PUT)
    ResponseEntity<Void> singleDeadLetter(@RequestParam String name, @RequestBody BridgeMessage message) {
        DeadLetter letter = new DeadLetter(message, DropReason.MAX_DELIVERIES, 0, "", message.arrivedAtMillis());
        if (queues.putDeadLetters(name, Destination.BACKLOG, List.of(letter)).contains(false)) {
            throw new ResponseStatusException(HttpStatus.BAD_REQUEST, "The message has no key in this queue");
        }
        return ResponseEntity.noContent().build();
    }
}

package dev.mqttdq.mqtt.connection;

import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The publishers of one connection that listen for replies. Belongs to its I/O thread. */
final class ReplyListeners {

    private record Listener(String topic, Consumer<byte[]> replies) {}

    private final Map<PublishWindow.Sender, Listener> bySender = new LinkedHashMap<>();

    void put(PublishWindow.Sender sender, String topic, Consumer<byte[]> replies) {
        bySender.put(sender, new Listener(topic, replies));
    }

    void remove(PublishWindow.Sender sender) {
        bySender.remove(sender);
    }

    /**
     * Passes on the replies, and returns the rest. A reply that needs an acknowledgement belongs to a subscriber as
     * well.
     */
    List<InboundPublish> extract(List<InboundPublish> messages) {
        if (bySender.isEmpty()) {
            return messages;
        }
        List<InboundPublish> rest = new ArrayList<>();
        for (InboundPublish message : messages) {
            List<Listener> matching = bySender.values().stream()
                    .filter(listener -> listener.topic.equals(message.topic()))
                    .toList();
            matching.forEach(listener -> listener.replies.accept(message.payload()));
            if (matching.isEmpty() || message.qos() != Qos.AT_MOST_ONCE) {
                rest.add(message);
            }
        }
        return rest;
    }
}

package dev.mqttdq.listener;

import dev.mqttdq.ingress.direct.ListenerSources;
import dev.mqttdq.ingress.direct.PublishTarget;
import dev.mqttdq.key.Publisher;
import dev.mqttdq.listener.publish.Destination;
import dev.mqttdq.listener.publish.Routing;
import dev.mqttdq.mqtt.packet.InboundPublish;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Two bridges in memory. The first level of a topic names those that take it: {@code a}, {@code b} or {@code ab}. */
public final class FakeRouting implements Routing {

    static final int MAX_PACKET_BYTES = 4 << 20;

    /** Null while the bridge is not running. */
    public volatile Store a = new Store();

    public volatile Store b = new Store();

    /** Takes the topics below {@code local/}. */
    public final Store broker = new Store();

    private final ListenerSources sources = new ListenerSources();

    public static class Store implements PublishTarget {

        final List<InboundPublish> received = Collections.synchronizedList(new ArrayList<>());
        private volatile CompletableFuture<BitSet> result = CompletableFuture.completedFuture(new BitSet());

        public volatile boolean unreachable;

        @Override
        public boolean isUnreachable() {
            return unreachable;
        }

        /** Later writes complete with the returned future. */
        public CompletableFuture<BitSet> stall() {
            result = new CompletableFuture<>();
            return result;
        }

        public List<String> texts() {
            return List.copyOf(received).stream()
                    .map(publish -> new String(publish.payload(), StandardCharsets.UTF_8))
                    .toList();
        }

        @Override
        public boolean takes(String topic) {
            return true;
        }

        @Override
        public CompletableFuture<BitSet> store(List<InboundPublish> publishes) {
            received.addAll(publishes);
            return result;
        }
    }

    @Override
    public List<Destination> destinations(String topic) {
        if (topic.startsWith("local/")) {
            return List.of(Destination.LOCAL_BROKER);
        }
        return Stream.of("a", "b")
                .filter(name -> topic.startsWith(name + "/") || topic.startsWith("ab/"))
                .map(name -> new Destination(Destination.Kind.BRIDGE, name))
                .toList();
    }

    @Override
    public PublishTarget target(Destination destination, boolean mayRelay) {
        if (destination.equals(Destination.LOCAL_BROKER)) {
            return broker;
        }
        return destination.name().equals("a") ? a : b;
    }

    @Override
    public int maxPacketBytes() {
        return MAX_PACKET_BYTES;
    }

    @Override
    public Publisher identityProperties() {
        return new Publisher(null, null);
    }

    @Override
    public ListenerSources sources() {
        return sources;
    }

    @Override
    public boolean isSkipped(String topic) {
        return topic.startsWith("excluded/");
    }

    @Override
    public boolean hasBridgeOrQueue() {
        return true;
    }

    @Override
    public boolean mayReject(Destination destination, Supplier<InboundPublish> publish) {
        return destination.equals(Destination.LOCAL_BROKER)
                || publish.get().topic().endsWith("/keyless");
    }

    @Override
    public List<Destination> draining() {
        return destinations("ab/").stream()
                .filter(one -> sources.isDraining(one.name()))
                .toList();
    }

    @Override
    public boolean acceptsClients() {
        return !sources.isStandby();
    }

    @Override
    public void reportPort(boolean open, String problem) {}

    @Override
    public void close() {}
}

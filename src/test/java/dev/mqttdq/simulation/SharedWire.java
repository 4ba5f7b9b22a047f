package dev.mqttdq.simulation;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/** A slow link with a short buffer. Its connections take turns packet by packet, as TCP makes them do. */
final class SharedWire implements Link.Server {

    private static final int PACKET_BYTES = 1_400;

    private final Scheduler scheduler;
    private final Link.Server broker;
    private final long bytesPerSecond;

    /** The connections that have bytes to send, in the order of their turns. */
    private final Deque<Sender> turns = new ArrayDeque<>();

    SharedWire(Scheduler scheduler, Link.Server broker, long bytesPerSecond) {
        this.scheduler = scheduler;
        this.broker = broker;
        this.bytesPerSecond = bytesPerSecond;
    }

    @Override
    public Link.Endpoint accept(Link.Connection transport) {
        return new Sender(broker.accept(transport));
    }

    private void transmit() {
        Sender sender = turns.element();
        int bytes = Math.min(PACKET_BYTES, sender.unsent.length);
        scheduler.after(Duration.ofSeconds(bytes).dividedBy(bytesPerSecond), () -> {
            byte[] packet = Arrays.copyOf(sender.unsent, bytes);
            sender.unsent = Arrays.copyOfRange(sender.unsent, bytes, sender.unsent.length);
            turns.remove();
            if (sender.unsent.length > 0 && !sender.closed) {
                turns.add(sender);
            }
            if (!turns.isEmpty()) {
                transmit();
            }
            if (!sender.closed) {
                sender.endpoint.receive(packet);
            }
        });
    }

    private final class Sender implements Link.Endpoint {
        private final Link.Endpoint endpoint;
        private byte[] unsent = new byte[0];
        private boolean closed;

        Sender(Link.Endpoint endpoint) {
            this.endpoint = endpoint;
        }

        @Override
        public void receive(byte[] bytes) {
            int waiting = unsent.length;
            unsent = Arrays.copyOf(unsent, waiting + bytes.length);
            System.arraycopy(bytes, 0, unsent, waiting, bytes.length);
            if (waiting == 0) {
                turns.add(this);
                if (turns.size() == 1) {
                    transmit();
                }
            }
        }

        @Override
        public void closedByPeer(boolean reset) {
            closed = true;
            endpoint.closedByPeer(reset);
        }
    }
}

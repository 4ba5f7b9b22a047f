package dev.mqttdq.host;

import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;

/**
 * Just enough of an MQTT 5 broker for the training run of a {@link ClassDataArchive}. It sends one message on the topic
 * {@code a} for each subscription, and discards what it receives. Each connection has its own thread.
 */
final class TrainingBroker implements Closeable {

    private static final int MAX_CONNECTIONS = 32;
    private static final int CONNECT = 0x10;
    private static final int PUBLISH_QOS_1 = 0x32;
    private static final int SUBSCRIBE = 0x82;
    private static final int UNSUBSCRIBE = 0xa2;
    private static final int PINGREQ = 0xc0;
    private static final int DISCONNECT = 0xe0;

    private final ServerSocket server = new ServerSocket(0, MAX_CONNECTIONS, InetAddress.getLoopbackAddress());
    private final CompletableFuture<Boolean> forwarded = new CompletableFuture<>();

    TrainingBroker() throws IOException {
        startThread(this::accept);
    }

    String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    /** Completes when a client has published a message. */
    CompletableFuture<Boolean> forwarded() {
        return forwarded;
    }

    private static void startThread(Runnable task) {
        Thread thread = new Thread(task, "training-broker");
        thread.setDaemon(true);
        thread.start();
    }

    private void accept() {
        try {
            for (int i = 0; i < MAX_CONNECTIONS; i++) {
                Socket client = server.accept();
                startThread(() -> serve(client));
            }
        } catch (IOException e) {
            forwarded.completeExceptionally(e);
        }
    }

    private void serve(Socket client) {
        try (client) {
            DataInputStream in = new DataInputStream(client.getInputStream());
            for (int header = in.read(); header >= 0 && header != DISCONNECT; header = in.read()) {
                // No packet of the training run needs more than two length bytes.
                int low = in.readUnsignedByte();
                byte[] body = new byte[low < 0x80 ? low : (low & 0x7f) | (in.readUnsignedByte() << 7)];
                in.readFully(body);
                respond(header, body, client.getOutputStream());
            }
        } catch (IOException e) {
            System.err.println("A connection of the training run has ended: " + e);
        }
    }

    private void respond(int header, byte[] body, OutputStream out) throws IOException {
        switch (header) {
            // The CONNACK says that subscription identifiers are not available.
            case CONNECT -> out.write(new byte[] {0x20, 5, 0, 0, 2, 0x29, 0});
            case SUBSCRIBE -> {
                out.write(new byte[] {(byte) 0x90, 4, body[0], body[1], 0, 2});
                out.write(new byte[] {PUBLISH_QOS_1, 7, 0, 1, 'a', body[0], body[1], 0, '1'});
            }
            case PUBLISH_QOS_1 -> {
                int packetId = 2 + Byte.toUnsignedInt(body[1]);
                out.write(new byte[] {0x40, 2, body[packetId], body[packetId + 1]});
                forwarded.complete(true);
            }
            case UNSUBSCRIBE -> out.write(new byte[] {(byte) 0xb0, 4, body[0], body[1], 0, 0});
            case PINGREQ -> out.write(new byte[] {(byte) 0xd0, 0});
            default -> {
                // PUBACK has no response.
            }
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}

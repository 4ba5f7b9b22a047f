package dev.mqttdq.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/**
 * The least that a durable bridge in a separate process must do: one thread reads, appends to a preallocated file,
 * calls fdatasync, acknowledges and forwards. It knows only QoS 1 of MQTT 3.1.1, and neither recovers nor resends.
 *
 * <p>Arguments: the ports of the source and of the remote, and a directory. It prints a line when it has subscribed.
 */
final class BareRelay {

    private static final byte[] PREFIX = "fwd/".getBytes(UTF_8);
    private static final int BUFFER_BYTES = 4 << 20;

    /** Holds the backlog of the largest load. */
    private static final long FILE_BYTES = Scale.of(256, 32) * (1L << 20);

    private static final int PUBACK_BYTES = 4;
    private static final int RETRY_MILLIS = 200;

    private final int remotePort;
    private final SocketChannel source;
    private final Selector selector = Selector.open();

    /** The PUBLISH packets for the remote, so that the kernel can send them without a copy. */
    private final FileChannel log;

    private final ByteBuffer stored;
    private final ByteBuffer input = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private final ByteBuffer batch = ByteBuffer.allocateDirect(2 * BUFFER_BYTES);
    private final ByteBuffer acknowledgements = ByteBuffer.allocateDirect(BUFFER_BYTES);

    /** Null while it is unreachable. */
    private SocketChannel remote;

    private long retryAtMillis;
    private long messages;
    private long storedBytes;
    private long sentBytes;
    private long awaitedBytes;

    private BareRelay(int sourcePort, int remotePort, Path directory) throws IOException {
        this.remotePort = remotePort;
        stored = storedCount(directory);
        log = FileChannel.open(directory.resolve("log"), CREATE, READ, WRITE);
        while (log.position() < FILE_BYTES) {
            log.write(batch.clear());
        }
        log.force(true);
        source = connect(sourcePort);
        byte[] filter = "devices/#".getBytes(UTF_8);
        ByteBuffer subscribe = ByteBuffer.allocate(7 + filter.length);
        subscribe.put((byte) 0x82).put((byte) (5 + filter.length)).putShort((short) 1);
        subscribe.putShort((short) filter.length).put(filter).put((byte) 1);
        exchange(source, subscribe.flip(), 5);
        source.configureBlocking(false).register(selector, SelectionKey.OP_READ);
    }

    public static void main(String[] args) throws IOException {
        BareRelay relay = new BareRelay(Integer.parseInt(args[0]), Integer.parseInt(args[1]), Path.of(args[2]));
        System.out.println("ready");
        relay.run();
    }

    /** Shared memory with the number of stored messages, which the benchmark can read at no cost to the relay. */
    static ByteBuffer storedCount(Path directory) throws IOException {
        try (FileChannel file = FileChannel.open(directory.resolve("count"), CREATE, READ, WRITE)) {
            return file.map(FileChannel.MapMode.READ_WRITE, 0, Long.BYTES);
        }
    }

    private static SocketChannel connect(int port) throws IOException {
        SocketChannel channel = SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
        // A clean session without a keep-alive, with the client ID "r".
        byte[] connect = {0x10, 13, 0, 4, 'M', 'Q', 'T', 'T', 4, 2, 0, 0, 0, 1, 'r'};
        exchange(channel, ByteBuffer.wrap(connect), 4);
        return channel;
    }

    private static void exchange(SocketChannel channel, ByteBuffer request, int responseBytes) throws IOException {
        channel.write(request);
        ByteBuffer response = ByteBuffer.allocate(responseBytes);
        while (response.hasRemaining()) {
            read(channel, response);
        }
    }

    private static int read(SocketChannel channel, ByteBuffer target) throws IOException {
        int bytes = channel.read(target);
        if (bytes < 0) {
            throw new EOFException("the broker has closed the connection");
        }
        return bytes;
    }

    private void run() throws IOException {
        while (source.isOpen()) {
            selector.select(RETRY_MILLIS);
            boolean hasInput = selector.selectedKeys().remove(source.keyFor(selector));
            boolean hasResponse = !selector.selectedKeys().isEmpty();
            selector.selectedKeys().clear();
            if (hasInput) {
                store();
            }
            try {
                forward(hasResponse);
            } catch (IOException e) {
                disconnect(e);
            }
        }
    }

    private void store() throws IOException {
        read(source, input);
        input.flip();
        batch.clear();
        acknowledgements.clear();
        long before = messages;
        while (copyPublish()) {
            messages++;
        }
        input.compact();
        if (messages == before) {
            return;
        }
        for (batch.flip(); batch.hasRemaining(); ) {
            storedBytes += log.write(batch, storedBytes);
        }
        log.force(false);
        stored.putLong(0, messages);
        awaitedBytes += (messages - before) * PUBACK_BYTES;
        for (acknowledgements.flip(); acknowledgements.hasRemaining(); ) {
            source.write(acknowledgements);
        }
    }

    /** Moves the next packet to the batch, with the remote's topic. Returns false if it is incomplete. */
    private boolean copyPublish() {
        int at = input.position() + 1;
        int length = 0;
        int digit = 0x80;
        for (int shift = 0; digit >= 0x80 && at < input.limit(); shift += 7) {
            digit = input.get(at++) & 0xff;
            length |= (digit & 0x7f) << shift;
        }
        if (digit >= 0x80 || at + length > input.limit()) {
            return false;
        }
        int topicBytes = input.getShort(at);
        int payloadAt = at + 2 + topicBytes + 2;
        acknowledgements.put((byte) 0x40).put((byte) 2).putShort(input.getShort(payloadAt - 2));

        batch.put((byte) 0x32);
        for (int rest = length + PREFIX.length; rest > 0; rest >>= 7) {
            batch.put((byte) (rest > 0x7f ? rest | 0x80 : rest));
        }
        batch.putShort((short) (PREFIX.length + topicBytes)).put(PREFIX).put(input.slice(at + 2, topicBytes));
        batch.putShort((short) (1 + messages % 65_535)).put(input.slice(payloadAt, at + length - payloadAt));
        input.position(at + length);
        return true;
    }

    private void forward(boolean hasResponse) throws IOException {
        if (remote == null) {
            if (System.currentTimeMillis() < retryAtMillis) {
                return;
            }
            remote = connect(remotePort);
            remote.configureBlocking(false).register(selector, SelectionKey.OP_READ);
        }
        if (hasResponse) {
            awaitedBytes -= read(remote, acknowledgements.clear());
        }
        if (sentBytes < storedBytes) {
            sentBytes += log.transferTo(sentBytes, storedBytes - sentBytes, remote);
        }
        remote.keyFor(selector)
                .interestOps(SelectionKey.OP_READ | (sentBytes < storedBytes ? SelectionKey.OP_WRITE : 0));
        if (awaitedBytes == 0) {
            storedBytes = 0;
            sentBytes = 0;
        }
    }

    /** The benchmark stops the remote only when everything has arrived, so the log starts again. */
    private void disconnect(IOException cause) throws IOException {
        retryAtMillis = System.currentTimeMillis() + RETRY_MILLIS;
        if (remote != null) {
            if (sentBytes < storedBytes) {
                throw new IOException("the remote has failed during a transfer", cause);
            }
            remote.close();
            remote = null;
            storedBytes = 0;
            sentBytes = 0;
            awaitedBytes = 0;
        }
    }
}

package dev.mqttdq.testkit;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Allocates free TCP ports on the loopback interface. They are below the ephemeral range, so that no client connection
 * takes one before it is used or while a test's server is down. For the same reason, a port is reused only after all
 * others, and each process has its own range, which it claims by binding the range's marker port.
 */
public final class Ports {

    private static final int FIRST_RANGE = 15_000;
    private static final int RANGE = 1_000;
    private static final int RANGES = 16;
    private static final int FIRST_HELD = FIRST_RANGE - RANGES;

    /** Held as long as the process lives. */
    private static final ServerSocket HELD = hold();

    private static final int FIRST = FIRST_RANGE + (HELD.getLocalPort() - FIRST_HELD) * RANGE;
    private static final AtomicInteger NEXT =
            new AtomicInteger(ThreadLocalRandom.current().nextInt(RANGE));

    private Ports() {}

    /** A port that is currently unused. */
    public static int free() {
        for (int tried = 0; tried < RANGE; tried++) {
            int port = FIRST + Math.floorMod(NEXT.getAndIncrement(), RANGE);
            if (isFree(port)) {
                return port;
            }
        }
        throw new IllegalStateException("all " + RANGE + " ports from " + FIRST + " are in use");
    }

    /** Several free ports, all different. */
    public static List<Integer> free(int count) {
        return Stream.generate(Ports::free).limit(count).toList();
    }

    /**
     * Waits until a server can listen on this port again. A closed socket lives on until its selector has run, or until
     * a child process that another test was starting has closed its inherited copy.
     */
    public static void awaitFree(int port) {
        if (!isFree(port)) {
            await("port " + port + " is free").until(() -> isFree(port));
        }
    }

    /** Binds without listening: an inherited copy of a listening probe would block the server that gets the port. */
    private static boolean isFree(int port) {
        try (Socket probe = new Socket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (BindException e) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static ServerSocket hold() {
        try {
            for (int port = FIRST_HELD; port < FIRST_RANGE; port++) {
                ServerSocket socket = listen(port);
                if (socket != null) {
                    return socket;
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        throw new IllegalStateException("more than " + RANGES + " processes run tests on this machine");
    }

    /** Null if the port is already in use. */
    private static @Nullable ServerSocket listen(int port) throws IOException {
        try {
            return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
        } catch (BindException e) {
            return null;
        }
    }

    /** Whether this port accepts connections. */
    public static boolean accepts(int port) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 1000);
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}

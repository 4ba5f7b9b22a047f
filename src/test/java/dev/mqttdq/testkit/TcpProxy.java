package dev.mqttdq.testkit;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A TCP proxy that injects network faults between a client and a broker. All controls apply immediately, to open and
 * later connections. Thread-safe.
 */
public final class TcpProxy implements AutoCloseable {

    /** Which way bytes flow. */
    public enum Direction {
        TO_BROKER,
        TO_CLIENT
    }

    private final InetSocketAddress target;
    private final int port;
    private final Set<Link> links = ConcurrentHashMap.newKeySet();
    private final AtomicInteger accepted = new AtomicInteger();

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final Set<Direction> paused = EnumSet.noneOf(Direction.class);
    private boolean discarding;
    private long swallowed;
    private final LongAdder carried = new LongAdder();
    private Duration delay = Duration.ZERO;
    private @Nullable Budget budget;
    private @Nullable ServerSocket server;
    private @Nullable Thread acceptor;

    private TcpProxy(int port, InetSocketAddress target) {
        this.port = port;
        this.target = target;
        accept();
    }

    /** A link to this broker, open. */
    public static TcpProxy to(TestBroker broker) {
        return listening(Ports.free(), broker);
    }

    /** The same on a port of the caller's choice. */
    public static TcpProxy listening(int port, TestBroker broker) {
        return new TcpProxy(port, new InetSocketAddress(broker.host(), broker.port()));
    }

    /** A link to this port of this machine, open. */
    public static TcpProxy to(int port) {
        return new TcpProxy(Ports.free(), new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    }

    /** Where clients connect to. */
    public int port() {
        return port;
    }

    /** {@code host:port}, for the service's settings. */
    public String address() {
        return "127.0.0.1:" + port;
    }

    /** {@code tcp://host:port}, for Paho. */
    public String uri() {
        return "tcp://" + address();
    }

    /** How many connections were accepted so far. */
    public int connections() {
        return accepted.get();
    }

    /** How many connections are open now. */
    public int open() {
        return links.size();
    }

    /** Resets (RST) all open connections; new ones are still accepted. */
    public void cut() {
        Set.copyOf(links).forEach(Link::reset);
    }

    /** Closes all open connections gracefully (FIN); new ones are still accepted. */
    public void hangUp() {
        Set.copyOf(links).forEach(Link::close);
    }

    /** Resets all open connections and refuses new ones until {@link #accept}. */
    public void refuse() {
        locked(this::stopAccepting);
        cut();
    }

    /** Ends a {@link #refuse}. */
    public void accept() {
        locked(() -> {
            if (server != null) {
                return;
            }
            try {
                Ports.awaitFree(port);
                ServerSocket opened = new ServerSocket();
                opened.setReuseAddress(true);
                opened.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
                server = opened;
                acceptor = start("accept", () -> acceptLoop(opened));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    /** Silently drops all bytes in both directions. New connections are accepted, but not forwarded. */
    public void blackHole() {
        locked(() -> discarding = true);
    }

    /** The bytes that it has passed on, in both directions. */
    public long carried() {
        return carried.sum();
    }

    /** The number of bytes that {@link #blackHole} has dropped so far. */
    public long swallowed() {
        lock.lock();
        try {
            return swallowed;
        } finally {
            lock.unlock();
        }
    }

    /** Ends a {@link #blackHole}: connections that lost bytes are reset, new ones work. */
    public void heal() {
        locked(() -> discarding = false);
        Set.copyOf(links).stream().filter(link -> link.spoiled).forEach(Link::reset);
    }

    /** Holds back the bytes of one direction until {@link #resume}, without losing any. */
    public void pause(Direction direction) {
        locked(() -> paused.add(direction));
    }

    /** Ends the {@link #pause} of one direction. */
    public void resume(Direction direction) {
        locked(() -> paused.remove(direction));
    }

    /** Ends all {@link #pause}s. */
    public void resume() {
        locked(paused::clear);
    }

    /** Delays each chunk by this duration in both directions; {@link Duration#ZERO} disables the delay. */
    public void delay(Duration duration) {
        locked(() -> delay = duration);
    }

    /** Forwards this many more bytes in this direction, then resets all connections once. */
    public void cutAfter(Direction direction, long bytes) {
        locked(() -> budget = new Budget(direction, bytes, null));
    }

    /** Like {@link #cutAfter}, but again and again, until that is called. */
    public void cutEachAfter(Direction direction, long bytes) {
        locked(() -> budget = new Budget(direction, bytes, bytes));
    }

    @Override
    public void close() {
        resume();
        refuse();
    }

    private void acceptLoop(ServerSocket accepting) {
        try {
            while (true) {
                Link link = new Link(accepting.accept());
                links.add(link);
                accepted.incrementAndGet();
                start("connect", link::connect);
            }
        } catch (IOException e) {
            // Closed by refuse(); any other cause refuses connections as well, and the test sees that.
        }
    }

    /**
     * Waits until these bytes may pass.
     *
     * @return how many may pass; if fewer than all, the connections must be reset after them; -1 if they are dropped
     */
    private int admit(Link link, Direction direction, int bytes) throws InterruptedException {
        lock.lockInterruptibly();
        try {
            long left = delay.toNanos();
            while (left > 0) {
                left = changed.awaitNanos(left);
            }
            while (paused.contains(direction)) {
                changed.await();
            }
            if (discarding || link.spoiled) {
                link.spoiled = true;
                swallowed += bytes;
                return -1;
            }
            if (budget == null || budget.direction != direction) {
                return bytes;
            }
            if (budget.bytes >= bytes) {
                budget = new Budget(direction, budget.bytes - bytes, budget.refill);
                return bytes;
            }
            int last = (int) budget.bytes;
            budget = budget.refill == null ? null : new Budget(direction, budget.refill, budget.refill);
            return last;
        } finally {
            lock.unlock();
        }
    }

    private void locked(Runnable change) {
        lock.lock();
        try {
            change.run();
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private void stopAccepting() {
        if (server == null || acceptor == null) {
            return;
        }
        try {
            server.close();
            // A thread that is still inside accept() keeps the port open.
            acceptor.join();
            server = null;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private Thread start(String role, Runnable body) {
        Thread thread = new Thread(body, "proxy-" + port + "-" + role);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private record Budget(
            Direction direction, long bytes, @Nullable Long refill) {}

    /** A client connection and its upstream connection. */
    private final class Link {

        private final Socket client;
        private final Socket broker = new Socket();
        private final AtomicBoolean ended = new AtomicBoolean();
        private volatile boolean spoiled;

        private Link(Socket client) {
            this.client = client;
        }

        private void connect() {
            try {
                client.setTcpNoDelay(true);
                broker.setTcpNoDelay(true);
                broker.connect(target, 5000);
                start("up", () -> pump(Direction.TO_BROKER, client, broker));
                start("down", () -> pump(Direction.TO_CLIENT, broker, client));
            } catch (IOException e) {
                // The broker is down, which the client sees as a reset.
                reset();
            }
        }

        private void pump(Direction direction, Socket from, Socket to) {
            byte[] buffer = new byte[16 * 1024];
            try {
                InputStream in = from.getInputStream();
                OutputStream out = to.getOutputStream();
                for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                    int admitted = admit(this, direction, read);
                    if (admitted < 0) {
                        continue;
                    }
                    out.write(buffer, 0, admitted);
                    carried.add(admitted);
                    if (admitted < read) {
                        cut();
                    }
                }
                close();
            } catch (IOException e) {
                // One side was reset: so is the other.
                reset();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        private void reset() {
            end(true);
        }

        private void close() {
            end(false);
        }

        private static void resetOnClose(Socket socket) {
            try {
                socket.setSoLinger(true, 0);
            } catch (SocketException e) {
                // Its connect failed: there is nothing to reset.
                return;
            }
        }

        /** The first call decides whether the link is reset or closed gracefully. */
        private void end(boolean reset) {
            if (!ended.compareAndSet(false, true)) {
                return;
            }
            links.remove(this);
            try (client;
                    broker) {
                if (reset) {
                    resetOnClose(client);
                    resetOnClose(broker);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}

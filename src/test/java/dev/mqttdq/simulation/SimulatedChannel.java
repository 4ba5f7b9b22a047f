package dev.mqttdq.simulation;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.AbstractChannel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** The service's end of a simulated TCP connection. The real protocol handlers run on it, and can pause its reading. */
final class SimulatedChannel extends AbstractChannel implements Link.Endpoint {

    private static final ChannelMetadata METADATA = new ChannelMetadata(false);
    private static final int MAX_READ_BYTES = 64 << 10;

    private final IntFunction<Link> linkByPort;
    private final Queue<byte[]> received = new ArrayDeque<>();
    private final ChannelConfig config = new DefaultChannelConfig(this) {
        @Override
        protected void autoReadCleared() {
            reading = false;
        }
    }.setAllocator(new UnpooledByteBufAllocator(false, true));

    private Link.@Nullable Connection connection;
    private boolean open = true;
    private boolean reading;
    private boolean endOfStream;

    SimulatedChannel(IntFunction<Link> linkByPort) {
        super(null);
        this.linkByPort = linkByPort;
    }

    @Override
    public void receive(byte[] bytes) {
        received.add(bytes);
        eventLoop().execute(this::deliver);
    }

    @Override
    public void closedByPeer(boolean reset) {
        eventLoop().execute(() -> {
            if (reset && open) {
                pipeline().fireExceptionCaught(new SocketException("Connection reset"));
                close();
            }
            endOfStream = true;
            deliver();
        });
    }

    private void deliver() {
        if (!open || !reading) {
            return;
        }
        if (!received.isEmpty()) {
            reading = false;
            ByteBuf bytes = Unpooled.buffer();
            while (!received.isEmpty() && bytes.readableBytes() < MAX_READ_BYTES) {
                bytes.writeBytes(received.remove());
            }
            pipeline().fireChannelRead(bytes).fireChannelReadComplete();
        } else if (endOfStream) {
            close();
        }
    }

    @Override
    protected AbstractUnsafe newUnsafe() {
        return new AbstractUnsafe() {
            @Override
            public void connect(SocketAddress remote, SocketAddress local, ChannelPromise promise) {
                Link link = linkByPort.apply(((InetSocketAddress) remote).getPort());
                connection = link.connect(SimulatedChannel.this);
                if (connection == null && link.refusesWithReset) {
                    promise.tryFailure(new SocketException("Connection reset by peer"));
                } else if (connection == null) {
                    promise.tryFailure(new ConnectException("Connection refused"));
                } else {
                    promise.trySuccess();
                    pipeline().fireChannelActive();
                }
            }
        };
    }

    @Override
    protected void doBeginRead() {
        reading = true;
        if (!received.isEmpty() || endOfStream) {
            eventLoop().execute(this::deliver);
        }
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer out) {
        for (Object bytes; (bytes = out.current()) != null; out.remove()) {
            connection.sendToBroker(ByteBufUtil.getBytes((ByteBuf) bytes));
        }
    }

    @Override
    protected void doClose() {
        open = false;
        if (connection != null) {
            connection.closeFromClient();
        }
    }

    @Override
    protected void doDisconnect() {
        doClose();
    }

    @Override
    protected void doBind(SocketAddress local) {
        throw new UnsupportedOperationException();
    }

    @Override
    protected boolean isCompatible(EventLoop loop) {
        return loop instanceof SimulatedLoop;
    }

    @Override
    protected @Nullable SocketAddress localAddress0() {
        return null;
    }

    @Override
    protected SocketAddress remoteAddress0() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
    }

    @Override
    public ChannelConfig config() {
        return config;
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public boolean isActive() {
        return open && connection != null;
    }

    @Override
    public ChannelMetadata metadata() {
        return METADATA;
    }
}

package dev.mqttdq.mqtt.transport;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ProxyAddress;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.ProtocolVersion;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.websocketx.WebSocketClientProtocolConfig;
import io.netty.handler.codec.http.websocketx.WebSocketClientProtocolHandler;
import io.netty.handler.proxy.HttpProxyHandler;
import io.netty.handler.proxy.ProxyHandler;
import io.netty.handler.proxy.Socks5ProxyHandler;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/** Adds the handlers for a proxy and for WebSocket between the socket and MQTT. */
public final class Tunnels {

    private static final int LARGEST_REFUSAL = 64 * 1024;
    private static final int LARGEST_FRAME = 16 << 20;

    private Tunnels() {}

    /**
     * Returns the address that a proxy should connect to. A host name is left unresolved, because the proxy may be the
     * only one that can resolve it.
     */
    public static InetSocketAddress destination(ServerAddress broker) {
        return NetUtil.createByteArrayFromIpAddressString(broker.host()) == null
                ? InetSocketAddress.createUnresolved(broker.host(), broker.port())
                : new InetSocketAddress(broker.host(), broker.port());
    }

    /** Creates the handler that opens a tunnel through the proxy before anything else is sent. */
    public static ProxyHandler through(ProxyAddress proxy, InetAddress address, long timeoutMillis) {
        InetSocketAddress there = new InetSocketAddress(address, proxy.address().port());
        String user = proxy.username();
        String password = proxy.password().value();
        ProxyHandler handler;
        if (proxy.kind() == ProxyAddress.Kind.SOCKS5) {
            handler = user.isEmpty() ? new Socks5ProxyHandler(there) : new Socks5ProxyHandler(there, user, password);
        } else {
            handler = user.isEmpty() ? new HttpProxyHandler(there) : new HttpProxyHandler(there, user, password);
        }
        handler.setConnectTimeoutMillis(timeoutMillis);
        return handler;
    }

    /**
     * Adds the handlers that carry MQTT in binary WebSocket frames (MQTT 5.0 section 6). A frame is buffered whole, so
     * its size is limited.
     */
    public static void addWebSocket(
            ChannelPipeline pipeline, BrokerSettings broker, ProtocolVersion version, long maxPacketSize) {
        // The URI has a placeholder for the host, because a working host name may be invalid in a URI. The Host header
        // names the real one.
        String uri = (broker.ssl().enable() ? "wss" : "ws") + "://broker"
                + broker.access().path();
        WebSocketClientProtocolConfig config = WebSocketClientProtocolConfig.newBuilder()
                .webSocketUri(uri)
                .customHeaders(new DefaultHttpHeaders().set(HttpHeaderNames.HOST, broker.server()))
                .generateOriginHeader(false)
                .subprotocol(version == ProtocolVersion.V3 ? "mqttv3.1" : "mqtt")
                .maxFramePayloadLength((int) Math.max(LARGEST_FRAME, Math.min(2 * maxPacketSize, 1 << 30)))
                .handshakeTimeoutMillis(broker.connectTimeout().toMillis())
                // No close frame is sent, so closing the connection does not wait for the other side.
                .sendCloseFrame(null)
                .build();
        pipeline.addLast(
                new HttpClientCodec(),
                new HttpObjectAggregator(LARGEST_REFUSAL),
                new WebSocketClientProtocolHandler(config),
                new WebSocketFrames());
    }
}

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
     * Returns the address that a proxy should connect to. It is given the name as such, which it may be the only one to
     * know.
     */
    public static InetSocketAddress destination(ServerAddress broker) {
        return NetUtil.createByteArrayFromIpAddressString(broker.host()) == null
                ? InetSocketAddress.createUnresolved(broker.host(), broker.port())
                : new InetSocketAddress(broker.host(), broker.port());
    }

    /** Has the proxy lead to the broker before anything else is sent. */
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

    /** MQTT in binary frames (MQTT 5.0 section 6). They are held as a whole, so how long they may be is bounded. */
    public static void addWebSocket(
            ChannelPipeline pipeline, BrokerSettings broker, ProtocolVersion version, long maxPacketSize) {
        // The name of the broker is no part of it, since names that work may be none of a URI.
        String uri = (broker.ssl().enable() ? "wss" : "ws") + "://broker"
                + broker.access().path();
        WebSocketClientProtocolConfig config = WebSocketClientProtocolConfig.newBuilder()
                .webSocketUri(uri)
                .customHeaders(new DefaultHttpHeaders().set(HttpHeaderNames.HOST, broker.server()))
                .generateOriginHeader(false)
                .subprotocol(version == ProtocolVersion.V3 ? "mqttv3.1" : "mqtt")
                .maxFramePayloadLength((int) Math.max(LARGEST_FRAME, Math.min(2 * maxPacketSize, 1 << 30)))
                .handshakeTimeoutMillis(broker.connectTimeout().toMillis())
                // Who closes a connection does not wait for the other side.
                .sendCloseFrame(null)
                .build();
        pipeline.addLast(
                new HttpClientCodec(),
                new HttpObjectAggregator(LARGEST_REFUSAL),
                new WebSocketClientProtocolHandler(config),
                new WebSocketFrames());
    }
}

package dev.mqttdq.verify;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.mqtt.transport.Causes;
import dev.mqttdq.mqtt.transport.TlsClients;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.security.cert.CertificateException;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.SocketFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection to a broker, which Paho uses as a plain socket. Paho's own TLS would override the configured SNI and
 * ALPN, and owning the socket lets the probe end a client in any state.
 */
final class ProbeSocket extends SocketFactory implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ProbeSocket.class);

    private final Socket tcp = new Socket(Proxy.NO_PROXY);
    private final Socket connected;
    private final AtomicBoolean used = new AtomicBoolean();

    ProbeSocket(BrokerSettings broker, ServerAddress address, TlsClients tls, Deadline deadline) throws IOException {
        try {
            tcp.connect(new InetSocketAddress(address.host(), address.port()), deadline.millisLeft());
            tcp.setTcpNoDelay(true);
            tcp.setSoTimeout(deadline.millisLeft());
            connected = broker.ssl().enable() ? tls.withoutSessions(broker).secure(tcp, broker) : tcp;
            tcp.setSoTimeout(0);
        } catch (IOException | CertificateException e) {
            close();
            throw new IOException(Causes.deepest(e), e);
        }
    }

    /**
     * Returns the connected socket, but only once. Spring Integration's handler would otherwise reconnect without a
     * limit.
     */
    @Override
    public Socket createSocket() throws IOException {
        if (used.getAndSet(true)) {
            throw new IOException("the broker closed the connection");
        }
        return new Socket() {
            @Override
            public void connect(SocketAddress endpoint, int timeout) {
                // Already connected.
            }

            @Override
            public InputStream getInputStream() throws IOException {
                return connected.getInputStream();
            }

            @Override
            public OutputStream getOutputStream() throws IOException {
                return connected.getOutputStream();
            }

            @Override
            public synchronized void setSoTimeout(int timeout) throws SocketException {
                connected.setSoTimeout(timeout);
            }

            @Override
            public synchronized void close() throws IOException {
                tcp.close();
            }
        };
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        return createSocket();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort) throws IOException {
        return createSocket();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
        return createSocket();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) throws IOException {
        return createSocket();
    }

    @Override
    public void close() {
        try {
            tcp.close();
        } catch (IOException e) {
            log.debug("Cannot close the probe's socket", e);
        }
    }
}

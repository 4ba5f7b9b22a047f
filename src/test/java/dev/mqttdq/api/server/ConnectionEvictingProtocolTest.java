package dev.mqttdq.api.server;

import static org.assertj.core.api.Assertions.assertThat;

import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.catalina.Context;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.startup.Tomcat;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConnectionEvictingProtocolTest {

    private final AtomicLong nanos = new AtomicLong();
    private final Tomcat tomcat = new Tomcat();

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        Connector connector = new Connector(new ConnectionEvictingProtocol(nanos::get));
        connector.setPort(0);
        connector.setProperty("address", "127.0.0.1");
        tomcat.setBaseDir(directory.toString());
        tomcat.setConnector(connector);
        Context context = tomcat.addContext("", null);
        Tomcat.addServlet(context, "download", new EndlessDownload()).addMapping("/download");
        tomcat.start();
    }

    @AfterEach
    void stop() throws Exception {
        tomcat.stop();
        tomcat.destroy();
    }

    @Test
    void keepsAProgressingDownloadAndClosesAnUnfinishedRequest() throws IOException {
        try (Socket unfinished = send("GET /download HT");
                Socket download = send("GET /download HTTP/1.0\r\n\r\n")) {
            for (int minute = 0; minute < 3; minute++) {
                // More than the socket buffers hold.
                download.getInputStream().skipNBytes(32 << 20);
                nanos.addAndGet(Duration.ofSeconds(61).toNanos());
                try (Socket next = send("GET /other HTTP/1.0\r\n\r\n")) {
                    assertThat(next.getInputStream().readAllBytes()).isNotEmpty();
                }
            }

            assertThat(download.getInputStream().read()).isZero();
            assertThat(unfinished.getInputStream().read()).isEqualTo(-1);
        }
    }

    private Socket send(String request) throws IOException {
        Socket socket = new Socket(
                InetAddress.getLoopbackAddress(), tomcat.getConnector().getLocalPort());
        socket.setSoTimeout(15_000);
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    private static final class EndlessDownload extends HttpServlet {
        private static final long serialVersionUID = 1L;

        @Override
        protected void doGet(HttpServletRequest request, HttpServletResponse response) throws IOException {
            byte[] chunk = new byte[8192];
            while (true) {
                response.getOutputStream().write(chunk);
            }
        }
    }
}

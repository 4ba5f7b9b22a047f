package dev.mqttdq.listener.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.ingress.direct.ClientProblems;
import dev.mqttdq.listener.ListenerLog;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.websocketx.WebSocketServerHandshakeException;
import java.util.stream.Stream;
import javax.net.ssl.SSLProtocolException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ClientReportsTest {

    static Stream<Throwable> failures() {
        return Stream.of(
                new DecoderException(new SSLProtocolException("Illegal server name, name=s3cret")),
                new DecoderException("s3cret"),
                new WebSocketServerHandshakeException("not a WebSocket request: s3cret"),
                new IllegalStateException("s3cret", new NumberFormatException("s3cret")));
    }

    @ParameterizedTest
    @MethodSource("failures")
    void logsAFailureWithoutTheInputThatItQuotes(Throwable failure) {
        try (ListenerLog log = ListenerLog.started()) {
            new ClientReports(new ClientProblems(), new SimpleMeterRegistry(), () -> 0).failed("pump-7", failure);

            assertThat(log.text()).contains("pump-7").doesNotContain("s3cret");
        }
    }
}

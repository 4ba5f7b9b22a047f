package dev.mqttdq.mqtt.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttMessage;
import java.io.IOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.CertificateNotYetValidException;
import java.util.List;
import javax.net.ssl.SNIHostName;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

class CausesTest {

    @Test
    void reportTheRootCause() {
        Exception failure =
                new IOException("MQTT client", new IOException("TLS", new CertificateException("No name matching x")));

        assertThat(Causes.deepest(failure)).isEqualTo("No name matching x");
        assertThat(Causes.deepest(new ConnectException("Connection refused"))).isEqualTo("Connection refused");
    }

    @Test
    void explainAnUnknownHost() {
        assertThat(Causes.deepest(new IOException(new UnknownHostException("broker.example"))))
                .isEqualTo("unknown host broker.example");
    }

    @Test
    void nameTheExceptionTypeIfThereIsNoMessage() {
        assertThat(Causes.deepest(new IOException(" "))).isEqualTo("IOException");
        assertThat(Causes.deepest(new IOException("outer", new InterruptedException())))
                .isEqualTo("InterruptedException");
    }

    @Test
    void nameAWrongClock() {
        assertThat(Causes.deepest(new IOException(new CertificateNotYetValidException("NotBefore: Mon Jan 01 2035"))))
                .startsWith("the certificate is not valid before Mon Jan 01 2035, and the system date is 2")
                .endsWith("check the system clock");
    }

    @Test
    void namesTheRemedyForAnUnderscore() {
        assertThat(Causes.deepest(catchThrowable(() -> new SNIHostName("cloud_broker"))))
                .contains("set ssl.sni");
    }

    @Test
    void omitsTheInputThatAParserQuotes() {
        MqttMessage publish = (MqttMessage) decoded(new MqttDecoder(), "0\11\0\7s3cret#");
        HttpObject response = (HttpObject) decoded(new HttpResponseDecoder(), "s3cret 200 OK\r\n\r\n");

        assertThat(List.of(
                        publish.decoderResult().cause(),
                        response.decoderResult().cause(),
                        catchThrowable(() -> JsonMapper.shared().readTree("s3cret")),
                        new ProtocolException("Invalid status line: \"s3cret\"")))
                .map(Causes::deepest)
                .allSatisfy(text -> assertThat(text).isNotBlank().doesNotContainIgnoringCase("s3cret"));
    }

    private static Object decoded(ChannelHandler decoder, String input) {
        EmbeddedChannel channel = new EmbeddedChannel(decoder);
        channel.writeInbound(Unpooled.copiedBuffer(input, StandardCharsets.US_ASCII));
        return channel.readInbound();
    }
}

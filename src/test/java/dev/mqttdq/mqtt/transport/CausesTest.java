package dev.mqttdq.mqtt.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateNotYetValidException;
import javax.net.ssl.SNIHostName;
import org.junit.jupiter.api.Test;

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
}

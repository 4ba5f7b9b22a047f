package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.boot.test.web.server.LocalManagementPort;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.test.context.TestPropertySource;

/** A login that takes its time goes on where it was, on both ports. */
@ApiTest
@Import(HashedLoginTest.Time.class)
@TestPropertySource(
        properties =
                "spring.security.user.password={bcrypt}$2a$10$LdUAHT.ia6hyCbiD2blGROvMAs/RU/T94j4iEhHoubNq1FXrMqQx6")
@Tag("slow")
@Tag("ci")
class HashedLoginTest {

    @Autowired
    private AtomicLong nanos;

    @LocalServerPort
    private int port;

    @LocalManagementPort
    private int managementPort;

    @TestConfiguration(proxyBeanMethods = false)
    static class Time {

        @Bean
        AtomicLong nanos() {
            return new AtomicLong();
        }

        @Bean
        @Primary
        LongSupplier steppedTime(AtomicLong nanos) {
            return nanos::get;
        }
    }

    private void forgetLogins() {
        nanos.addAndGet(Duration.ofDays(1).toNanos());
    }

    @Test
    void authenticatesTheUser() throws Exception {
        forgetLogins();
        assertThat(new Http(managementPort).get("/actuator/info").body()).contains("\"generation\":3");
        forgetLogins();
        assertThat(new Http(port).get(PluginApi.BASE + "/status").statusCode()).isEqualTo(200);
    }

    @Test
    void readsTheBodySentDuringThePasswordCheck() throws Exception {
        forgetLogins();
        HttpResponse<String> response = new Http(port)
                .send("PUT", PluginApi.BASE + "/config?dry_run=true", "bridges {}", "Content-Type", "text/plain");

        assertThat(response.statusCode()).isEqualTo(200);
    }

    @Test
    void rejectsCrossSiteWrites() throws Exception {
        for (int each : new int[] {port, managementPort}) {
            forgetLogins();
            assertThat(new Http(each)
                            .send("POST", "/actuator/refresh", "", "Origin", "https://elsewhere.example")
                            .statusCode())
                    .isEqualTo(403);
        }
    }

    @Test
    void refusesAWrongPassword() throws Exception {
        for (int each : new int[] {port, managementPort}) {
            forgetLogins();
            HttpResponse<String> response =
                    new Http(each).withLogin(ApiTest.USER + ":wrong").get("/actuator/info");

            assertThat(response.statusCode()).isEqualTo(401);
            assertThat(response.headers().firstValue("WWW-Authenticate")).isPresent();
            assertThat(response.headers().firstValue("X-Content-Type-Options")).isPresent();
        }
    }
}

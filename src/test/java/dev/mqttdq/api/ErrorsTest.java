package dev.mqttdq.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.web.server.LocalManagementPort;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.http.HttpStatus;
import org.springframework.mock.web.MockHttpServletResponse;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Whoever refuses a request, it is said in one way. */
@ApiTest
class ErrorsTest {

    @LocalServerPort
    private int port;

    @LocalManagementPort
    private int managementPort;

    @ParameterizedTest
    @CsvSource({"POST, /message_queues", "DELETE, /message_queues/jobs", "GET, /queues/jobs"})
    void nameOurRoutesForOtherQueueRoutesOfEmqx(String method, String path) throws Exception {
        HttpResponse<String> response = new Http(port).send(method, PluginApi.ROOT + path, "", "Accept", "*/*");

        assertError(response, 404, "NOT_FOUND");
        assertThat(response.body()).contains("/api/v5/queue/{name}");
    }

    @ParameterizedTest
    @CsvSource({
        "GET,  /nothing,                                    404, NOT_FOUND",
        "GET,  /stats/nobody,                               404, NOT_FOUND",
        "GET,  /bridges/nobody/history,                     404, NOT_FOUND",
        "POST, /stats,                                      405, METHOD_NOT_ALLOWED",
        "FOO,  /stats,                                      400, BAD_REQUEST",
        "GET,  /stats;x=1,                                  400, BAD_REQUEST",
        "GET,  /stats%2Fnobody,                             400, BAD_REQUEST",
        "GET,  /route,                                      400, BAD_REQUEST",
        "GET,  /route/preview/payload?payload=a&arrival_field=b&arrival_format=c, 400, BAD_REQUEST",
        "GET,  /route/preview?topic=a&remote_topic=b&strip_prefix=c, 400, BAD_REQUEST",
        "GET,  /route?topic=a/%23,                          400, BAD_REQUEST",
        "GET,  /bridges?limit=0,                            400, BAD_REQUEST",
        "GET,  /bridges/nobody/messages?limit=many,         400, BAD_REQUEST",
    })
    void haveACodeAndAMessage(String method, String path, int status, String code) throws Exception {
        assertError(new Http(port).send(method, PluginApi.BASE + path, "", "Accept", "text/html"), status, code);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "GET  | /nothing                   |                | 404 | NOT_FOUND",
                "GET  | /actuator/bridges/nobody   |                | 404 | NOT_FOUND",
                "GET  | /actuator/health/nothing   |                | 404 | NOT_FOUND",
                "PUT  | /actuator/health           |                | 405 | METHOD_NOT_ALLOWED",
                "POST | /actuator/bridges/to-cloud | {              | 400 | BAD_REQUEST",
                "POST | /actuator/bridges/to-cloud | {\"action\":1} | 400 | BAD_REQUEST",
            })
    void areTheSameOnTheManagementPort(String method, String path, String body, int status, String code)
            throws Exception {
        HttpResponse<String> response = new Http(managementPort)
                .send(method, path, body == null ? "" : body, "Content-Type", "application/json");

        assertError(response, status, code);
    }

    @Test
    void haveTheSameFormatForUnauthenticatedAndCrossSiteRequests() throws Exception {
        assertError(Http.anonymous(port).get(PluginApi.BASE + "/stats"), 401, "UNAUTHORIZED");
        assertError(Http.anonymous(managementPort).get("/actuator/info"), 401, "UNAUTHORIZED");
        assertError(
                new Http(port)
                        .send("POST", PluginApi.BASE + "/bridges/a/pause", "", "Origin", "https://elsewhere.example"),
                403,
                "FORBIDDEN");
    }

    /** That nobody has logged in for; it fills no log either. */
    @ParameterizedTest
    @ValueSource(strings = {"GET /stats?a=< HTTP/1.1", "GET /../x HTTP/1.1", "GET / HTTP/1.1\r\nHost: a b", "nonsense"})
    void haveTheSameFormatForInvalidHttp(String request) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream().write((request + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
            String answer = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

            assertThat(answer).startsWith("HTTP/1.1 400").contains("{\"code\":\"BAD_REQUEST\",\"message\":\"");
        }
    }

    private static void assertError(HttpResponse<String> response, int status, String code) {
        assertThat(response.statusCode()).isEqualTo(status);
        assertThat(response.headers().firstValue("Content-Type")).hasValue(PluginApi.JSON);
        JsonNode body = JsonMapper.shared().readTree(response.body());
        assertThat(body.path("code").asString("")).isEqualTo(code);
        assertThat(body.path("message").asString("")).isNotEmpty().doesNotContain("Exception");
        assertThat(body.propertyNames()).isSubsetOf("code", "message", "bridge");
    }

    @Test
    void anOverloadBeforeAnyControllerSaysWhenToRetry() {
        MockHttpServletResponse response = new MockHttpServletResponse();

        ApiErrors.write(response, HttpStatus.SERVICE_UNAVAILABLE, "Too many concurrent requests");

        assertThat(response.getHeader("Retry-After")).isEqualTo("2");
    }
}

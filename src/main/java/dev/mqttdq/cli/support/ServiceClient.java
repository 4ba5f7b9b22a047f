package dev.mqttdq.cli.support;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Calls a running service with the credentials from the service's own environment variables. It uses
 * {@link HttpURLConnection} for its timeout per read, which detects a stalled export without limiting a long one.
 */
public final class ServiceClient {

    public static final String API = "/api/v5";
    public static final String BRIDGE_API = API + "/plugin_api/emqx_bridge_mqtt_dq";

    private static final int TIMEOUT_MILLIS = 60_000;

    private final Terminal terminal;
    private final String base;

    /** The option that locates the REST API. */
    public static final class Address {
        @Option(
                names = "--url",
                paramLabel = "URL",
                description = {
                    "Service URL (default: MQTT_DQ_URL, or localhost on SERVER_PORT or 8080).",
                    "Credentials: SPRING_SECURITY_USER_NAME and SPRING_SECURITY_USER_PASSWORD."
                })
        @Nullable
        String url;

        public ServiceClient client(Terminal terminal) {
            return new ServiceClient(
                    terminal,
                    url != null
                            ? url
                            : terminal.variable(
                                    "MQTT_DQ_URL", "http://localhost:" + terminal.variable("SERVER_PORT", "8080")));
        }
    }

    public ServiceClient(Terminal terminal, String base) {
        if (!base.matches("https?://[\\w.:\\[\\]/~-]+")) {
            throw new CommandFailure(
                    ExitCode.USAGE, "The URL must have the form http[s]://host:port, without credentials.");
        }
        this.terminal = terminal;
        this.base = base.replaceFirst("/$", "");
    }

    public static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    public JsonNode get(String path) {
        return send("GET", path, null);
    }

    public JsonNode post(String path, String body) {
        return send("POST", path, body);
    }

    /** Returns a missing node if the response has no content. */
    public JsonNode send(String method, String path, @Nullable String body) {
        HttpURLConnection http = connect(method, path, body);
        try (InputStream response = http.getInputStream()) {
            return http.getResponseCode() == HttpURLConnection.HTTP_NO_CONTENT
                    ? MissingNode.getInstance()
                    : Json.read(response);
        } catch (IOException | JacksonException e) {
            throw unreachable(e);
        }
    }

    /** Sends a POST if there is a body, otherwise a GET. */
    public InputStream open(String path, @Nullable String body) {
        try {
            return connect(body == null ? "GET" : "POST", path, body).getInputStream();
        } catch (IOException e) {
            throw unreachable(e);
        }
    }

    private HttpURLConnection connect(String method, String path, @Nullable String body) {
        try {
            HttpURLConnection http =
                    (HttpURLConnection) URI.create(base + path).toURL().openConnection();
            http.setRequestMethod(method);
            http.setConnectTimeout(TIMEOUT_MILLIS);
            http.setReadTimeout(TIMEOUT_MILLIS);
            http.setInstanceFollowRedirects(false);
            http.setRequestProperty("Accept", "*/*");
            String password = terminal.variables().apply("SPRING_SECURITY_USER_PASSWORD");
            if (password != null) {
                String credentials = terminal.variable("SPRING_SECURITY_USER_NAME", "user") + ":" + password;
                http.setRequestProperty(
                        "Authorization",
                        "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8)));
            }
            if (body != null) {
                http.setDoOutput(true);
                http.setRequestProperty("Content-Type", "application/json");
                http.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
            }
            if (http.getResponseCode() != HttpURLConnection.HTTP_OK
                    && http.getResponseCode() != HttpURLConnection.HTTP_NO_CONTENT) {
                throw rejected(http);
            }
            return http;
        } catch (IOException | JacksonException | IllegalArgumentException e) {
            throw unreachable(e);
        }
    }

    private static CommandFailure rejected(HttpURLConnection http) throws IOException {
        int status = http.getResponseCode();
        if (status == HttpURLConnection.HTTP_UNAUTHORIZED) {
            return new CommandFailure(
                    ExitCode.UNREACHABLE,
                    "Authentication failed. Check SPRING_SECURITY_USER_NAME and SPRING_SECURITY_USER_PASSWORD.");
        }
        try (InputStream error = http.getErrorStream()) {
            boolean explained =
                    error != null && String.valueOf(http.getContentType()).contains("json");
            return new CommandFailure(
                    ExitCode.INVALID,
                    "The service returned HTTP " + status
                            + (explained
                                    ? ": " + Json.read(error).path("message").asString("")
                                    : ""));
        }
    }

    private CommandFailure unreachable(Exception cause) {
        return new CommandFailure(
                ExitCode.UNREACHABLE,
                "Cannot reach the service at " + base + " (" + cause.getMessage() + "). Check that it is running.",
                cause);
    }
}

package dev.mqttdq.cli.support;

import dev.mqttdq.file.GeneratedPassword;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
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
    private static final String TRUST_ADVICE = "Pass its certificate or its CA with --cacert=FILE or MQTT_DQ_CACERT.";

    private final Terminal terminal;
    private final String base;
    private final @Nullable SSLContext trust;

    /** The option that names the trusted certificates. */
    public static final class CaCert {
        @Option(
                names = "--cacert",
                paramLabel = "FILE",
                description = "Use TLS, and trust this CA or service certificate (default: MQTT_DQ_CACERT).")
        @Nullable
        String file;

        public @Nullable String file(Terminal terminal) {
            String chosen = file != null ? file : terminal.variable("MQTT_DQ_CACERT", "");
            return chosen.isEmpty() ? null : chosen;
        }
    }

    /** The options that locate the REST API. */
    public static final class Address {
        @Option(
                names = "--url",
                paramLabel = "URL",
                description = {
                    "Service URL (default: MQTT_DQ_URL, or localhost on SERVER_PORT or 8080).",
                    "Credentials: SPRING_SECURITY_USER_NAME and SPRING_SECURITY_USER_PASSWORD,",
                    "or the generated password in MQTT_DQ_DATA_DIR (default: ./data)."
                })
        @Nullable
        String url;

        @Mixin
        CaCert cacert = new CaCert();

        public ServiceClient client(Terminal terminal) {
            String base = url != null ? url : terminal.variables().apply("MQTT_DQ_URL");
            if (base == null) {
                return LocalPort.API.client(
                        terminal, terminal.variable("SERVER_PORT", "8080"), cacert.file(terminal), cacert.file != null);
            }
            if (cacert.file != null && base.startsWith("http:")) {
                throw new CommandFailure(ExitCode.USAGE, "--cacert requires an https:// URL.");
            }
            return new ServiceClient(terminal, base, cacert.file(terminal));
        }
    }

    /** @param cacert the file of trusted certificates; null selects Java's CAs */
    ServiceClient(Terminal terminal, String base, @Nullable String cacert) {
        if (!base.matches("https?://[\\w.:\\[\\]/~-]+")) {
            throw new CommandFailure(
                    ExitCode.USAGE, "The URL must have the form http[s]://host:port, without credentials.");
        }
        this.terminal = terminal;
        this.base = base.replaceFirst("/$", "");
        trust = cacert != null && base.startsWith("https:") ? ServiceTrust.load(cacert) : null;
    }

    public static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    public static String bridgePath(String name) {
        return BRIDGE_API + "/bridges/" + encode(name);
    }

    public static String queuePath(String name) {
        return API + "/queue/" + encode(name);
    }

    public JsonNode get(String path) {
        return send("GET", path, null);
    }

    public JsonNode post(String path, String body) {
        return send("POST", path, body);
    }

    /** Returns a missing node if the response has no content. */
    public JsonNode send(String method, String path, @Nullable String body) {
        return read(connect(method, path, Body.ofJson(body)));
    }

    /**
     * Sends a PATCH with {@link HttpClient}, because {@link HttpURLConnection} does not support that method. The other
     * requests avoid that client, because starting it adds about half a second of processor time to a command.
     */
    public JsonNode patch(String path, String body) {
        try {
            URI uri = URI.create(base + path);
            HttpRequest.Builder request = HttpRequest.newBuilder(uri)
                    .method("PATCH", BodyPublishers.ofString(body))
                    .header("Content-Type", "application/json")
                    .timeout(Duration.ofMillis(TIMEOUT_MILLIS));
            authorization(uri.toURL().getHost()).ifPresent(value -> request.header("Authorization", value));
            HttpClient.Builder client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
            if (trust != null) {
                client.sslContext(trust);
            }
            HttpResponse<InputStream> response = client.build().send(request.build(), BodyHandlers.ofInputStream());
            try (InputStream content = response.body()) {
                if (response.statusCode() != HttpURLConnection.HTTP_OK) {
                    String type = response.headers().firstValue("Content-Type").orElse(null);
                    throw rejected(response.statusCode(), path, type, content);
                }
                return Json.read(content);
            }
        } catch (IOException | JacksonException | IllegalArgumentException e) {
            throw unreachable(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw unreachable(e);
        }
    }

    /** Posts lines of an export. */
    public JsonNode upload(String path, byte[] lines) {
        return read(connect("POST", path, new Body("application/x-ndjson", lines)));
    }

    private record Body(String type, byte[] bytes) {
        static @Nullable Body ofJson(@Nullable String json) {
            return json == null ? null : new Body("application/json", json.getBytes(StandardCharsets.UTF_8));
        }
    }

    private JsonNode read(HttpURLConnection http) {
        try (InputStream response = http.getInputStream()) {
            return http.getResponseCode() == HttpURLConnection.HTTP_NO_CONTENT
                    ? MissingNode.getInstance()
                    : Json.read(response);
        } catch (IOException | JacksonException e) {
            throw unreachable(e);
        }
    }

    /** The response to a GET, as a stream. */
    public InputStream open(String path) {
        try {
            return connect("GET", path, null).getInputStream();
        } catch (IOException e) {
            throw unreachable(e);
        }
    }

    /** The HTTP status of a GET. */
    int statusOf(String path) {
        HttpURLConnection http = request("GET", path, null);
        try {
            if (http.getResponseCode() == HttpURLConnection.HTTP_UNAUTHORIZED) {
                throw rejected(http);
            }
            return http.getResponseCode();
        } catch (IOException | IllegalArgumentException e) {
            throw unreachable(e);
        } finally {
            http.disconnect();
        }
    }

    private HttpURLConnection request(String method, String path, @Nullable Body body) {
        try {
            HttpURLConnection http =
                    (HttpURLConnection) URI.create(base + path).toURL().openConnection();
            if (trust != null && http instanceof HttpsURLConnection https) {
                https.setSSLSocketFactory(trust.getSocketFactory());
            }
            http.setRequestMethod(method);
            http.setConnectTimeout(TIMEOUT_MILLIS);
            http.setReadTimeout(TIMEOUT_MILLIS);
            http.setInstanceFollowRedirects(false);
            http.setRequestProperty("Accept", "*/*");
            authorization(http.getURL().getHost()).ifPresent(value -> http.setRequestProperty("Authorization", value));
            if (body != null) {
                http.setDoOutput(true);
                http.setRequestProperty("Content-Type", body.type());
                http.getOutputStream().write(body.bytes());
            }
            return http;
        } catch (IOException | IllegalArgumentException e) {
            throw unreachable(e);
        }
    }

    private Optional<String> authorization(String host) throws IOException {
        return Optional.ofNullable(password(host))
                .map(password -> terminal.variable("SPRING_SECURITY_USER_NAME", "user") + ":" + password)
                .map(login -> "Basic " + Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8)));
    }

    /**
     * The configured password, or else the generated one from the data directory. The generated password is used only
     * if the host is this machine, because it must not reach another server.
     */
    private @Nullable String password(String host) throws IOException {
        String configured = terminal.variable("SPRING_SECURITY_USER_PASSWORD", "");
        if (!configured.isEmpty()) {
            return configured;
        }
        GeneratedPassword generated = new GeneratedPassword(Path.of(terminal.variable("MQTT_DQ_DATA_DIR", "data")));
        return Files.isReadable(generated.file()) && LocalPort.isOfThisMachine(host) ? generated.read() : null;
    }

    private HttpURLConnection connect(String method, String path, @Nullable Body body) {
        HttpURLConnection http = request(method, path, body);
        try {
            if (http.getResponseCode() != HttpURLConnection.HTTP_OK
                    && http.getResponseCode() != HttpURLConnection.HTTP_NO_CONTENT) {
                throw rejected(http);
            }
            return http;
        } catch (IOException | JacksonException | IllegalArgumentException e) {
            throw unreachable(e);
        }
    }

    private CommandFailure rejected(HttpURLConnection http) throws IOException {
        int status = http.getResponseCode();
        try (InputStream error = http.getErrorStream()) {
            return rejected(status, http.getURL().getPath(), http.getContentType(), error);
        }
    }

    private CommandFailure rejected(int status, String path, @Nullable String type, @Nullable InputStream error)
            throws IOException {
        if (status == HttpURLConnection.HTTP_UNAUTHORIZED) {
            return new CommandFailure(
                    ExitCode.UNREACHABLE,
                    "Authentication failed. Check SPRING_SECURITY_USER_NAME and SPRING_SECURITY_USER_PASSWORD."
                            + " For the generated password, MQTT_DQ_DATA_DIR must name the data directory, and you must be allowed to read it.");
        }
        boolean explained = error != null && String.valueOf(type).contains("json");
        if (error != null
                && !explained
                && new String(error.readNBytes(200), StandardCharsets.UTF_8).contains("requires TLS")) {
            return new CommandFailure(
                    ExitCode.UNREACHABLE,
                    "The service at " + base + " requires TLS. Use an https:// URL, or none. " + TRUST_ADVICE);
        }
        String message = error != null && explained
                ? ": " + Json.read(error).path("message").asString("")
                : "";
        boolean unknownRoute = !explained || message.endsWith("No such endpoint");
        if (status == HttpURLConnection.HTTP_NOT_FOUND && unknownRoute && path.contains(API)) {
            message += ". The URL must be that of the web UI's port (default 8080, not the management port),"
                    + " without /ui/ or another path, as in --url=http://localhost:8080";
        }
        return new CommandFailure(ExitCode.INVALID, "The service returned HTTP " + status + message);
    }

    private CommandFailure unreachable(Exception cause) {
        return new CommandFailure(ExitCode.UNREACHABLE, describe(cause), cause);
    }

    /**
     * Explains a failed request, with advice. It matches on the exception's message, because Java has no exception
     * types for most of these causes.
     */
    private String describe(Exception failure) {
        String message = Objects.requireNonNullElse(
                failure.getMessage(), failure.getClass().getSimpleName());
        if (message.contains("PKIX path building failed")) {
            return "The certificate of the service at " + base + " is not trusted. " + TRUST_ADVICE;
        }
        if (message.matches("(?is).*(HTTPS hostname|No subject alternative|No name matching).*")) {
            return "The certificate of the service at " + base + " names another host. Use that name in the URL, or"
                    + " pass the certificate itself with --cacert=FILE.";
        }
        if (message.contains("unrecognized SSL message")) {
            return "The service at " + base + " does not use TLS. Use an http:// URL; for drain, set"
                    + " MANAGEMENT_SERVER_SSL_ENABLED=false.";
        }
        if (message.equals("Read timed out") || failure instanceof HttpTimeoutException) {
            return "The service at " + base + " did not respond in time. The operation may still be running.";
        }
        if (failure instanceof SSLHandshakeException) {
            return "The TLS handshake with " + base + " failed (" + message + "). Check the service's certificate.";
        }
        return "Cannot reach the service at " + base + " (" + message + "). Check that it is running.";
    }
}

package dev.mqttdq.testkit;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The service as a JVM of its own, to be killed. {@link ServiceCommand} decides which code it runs.
 * Its output is appended to {@code target/service-logs/<name>.log}.
 *
 * <p>A {@link Builder} may start one process after another: ports, data and log stay the same.
 */
public final class ServiceProcess implements AutoCloseable {

    private static final String REST = "/api/v5/plugin_api/emqx_bridge_mqtt_dq";
    private static final Duration START = Duration.ofMinutes(5);
    private static final JsonMapper JSON = JsonMapper.shared();

    private final Process process;
    private final Path log;
    private final int port;
    private final int managementPort;
    private final HttpClient http =
            HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(60)).build();

    private ServiceProcess(Process process, Path log, int port, int managementPort) {
        this.process = process;
        this.log = log;
        this.port = port;
        this.managementPort = managementPort;
    }

    /**
     * A service to be set up.
     *
     * @param name of its log file
     * @param dataDir its {@code mqtt-dq.data-dir}
     */
    public static Builder builder(String name, Path dataDir) {
        return new Builder(name, dataDir);
    }

    /** Waits until the service says it is ready. */
    public ServiceProcess awaitReady() {
        await("service is ready").atMost(START).until(() -> {
            if (!process.isAlive()) {
                throw new AssertionError("service ended with " + process.exitValue() + ", see " + log);
            }
            return answers(managementPort, "/actuator/health/readiness");
        });
        return this;
    }

    /** {@code GET} below the REST API's base, such as {@code /stats}, with the login. */
    public HttpResponse<String> get(String path) {
        return exchange(authorized(request(port, REST + path)).GET());
    }

    /** The JSON that {@link #get} answers. */
    public JsonNode json(String path) {
        return parse(get(path));
    }

    /** The entry of one bridge in {@code GET /bridges}. */
    public JsonNode bridge(String name) {
        return json("/bridges")
                .path("bridges")
                .valueStream()
                .filter(bridge -> bridge.path("name").asString().equals(name))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no bridge " + name));
    }

    /** {@code GET} on the management port, such as {@code /actuator/health}, with the login. */
    public HttpResponse<String> management(String path) {
        return exchange(authorized(request(managementPort, path)).GET());
    }

    /** {@code POST} of JSON on the management port, with the login. */
    public HttpResponse<String> managementPost(String path, String json) {
        return exchange(authorized(request(managementPort, path))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(json)));
    }

    /** Any request below the REST API's base, for the caller to complete; no login yet. */
    public HttpRequest.Builder restRequest(String path) {
        return request(port, REST + path);
    }

    /** Any request below {@code /api/v5}, for the caller to complete; no login yet. */
    public HttpRequest.Builder apiRequest(String path) {
        return request(port, "/api/v5" + path);
    }

    /** Any request on the management port, for the caller to complete; no login yet. */
    public HttpRequest.Builder managementRequest(String path) {
        return request(managementPort, path);
    }

    /** Adds the login. */
    public HttpRequest.Builder authorized(HttpRequest.Builder request) {
        String login = StatusApi.USERNAME + ":" + StatusApi.PASSWORD;
        String encoded = Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8));
        return request.header("Authorization", "Basic " + encoded);
    }

    /** Sends a request and reads the answer as text. */
    public HttpResponse<String> exchange(HttpRequest.Builder request) {
        try {
            return http.send(
                    request.timeout(Duration.ofSeconds(60)).build(),
                    HttpResponse.BodyHandlers.ofString(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for an answer", e);
        }
    }

    /** Parses an answer that must be 200. */
    public static JsonNode parse(HttpResponse<String> response) {
        if (response.statusCode() != 200) {
            throw new AssertionError(response.uri() + " answered " + response.statusCode() + ": " + response.body());
        }
        return JSON.readTree(response.body());
    }

    /** Its message queues. */
    public QueuesApi queues() {
        return new QueuesApi(this);
    }

    /** What it says of its bridges. */
    public StatusApi status() {
        return new StatusApi(port);
    }

    public int port() {
        return port;
    }

    public int managementPort() {
        return managementPort;
    }

    public long pid() {
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** Everything printed so far, by all processes of this name in this run of the tests. */
    public String log() {
        try {
            return Files.readString(log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** SIGKILL; the process is gone on return. */
    public void kill() {
        Signals.kill(process);
    }

    /** SIGTERM; the exit code on return, 143 for a JVM that ended in an orderly way. */
    public int terminate() {
        return Signals.terminate(process);
    }

    void terminate(Duration timeout) {
        Signals.terminate(process, timeout);
    }

    /** The exit code of a process that ends by itself. */
    public int awaitExit() {
        return Signals.await(process);
    }

    /** SIGSTOP: the process keeps its connections and does nothing until {@link #thaw}. */
    public void freeze() {
        Signals.freeze(process);
    }

    /** Ends a {@link #freeze}. */
    public void thaw() {
        Signals.thaw(process);
    }

    @Override
    public void close() {
        if (process.isAlive()) {
            kill();
        }
    }

    private boolean answers(int onPort, String path) {
        try {
            HttpRequest.Builder request = authorized(request(onPort, path)).timeout(Duration.ofSeconds(5));
            return http.send(request.build(), HttpResponse.BodyHandlers.discarding())
                            .statusCode()
                    == 200;
        } catch (IOException e) {
            // Not listening yet.
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private static HttpRequest.Builder request(int port, String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path));
    }

    /** This Java, for processes that live for seconds: the second compiler never pays. */
    public static List<String> java() {
        return List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC");
    }

    /** What a service is started with. */
    public static final class Builder {

        private final String name;
        private final Path dataDir;
        private final Path log;
        private final List<Integer> ports = Ports.free(2);
        private final Map<String, String> properties = new LinkedHashMap<>();
        private final Map<String, String> environment = new LinkedHashMap<>();
        private final List<String> jvmOptions = new ArrayList<>(List.of("-Xmx256m"));

        private Supplier<List<String>> command = ServiceCommand::current;
        private List<String> program = List.of();
        private List<String> wrapper = List.of();
        private boolean inside;
        private Path workingDirectory = Path.of("").toAbsolutePath();

        private Builder(String name, Path dataDir) {
            this.name = name;
            this.dataDir = dataDir;
            try {
                Path logs = Files.createDirectories(Path.of("target", "service-logs"));
                log = logs.resolve(name + ".log");
                Files.deleteIfExists(log);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            property("mqtt-dq.data-dir", dataDir.toString());
            property("server.port", Integer.toString(ports.get(0)));
            property("management.server.port", Integer.toString(ports.get(1)));
            property("spring.security.user.name", StatusApi.USERNAME);
            property("spring.security.user.password", StatusApi.PASSWORD);
            property("mqtt-dq.cluster.secret", "shared");
        }

        /** A setting, as {@code --key=value}; the last one of a key wins. */
        public Builder property(String key, String value) {
            properties.put(key, value);
            return this;
        }

        /** The port of its REST API, for others to know before it starts. */
        public int port() {
            return ports.get(0);
        }

        /** Writes this text as the {@code mqtt-dq.config-file} (HOCON), at once. */
        public Builder config(String hocon) {
            return config("bridges.conf", hocon);
        }

        /** The same under a name whose extension says the format, such as {@code bridges.yaml}. */
        public Builder config(String file, String text) {
            try {
                Path config = Files.createDirectories(dataDir.resolveSibling(name + "-config"))
                        .resolve(file);
                WholeFile.write(config, text);
                return property("mqtt-dq.config-file", config.toString());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** An environment variable. */
        public Builder env(String variable, String value) {
            environment.put(variable, value);
            return this;
        }

        public Builder workingDirectory(Path directory) {
            workingDirectory = directory;
            return this;
        }

        /** An option of the JVM, such as {@code -Xmx128m}. */
        public Builder jvmOption(String option) {
            jvmOptions.add(option);
            return this;
        }

        /**
         * Runs in the JVM of the test, which takes a fraction of the time: for a service that nobody kills or freezes,
         * and whose environment, options and log do not matter.
         */
        public Builder inside() {
            inside = true;
            return this;
        }

        /** Runs the jar that the build has packaged, whatever {@code service.jar} says. */
        public Builder packaged() {
            command = () -> ServiceCommand.of(ServiceCommand.PACKAGED);
            return this;
        }

        /** Runs that jar with {@code java -jar}, which takes three times as long to start. */
        public Builder plainJar() {
            return command(ServiceCommand.plain(ServiceCommand.PACKAGED));
        }

        /** Runs this command line, without the JVM options of the tests. */
        public Builder program(List<String> line) {
            program = line;
            return this;
        }

        /** Runs under this host name, in a namespace of its own. That needs root. */
        public Builder hostName(String host) throws IOException, InterruptedException {
            Programs.require("unshare");
            Programs.assumeInstalled(Programs.succeeds("unshare", "--uts", "true"), "unshare with root privileges");
            wrapper = List.of("unshare", "--uts", "sh", "-c", "hostname $0 && exec \"$@\"", host);
            Path hosts = Files.writeString(dataDir.resolveSibling(name + "-hosts"), "127.0.0.1 localhost " + host);
            return jvmOption("-Djdk.net.hosts.file=" + hosts);
        }

        Builder command(List<String> arguments) {
            command = () -> arguments;
            return this;
        }

        /** Runs the jar of one of the {@link Releases}. */
        public Builder release(String commit) {
            if (commit.equals("9966f4f")) {
                // It refuses this setting. Few tests start it, so an archive would not pay off.
                properties.remove("mqtt-dq.cluster.secret");
                return command(ServiceCommand.plain(Releases.jar(commit)));
            }
            return command(ServiceCommand.of(Releases.jar(commit)));
        }

        /** Starts a process; {@link ServiceProcess#awaitReady} waits until it works. */
        public ServiceProcess start() {
            List<String> arguments = properties.entrySet().stream()
                    .map(property -> "--" + property.getKey() + "=" + property.getValue())
                    .toList();
            if (inside) {
                return new ServiceProcess(new ServiceInside(arguments), log, ports.get(0), ports.get(1));
            }
            List<String> line = new ArrayList<>(program);
            if (program.isEmpty()) {
                line.addAll(java());
                line.addAll(jvmOptions);
                line.addAll(command.get());
            }
            line.addAll(arguments);
            line.addAll(0, wrapper);
            try {
                ProcessBuilder builder = new ProcessBuilder(line)
                        .directory(workingDirectory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
                builder.environment().putAll(environment);
                return new ServiceProcess(builder.start(), log, ports.get(0), ports.get(1));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}

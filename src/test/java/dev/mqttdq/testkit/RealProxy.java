package dev.mqttdq.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A real proxy server with the credentials {@code user} and {@code secret}. If it is not installed, the test is
 * skipped.
 */
public final class RealProxy implements AutoCloseable {

    private static final String PASSWORD = "secret";

    private final String kind;
    private final int port;
    private final Process process;

    private RealProxy(String kind, int port, Process process) {
        this.kind = kind;
        this.port = port;
        this.process = process;
        await("proxy listens").until(() -> Ports.accepts(port) || !process.isAlive());
        assertThat(process.isAlive()).as("the proxy has started").isTrue();
    }

    /** {@code http}: tinyproxy; {@code socks5}: microsocks. */
    public static RealProxy started(String kind, Path directory) {
        int port = Ports.free();
        if (kind.equals("socks5")) {
            return new RealProxy(
                    kind, port, run("microsocks", "-i", "127.0.0.1", "-p", port + "", "-u", "user", "-P", PASSWORD));
        }
        Path config = directory.resolve("tinyproxy.conf");
        try {
            Files.writeString(config, """
                    Port %d
                    Listen 127.0.0.1
                    MaxClients 100
                    BasicAuth user %s
                    """.formatted(port, PASSWORD));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new RealProxy(kind, port, run("tinyproxy", "-d", "-c", config.toString()));
    }

    private static Process run(String program, String... arguments) {

        String[] command = new String[arguments.length + 1];
        command[0] = Programs.require(program).toString();
        System.arraycopy(arguments, 0, command, 1, arguments.length);
        try {
            return new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Its URL for the configuration. */
    public String url() {
        return url("%73ecret");
    }

    /** Its URL with another password. */
    public String url(String password) {
        return kind + "://user:" + password + "@127.0.0.1:" + port;
    }

    @Override
    public void close() {
        Signals.kill(process);
    }
}

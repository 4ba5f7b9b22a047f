package dev.mqttdq.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A real reverse proxy in front of a broker: one process, on the loopback interface. If it is not installed, the test
 * is skipped.
 */
public final class ReverseProxy implements AutoCloseable {

    private final int port;
    private final Process process;

    private ReverseProxy(int port, Path log, String... command) throws IOException {
        this.port = port;
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        await("proxy listens").until(() -> Ports.accepts(port) || !process.isAlive());
        assertThat(process.isAlive())
                .as("the proxy has started: %s", Files.readString(log))
                .isTrue();
    }

    /** nginx in front of a WebSocket listener. Its default idle timeout is 60 s. */
    public static ReverseProxy nginx(Path directory, int webSocketPort, Duration idleTimeout) throws IOException {
        String program = Programs.require("nginx").toString();
        int port = Ports.free();
        Path config = Files.writeString(directory.resolve("nginx.conf"), """
                daemon off;
                master_process off;
                user %s;
                pid nginx.pid;
                error_log stderr;
                events {}
                http {
                  access_log off;
                  client_body_temp_path nginx-temp;
                  proxy_temp_path nginx-temp;
                  fastcgi_temp_path nginx-temp;
                  uwsgi_temp_path nginx-temp;
                  scgi_temp_path nginx-temp;
                  server {
                    listen 127.0.0.1:%d;
                    location / {
                      proxy_pass http://127.0.0.1:%d;
                      proxy_http_version 1.1;
                      proxy_set_header Upgrade $http_upgrade;
                      proxy_set_header Connection upgrade;
                      proxy_read_timeout %ds;
                    }
                  }
                }
                """.formatted(
                        System.getProperty("user.name"), port, webSocketPort, idleTimeout.toSeconds()));
        return new ReverseProxy(
                port,
                directory.resolve("nginx.log"),
                program,
                "-e",
                "stderr",
                "-p",
                directory.toString(),
                "-c",
                config.toString());
    }

    /** HAProxy without health checks or retries, which gives each TCP connection to the next node. */
    public static ReverseProxy haproxy(Path directory, List<Integer> nodes) throws IOException {
        String program = Programs.require("haproxy").toString();
        int port = Ports.free();
        String servers = nodes.stream()
                .map(node -> "  server node%d 127.0.0.1:%d\n".formatted(node, node))
                .collect(Collectors.joining());
        Path config = Files.writeString(directory.resolve("haproxy.cfg"), """
                global
                  maxconn 100
                  nbthread 1
                listen mqtt
                  bind 127.0.0.1:%d
                  mode tcp
                  balance roundrobin
                  retries 0
                  timeout connect 1m
                  timeout client 5m
                  timeout server 5m
                  # The check whether the proxy listens sends nothing, and must not use up a turn.
                  tcp-request inspect-delay 1m
                  tcp-request content accept if { req.len gt 0 }
                  tcp-request content reject
                """.formatted(port) + servers);
        return new ReverseProxy(port, directory.resolve("haproxy.log"), program, "-db", "-f", config.toString());
    }

    public int port() {
        return port;
    }

    @Override
    public void close() {
        Signals.kill(process);
    }
}

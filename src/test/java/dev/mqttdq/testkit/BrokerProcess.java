package dev.mqttdq.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A broker with its default limits, on the loopback interface, in a directory of the test. */
public final class BrokerProcess implements TestBroker {

    /** The conda environment with mosquitto 2.0.20 and RabbitMQ; see {@code .ci/install}. */
    private static final Path ENVIRONMENT = Path.of(System.getProperty("brokers.dir", "/opt/mqtt-dq-ci/brokers"));

    /** Unpacked by the Maven profile {@code system}. */
    private static final Path ARTEMIS =
            Path.of("target/apache-artemis-2.40.0/bin/artemis").toAbsolutePath();

    private final int port;
    private final ProcessBuilder command;
    private final Path log;
    private @Nullable Process process;

    /**
     * @param script runs in the directory, with the program as {@code $0} and the MQTT port as {@code $1}, then two
     *     spare ports
     */
    private BrokerProcess(Path directory, Object program, String script) {
        List<Integer> ports = Ports.free(3);
        port = ports.get(0);
        log = directory.resolve("broker.log");
        List<String> arguments = new ArrayList<>(List.of(
                "sh", "-ec", script, Programs.require(program.toString()).toString()));
        ports.forEach(one -> arguments.add(one.toString()));
        command = new ProcessBuilder(arguments)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
    }

    public static TestBroker mosquitto(Path directory) {
        return new BrokerProcess(directory, ENVIRONMENT.resolve("sbin/mosquitto"), "exec \"$0\" -p $1");
    }

    public static TestBroker nats(Path directory) {
        return new BrokerProcess(directory, "nats-server", """
                cat > nats.conf <<END
                server_name: test
                listen: "127.0.0.1:$2"
                jetstream { store_dir: "$PWD/store" }
                mqtt { listen: "127.0.0.1:$1" }
                END
                exec "$0" -c nats.conf
                """);
    }

    /** A node of a NATS cluster, whose nodes reach each other at these ports. */
    public static TestBroker natsNode(Path directory, int index, List<Integer> routePorts) {
        List<String> routes = routePorts.stream()
                .map(port -> "\"nats://127.0.0.1:" + port + "\"")
                .toList();
        return new BrokerProcess(directory, "nats-server", """
                cat > nats.conf <<END
                server_name: node%d
                listen: "127.0.0.1:$2"
                jetstream { store_dir: "$PWD/store" }
                mqtt { listen: "127.0.0.1:$1" }
                cluster { name: test, listen: "127.0.0.1:%d", routes: %s }
                END
                exec "$0" -c nats.conf
                """.formatted(index, routePorts.get(index), routes));
    }

    public static TestBroker rabbitMq(Path directory) {
        return rabbitMq(directory, "");
    }

    /** @param settings further lines of {@code rabbitmq.conf} */
    public static TestBroker rabbitMq(Path directory, String settings) {
        return new BrokerProcess(directory, ENVIRONMENT.resolve("lib/rabbitmq/sbin/rabbitmq-server"), """
                cat > rabbitmq.conf <<END
                listeners.tcp = none
                mqtt.listeners.tcp.1 = 127.0.0.1:$1
                %s
                END
                echo '[rabbitmq_mqtt].' > plugins
                export PATH="%s/bin:$PATH" HOME="$PWD" ERL_EPMD_ADDRESS=127.0.0.1 ERL_EPMD_PORT=$2 RABBITMQ_DIST_PORT=$3
                export RABBITMQ_NODENAME=test@localhost RABBITMQ_MNESIA_BASE="$PWD/store" RABBITMQ_LOG_BASE="$PWD"
                export RABBITMQ_CONFIG_FILE="$PWD/rabbitmq.conf" RABBITMQ_ENABLED_PLUGINS_FILE="$PWD/plugins"
                export RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='-kernel inet_dist_use_interface {127,0,0,1}'
                epmd &
                "$0"
                """.formatted(
                        settings, ENVIRONMENT));
    }

    public static TestBroker artemis(Path directory) {
        return new BrokerProcess(directory, ARTEMIS, """
                "$0" create instance --silent --user a --password a --allow-anonymous --host 127.0.0.1 --no-web --no-autotune \\
                  --java-memory 512M --default-port $2 --no-amqp-acceptor --no-hornetq-acceptor --no-stomp-acceptor
                sed -i "s/127.0.0.1:1883?/127.0.0.1:$1?/" instance/etc/broker.xml
                JAVA_ARGS_APPEND=-XX:TieredStopAtLevel=1 exec instance/bin/artemis run
                """);
    }

    @Override
    public int port() {
        return port;
    }

    @Override
    public void start() {
        try {
            Process started = command.start();
            process = started;
            await("the broker listens")
                    .atMost(Duration.ofMinutes(3))
                    .until(() -> Ports.accepts(port) || !started.isAlive());
            assertThat(started.isAlive()).as(Files.readString(log)).isTrue();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void stop() {
        if (process != null) {
            process.descendants().toList().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly().onExit().join();
            process = null;
        }
    }

    @Override
    public void close() {
        stop();
    }
}

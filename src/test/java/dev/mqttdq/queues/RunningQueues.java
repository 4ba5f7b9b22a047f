package dev.mqttdq.queues;

import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.StoreScope;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.springframework.util.FileSystemUtils;

/**
 * Gives tests a running {@link QueueNode} and its local broker, the same to all tests of a JVM: each has queues and
 * topics with names of its own.
 *
 * <p>There is a queue {@code known}, and missing ones are made for subscriptions that name a filter. The client
 * {@code strict} may not have {@code secret/#}, and {@code stranger} nothing at all.
 */
final class RunningQueues implements ParameterResolver, BeforeAllCallback {

    /** JUnit would report a skip during parameter resolution as an error. */
    @Override
    public void beforeAll(ExtensionContext context) {
        Programs.require("mosquitto");
    }

    private static final String OPTIONS = """
            declare { known { topic_filter = "known/#", is_lastvalue = false } }
            auto_create.lastvalue { key_expression = message.topic }
            listener.rules = [
              { allow = false, clientid = strict, topics = ["secret/#"] }
              { allow = false, clientid = stranger, topics = ["#", "$queue/#", "$q/#"] }
              { allow = true, topics = ["$queue/#", "$q/#", "#"] }
              { allow = true, publish = true, clientid = talker, topics = ["answers/#"] }
            ]
            """;

    /** Closed by JUnit at the end of its last test. */
    private record Running(Path directory, Mosquitto local, QueueNode node) implements AutoCloseable {

        static Running start() {
            try {
                Path directory = Files.createTempDirectory("queues");
                Mosquitto local = Mosquitto.started();
                QueueNode node = QueueNode.startedInside("shared", directory, local.address(), OPTIONS);
                node.awaitListener();
                return new Running(directory, local, node);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void close() throws IOException {
            node.close();
            local.close();
            FileSystemUtils.deleteRecursively(directory);
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == QueueNode.class || type == Mosquitto.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Running running = context.getStore(StoreScope.LAUNCHER_SESSION, Namespace.create(RunningQueues.class))
                .computeIfAbsent(Running.class, type -> Running.start(), Running.class);
        return parameter.getParameter().getType() == QueueNode.class ? running.node : running.local;
    }
}

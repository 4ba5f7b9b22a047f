package dev.mqttdq.testkit;

import dev.mqttdq.cli.CommandLine;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** Runs a command in the test's JVM, and returns all that it prints. */
public final class Commands {

    private Commands() {}

    public static String run(ServiceProcess service, String... arguments) {
        return run(
                Map.of(
                        "SERVER_PORT",
                        Integer.toString(service.port()),
                        "SPRING_SECURITY_USER_NAME",
                        StatusApi.USERNAME,
                        "SPRING_SECURITY_USER_PASSWORD",
                        StatusApi.PASSWORD),
                arguments);
    }

    public static String run(Map<String, String> variables, String... arguments) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream both = new PrintStream(output, true, StandardCharsets.UTF_8);
        new CommandLine(InputStream.nullInputStream(), both, both, variables::get).run(arguments);
        return output.toString(StandardCharsets.UTF_8);
    }
}

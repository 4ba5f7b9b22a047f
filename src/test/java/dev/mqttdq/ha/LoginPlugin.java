package dev.mqttdq.ha;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.spi.ToolProvider;

/**
 * A Kafka login plugin that is on no class path. Like those of cloud providers, it loads classes while it
 * authenticates.
 */
final class LoginPlugin {
    static final String MODULE = "example.Module";
    static final String HANDLER = "example.Login";

    private static final String SOURCE = """
            package example;

            import java.util.*;
            import javax.security.auth.callback.*;
            import javax.security.auth.login.AppConfigurationEntry;
            import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;

            public class Login implements AuthenticateCallbackHandler {
                public void configure(Map<String, ?> properties, String mechanism, List<AppConfigurationEntry> entries) {}

                public void handle(Callback[] callbacks) {
                    Objects.requireNonNull(Thread.currentThread().getContextClassLoader().getResource("example/Login.class"));
                    for (Callback callback : callbacks) {
                        if (callback instanceof NameCallback name) {
                            name.setName("%s");
                        } else if (callback instanceof PasswordCallback password) {
                            password.setPassword("%s".toCharArray());
                        }
                    }
                }

                public void close() {}
            }
            """;

    private LoginPlugin() {}

    /** Returns the directory that holds the jar. */
    static Path build(Path directory, String user, String password) throws IOException {
        Path source = Files.writeString(directory.resolve("Login.java"), SOURCE.formatted(user, password));
        Path module = Files.writeString(
                directory.resolve("Module.java"),
                "package example; public class Module extends org.apache.kafka.common.security.plain.PlainLoginModule {}");
        String classes = Files.createDirectories(directory.resolve("classes")).toString();
        Path plugins = Files.createDirectories(directory.resolve("plugins"));
        run(
                "javac",
                "-proc:none",
                "-cp",
                System.getProperty("java.class.path"),
                "-d",
                classes,
                source.toString(),
                module.toString());
        run("jar", "--create", "--file", plugins.resolve("login.jar").toString(), "-C", classes, ".");
        return plugins;
    }

    private static void run(String tool, String... arguments) {
        assertThat(ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, arguments))
                .as("exit code of %s", tool)
                .isZero();
    }
}

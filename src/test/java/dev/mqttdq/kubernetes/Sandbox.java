package dev.mqttdq.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.Programs;
import dev.mqttdq.testkit.Releases;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.springframework.util.FileSystemUtils;

/**
 * Runs the test methods of a class in a second JVM that has its own network, mount and PID namespaces, and passes them
 * a shared {@link Kubelet}. No traffic gets in or out, and no process or mount outlives that JVM. Logs are in
 * {@link Shell#LOGS}.
 */
final class Sandbox implements BeforeAllCallback, AfterAllCallback, InvocationInterceptor, ParameterResolver {

    private static final Duration TEST_TIMEOUT = Duration.ofMinutes(20);
    private static final Path LOG = Shell.LOGS.resolve("sandbox.log");

    private @Nullable Process process;

    @Override
    public void beforeAll(ExtensionContext context) throws IOException, InterruptedException {
        Programs.assumeInstalled(
                Programs.succeeds("unshare", "--net", "--mount", "true"), "unshare with root privileges");
        // Building a release and resolving Kafka may need the network.
        KafkaCluster.classPath();
        Path release = Releases.source(Images.PREVIOUS);
        FileSystemUtils.deleteRecursively(Shell.LOGS);
        Files.createDirectories(Shell.LOGS);
        List<String> command =
                new ArrayList<>(List.of("unshare --net --mount --pid --fork --mount-proc --kill-child".split(" ")));
        command.addAll(List.of(
                Shell.JAVA_HOME + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dreleases.dir=" + release.getParent(),
                "-cp",
                System.getProperty("java.class.path"),
                Sandbox.class.getName(),
                context.getRequiredTestClass().getName()));
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(LOG.toFile())
                .start();
    }

    @Override
    public void interceptTestMethod(
            Invocation<@Nullable Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws IOException {
        invocation.skip();
        Process sandbox = Objects.requireNonNull(process);
        String test = call.getExecutable().getName();
        if (sandbox.isAlive()) {
            BufferedWriter requests = sandbox.outputWriter(StandardCharsets.UTF_8);
            requests.write(test + "\n");
            requests.flush();
        }
        await(test).atMost(TEST_TIMEOUT).until(() -> Files.exists(result(test)) || !sandbox.isAlive());
        String failure = Files.exists(result(test))
                ? Files.readString(result(test))
                : "The sandbox exited:\n" + Files.readString(LOG);
        if (!failure.isEmpty()) {
            throw new AssertionError(failure + "Logs: " + Shell.LOGS);
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == Kubelet.class;
    }

    /** The real argument exists only in the second JVM. */
    @Override
    public @Nullable Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return null;
    }

    @Override
    public void afterAll(ExtensionContext context) throws InterruptedException {
        if (process != null) {
            process.destroyForcibly().waitFor();
        }
    }

    /** Empty after a success, otherwise the stack trace. */
    private static Path result(String test) {
        return Shell.LOGS.resolve(test + ".result");
    }

    /** Reads test names from standard input, and exits when that is closed. */
    public static void main(String[] arguments) throws Exception {
        assertThat(ProcessHandle.current().pid())
                .as("the first process of a new PID namespace")
                .isEqualTo(1);
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            System.exit(1);
        });
        Awaitility.setDefaultTimeout(Duration.ofMinutes(3));
        Awaitility.setDefaultPollInterval(Duration.ofMillis(300));
        Awaitility.setDefaultPollDelay(Duration.ZERO);
        Awaitility.doNotCatchUncaughtExceptionsByDefault();
        Shell.mountWorkDirectory();
        CompletableFuture<Images> images = CompletableFuture.supplyAsync(Images::new);
        Kubelet kubelet = new Kubelet(new ControlPlane(), images.join());

        Class<?> tests = Class.forName(arguments[0]);
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String test = requests.readLine(); test != null; test = requests.readLine()) {
            StringWriter failure = new StringWriter();
            try {
                tests.getDeclaredMethod(test, Kubelet.class)
                        .invoke(tests.getDeclaredConstructor().newInstance(), kubelet);
            } catch (InvocationTargetException e) {
                e.getTargetException().printStackTrace(new PrintWriter(failure));
            }
            kubelet.reset();
            Shell.write(result(test), failure.toString());
        }
        System.exit(0);
    }
}

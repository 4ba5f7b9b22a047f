package dev.mqttdq.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.management.OperatingSystemMXBean;
import dev.mqttdq.testkit.RequiresPrograms;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The launcher's choices, with a stand-in for Java that prints its arguments. {@link PackagesIT} runs the real one. */
@RequiresPrograms({"sh", "flock"})
@Tag("slow")
@Tag("ci")
class LauncherTest {

    private static final String BUILDING = "building the class-data archive";
    private static final Map<String, String> LARGE_MACHINE =
            Map.of("MQTT_DQ_LOW_MEMORY", "false", "MQTT_DQ_CACHE_DIR", "");

    @TempDir
    Path directory;

    @BeforeEach
    void install() throws IOException {
        Files.createDirectories(directory.resolve("my app/bin"));
        Files.createDirectories(directory.resolve("java/bin"));
        Files.copy(Path.of("packaging/mqtt-dq"), directory.resolve("my app/bin/mqtt-dq"));
        Files.writeString(directory.resolve("my app/mqtt-dq.jar"), "first");
        installJava("17.0.1", "echo classes > mqtt-dq.jsa");
        // The launcher's minute passes quickly, but only for a service that stays.
        Path sleep = Files.writeString(
                directory.resolve("java/bin/sleep"), "#!/bin/sh\n[ -n \"$AWAIT\" ] || /bin/sleep 0.05\n");
        Files.setPosixFilePermissions(sleep, PosixFilePermissions.fromString("rwx------"));
    }

    private void installJava(String version, String training) throws IOException {
        Path java = Files.writeString(directory.resolve("java/bin/java"), """
                #!/bin/sh
                echo "$*" >>"${0%%/*}/runs"
                case "$*" in
                  -Xinternalversion) echo %1$s ;;
                  *-client*Inline* | *Inline*-client*) echo "Unrecognized VM option"; exit 1 ;;
                  *" -version") echo 'openjdk version "%1$s" 2026-01-20' >&2 ;;
                  *extract*) for last; do :; done; /bin/mkdir "$last" ;;
                  *ClassDataArchive) %2$s ;;
                  *) echo "LC_ALL=$LC_ALL java $*"
                     # As a service does, it outlives the build.
                     [ -z "$AWAIT" ] || timeout 300 sh -c 'until [ -s "$CACHE_DIRECTORY"/*/stamp ]; do /bin/sleep 0.05; done' ;;
                esac
                """.formatted(version, training));
        Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
    }

    private String launch(Map<String, String> variables, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(
                List.of("sh", directory.resolve("my app/bin/mqtt-dq").toString()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().keySet().retainAll(List.of("PATH"));
        builder.environment().put("PATH", directory.resolve("java/bin") + ":" + System.getenv("PATH"));
        builder.environment().put("JAVA_HOME", directory.resolve("java").toString());
        builder.environment()
                .put("CACHE_DIRECTORY", directory.resolve("my cache").toString());
        builder.environment().putAll(variables);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.onExit().join().exitValue()).as(output).isZero();
        return output;
    }

    private static void assumeSpareMemory() {
        long memory = ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getTotalMemorySize();
        assumeTrue(memory > 2L << 30, "this machine is small");
    }

    @Test
    void startsAtOnceAndBuildsTheArchiveBesideTheService() throws IOException {
        assumeSpareMemory();
        assertThat(launch(Map.of("AWAIT", "stamp"))).contains(BUILDING).doesNotContain("SharedArchiveFile");

        assertThat(launch(Map.of()))
                .contains("-XX:SharedArchiveFile=" + directory.resolve("my cache"))
                .doesNotContain(BUILDING);
    }

    @Test
    void buildsTheArchiveOnceAndAgainWhenJavaOrTheJarChanges() throws IOException {
        assertThat(launch(Map.of(), "build-archive")).contains(BUILDING);
        assertThat(launch(Map.of(), "build-archive")).isEmpty();

        installJava("17.0.2", "echo classes > mqtt-dq.jsa");
        assertThat(launch(Map.of())).doesNotContain("SharedArchiveFile", BUILDING);
        assertThat(launch(Map.of(), "build-archive")).contains(BUILDING);

        Files.writeString(directory.resolve("my app/mqtt-dq.jar"), "other");
        assertThat(launch(Map.of())).doesNotContain("SharedArchiveFile", BUILDING);
        assertThat(launch(Map.of(), "build-archive")).contains(BUILDING);
    }

    @Test
    void runsFromTheJarIfNoArchiveCanBeCreated() throws IOException {
        String plain = "-jar " + directory.toRealPath().resolve("my app/mqtt-dq.jar");
        assertThat(launch(Map.of("MQTT_DQ_CACHE_DIR", ""))).contains(plain).doesNotContain("archive");
        assertThat(launch(Map.of("CACHE_DIRECTORY", directory + "/my app/mqtt-dq.jar")))
                .contains(plain, "without a class-data archive");

        installJava("17.0.1", "exit 1");
        assumeSpareMemory();
        assertThat(launch(Map.of("AWAIT", "stamp"))).contains(BUILDING, plain).doesNotContain("SharedArchiveFile");
        assertThat(launch(Map.of())).contains(plain).doesNotContain(BUILDING);
    }

    @Test
    void lowersNoHeapLimit() throws IOException {
        assertThat(launch(Map.of("MQTT_DQ_LOW_MEMORY", "true"), "--config=bridges.conf"))
                .contains("-XX:+UseSerialGC", "-XX:MaxRAMPercentage=26 ")
                .doesNotContain("-Xmx");
    }

    @Test
    void keepsTheOptimizingCompilerOnALargeMachine() throws IOException {
        assertThat(launch(Map.of("MQTT_DQ_LOW_MEMORY", "false")))
                .contains("-XX:Tier4")
                .doesNotContain("TieredStopAtLevel", "NewSize", "elastic-heap");

        assumeSpareMemory();
        assertThat(launch(Map.of())).doesNotContain("TieredStopAtLevel");
    }

    @ParameterizedTest
    @CsvSource({"17.0.1, true", "21.0.5, true", "24, true", "25, false", "26-ea, false"})
    void aLargeMachineGetsTheSerialCollectorBeforeJava25(String version, boolean serial) throws IOException {
        installJava(version, "exit 1");

        assertThat(launch(LARGE_MACHINE))
                .contains(serial ? "Percentage=27 -XX:+UseSerialGC -Xms96m -XX:Tier4" : "Percentage=26 -XX:Tier4");
    }

    @Test
    void aLargeMachineRunsJavaOnceBeforeTheService() throws IOException {
        launch(LARGE_MACHINE);

        assertThat(Files.readAllLines(directory.resolve("java/bin/runs"))).hasSize(2);
    }

    /** The heap's limit decides the size of the largest message. */
    @Test
    void theSerialCollectorLeavesAsMuchHeapAsG1() throws IOException {
        List<String> chosen = Stream.of(launch(LARGE_MACHINE).split(" "))
                .filter(word -> word.startsWith("-X"))
                .toList();

        assertThat(usableGigabytes(chosen))
                .isGreaterThanOrEqualTo(usableGigabytes(List.of("-XX:MaxRAMPercentage=26", "-XX:+UseG1GC")));
    }

    /** Asks the real Java, as on a machine with 16 GB. */
    private static double usableGigabytes(List<String> options) throws IOException {
        List<String> command = new ArrayList<>(options);
        command.add(0, Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-XX:MaxRAM=16g", "-Duser.language=en", "-XshowSettings:vm", "-version"));
        Process java = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(java.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return Double.parseDouble(output.replaceFirst("(?s).*Max\\. Heap Size[^:]*: ([0-9.]+)G.*", "$1"));
    }

    @ParameterizedTest
    @CsvSource({
        "JAVA_OPTIONS, -Xmx1g",
        "JAVA_OPTIONS, -XX:+UseG1GC",
        "JAVA_OPTIONS, -XX:+AggressiveHeap",
        "JAVA_TOOL_OPTIONS, -XX:MaxRAMPercentage=75"
    })
    void keepsTheOperatorsMemorySettings(String variable, String option) throws IOException {
        for (String small : List.of("true", "false")) {
            assertThat(launch(Map.of(variable, option, "MQTT_DQ_LOW_MEMORY", small)))
                    .doesNotContain("NewSize", "elastic-heap", "Serial", "Percentage=2", "-Xms", "TieredStopAtLevel");
        }
    }

    @Test
    void tunesTheOptimizingCompilerLikeTheImage() throws IOException {
        List<String> thresholds = Dockerfile.read(Path.of("Dockerfile")).last("ENTRYPOINT").array().stream()
                .filter(word -> word.startsWith("-XX:Tier4") || word.contains("Inline"))
                .toList();

        assertThat(thresholds).isNotEmpty();
        assertThat(launch(Map.of("JAVA_OPTIONS", "-Xmx1g")))
                .containsSubsequence(String.join(" ", thresholds), "-Xmx1g");
    }

    /** Like Debian's Client VM, the stand-in then refuses the options of the optimizing compiler. */
    @Test
    void startsAJavaWithoutTheOptimizingCompiler() throws IOException {
        assertThat(launch(Map.of("JAVA_OPTIONS", "-client"))).contains("-jar").doesNotContain("Inline");
    }

    @Test
    void leavesAMistypedOptionForJavaToRefuse() throws IOException {
        assertThat(launch(Map.of("JAVA_OPTIONS", "-client -XX:+Mistyped")))
                .contains("-XX:+Mistyped")
                .doesNotContain("IgnoreUnrecognized");
    }

    @Test
    void shortCommandsUseOnlyTheQuickCompiler() throws IOException {
        for (String command : List.of("check", "--help", "status")) {
            assertThat(launch(Map.of(), command)).contains("-XX:TieredStopAtLevel=1");
        }
        assertThat(launch(Map.of(), "migrate")).doesNotContain("TieredStopAtLevel");
    }

    @ParameterizedTest
    @CsvSource({"LANG, C", "LC_ALL, POSIX", "LANG, xx_XX.UTF-8"})
    void replacesAnAsciiLocale(String variable, String locale) throws IOException {
        assertThat(launch(Map.of(variable, locale), "status")).contains("LC_ALL=C.UTF-8 ");
    }

    @Test
    void commandsUseNoCache() throws IOException {
        assertThat(launch(Map.of(), "check", "bridges.conf")).doesNotContain("Serial");
        assertThat(directory.resolve("my cache")).doesNotExist();
    }

    @Test
    void onlyCommandsThatCallTheServiceUseTheSmallClassPath() throws IOException {
        Path home = directory.toRealPath().resolve("my app");
        String jar = "-jar " + home.resolve("mqtt-dq.jar");
        assertThat(launch(Map.of(), "status")).endsWith(jar + " status\n");

        Files.createFile(Files.createDirectory(home.resolve("cli")).resolve("mqtt-dq-classes.jar"));

        assertThat(launch(Map.of(), "status", "--json"))
                .endsWith("-cp " + home + "/cli/* dev.mqttdq.MqttDqApplication status --json\n");
        assertThat(launch(Map.of(), "check", "status")).endsWith(jar + " check status\n");
    }
}

package dev.mqttdq.config.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.Reload;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.testkit.WholeFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigurationServiceTest {

    private static final Instant NOW = Instant.parse("2026-11-30T12:00:00Z");

    @TempDir
    Path directory;

    private final AtomicInteger timesAsked = new AtomicInteger();
    private final List<ConfigurationService> services = new ArrayList<>();

    @AfterEach
    void close() {
        services.forEach(ConfigurationService::close);
    }

    @Test
    void startsWithGenerationOne() {
        ConfigurationService service = start(file("remotes.r.server = a"));

        ConfigurationState state = service.state();
        assertThat(state.generation()).isEqualTo(1);
        assertThat(state.source()).isEqualTo(directory.resolve("c.conf").toString());
        assertThat(state.lastReload()).isEqualTo(new Reload(NOW, Reload.Outcome.APPLIED, List.of()));
        assertThat(state.configuration().remotes()).containsOnlyKeys("r");
    }

    @Test
    void engineSettingsWaitForARestart() {
        ConfigurationSources sources = ConfigurationSources.hocon("")
                .property("mqtt-dq.config-file", file(bridge("")).toString())
                .property("mqtt-dq.engine.type", "kafka")
                .property("mqtt-dq.engine.kafka.bootstrap_servers", "kafka:9092")
                .property("mqtt-dq.engine.name", "first")
                .property("mqtt-dq.cluster.secret", "shared");
        ConfigurationService service = start(sources.loader(), Duration.ofDays(1));

        sources.property("mqtt-dq.engine.name", "second");
        assertThat(reload(service, bridge("remote_qos = 1")).outcome()).isEqualTo(Reload.Outcome.APPLIED);
        assertThat(service.current().engine().deployment()).isEqualTo("first");

        sources.property("mqtt-dq.engine.type", "disk");
        assertThat(service.reload().join().problems().toString()).contains("engine.type: cannot change");
        assertThat(service.current().engine().isKafka()).isTrue();
    }

    @Test
    void notifiesListenersOnlyOfAChangedConfiguration() {
        ConfigurationService service = start(file(bridge("")));
        List<ConfigurationDiff> diffs = new CopyOnWriteArrayList<>();
        service.properties().addListener((before, after, diff) -> diffs.add(diff));

        assertThat(reload(service, "# only a remark\n" + bridge("pool_size = 4"))
                        .outcome())
                .isEqualTo(Reload.Outcome.UNCHANGED);
        assertThat(reload(service, bridge("remote_qos = 1")).outcome()).isEqualTo(Reload.Outcome.APPLIED);

        assertThat(diffs)
                .singleElement()
                .satisfies(
                        diff -> assertThat(diff.bridges()).isEqualTo(Map.of("b", ConfigurationDiff.Kind.SENDING_ONLY)));
        assertThat(service.state().generation()).isEqualTo(2);
    }

    @Test
    void keepsTheLastGoodConfigurationAndReportsTheProblems() {
        ConfigurationService service = start(file(bridge("")));
        Configuration good = service.current();

        Reload rejected = reload(service, bridge("pool_size = 0, max_inflight = 0"));

        assertThat(rejected.outcome()).isEqualTo(Reload.Outcome.REJECTED);
        assertThat(rejected.problems())
                .extracting(Problem::key)
                .containsExactly("bridges.b.pool_size", "bridges.b.max_inflight");
        assertThat(service.state().isRejected()).isTrue();
        assertThat(service.state().lastReload()).isEqualTo(rejected);
        assertThat(service.state().generation()).isEqualTo(1);
        assertThat(service.current()).isSameAs(good);

        assertThat(reload(service, bridge("")).outcome()).isEqualTo(Reload.Outcome.UNCHANGED);
        assertThat(service.state().isRejected()).isFalse();
    }

    @Test
    void missingFileIsRejected() throws Exception {
        Path file = file(bridge(""));
        ConfigurationService service = start(file);

        Files.delete(file);

        assertThat(service.reload().join().outcome()).isEqualTo(Reload.Outcome.REJECTED);
        assertThat(service.current().bridges()).containsOnlyKeys("b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " \n", "# all gone", "{}"})
    void emptiedFileStopsNoBridge(String text) {
        ConfigurationService service = start(file(bridge("")));

        file(text);
        Reload rejected = service.reload().join();

        assertThat(rejected.outcome()).isEqualTo(Reload.Outcome.REJECTED);
        assertThat(rejected.problems()).singleElement().asString().contains("bridges {}");
        assertThat(service.current().bridges()).containsOnlyKeys("b");

        file("bridges {}");
        assertThat(service.reload().join().outcome()).isEqualTo(Reload.Outcome.APPLIED);
        assertThat(service.current().bridges()).isEmpty();

        file(text);
        assertThat(service.reload().join().outcome()).isEqualTo(Reload.Outcome.UNCHANGED);
    }

    @Test
    void mayStartWithAnEmptyFile() {
        ConfigurationService service = start(file(""));

        file("# still nothing");

        assertThat(service.reload().join().outcome()).isEqualTo(Reload.Outcome.UNCHANGED);
        assertThat(service.current().bridges()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"bridges: &a {x: *a}", "bridges: &a\n  ? [*a]\n  : 1"})
    void keepsWatchingAfterACyclicFile(String text) {
        ConfigurationService service = watch(file("c.yaml", "remotes: {r: {server: a}}"), name -> null);

        file("c.yaml", text);
        await().until(() -> service.state().isRejected());
        file("c.yaml", "remotes: {r: {server: b}}");

        await().until(() -> service.state().generation() == 2);
        assertThat(service.state().isRejected()).isFalse();
    }

    @ParameterizedTest
    @MethodSource("breakdowns")
    void keepsWatchingAfterAnUnexpectedFailure(Supplier<? extends Throwable> breakdown) {
        ConfigurationService service = watch(file("remotes.r.server = a"), name -> {
            throw sneaky(breakdown.get());
        });

        file("remotes.r.server = \"${EMQXDQ_SECRET}\"");
        await().until(() -> service.state().isRejected());
        assertThat(service.state().lastReload().problems())
                .singleElement()
                .asString()
                .contains(breakdown.get().getClass().getName())
                .doesNotContain("secret");
        file("remotes.r.server = b");

        await().until(() -> service.state().generation() == 2);
    }

    static Stream<Supplier<? extends Throwable>> breakdowns() {
        return Stream.of(
                StackOverflowError::new,
                () -> new OutOfMemoryError("secret"),
                () -> new NoClassDefFoundError("secret"),
                () -> new IllegalStateException("secret"));
    }

    @Test
    void refusesToStartWithoutValidConfiguration() {
        Path file = file(bridge("pool_size = 0"));

        assertThatThrownBy(() -> start(file)).isInstanceOf(InvalidConfigurationException.class);
    }

    @Test
    void reloadsAChangedFileWhenTwoPollsAgree() {
        ConfigurationService service = start(file("remotes.r.server = one"));

        List<Long> generations = service.call(() -> Stream.of("tw", "two", "two", "one", "two", "two", "one", "one")
                        .map(server -> {
                            file("remotes.r.server = " + server);
                            service.pollFile();
                            return service.state().generation();
                        })
                        .toList())
                .join();

        assertThat(generations).containsExactly(1L, 1L, 2L, 2L, 2L, 2L, 2L, 3L);
    }

    @Test
    void noticesWhenTheFileIsReplaced() throws Exception {
        ConfigurationService service = watch(file(bridge("")), name -> null);

        Path other = Files.writeString(directory.resolve("other"), bridge("pool_size = 2"));
        Files.move(other, directory.resolve("c.conf"), StandardCopyOption.ATOMIC_MOVE);

        await().until(() -> service.state().generation() == 2);
        assertThat(service.current().bridges().values())
                .extracting(BridgeSettings::poolSize)
                .containsExactly(2);
    }

    @Test
    void noticesWhenTheLinkOfAConfigMapIsSwapped() throws Exception {
        version("..2026_1", bridge(""));
        Files.createSymbolicLink(directory.resolve("..data"), Path.of("..2026_1"));
        Path file = Files.createSymbolicLink(directory.resolve("c.conf"), Path.of("..data/c.conf"));
        ConfigurationService service = watch(file, name -> null);

        version("..2026_2", bridge("pool_size = 2"));
        Path link = Files.createSymbolicLink(directory.resolve("..data_tmp"), Path.of("..2026_2"));
        Files.move(link, directory.resolve("..data"), StandardCopyOption.ATOMIC_MOVE);

        await().until(() -> service.state().generation() == 2);
    }

    @Test
    void bridgesNeverDisappearDuringReloads() {
        ConfigurationService service = start(file(bridge("")));
        Configuration initial = service.current();
        CompletableFuture<Void> reloads = CompletableFuture.allOf(
                Stream.generate(service::reload).limit(100).toArray(CompletableFuture<?>[]::new));

        do {
            assertThat(service.current()).isSameAs(initial);
        } while (!reloads.isDone());

        assertThat(service.state().lastReload().outcome()).isEqualTo(Reload.Outcome.UNCHANGED);
    }

    @Test
    void pendingRequestsAreCoalescedIntoOneReload() throws Exception {
        ConfigurationService service = start(file(bridge("")));
        CountDownLatch released = new CountDownLatch(1);
        CompletableFuture<Boolean> busy = service.call(() -> waitFor(released));
        int before = timesAsked.get();

        for (int i = 0; i < 100; i++) {
            service.requestReload();
            assertThat(service.current().bridges()).containsOnlyKeys("b");
        }
        released.countDown();
        assertThat(busy.join()).isTrue();

        await().until(() -> service.state().lastReload().outcome() == Reload.Outcome.UNCHANGED);
        assertThat(service.reload().join().outcome()).isEqualTo(Reload.Outcome.UNCHANGED);
        assertThat(timesAsked.get() - before).isEqualTo(2);
    }

    @ParameterizedTest
    @MethodSource("breakdowns")
    void recordsAListenerFailure(Supplier<? extends Throwable> breakdown) {
        ConfigurationService service = start(file(bridge("")));
        List<Long> told = new CopyOnWriteArrayList<>();
        service.properties().addListener((before, after, diff) -> {
            throw sneaky(breakdown.get());
        });
        service.properties()
                .addListener((before, after, diff) -> told.add(service.state().generation()));

        Reload failed = reload(service, bridge("pool_size = 2"));

        assertThat(failed.outcome()).isEqualTo(Reload.Outcome.FAILED);
        assertThat(failed.problems())
                .singleElement()
                .asString()
                .contains(breakdown.get().toString());
        assertThat(told).containsExactly(2L);
        assertThat(service.state().generation()).isEqualTo(2);
    }

    /** A service that never looks at the file by itself. */
    private ConfigurationService start(Path file) {
        return start(file, name -> null, Duration.ofDays(1));
    }

    /** A service that looks at the file all the time, for nobody to wait for the second between two looks. */
    private ConfigurationService watch(Path file, Function<String, @Nullable String> variables) {
        return start(file, variables, Duration.ofMillis(10));
    }

    private ConfigurationService start(Path file, Function<String, @Nullable String> variables, Duration looksEvery) {
        ConfigurationLoader loader = new ConfigurationLoader(
                ConfigurationSources.hocon("")
                        .property("mqtt-dq.config-file", file.toString())
                        .environment(),
                variables);
        return start(loader, looksEvery);
    }

    private ConfigurationService start(ConfigurationLoader loader, Duration looksEvery) {
        ScheduledExecutorService thread = new ScheduledThreadPoolExecutor(1) {
            @Override
            public ScheduledFuture<?> scheduleWithFixedDelay(Runnable look, long first, long delay, TimeUnit unit) {
                long millis = looksEvery.toMillis();
                return super.scheduleWithFixedDelay(look, millis, millis, TimeUnit.MILLISECONDS);
            }
        };
        ConfigurationService service = new ConfigurationService(loader, thread, () -> {
            timesAsked.incrementAndGet();
            return NOW;
        });
        service.startPolling();
        services.add(service);
        return service;
    }

    private Reload reload(ConfigurationService service, String text) {
        file(text);
        return service.reload().join();
    }

    private static boolean waitFor(CountDownLatch latch) {
        try {
            return latch.await(1, TimeUnit.MINUTES);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private static RuntimeException sneaky(Throwable breakdown) {
        if (breakdown instanceof Error error) {
            throw error;
        }
        return (RuntimeException) breakdown;
    }

    private Path file(String text) {
        return file("c.conf", text);
    }

    private Path file(String name, String text) {
        return WholeFile.write(directory.resolve(name), text);
    }

    private void version(String name, String text) throws IOException {
        Files.writeString(Files.createDirectory(directory.resolve(name)).resolve("c.conf"), text);
    }

    private static String bridge(String fields) {
        return """
                remotes.r.server = remote.example.com
                bridges.b { remote = r, filter_topic = "a/#", remote_topic = "up/${topic}", %s }
                """.formatted(fields);
    }
}

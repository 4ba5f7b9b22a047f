package dev.mqttdq;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.GeneralCodingRules.NO_CLASSES_SHOULD_USE_FIELD_INJECTION;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.CompositeArchRule;
import com.tngtech.archunit.lang.syntax.elements.GivenClassesConjunction;
import com.tngtech.archunit.library.Architectures.LayeredArchitecture;
import dev.mqttdq.config.source.SecretFiles;
import dev.mqttdq.loop.SerialLoop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The shape of the code. Each rule is also put to a small tree of classes that breaks it. */
@Tag("slow")
@Tag("ci")
class ArchitectureTest {

    private static final String ROOT = "dev.mqttdq";
    private static final String OFFENDER = "dev.mqttdq.offender";

    private static final JavaClasses MAIN = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages(ROOT);
    private static final JavaClasses OFFENDERS = new ClassFileImporter().importPackages(OFFENDER);

    /** From the bottom to the top; a package may import those of lower levels only. */
    private static final List<List<String>> LEVELS = List.of(
            List.of("message", "cache", "loop", "file", "version", "startup"),
            List.of("key", "batch", "status"),
            List.of("config", "response"),
            List.of("store", "mqtt", "login"),
            List.of("ingress", "egress"),
            List.of("lifecycle", "replay"),
            List.of("bridge", "queues"),
            List.of("cluster", "listener"),
            List.of("verify", "traffic", "fleet"),
            List.of("api", "cli", "host"));

    /**
     * Sub-packages whose classes are public only for their neighbours. Other top-level packages may use just the listed
     * classes.
     */
    private static final Map<String, List<String>> INTERNAL = Map.ofEntries(
            Map.entry("mqtt.connection", List.of("Packets")),
            Map.entry("mqtt.shared", List.of()),
            Map.entry("store.record", List.of()),
            Map.entry("store.index", List.of()),
            Map.entry("store.partition", List.of("PartitionQueues")),
            Map.entry("store.disk", List.of("DiskEngine", "MigrationMarker")),
            Map.entry("store.kafka", List.of("KafkaEngine", "KafkaImport")),
            Map.entry("ingress.session.monitor", List.of("SourceMonitor")),
            Map.entry(
                    "ingress.session.stored",
                    List.of("LocalSubscription", "Selection", "SessionCallbacks", "SessionStore")),
            Map.entry(
                    "egress.feed",
                    List.of("DeliveryProblem", "DeliveryRecord", "RetainedOrder", "SendGate", "SendingContext")),
            Map.entry("egress.send", List.of("RemotePublisher", "RemoteTopics")),
            Map.entry("egress.batch", List.of()),
            Map.entry("bridge.retained", List.of()),
            Map.entry("bridge.complete", List.of()),
            Map.entry("queues.dispatch", List.of("CloseCause", "QueueSubscriptions", "QueueTopic")),
            Map.entry("cluster.owners", List.of("BridgeOwners")),
            Map.entry("cluster.kubernetes", List.of("Membership")),
            Map.entry("cli.support", List.of()));

    private static final int MAX_FILES_PER_PACKAGE = 24;

    @Test
    void everyPackageIsSmallAndDocumented() throws IOException {
        List<Path> packages;
        try (Stream<Path> tree = Files.walk(Path.of("src/main/java/dev/mqttdq"))) {
            packages = tree.filter(Files::isDirectory).toList();
        }
        assertThat(packages).isNotEmpty().allSatisfy(directory -> {
            assertThat(directory.resolve("package-info.java")).content().startsWith("/**");
            try (Stream<Path> files = Files.list(directory)) {
                assertThat(files.filter(Files::isRegularFile)).hasSizeLessThanOrEqualTo(MAX_FILES_PER_PACKAGE);
            }
        });
    }

    @ParameterizedTest
    @EnumSource
    void holds(Rule rule) {
        rule.of(ROOT).allowEmptyShould(true).check(MAIN);
    }

    @ParameterizedTest
    @EnumSource
    void canFail(Rule rule) {
        assertThat(rule.of(OFFENDER).evaluate(OFFENDERS).hasViolation()).isTrue();
    }

    /**
     * The launcher runs these commands with the libraries of packaging/cli.xml alone. Annotations need not be present.
     */
    @Test
    void commandsThatCallTheServiceNeedOnlyPicocliAndJackson() {
        List<JavaClass> needed = new ArrayList<>(List.of(MAIN.get(SecretFiles.class)));
        MAIN.get(ROOT + ".cli.support.ServiceClient").getDirectDependenciesToSelf().stream()
                .map(Dependency::getOriginClass)
                .distinct()
                .forEach(needed::add);
        for (int next = 0; next < needed.size(); next++) {
            if (needed.get(next).getPackageName().startsWith(ROOT)) {
                needed.get(next).getDirectDependenciesFromSelf().stream()
                        .map(dependency -> dependency.getTargetClass().getBaseComponentType())
                        .filter(type -> !type.isPrimitive() && !needed.contains(type))
                        .forEachOrdered(needed::add);
            }
        }

        assertThat(needed)
                .extracting(JavaClass::getName)
                .contains(ROOT + ".cli.StatusCommand")
                .allMatch(Pattern.compile(
                                "(dev.mqttdq|java|javax.net|org.jspecify|picocli|tools.jackson.(core|databind)|com.fasterxml.jackson.annotation)[.].*")
                        .asMatchPredicate());
    }

    @SuppressWarnings("ImmutableEnumChecker") // The functions hold nothing.
    enum Rule {
        PACKAGES_HAVE_NO_CYCLES(
                root -> slices().matching(root + ".(**)").should().beFreeOfCycles()),
        PACKAGES_IMPORT_LOWER_ONES_ONLY(ArchitectureTest::levels),
        INTERNAL_CLASSES_STAY_IN_THEIR_LAYER(ArchitectureTest::internals),
        ENGINES_AND_QUEUE_SEMANTICS_MEET_ONLY_AT_THE_INTERFACES(root -> slices().matching(root + ".store.(*)..")
                .that(DescribedPredicate.describe(
                        "are an engine or the queue semantics",
                        slice -> List.of("disk", "kafka", "partition").contains(slice.getNamePart(1))))
                .should()
                .notDependOnEachOther()),
        /** A diagnosis is a guess, so it may only reach the status. */
        SENDERS_AND_RETRIES_USE_NO_DIAGNOSIS(root -> noClasses()
                .that()
                .resideInAPackage(root + ".egress.*")
                .should()
                .dependOnClassesThat()
                .haveNameMatching(".*[.](CloseDiagnosis|Warning|SupervisedConnection)")),
        CONSUMERS_USE_NOTHING_OF_THE_LISTENERS_ROOT(root -> noClasses()
                .that()
                .resideInAPackage(root + ".listener.consume..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage(root + ".listener")),
        NO_CLASS_CYCLE_OF_THE_LISTENER_EXCEEDS_SIX(root -> ClassCycles.haveAtMost(6, root + ".listener..")),
        NOBODY_IMPORTS_THE_API(root -> onlyIn(root + ".api..", root + ".api..")),
        NOBODY_IMPORTS_THE_ROOT(root -> onlyIn(root, root)),
        ONLY_THE_DISK_ENGINE_KNOWS_H2(root -> onlyIn(root + ".store.disk..", "org.h2..")),
        STORED_STATE_GOES_THROUGH_THE_ENGINE(root -> noClasses()
                .that()
                .resideInAnyPackage(
                        root + ".store",
                        root + ".store.record",
                        root + ".store.catalog",
                        root + ".store.engine",
                        root + ".store.partition",
                        root + ".bridge..",
                        root + ".queues..",
                        root + ".ingress..",
                        root + ".egress..",
                        root + ".lifecycle..")
                .should()
                .dependOnClassesThat()
                .haveNameMatching("java.nio.file..*|java.nio.channels.File.*|java.io.(RandomAccess)?File.*|" + root
                        + ".(file|store.disk)\\..*")),
        ONLY_CONNECTIONS_KNOW_NETTY(root -> noClasses()
                .that()
                .resideOutsideOfPackages(root + ".mqtt..", root + ".listener..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.netty..")),
        ONLY_CONFIG_KNOWS_HOCON(root -> onlyIn(root + ".config..", "com.typesafe.config..")),
        ONLY_KEY_EXPRESSIONS_KNOW_RE2(root -> onlyIn(root + ".key..", "com.google.re2j..")),
        NOTHING_IS_INJECTED_INTO_FIELDS(root -> NO_CLASSES_SHOULD_USE_FIELD_INJECTION),
        STATIC_FIELDS_ARE_FINAL(root -> fields().that().areStatic().should().beFinal()),
        /** A reference such as {@code System::nanoTime} is how time is injected; a call is not. */
        TIME_IS_INJECTED(root -> noClasses()
                .should()
                .callMethod(System.class, "currentTimeMillis")
                .orShould()
                .callMethod(System.class, "nanoTime")),
        /** The simulation replaces the seams, so the rest of the data path must not go around them. */
        THE_DATA_PATH_GETS_RANDOMNESS_AND_SOCKETS_FROM_ITS_PLATFORM(root -> dataPath(root)
                .should()
                .dependOnClassesThat()
                .haveNameMatching("java.util.(concurrent.ThreadLocal)?Random|io.netty.channel.(socket.)?nio..*")
                .orShould()
                .callMethod(RandomGenerator.class, "getDefault")),
        THE_DATA_PATH_GETS_THREADS_AND_TIMERS_FROM_ITS_PLATFORM(root -> dataPath(root)
                .should()
                .dependOnClassesThat()
                .haveNameMatching(
                        "java.util.concurrent.(Executors|.*ThreadPoolExecutor|ForkJoinPool|CountDownLatch)|java.util.Timer")
                .orShould()
                .callConstructorWhere(target(owner(type(Thread.class))))
                .orShould()
                .callConstructor(SerialLoop.class, String.class, LongSupplier.class)
                .orShould()
                .callMethodWhere(calls(CompletableFuture.class, "orTimeout|completeOnTimeout|delayedExecutor"))),
        THE_DATA_PATH_GETS_ITS_WALL_CLOCK_FROM_OUTSIDE(root -> dataPath(root)
                .should()
                .callMethodWhere(calls(Instant.class, "now")
                        .or(calls(InstantSource.class, "system"))
                        .or(calls(Clock.class, "system.*")))),
        FILES_ARE_CHANGED_THROUGH_THE_DISK(root -> noClasses()
                .that()
                .resideInAPackage(root + ".store..")
                .should()
                .callMethodWhere(calls(Files.class, "move|copy|delete.*|list|create.*|write.*|newOutputStream"))),
        NOBODY_SLEEPS(root -> noClasses()
                .that()
                .doNotHaveFullyQualifiedName(root + ".loop.Polling")
                .should()
                .callMethodWhere(calls(Thread.class, "sleep"))
                .orShould()
                .callMethodWhere(calls(TimeUnit.class, "sleep")));

        private final Function<String, ArchRule> rule;

        Rule(Function<String, ArchRule> rule) {
            this.rule = rule;
        }

        /** For the classes below this package. */
        ArchRule of(String root) {
            return rule.apply(root);
        }
    }

    /** @param methods a regular expression */
    private static DescribedPredicate<JavaCall<?>> calls(Class<?> type, String methods) {
        return target(nameMatching(methods)).and(target(owner(name(type.getName()))));
    }

    /**
     * Without the seams themselves, the Spring wiring, status messages, and what only serves clusters or an operator.
     */
    private static GivenClassesConjunction dataPath(String root) {
        return noClasses()
                .that()
                .resideInAnyPackage(
                        root + ".ingress..",
                        root + ".egress..",
                        root + ".bridge..",
                        root + ".replay..",
                        root + ".status..",
                        root + ".lifecycle..",
                        root + ".queues..",
                        root + ".store..",
                        root + ".listener.publish",
                        root + ".mqtt..")
                .and()
                .resideOutsideOfPackages(root + ".store.kafka..", root + ".mqtt.transport")
                .and()
                .haveNameNotMatching(
                        ".*[.](NioPlatform|StoreThreads|BridgeConfiguration|QueueConfiguration|ScaleDown|StoredMessages|StatusMessages|Relay|SharedSubscriptionProbe)([$].*)?");
    }

    private static ArchRule onlyIn(String home, String library) {
        return noClasses()
                .that()
                .resideOutsideOfPackage(home)
                .should()
                .dependOnClassesThat()
                .resideInAPackage(library);
    }

    private static ArchRule internals(String root) {
        return CompositeArchRule.of(INTERNAL.entrySet().stream()
                .map(internal -> noClasses()
                        .that()
                        .resideOutsideOfPackage(root + "." + internal.getKey().split("\\.")[0] + "..")
                        .should()
                        .dependOnClassesThat(resideInAPackage(root + "." + internal.getKey() + "..")
                                .and(not(
                                        nameMatching(".*[.](" + String.join("|", internal.getValue()) + ")([$].*)?")))))
                .toList());
    }

    private static ArchRule levels(String root) {
        LayeredArchitecture architecture = layeredArchitecture().consideringOnlyDependenciesInLayers();
        for (String name : LEVELS.stream().flatMap(List::stream).toList()) {
            architecture = architecture.optionalLayer(name).definedBy(root + "." + name + "..");
        }
        List<String> lower = new ArrayList<>();
        for (List<String> level : LEVELS) {
            for (String name : level) {
                architecture = lower.isEmpty()
                        ? architecture.whereLayer(name).mayNotAccessAnyLayer()
                        : architecture.whereLayer(name).mayOnlyAccessLayers(lower.toArray(String[]::new));
            }
            lower.addAll(level);
        }
        return architecture.optionalLayer("root").definedBy(root).ensureAllClassesAreContainedInArchitecture();
    }
}

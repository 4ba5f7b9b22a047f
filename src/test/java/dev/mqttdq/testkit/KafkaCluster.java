package dev.mqttdq.testkit;

import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import org.springframework.util.FileSystemUtils;

/**
 * Real Kafka nodes as child JVMs, from Maven artifacts. Failure detection keeps Kafka's defaults. Logs go to
 * target/service-logs.
 */
public final class KafkaCluster implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final String OLDEST_VERSION = "3.9.1";
    private static @Nullable KafkaCluster shared;
    private static @Nullable KafkaCluster sharedOldest;

    private final List<Node> nodes;
    private final String servers;
    private final Admin admin;

    /** @param owner the process whose exit ends the nodes */
    private record Setup(String classPath, String host, long owner, List<String> settings) {}

    /** One broker and controller. Clients that bootstrap through its proxy use the proxies of all nodes. */
    private static final class Node {
        final int id;
        final int port = Ports.free();
        final int controllerPort = Ports.free();
        final int proxiedPort = Ports.free();
        final TcpProxy proxy = TcpProxy.to(proxiedPort);
        final Path directory;
        final List<String> command = new ArrayList<>(ServiceProcess.java());
        volatile @Nullable Process process;

        Node(int id) {
            this.id = id;
            try {
                directory = Files.createTempDirectory("kafka");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void configure(Setup setup, String clusterId, String voters, int size) {
            Path file = directory.resolve("node.properties");
            WholeFile.write(
                    file,
                    """
                    process.roles=broker,controller
                    node.id=%1$d
                    controller.quorum.voters=%2$s
                    controller.listener.names=CONTROLLER
                    listeners=PLAINTEXT://%3$s,CONTROLLER://127.0.0.1:%4$d,PROXIED://127.0.0.1:%5$d
                    advertised.listeners=PLAINTEXT://%3$s,PROXIED://%6$s
                    listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PROXIED:PLAINTEXT
                    log.dirs=%7$s
                    offsets.topic.num.partitions=1
                    offsets.topic.replication.factor=%8$d
                    transaction.state.log.num.partitions=1
                    transaction.state.log.replication.factor=%8$d
                    transaction.state.log.min.isr=%9$d
                    group.initial.rebalance.delay.ms=0
                    log.cleaner.dedupe.buffer.size=4194304
                    """.formatted(
                                            id,
                                            voters,
                                            setup.host() + ":" + port,
                                            controllerPort,
                                            proxiedPort,
                                            proxy.address(),
                                            directory.resolve("data").toString().replace(File.separatorChar, '/'),
                                            size,
                                            Math.min(2, size))
                            + String.join("\n", setup.settings()));
            command.addAll(List.of(
                    "-Xms256m",
                    "-Xmx512m",
                    "-XX:+UnlockDiagnosticVMOptions",
                    "-XX:-BytecodeVerificationRemote",
                    "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                    "-cp",
                    setup.classPath() + File.pathSeparator + Path.of("target", "test-classes"),
                    KafkaNode.class.getName(),
                    Long.toString(setup.owner()),
                    clusterId,
                    file.toString()));
        }
    }

    /** @param settings further lines of each node's properties; the second listener is named PROXIED */
    public KafkaCluster(String host, int size, String... settings) {
        this(new Setup(classPath(), host, ProcessHandle.current().pid(), List.of(settings)), size);
    }

    private KafkaCluster(Setup setup, int size) {
        nodes = IntStream.range(0, size).mapToObj(Node::new).toList();
        String voters = join(node -> node.id + "@127.0.0.1:" + node.controllerPort);
        String clusterId = Uuid.randomUuid().toString();
        nodes.forEach(node -> node.configure(setup, clusterId, voters, size));
        servers = join(node -> setup.host() + ":" + node.port);
        admin = connect(servers);
        if (setup.owner() == ProcessHandle.current().pid()) {
            Runtime.getRuntime().addShutdownHook(new Thread(this::close));
        }
        startAll();
    }

    /** Uses a node that another JVM has started, without control over it. */
    private KafkaCluster(String servers) {
        nodes = List.of();
        this.servers = servers;
        admin = connect(servers);
    }

    private static Admin connect(String servers) {
        return Admin.create(
                Map.of("bootstrap.servers", servers, "request.timeout.ms", 3_000, "default.api.timeout.ms", 15_000));
    }

    public static KafkaCluster of(int size, String... settings) {
        return new KafkaCluster("127.0.0.1", size, settings);
    }

    /**
     * One node for all tests, which use distinct engine names. Some names are subject to {@link ManagedKafkaPolicy}.
     */
    public static synchronized KafkaCluster shared() {
        if (shared == null) {
            String policy = ManagedKafkaPolicy.class.getName();
            shared = shared(
                    "kafka",
                    classPath(),
                    List.of("create.topic.policy.class.name=" + policy, "alter.config.policy.class.name=" + policy));
        }
        return shared;
    }

    /** The same with the oldest supported version of Kafka, and without a policy. */
    public static synchronized KafkaCluster sharedOldest() {
        if (sharedOldest == null) {
            sharedOldest = shared("kafka-" + OLDEST_VERSION, oldestClassPath(), List.of());
        }
        return sharedOldest;
    }

    /** One node of the oldest supported version, for a test that stops it. */
    public static KafkaCluster oldest() {
        return new KafkaCluster(
                new Setup(
                        oldestClassPath(), "127.0.0.1", ProcessHandle.current().pid(), List.of()),
                1);
    }

    private static String oldestClassPath() {
        return classPath("kafka-" + OLDEST_VERSION, "-Dkafka.version=" + OLDEST_VERSION);
    }

    /**
     * With {@code -Dkafka.share=true}, all test JVMs of one Maven process use the node, and it lives as long as that
     * process.
     */
    private static KafkaCluster shared(String name, String classPath, List<String> settings) {
        ProcessHandle owner = Boolean.getBoolean("kafka.share") ? maven() : ProcessHandle.current();
        Path address = Path.of("target", "shared-nodes", name + "-" + owner.pid());
        return ProcessLock.holding(address.resolveSibling(name + ".lock"), () -> {
            if (Files.exists(address)) {
                return new KafkaCluster(Files.readString(address));
            }
            KafkaCluster started = new KafkaCluster(new Setup(classPath, "127.0.0.1", owner.pid(), settings), 1);
            Files.writeString(address, started.servers);
            return started;
        });
    }

    private static ProcessHandle maven() {
        ProcessHandle ancestor = ProcessHandle.current().parent().orElseThrow();
        while (!ancestor.info().command().orElse("").matches(".*java(\\.exe)?")) {
            ancestor = ancestor.parent().orElseThrow();
        }
        return ancestor;
    }

    /** Downloads Kafka on first use. */
    public static String classPath() {
        return classPath("kafka");
    }

    private static String classPath(String name, String... options) {
        return ProcessLock.holding(Path.of("target", name + ".classpath.lock"), () -> resolve(name, options));
    }

    private static String resolve(String name, String... options) throws IOException {
        Path pom = Path.of("src", "test", "kafka", "pom.xml");
        Path file = Path.of("target", name + ".classpath").toAbsolutePath();
        if (file.toFile().lastModified() < pom.toFile().lastModified()) {
            String maven = Path.of(File.separatorChar == '/' ? "mvnw" : "mvnw.cmd")
                    .toAbsolutePath()
                    .toString();
            List<String> command = new ArrayList<>(List.of(
                    maven,
                    "-B",
                    "-f",
                    pom.toString(),
                    "dependency:build-classpath",
                    "-Dmdep.regenerateFile",
                    "-Dmdep.outputFile=" + file));
            command.addAll(List.of(options));
            awaitSuccess(run(command, "kafka-classpath"));
        }
        return Files.readString(file).strip();
    }

    private static Process run(List<String> command, String name) {
        try {
            Path log =
                    Files.createDirectories(Path.of("target", "service-logs")).resolve(name + ".log");
            return new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void awaitSuccess(Process process) {
        if (process.onExit().join().exitValue() != 0) {
            throw new IllegalStateException("cannot set up Kafka; see target/service-logs/kafka-*.log");
        }
    }

    private String join(Function<Node, String> part) {
        return nodes.stream().map(part).collect(Collectors.joining(","));
    }

    public String servers() {
        return servers;
    }

    public String proxiedServers() {
        return join(node -> node.proxy.address());
    }

    public List<TcpProxy> proxies() {
        return nodes.stream().map(node -> node.proxy).toList();
    }

    public Admin admin() {
        return admin;
    }

    /** Makes a service an instance of the deployment with this name. */
    public ServiceProcess.Builder configure(ServiceProcess.Builder service, String deployment, String node) {
        return service.property("mqtt-dq.node-name", node)
                .property("mqtt-dq.engine.type", "kafka")
                .property("mqtt-dq.engine.name", deployment)
                .property("mqtt-dq.engine.address", "127.0.0.1:" + service.port())
                .property("mqtt-dq.engine.kafka.bootstrap_servers", servers())
                .property("mqtt-dq.engine.kafka.replication_factor", Integer.toString(servers.split(",").length));
    }

    public static <T> T get(KafkaFuture<T> result) {
        return result.toCompletionStage().toCompletableFuture().join();
    }

    public List<String> topics(String prefix) {
        return get(admin.listTopics(new ListTopicsOptions().listInternal(true)).names()).stream()
                .filter(topic -> topic.startsWith(prefix))
                .sorted()
                .toList();
    }

    public String setting(String topic, String key) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        return get(Objects.requireNonNull(
                        admin.describeConfigs(List.of(resource)).values().get(resource)))
                .get(key)
                .value();
    }

    /** Makes this node the leader of all partitions of the matching topics. */
    public void lead(int node, Predicate<String> topic) {
        List<Integer> replicas = IntStream.range(0, nodes.size())
                .mapToObj(index -> (node + index) % nodes.size())
                .toList();
        List<String> names = topics("").stream().filter(topic).toList();
        Map<TopicPartition, Optional<NewPartitionReassignment>> moves = new HashMap<>();
        get(admin.describeTopics(names).allTopicNames())
                .forEach((name, description) -> description
                        .partitions()
                        .forEach(partition -> moves.put(
                                new TopicPartition(name, partition.partition()),
                                Optional.of(new NewPartitionReassignment(replicas)))));
        get(admin.alterPartitionReassignments(moves).all());
        await("node " + node + " leads")
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(500))
                .until(() -> {
                    get(admin.electLeaders(ElectionType.PREFERRED, moves.keySet())
                            .partitions());
                    return get(admin.describeTopics(names).allTopicNames()).values().stream()
                            .flatMap(description -> description.partitions().stream())
                            .allMatch(partition -> partition.leader() != null
                                    && partition.leader().id() == node);
                });
    }

    /** Stops a node as an operator would, so that it hands over its partitions first. */
    public void stop(int node) {
        Signals.terminate(Objects.requireNonNull(nodes.get(node).process));
        nodes.get(node).process = null;
    }

    private Stream<TopicPartitionInfo> partitions(String prefix) {
        return get(admin.describeTopics(topics(prefix)).allTopicNames()).values().stream()
                .flatMap(topic -> topic.partitions().stream());
    }

    /** Starts the nodes that are down, and waits until all replicas are in sync. */
    public void startAll() {
        nodes.stream()
                .filter(node -> node.process == null)
                .forEach(node -> node.process = run(node.command, "kafka-" + node.port));
        await("Kafka listens")
                .failFast(
                        "a node exited; see target/service-logs/kafka-*.log",
                        () -> nodes.stream()
                                .anyMatch(node ->
                                        !Objects.requireNonNull(node.process).isAlive()))
                .atMost(PATIENCE)
                .until(() -> nodes.stream().allMatch(node -> Ports.accepts(node.proxiedPort)));
        await("Kafka is in sync")
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(500))
                .ignoreExceptions()
                .until(() -> get(admin.describeCluster().nodes()).size() == nodes.size()
                        && partitions("")
                                .allMatch(partition -> partition.isr().size()
                                        == partition.replicas().size()));
    }

    /** Kills the node that every commit depends on. */
    public void killTransactionCoordinator() {
        kill(nodes.get(partitions("__transaction_state")
                .findFirst()
                .orElseThrow()
                .leader()
                .id()));
    }

    public void killAll() {
        nodes.forEach(KafkaCluster::kill);
    }

    private static void kill(Node node) {
        Process process = node.process;
        if (process != null) {
            Signals.kill(process);
            node.process = null;
        }
    }

    @Override
    public synchronized void close() {
        admin.close(Duration.ZERO);
        killAll();
        proxies().forEach(TcpProxy::close);
        nodes.forEach(node -> FileSystemUtils.deleteRecursively(node.directory.toFile()));
    }
}

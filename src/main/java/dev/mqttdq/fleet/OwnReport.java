package dev.mqttdq.fleet;

import dev.mqttdq.bridge.notify.InstanceReport;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.RuntimeWarnings;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.reload.ConfigurationService;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.lifecycle.MonthlyTraffic;
import dev.mqttdq.mqtt.ClientIdHash;
import dev.mqttdq.mqtt.transport.Certificates;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.queues.QueueView;
import dev.mqttdq.response.queue.QueueStats;
import dev.mqttdq.startup.Phases;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.Engine;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.Order;
import org.springframework.stereotype.Component;
import tools.jackson.databind.json.JsonMapper;

/**
 * The part of this instance's status message that describes the instance as a whole. An instance that monitors the
 * fleet reads it as {@link Report.Instance}.
 */
@Component
final class OwnReport implements InstanceReport, SmartInitializingSingleton {

    private final String id = UUID.randomUUID().toString().substring(0, 8);
    private final ConfigurationService configurations;
    private final Engine engine;
    private final MessageQueues queues;
    private final Supplier<Optional<Instant>> certificateExpiry;
    private final Supplier<Optional<String>> certificateProblem;
    private final BooleanSupplier refusesClients;
    private final MonthlyTraffic traffic;
    private final LongSupplier orphanedMessages;
    private final Supplier<List<RuntimeWarnings>> findWarnings;
    private volatile List<RuntimeWarnings> warnings = List.of();
    private volatile @Nullable Map<String, Object> queueFieldsAtShutdown;

    @Autowired
    OwnReport(
            ConfigurationService configurations,
            Engine engine,
            MessageQueues queues,
            Certificates certificates,
            Flows flows,
            MonthlyTraffic traffic,
            OrphanBacklog orphans,
            ObjectProvider<RuntimeWarnings> warnings,
            LongSupplier nanoTime) {
        this(
                configurations,
                engine,
                queues,
                certificates::earliest,
                certificates::problem,
                () -> flows.listenerSources().bridgesMayMissMessages(nanoTime.getAsLong()),
                traffic,
                orphans::messages,
                () -> warnings.stream().toList());
    }

    OwnReport(
            ConfigurationService configurations,
            Engine engine,
            MessageQueues queues,
            Supplier<Optional<Instant>> certificateExpiry,
            Supplier<Optional<String>> certificateProblem,
            BooleanSupplier refusesClients,
            MonthlyTraffic traffic,
            LongSupplier orphanedMessages,
            Supplier<List<RuntimeWarnings>> findWarnings) {
        this.orphanedMessages = orphanedMessages;
        this.findWarnings = findWarnings;
        this.traffic = traffic;
        this.refusesClients = refusesClients;
        this.certificateProblem = certificateProblem;
        this.configurations = configurations;
        this.engine = engine;
        this.queues = queues;
        this.certificateExpiry = certificateExpiry;
    }

    /** The warnings cannot be injected, because the bean that publishes this report has warnings too. */
    @Override
    public void afterSingletonsInstantiated() {
        warnings = findWarnings.get();
    }

    /**
     * The most important problem that the {@code status} command would report; null if there is none. It leaves out the
     * problems of bridges, advice on likely configuration mistakes, and the problems of peers, which report for
     * themselves.
     */
    @Override
    public @Nullable String problem() {
        if (configurations.state().isRejected()) {
            // Do not include the causes. They can quote the configuration file, and other sites may read this report.
            return "the new configuration was rejected";
        }
        return Stream.concat(Stream.ofNullable(engine.problem()), engine.warnings().stream())
                .findFirst()
                .map(problem -> "engine: " + problem)
                .or(() -> queues.queues().stream()
                        .filter(queue -> queue.stats().problem() != null)
                        .findFirst()
                        .map(queue -> "queue " + queue.definition().name() + ": "
                                + queue.stats().problem()))
                .or(configurations::nameQuestion)
                .or(certificateProblem)
                .or(this::degradingWarning)
                .orElse(null);
    }

    /** Does not quote the warning, which can name users and files, because other sites may read this report. */
    private Optional<String> degradingWarning() {
        if (refusesClients.getAsBoolean()) {
            return Optional.of("the listener refuses a client; see the site's status");
        }
        return warnings.stream()
                .filter(source -> source.degradesStatus() && !source.warnings().isEmpty())
                .findFirst()
                .map(source -> "a warning needs attention; see the site's status");
    }

    @Override
    public Map<String, Object> fields() {
        Configuration active = configurations.current();
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("instance", id);
        Optional.ofNullable(problem()).ifPresent(problem -> fields.put("problem", problem));
        fields.put("config_hash", hash(active));
        freeBytes(active).ifPresent(bytes -> fields.put("free_bytes", bytes));
        certificateExpiry.get().map(Instant::toString).ifPresent(expiry -> fields.put("certificate_expiry", expiry));
        Map<String, Object> remembered = queueFieldsAtShutdown;
        fields.putAll(remembered == null ? queueFields() : remembered);
        fields.put(
                "link_bytes",
                traffic.thisMonth().values().stream().mapToLong(Long::longValue).sum());
        long orphaned = orphanedMessages.getAsLong();
        if (orphaned > 0) {
            fields.put("orphaned", orphaned);
        }
        return fields;
    }

    /** The queues show no messages any more by the time that the last report of a planned stop is sent. */
    @EventListener(ContextClosedEvent.class)
    @Order(Phases.Shutdown.DRAIN)
    void rememberQueues() {
        queueFieldsAtShutdown = queueFields();
    }

    private Map<String, Object> queueFields() {
        Map<String, Object> fields = new LinkedHashMap<>();
        List<QueueView> all = queues.queues();
        List<QueueView> deadLetterQueues = deadLetterQueuesIn(all);
        List<QueueView> backlogs = all.stream()
                .filter(queue -> !queue.definition().settings().holdsOutcomes() && !deadLetterQueues.contains(queue))
                .toList();
        if (!backlogs.isEmpty() || !deadLetterQueues.isEmpty()) {
            fields.put("queue_waiting", sum(backlogs, QueueStats::messages));
            fields.put("queue_drop", sum(backlogs, stats -> stats.dropped() + stats.expired()));
            fields.put(
                    "queue_dead_letters",
                    sum(backlogs, QueueStats::deadLetters)
                            + sum(deadLetterQueues, stats -> stats.messages() + stats.deadLetters()));
        }
        backlogs.stream()
                .filter(queue -> shouldKeepUp(queue.definition().settings()))
                .max(Comparator.comparingLong(queue -> queue.stats().oldestAgeMs()))
                .ifPresent(oldest -> {
                    fields.put("queue_oldest_age_ms", oldest.stats().oldestAgeMs());
                    fields.put("queue_oldest", oldest.definition().name());
                });
        return fields;
    }

    /** The queues that hold nothing but the dead letters of others, because they have no source. */
    private List<QueueView> deadLetterQueuesIn(List<QueueView> all) {
        Set<String> targets = all.stream()
                .flatMap(
                        queue -> Stream.ofNullable(queue.definition().settings().deadLetterQueue()))
                .distinct()
                .flatMap(name -> queues.settingsOf(name).stream())
                .filter(target -> !target.hasSource())
                .map(MessageQueueSettings::name)
                .collect(Collectors.toSet());
        return all.stream()
                .filter(queue -> targets.contains(queue.definition().name()))
                .toList();
    }

    private static long sum(List<QueueView> queues, ToLongFunction<QueueStats> count) {
        return queues.stream().map(QueueView::stats).mapToLong(count).sum();
    }

    /**
     * Whether an old backlog in this queue is a sign of trouble. It is not for a device's command, which may wait while
     * the device sleeps, or for a last value, which may wait for its first reader.
     */
    private static boolean shouldKeepUp(MessageQueueSettings queue) {
        return queue.expectsConsumers() && !queue.lastValue();
    }

    /**
     * Hashes the file's sections in the form that the API shows. That form reveals no secret, and leaves out the values
     * that differ between sites with the same file, so such sites have the same hash.
     */
    static String hash(Configuration configuration) {
        return ClientIdHash.of(JsonMapper.shared().writeValueAsString(EffectiveConfiguration.ofFile(configuration)));
    }

    private OptionalLong freeBytes(Configuration active) {
        if (engine.logs().isRemote()) {
            return OptionalLong.empty();
        }
        BridgeLogs logs = engine.bridgeLogs();
        return LongStream.concat(
                        LongStream.of(active.dataDir().toFile().getUsableSpace()),
                        active.bridges().values().stream()
                                .map(logs::root)
                                .filter(logs::exists)
                                .mapToLong(logs::freeBytes))
                .min();
    }
}

package dev.mqttdq.api.rest;

import dev.mqttdq.api.ConfigurationStates;
import dev.mqttdq.api.Overview;
import dev.mqttdq.api.Paging;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.api.logging.RecentLog;
import dev.mqttdq.api.security.SecurityConfiguration;
import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.cluster.view.ClusterViews;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.message.Printable;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.queues.QueueView;
import dev.mqttdq.version.BuildInfo;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.http.ContentDisposition;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Packs the facts for a bug report into one archive, without secrets and payloads. */
@RestController
class DiagnosticsController {

    private static final String MEDIA_TYPE = "application/zip";

    private final ConfigurationStates configurations;
    private final ClusterViews views;
    private final BridgeOperations bridges;
    private final MessageQueues queues;
    private final ObjectProvider<PrometheusMeterRegistry> meters;

    DiagnosticsController(
            ConfigurationStates configurations,
            ClusterViews views,
            BridgeOperations bridges,
            MessageQueues queues,
            ObjectProvider<PrometheusMeterRegistry> meters) {
        this.configurations = configurations;
        this.views = views;
        this.bridges = bridges;
        this.queues = queues;
        this.meters = meters;
    }

    @GetMapping(PluginApi.BASE + "/diagnostics")
    void archive(HttpServletRequest request, HttpServletResponse response) throws IOException {
        if (SecurityConfiguration.isViewer(request)) {
            throw new ResponseStatusException(
                    HttpStatus.FORBIDDEN,
                    "The diagnostics archive contains the log, so it requires an operator account");
        }
        ConfigurationState state = configurations.current();
        Configuration configuration = state.configuration();
        response.setContentType(MEDIA_TYPE);
        response.setHeader(
                HttpHeaders.CONTENT_DISPOSITION,
                ContentDisposition.attachment()
                        .filename("mqtt-dq-diagnostics.zip")
                        .build()
                        .toString());
        try (ZipOutputStream zip = new ZipOutputStream(response.getOutputStream())) {
            // The thread dump comes first, so that collecting the other parts cannot change what it shows.
            add(zip, "threads.txt", DiagnosticsController::threadDump);
            add(zip, "version.json", () -> json(version(configuration)));
            add(
                    zip,
                    "configuration.json",
                    () -> json(EffectiveConfiguration.all(configuration, configuration.variables())));
            add(
                    zip,
                    "status.json",
                    () -> json(Overview.of(views.current(), state, bridges.orphans(), Paging.ALL, false, null)));
            add(
                    zip,
                    "queues.json",
                    () -> json(queues.queues().stream()
                            .map(queue -> queue(queue, configuration))
                            .toList()));
            add(zip, "metrics.txt", () -> meters.getObject().scrape());
            add(zip, "log.txt", RecentLog::ofProcess);
        }
    }

    /** The archive is needed when something is broken, so a part that fails is replaced by its error. */
    private static void add(ZipOutputStream zip, String name, Supplier<String> part) throws IOException {
        String file = name;
        String text;
        try {
            text = part.get();
        } catch (RuntimeException e) {
            file = name + ".error";
            text = e + "\n";
        }
        zip.putNextEntry(new ZipEntry(file));
        zip.write(text.getBytes(StandardCharsets.UTF_8));
    }

    private static String json(Object value) {
        return JsonMapper.shared().writerWithDefaultPrettyPrinter().writeValueAsString(value) + "\n";
    }

    /** Describes the build and the platform. It omits the command line and the environment, which can hold secrets. */
    private static ObjectNode version(Configuration configuration) {
        return PluginApi.object()
                .put("version", BuildInfo.CURRENT.version())
                .put("commit", BuildInfo.CURRENT.commit())
                .put("node", configuration.nodeName())
                .put("time", Instant.now().toString())
                .put("java", System.getProperty("java.vm.name") + " " + Runtime.version())
                .put(
                        "os",
                        Stream.of("os.name", "os.version", "os.arch")
                                .map(System::getProperty)
                                .collect(Collectors.joining(" ")))
                .put("processors", Runtime.getRuntime().availableProcessors())
                .put("max_heap_bytes", Runtime.getRuntime().maxMemory());
    }

    private static Map<String, Object> queue(QueueView queue, Configuration configuration) {
        Map<String, Object> tree = EffectiveConfiguration.queue(
                queue.definition().settings(), queue.definition().declared() ? configuration.variables() : Map.of());
        tree.put("paused", queue.pause() != null);
        tree.put("stats", queue.stats());
        return tree;
    }

    /**
     * Formats the stacks of all threads. It does not use {@link ThreadInfo#toString}, which cuts a stack after eight
     * frames.
     */
    private static String threadDump() {
        StringBuilder dump = new StringBuilder();
        for (ThreadInfo thread : ManagementFactory.getThreadMXBean().dumpAllThreads(false, false)) {
            dump.append(String.format(
                    Locale.ROOT,
                    "\"%s\" #%d %s",
                    Printable.of(thread.getThreadName()),
                    thread.getThreadId(),
                    thread.getThreadState()));
            if (thread.getLockName() != null) {
                dump.append(" on ").append(thread.getLockName());
            }
            if (thread.getLockOwnerId() >= 0) {
                dump.append(" held by #").append(thread.getLockOwnerId());
            }
            for (StackTraceElement frame : thread.getStackTrace()) {
                dump.append("\n\tat ").append(frame);
            }
            dump.append("\n\n");
        }
        return dump.toString();
    }
}

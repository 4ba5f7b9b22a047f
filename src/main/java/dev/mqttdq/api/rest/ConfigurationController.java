package dev.mqttdq.api.rest;

import static dev.mqttdq.api.ApiErrors.validating;

import dev.mqttdq.api.ApiErrors;
import dev.mqttdq.api.ConfigurationStates;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.api.security.AuditLog;
import dev.mqttdq.api.security.SecurityConfiguration;
import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.config.ConfigFormat;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.Notice;
import dev.mqttdq.config.Route;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.edit.ConfigurationWriter;
import dev.mqttdq.config.edit.ConfigurationWriter.Mode;
import dev.mqttdq.config.reload.ConfigurationDiff;
import dev.mqttdq.config.reload.ConfigurationDiff.Kind;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.message.AgeClock;
import dev.mqttdq.message.ArrivalField;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicPrefix;
import dev.mqttdq.message.TopicTemplate;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.response.ApiError;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.MessageClock;
import dev.mqttdq.store.engine.OrphanQueue;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.util.MultiValueMap;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PatchMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.server.ResponseStatusException;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.annotation.JsonNaming;

/**
 * Reads and replaces the configuration of this instance. With the entity tag in {@code If-Match}, a write cannot
 * overwrite a concurrent change, whether it is active or not (RFC 9110 section 13.1.1). The generation number would not
 * be enough for that, because it counts only the changes since startup.
 */
@RestController
@RequestMapping(PluginApi.BASE)
class ConfigurationController {

    @JsonNaming(SnakeCaseStrategy.class)
    record ChangeResult(
            long generation,
            boolean dryRun,
            Collection<String> added,
            Collection<String> removed,
            Map<String, String> renamed,
            Collection<String> disabled,
            Collection<String> rebuilt,
            Collection<String> sourceReconnects,
            Collection<String> destinationReconnects,
            Collection<String> reconfigured,
            boolean queues,
            List<String> removedSettings,
            List<String> usersAdded,
            List<String> passwordsChanged,
            List<String> permissionsWidened,
            List<String> accessGained,
            List<String> accessLost,
            List<String> losses,
            List<String> notices) {}

    record Versions(List<Version> versions) {}

    record Version(int version, Instant until) {}

    record Differences(int version, List<Difference> differences) {}

    record Difference(
            String key, @Nullable Object now, @Nullable Object then) {}

    record QueueRoute(String queue, String filter) {}

    @JsonNaming(SnakeCaseStrategy.class)
    record TopicPreview(String remoteTopic, @Nullable String problem) {}

    record PayloadPreview(String payload, boolean skipped) {}

    private final ConfigurationStates configurations;
    private final ConfigurationWriter writer;
    private final BridgeOperations operations;
    private final MessageQueues queues;
    private final MessageClock clock;

    ConfigurationController(
            ConfigurationStates configurations,
            ConfigurationWriter writer,
            BridgeOperations operations,
            MessageQueues queues,
            MessageClock clock) {
        this.clock = clock;
        this.operations = operations;
        this.queues = queues;
        this.configurations = configurations;
        this.writer = writer;
    }

    @GetMapping("/config")
    ResponseEntity<Map<String, Object>> config(HttpServletRequest request) {
        String tag = writer.tag();
        ConfigurationState state = configurations.current();
        Map<String, Object> tree = EffectiveConfiguration.of(state);
        Optional.of("This account is read-only")
                .filter(onlyLooks -> SecurityConfiguration.isViewer(request))
                .or(writer::obstacle)
                .ifPresent(obstacle -> tree.put("read_only", obstacle));
        Map<String, String> overridden = writer.overridden();
        if (!overridden.isEmpty()) {
            tree.put("overridden", overridden);
        }
        return ResponseEntity.ok()
                .eTag("\"" + tag + "\"")
                .header(HttpHeaders.CONTENT_TYPE, PluginApi.JSON)
                .body(tree);
    }

    /** The section {@code local}, in the form in which {@link #replace} accepts it. */
    @GetMapping("/config/local")
    ResponseEntity<Map<String, Object>> local() {
        return PluginApi.json(
                EffectiveConfiguration.local(configurations.current().configuration()));
    }

    @PutMapping("/config")
    ResponseEntity<ChangeResult> replace(
            InputStream body,
            @RequestParam(name = "dry_run", defaultValue = "false") boolean dryRun,
            @RequestParam(defaultValue = "false") boolean merge,
            @RequestHeader(name = HttpHeaders.CONTENT_TYPE, required = false) @Nullable String contentType,
            @RequestHeader(name = HttpHeaders.IF_MATCH, required = false) @Nullable String ifMatch)
            throws IOException {
        String text = new String(body.readAllBytes(), StandardCharsets.UTF_8);
        Optional<String> expected = expected(ifMatch);
        return replace(text, writer.formatOf(contentType), dryRun, expected, merge ? Mode.MERGE : Mode.REPLACE);
    }

    /** Applies a JSON Merge Patch (RFC 7396). */
    @PatchMapping("/config")
    ResponseEntity<ChangeResult> patch(
            InputStream body,
            @RequestHeader(name = HttpHeaders.CONTENT_TYPE, required = false) @Nullable String contentType,
            @RequestParam(name = "dry_run", defaultValue = "false") boolean dryRun,
            @RequestHeader(name = HttpHeaders.IF_MATCH, required = false) @Nullable String ifMatch)
            throws IOException {
        String text = new String(body.readAllBytes(), StandardCharsets.UTF_8);
        return replace(text, writer.formatOf(contentType), dryRun, expected(ifMatch), Mode.PATCH);
    }

    private ResponseEntity<ChangeResult> replace(
            String text, ConfigFormat format, boolean dryRun, Optional<String> expected, Mode mode) {
        List<BridgeSnapshot> before = operations.bridges();
        Configuration active = configurations.current().configuration();
        ConfigurationWriter.Change change =
                dryRun ? writer.preview(text, format, expected, mode) : writer.write(text, format, expected, mode);
        ConfigurationDiff diff = change.diff();
        RequestContextHolder.currentRequestAttributes()
                .setAttribute(AuditLog.WHAT, "(" + diff + ")", RequestAttributes.SCOPE_REQUEST);
        return PluginApi.json(new ChangeResult(
                change.generation(),
                dryRun,
                diff.bridges(Kind.ADDED),
                diff.bridges(Kind.REMOVED),
                change.renamed(),
                diff.bridges(Kind.DISABLED),
                diff.bridges(Kind.REBUILD, Kind.OUTBOUND_ONLY),
                sourceReconnects(active, change),
                diff.bridges(Kind.OUTBOUND_ONLY),
                diff.bridges(Kind.SENDING_ONLY),
                diff.queues(),
                change.removed(),
                change.access().usersAdded(),
                change.access().passwordsChanged(),
                change.access().permissionsWidened(),
                change.access().gained(),
                change.access().lost(),
                change.losses(),
                Stream.of(
                                change.losses().stream(),
                                messagesOf(before, change),
                                inheritedPauses(change),
                                change.access().notices().stream(),
                                change.notices().stream().map(Notice::text))
                        .flatMap(texts -> texts)
                        .toList()));
    }

    /**
     * The names of the bridges that disconnect from their source broker for a moment, because the change rebuilds or
     * renames them. A bridge whose source is the built-in listener is not included, because the listener keeps its
     * messages meanwhile.
     */
    private static List<String> sourceReconnects(Configuration active, ConfigurationWriter.Change change) {
        return Stream.concat(change.diff().bridges(Kind.REBUILD).stream(), change.renamed().keySet().stream())
                .filter(name -> {
                    BridgeSettings before =
                            active.bridges().get(change.renamed().getOrDefault(name, name));
                    return before != null && before.enable() && !before.source().isListener();
                })
                .distinct()
                .sorted()
                .toList();
    }

    /** The saved versions of the file, newest first. */
    @GetMapping("/config/versions")
    ResponseEntity<Versions> versions() {
        List<Version> versions = new ArrayList<>();
        writer.versions().forEach((number, until) -> versions.add(0, new Version(number, until)));
        return PluginApi.json(new Versions(versions));
    }

    /** The values that restoring this version would change. */
    @GetMapping("/config/versions/{version}")
    ResponseEntity<Differences> version(@PathVariable int version) {
        List<Difference> differences = new ArrayList<>();
        writer.differences(text(version))
                .forEach((key, values) -> differences.add(new Difference(key, values.get(0), values.get(1))));
        return PluginApi.json(new Differences(version, differences));
    }

    /** Replaces the whole file with a saved version. */
    @PostMapping("/config/versions/{version}")
    ResponseEntity<ChangeResult> goBack(
            @PathVariable int version,
            @RequestParam(name = "dry_run", defaultValue = "false") boolean dryRun,
            @RequestHeader(name = HttpHeaders.IF_MATCH, required = false) @Nullable String ifMatch) {
        return replace(text(version), writer.formatOf(null), dryRun, expected(ifMatch), Mode.RESTORE);
    }

    private String text(int version) {
        return writer.version(version)
                .orElseThrow(() -> new ResponseStatusException(HttpStatus.NOT_FOUND, "Version not found"));
    }

    /**
     * Describes the queued messages that a bridge takes over through the change, from its former name or from an
     * orphaned queue (one that a removed bridge has left). These are notices, because no message is lost.
     */
    private Stream<String> messagesOf(List<BridgeSnapshot> before, ConfigurationWriter.Change change) {
        Stream<String> known = before.stream()
                .filter(bridge -> bridge.counts().enqueue() > bridge.counts().dequeue())
                .map(bridge -> messagesOf(
                        bridge.name(),
                        bridge.counts().enqueue() - bridge.counts().dequeue(),
                        change))
                .flatMap(Optional::stream);
        Stream<String> orphaned = operations.orphans().stream()
                .map(OrphanQueue::bridge)
                .flatMap(orphan -> change.next().bridges().values().stream()
                        .filter(bridge ->
                                bridge.enable() && change.diff().bridges().containsKey(bridge.name()))
                        .filter(bridge -> orphan.equals(bridge.renamedFrom())
                                || (orphan.equals(bridge.name())
                                        && change.diff().bridges().get(orphan) == Kind.ADDED))
                        .map(bridge -> "bridges.%s recovers its orphaned queue %s with %s messages"
                                .formatted(bridge.name(), orphan, operations.orphanedMessages(orphan))));
        return Stream.concat(known, orphaned);
    }

    /** Names the added bridges that will send nothing, because a pause outlasts the removal or rename of its bridge. */
    private Stream<String> inheritedPauses(ConfigurationWriter.Change change) {
        return change.diff().bridges(Kind.ADDED).stream()
                .filter(name -> Objects.requireNonNull(change.next().bridges().get(name))
                        .enable())
                .flatMap(name -> inheritedPause(name, change.renamed().getOrDefault(name, name)).stream());
    }

    private Optional<String> inheritedPause(String name, String former) {
        try {
            return operations
                    .storedPause(name)
                    .or(() -> operations.storedPause(former))
                    .map(pause -> "bridges.%s starts paused (%s); resume it to send messages"
                            .formatted(name, pause.origin()));
        } catch (StorageException e) {
            // The change may already be saved, so a failing disk must not turn the response into an error.
            return Optional.of("bridges.%s may be paused, which cannot be read: %s".formatted(name, e.getMessage()));
        }
    }

    private static Optional<String> messagesOf(String bridge, long count, ConfigurationWriter.Change change) {
        return change.renamed().entrySet().stream()
                .filter(renamed -> renamed.getValue().equals(bridge))
                .map(renamed -> "bridges." + renamed.getKey() + " takes over the " + count + " messages of " + bridge)
                .findFirst();
    }

    /**
     * Lists the bridges that forward a topic of a broker, with the resulting topics, and then the message queues that
     * store it.
     */
    @GetMapping("/route")
    ResponseEntity<List<Object>> route(@RequestParam String topic, @RequestParam(defaultValue = "") String broker) {
        Configuration configuration = configurations.current().configuration();
        List<String> sources = broker.isEmpty() ? configuration.deviceSources() : List.of(broker);
        List<Object> routes = new ArrayList<>(validating(() -> Route.of(configuration, topic, sources)));
        queues.queues().stream()
                .map(queue -> queue.definition().settings())
                .filter(queue -> sources.contains(queue.sourceName())
                        && queue.topicFilter().matches(topic))
                .forEach(queue -> routes.add(
                        new QueueRoute(queue.name(), queue.topicFilter().value())));
        return PluginApi.json(routes);
    }

    /** Shows the remote topic that the given settings would make of a sample topic. The settings need not be saved. */
    @GetMapping("/route/preview")
    ResponseEntity<TopicPreview> preview(
            @RequestParam String topic,
            @RequestParam("remote_topic") String remoteTopic,
            @RequestParam(name = "strip_prefix", defaultValue = "") String stripPrefix,
            @RequestParam MultiValueMap<String, String> parameters) {
        return validating(() -> {
            Route.requireTopicName(topic);
            String stripped = stripPrefix.isEmpty() ? topic : new TopicPrefix(stripPrefix).strip(topic);
            TopicTemplate template = new TopicTemplate(remoteTopic);
            // Read the filters from the raw parameters. If they were bound to a list, Spring would split a single
            // filter at its commas.
            String problem = selectionProblem(
                            topic,
                            parameters.getOrDefault("filter_topic", List.of()),
                            parameters.getOrDefault("exclude_topic", List.of()))
                    .orElse(Route.problemOf(template, stripped));
            return PluginApi.json(new TopicPreview(template.apply(stripped), problem));
        });
    }

    /** Why a bridge with these filters would not receive the topic. An invalid filter matches nothing. */
    private static Optional<String> selectionProblem(String topic, List<String> filters, List<String> exclusions) {
        Predicate<String> matches =
                filter -> TopicFilter.problemOf(filter).isEmpty() && new TopicFilter(filter).delivers(topic);
        if (!filters.isEmpty() && filters.stream().noneMatch(matches)) {
            return Optional.of("filter_topic does not match this topic");
        }
        return exclusions.stream().filter(matches).findFirst().map(filter -> "exclude_topic has " + filter);
    }

    /**
     * Shows a sample payload with the arrival time added, as if it arrived now. The given settings need not be saved.
     */
    @GetMapping("/route/preview/payload")
    ResponseEntity<PayloadPreview> previewPayload(
            @RequestParam String payload,
            @RequestParam("arrival_field") String field,
            @RequestParam(name = "arrival_format", defaultValue = "iso8601") String format,
            @RequestParam(name = "arrival_wrap", defaultValue = "") String wrap) {
        return validating(() -> {
            ArrivalField arrival =
                    new ArrivalField(field, ArrivalField.Format.of(format), wrap.isEmpty() ? null : wrap);
            long now = AgeClock.originalTime(clock, clock.millis());
            byte[] result = arrival.addTo(payload.getBytes(StandardCharsets.UTF_8), now);
            String shown = result == null ? payload : new String(result, StandardCharsets.UTF_8);
            return PluginApi.json(new PayloadPreview(shown, result == null));
        });
    }

    @ExceptionHandler
    ResponseEntity<ApiError> conflict(ConfigurationWriter.ConflictException conflict) {
        return ApiErrors.answer(HttpStatus.PRECONDITION_FAILED, conflict.getMessage());
    }

    @ExceptionHandler
    ResponseEntity<ApiError> notWritable(ConfigurationWriter.NotWritableException notWritable) {
        return ApiErrors.answer(HttpStatus.CONFLICT, notWritable.getMessage());
    }

    private static Optional<String> expected(@Nullable String ifMatch) {
        return Optional.ofNullable(ifMatch)
                .map(String::strip)
                .filter(tag -> !tag.equals("*"))
                .map(tag -> tag.replaceFirst("^\"(.*)\"$", "$1"));
    }
}

package dev.mqttdq.api.rest;

import static dev.mqttdq.api.ApiErrors.badRequest;

import dev.mqttdq.api.ApiErrors;
import dev.mqttdq.api.ConfigurationStates;
import dev.mqttdq.api.Paging;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.api.security.AuditLog;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.advice.LikelyMistakes;
import dev.mqttdq.config.binding.EffectiveConfiguration;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Options;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.validation.MessageQueueReader;
import dev.mqttdq.lifecycle.History;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.queues.QueueView;
import dev.mqttdq.queues.placement.Instances.Response;
import dev.mqttdq.queues.registry.QueueRefusedException;
import dev.mqttdq.queues.registry.QueueRefusedException.Kind;
import dev.mqttdq.response.ApiError;
import dev.mqttdq.response.PageMeta;
import dev.mqttdq.response.queue.QueueGroups;
import dev.mqttdq.status.Pause;
import dev.mqttdq.store.GroupQuery;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.security.Principal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.MissingServletRequestParameterException;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PatchMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The message queues of all instances, at the same paths as in EMQX; {@link QueueRouting} routes each request to the
 * queue's owner. A queue is named in the path, or in the query ({@code /queue?name=…}) if its name has a slash, as with
 * the deprecated {@code $q/} topics.
 */
@RestController
@RequestMapping(PluginApi.ROOT)
class QueuesController {

    private static final Logger log = LoggerFactory.getLogger(QueuesController.class);

    private static final String QUEUES = "/queues";
    private static final String QUEUES_TOO = "/message_queues/queues";
    private static final String QUEUE = "/queue/{name}";
    private static final String QUEUE_TOO = QUEUES_TOO + "/{name}";
    private static final String ANY_QUEUE = "/queue";
    private static final String CONFIG = "/queues/config";
    private static final String CONFIG_TOO = "/message_queues/config";

    private static final String FORMER_NAMES = "former_names";
    private static final int DEFAULT_LIMIT = 100;

    /** The most warnings that are sent as headers. It keeps the headers within the web server's limit of 8 KB. */
    private static final int MAX_WARNING_HEADERS = 10;

    /** Maximum size of a request body in bytes; no legitimate queue definition is larger. */
    private static final int MAX_BODY = 256 << 10;

    private static final Pattern JSON_TYPE = Pattern.compile("(?i)(application/|\\S+\\+)json\\s*(;.*)?");
    private static final JsonMapper JSON = JsonMapper.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .build();

    record Consumers(List<?> data) {}

    private final MessageQueues queues;
    private final ConfigurationStates configurations;
    private final History history;
    private final EtagResponses polled;
    private final QueueRouting routing;
    private final LossForecast forecast;

    QueuesController(
            MessageQueues queues,
            ConfigurationStates configurations,
            History queueHistory,
            EtagResponses polled,
            QueueRouting routing,
            LossForecast forecast) {
        this.queues = queues;
        this.configurations = configurations;
        this.history = queueHistory;
        this.polled = polled;
        this.routing = routing;
        this.forecast = forecast;
    }

    @GetMapping({QUEUES, QUEUES_TOO})
    ResponseEntity<byte[]> list(
            @RequestParam(required = false) @Nullable String limit,
            @RequestParam(required = false) @Nullable String cursor,
            HttpServletRequest request) {
        Paging page = Paging.asked(limit, DEFAULT_LIMIT, cursor);
        requireEnabled();
        Map<String, CompletableFuture<Response>> others = routing.ofOthers(request, new byte[0]);
        long free = freeBytes();
        return polled.answer(QueueRouting.list(page, queues.queues(), queue -> tree(queue, free), others));
    }

    @PostMapping({QUEUES, QUEUES_TOO})
    ResponseEntity<?> create(HttpServletRequest request) throws IOException {
        Map<String, Object> body = body(request);
        requireEnabled();
        List<String> warnings = new ArrayList<>(ignoreEmqxFields(body));
        EmqxQueueFields.resolveLimitAliases(body, Map.of());
        MessageQueueSettings settings =
                MessageQueueReader.created(body, configured().queues());
        requireOtherDeadLetterQueue(settings, List.of());
        request.setAttribute(AuditLog.WHAT, settings.name());
        warnings.addAll(logged(MessageQueueReader.warnings(body, null, settings)));
        warnings.addAll(takeOver(settings.name(), null, request));
        String former = settings.renamedFrom();
        if (former != null && routing.exists(former, request)) {
            throw new QueueRefusedException(
                    Kind.BAD_REQUEST, "renamed_from: message queue '%s' exists; rename it instead".formatted(former));
        }
        if (!routing.isHere(settings.name(), request)) {
            Response peerResponse = routing.forward(settings.name(), request, JSON.writeValueAsBytes(body));
            Map<String, Object> response = JSON.readerForMapOf(Object.class).readValue(peerResponse.body());
            return PluginApi.json(HttpStatus.valueOf(peerResponse.status()), withWarnings(response, warnings));
        }
        QueueView created = queues.create(settings);
        LikelyMistakes.ofQueue(settings, configured().queues())
                .forEach(text -> log.warn("Queue {}: {}", settings.name(), text));
        Map<String, Object> tree = tree(created, freeBytes());
        routing.describeElsewhere(settings.name(), request)
                .ifPresent(owned -> List.of("node", "stats").forEach(field -> tree.put(field, owned.path(field))));
        JsonNode stats = JSON.valueToTree(tree.get("stats"));
        if (!stats.path("local_connected").asBoolean()) {
            String problem = stats.path("problem").stringValue(null);
            warnings.add(
                    0,
                    "nothing is stored yet, because the queue is not subscribed at the local broker: "
                            + (problem == null ? "no response from the broker" : problem));
        }
        return PluginApi.json(withWarnings(tree, warnings));
    }

    /**
     * Checks whether this name is the former name of another, renamed queue. Clients of that queue may still use the
     * name, and would get no more of its messages. Reusing it therefore requires {@code take_over=true}, and returns a
     * warning.
     *
     * @param claimant the present name of the queue that takes the name; null for a new one
     */
    private List<String> takeOver(String name, @Nullable String claimant, HttpServletRequest request) {
        String holder = queues.settingsOf(name).map(MessageQueueSettings::name).orElse(name);
        if (holder.equals(name) || holder.equals(claimant)) {
            return List.of();
        }
        if (!flag(request, "take_over")) {
            throw new ResponseStatusException(
                    HttpStatus.CONFLICT,
                    "Queue %s was named %s, and its clients that use $queue/%s would get no more of its messages; choose another name, or confirm with take_over=true (--take-over)"
                            .formatted(holder, name, name));
        }
        return List.of(
                "subscriptions and ACL rules with $queue/%s now mean this queue, and no longer %s, which had that name"
                        .formatted(name, holder));
    }

    /**
     * Refuses a queue as its own {@code dead_letter_queue}, which has no effect. It is checked only here, so that a
     * stored or declared queue with that setting still starts.
     */
    private static void requireOtherDeadLetterQueue(MessageQueueSettings queue, List<String> formerNames) {
        String target = queue.deadLetterQueue();
        if (target != null && (target.equals(queue.name()) || formerNames.contains(target))) {
            throw new QueueRefusedException(
                    Kind.BAD_REQUEST,
                    "dead_letter_queue: must name another queue; leave it empty to keep dead letters with this one");
        }
    }

    private static List<String> ignoreEmqxFields(Map<String, Object> body) {
        return logged(EmqxQueueFields.removeUnsupported(body));
    }

    private static List<String> logged(List<String> warnings) {
        warnings.forEach(warning -> log.warn("Queue API: {}", warning));
        return warnings;
    }

    private static Map<String, Object> withWarnings(Map<String, Object> tree, List<String> warnings) {
        if (!warnings.isEmpty()) {
            tree.merge(
                    "warnings",
                    warnings,
                    (present, added) -> Stream.concat(((List<?>) present).stream(), warnings.stream())
                            .toList());
        }
        return tree;
    }

    private ResponseEntity<Map<String, Object>> update(String name, HttpServletRequest request, boolean partial)
            throws IOException {
        Map<String, Object> body = body(request);
        MessageQueueSettings present = found(name).definition().settings();
        List<String> warnings = new ArrayList<>(ignoreEmqxFields(body));
        EmqxQueueFields.resolveLimitAliases(body, EffectiveConfiguration.queue(present, Map.of()));
        MessageQueueSettings wanted = partial
                ? MessageQueueReader.patched(present, body, configured().queues())
                : MessageQueueReader.updated(present, body, configured().queues());
        if (!Objects.equals(wanted.deadLetterQueue(), present.deadLetterQueue())) {
            requireOtherDeadLetterQueue(wanted, queues.formerNames(name));
        }
        List<String> losses = forecast.ofQueue(present, wanted);
        if (flag(request, "dry_run")) {
            Map<String, Object> unchanged = tree(found(name), freeBytes());
            unchanged.put("losses", losses);
            return PluginApi.json(unchanged);
        }
        QueueView updated = queues.update(wanted);
        warnings.addAll(logged(losses));
        warnings.addAll(logged(
                MessageQueueReader.warnings(body, present, updated.definition().settings())));
        return PluginApi.json(withWarnings(tree(updated, freeBytes()), warnings));
    }

    private static boolean flag(HttpServletRequest request, String name) {
        String value = Objects.requireNonNullElse(request.getParameter(name), "false");
        if (!value.equals("true") && !value.equals("false")) {
            throw badRequest(name + " must be true or false");
        }
        return value.equals("true");
    }

    @GetMapping({QUEUE, QUEUE_TOO})
    ResponseEntity<Map<String, Object>> get(@PathVariable String name) {
        return json(found(name));
    }

    @PutMapping({QUEUE, QUEUE_TOO})
    ResponseEntity<Map<String, Object>> replace(@PathVariable String name, HttpServletRequest request)
            throws IOException {
        return update(name, request, false);
    }

    /** Changes only the settings that the body contains. */
    @PatchMapping({QUEUE, QUEUE_TOO})
    ResponseEntity<Map<String, Object>> change(@PathVariable String name, HttpServletRequest request)
            throws IOException {
        return update(name, request, true);
    }

    @PostMapping(QUEUE + "/pause")
    ResponseEntity<Void> pause(@PathVariable String name, @Nullable Principal user) {
        Pause pause = Pause.of(user, Instant.now());
        queues.pause(name, pause);
        log.info("Queue {}: paused {}", name, pause.origin());
        return ResponseEntity.noContent().build();
    }

    @PostMapping(QUEUE + "/resume")
    ResponseEntity<Void> resume(@PathVariable String name) {
        queues.pause(name, null);
        log.info("Queue {}: resumed by an operator", name);
        return ResponseEntity.noContent().build();
    }

    @PostMapping(QUEUE + "/rename")
    ResponseEntity<Map<String, Object>> rename(
            @PathVariable String name, @RequestParam String to, HttpServletRequest request) {
        found(name);
        if (routing.exists(to, request)) {
            throw new QueueRefusedException(Kind.ALREADY_EXISTS, "Message queue already exists");
        }
        List<String> warnings = takeOver(to, name, request);
        return PluginApi.json(withWarnings(tree(queues.rename(name, to), freeBytes()), warnings));
    }

    /** The last 24 hours of a queue, at one point per minute. */
    @GetMapping(QUEUE + "/history")
    ResponseEntity<History.Day> history(@PathVariable String name) {
        return PluginApi.json(history.of(found(name).definition().name()));
    }

    @GetMapping(QUEUE + "/consumers")
    ResponseEntity<Consumers> consumers(@PathVariable String name) {
        return PluginApi.json(new Consumers(queues.consumers(name)));
    }

    @GetMapping(QUEUE + "/groups")
    ResponseEntity<QueueGroups> groups(
            @PathVariable String name,
            @RequestParam(defaultValue = "") String search,
            @RequestParam(defaultValue = "name") String sort,
            @RequestParam(required = false) @Nullable String limit,
            @RequestParam(required = false) @Nullable String cursor) {
        Paging paging = Paging.asked(limit, DEFAULT_LIMIT, cursor);
        GroupQuery.Order order = Stream.of(GroupQuery.Order.values())
                .filter(one -> one.label().equals(sort))
                .findFirst()
                .orElseThrow(() -> badRequest("sort must be name, backlog or age"));
        if (order != GroupQuery.Order.NAME) {
            // The order by backlog or age can change between two requests, so only its first page is available.
            if (cursor != null) {
                throw badRequest("cursor requires sort=name");
            }
            List<QueueGroups.Group> top =
                    queues.contents(name).groups(new GroupQuery("", search, order, paging.limit()));
            return PluginApi.json(new QueueGroups(top, new PageMeta(false, null, List.of())));
        }
        // The cursor is the last name plus a NUL, which is the lowest name that can follow it, and the query starts at
        // the cursor inclusively. An exclusive cursor could not start at a group whose name is empty.
        List<QueueGroups.Group> found =
                queues.contents(name).groups(new GroupQuery(paging.after(), search, order, paging.limit() + 1));
        Paging.Page<QueueGroups.Group> page = paging.select(found, group -> group.group() + '\0', false);
        return PluginApi.json(new QueueGroups(page.items(), page.meta(List.of())));
    }

    @DeleteMapping({QUEUE, QUEUE_TOO})
    ResponseEntity<Void> delete(@PathVariable String name) {
        requireEnabled();
        queues.delete(name);
        return ResponseEntity.noContent().build();
    }

    @GetMapping(ANY_QUEUE)
    ResponseEntity<Map<String, Object>> getAny(@RequestParam String name) {
        return get(name);
    }

    @PutMapping(ANY_QUEUE)
    ResponseEntity<Map<String, Object>> replaceAny(@RequestParam String name, HttpServletRequest request)
            throws IOException {
        return replace(name, request);
    }

    @PatchMapping(ANY_QUEUE)
    ResponseEntity<Map<String, Object>> changeAny(@RequestParam String name, HttpServletRequest request)
            throws IOException {
        return change(name, request);
    }

    @DeleteMapping(ANY_QUEUE)
    ResponseEntity<Void> deleteAny(@RequestParam String name) {
        return delete(name);
    }

    @GetMapping({CONFIG, CONFIG_TOO})
    ResponseEntity<Map<String, Object>> options() {
        Options options = queues.options();
        Map<String, Object> tree = EffectiveConfiguration.options(options);
        tree.put("source", options.equals(configured().queues().options()) ? "configuration" : "rest");
        return PluginApi.json(tree);
    }

    @PutMapping({CONFIG, CONFIG_TOO})
    ResponseEntity<Void> replaceOptions(HttpServletRequest request) throws IOException {
        Map<String, Object> body = body(request);
        List<String> warnings = new ArrayList<>(ignoreEmqxFields(body));
        request.setAttribute(AuditLog.WHAT, body.keySet());
        Options options =
                MessageQueueReader.options(queues.options(), body, configured().queues());
        queues.options(options);
        warnings.addAll(logged(MessageQueueReader.warnings(body)));
        warnings.addAll(logged(
                LikelyMistakes.ofTemplate(options.autoCreate(), configured().queues())));

        return noContent(warnings);
    }

    /** Clients expect the status 204, so the warnings travel in headers, as in the Kubernetes API. */
    private static ResponseEntity<Void> noContent(List<String> warnings) {
        return ResponseEntity.noContent()
                .headers(headers -> warnings.stream()
                        .limit(MAX_WARNING_HEADERS)
                        .map(text -> text.replaceAll("[^ -~]", "?").replaceAll("[\"\\\\]", "\\\\$0"))
                        .forEach(text -> headers.add(HttpHeaders.WARNING, "299 - \"" + text + "\"")))
                .build();
    }

    @ExceptionHandler
    ResponseEntity<ApiError> invalid(InvalidConfigurationException invalid) {
        // The message also lists every problem, for clients that show nothing else.
        return ApiErrors.answer(
                invalid, invalid.problems().stream().map(Problem::toString).collect(Collectors.joining("; ")));
    }

    @ExceptionHandler
    ResponseEntity<ApiError> nameless(MissingServletRequestParameterException missing) {
        return ApiErrors.answer(HttpStatus.BAD_REQUEST, missing.getParameterName() + ": is required");
    }

    /** Parses the request body as a JSON object with arbitrary member names. */
    private static Map<String, Object> body(HttpServletRequest request) throws IOException {
        String type = request.getContentType();
        if (type != null && !JSON_TYPE.matcher(type).matches()) {
            throw new ResponseStatusException(
                    HttpStatus.UNSUPPORTED_MEDIA_TYPE, "Content-Type must be application/json");
        }
        byte[] bytes = Forwarding.body(request, MAX_BODY);
        try {
            if (JSON.readValue(bytes, Object.class) instanceof Map<?, ?> map) {
                Map<String, Object> body = new LinkedHashMap<>();
                map.forEach((key, value) -> body.put(String.valueOf(key), value));
                // Ignore this read-only field, because a client may send back the queue that it has read.
                body.remove(FORMER_NAMES);
                return body;
            }
        } catch (JacksonException e) {
            throw badRequest(
                    String.format(
                            Locale.ROOT,
                            "Invalid JSON at line %d, column %d",
                            e.getLocation().getLineNr(),
                            e.getLocation().getColumnNr()),
                    e);
        }
        throw badRequest("The body must be a JSON object");
    }

    private QueueView found(String name) {
        requireEnabled();
        return queues.find(name)
                .orElseThrow(() -> new QueueRefusedException(Kind.NOT_FOUND, "Message queue not found"));
    }

    private void requireEnabled() {
        if (queues.options().enable() == Switch.OFF) {
            throw new QueueRefusedException(Kind.NOT_ENABLED, "Not enabled");
        }
    }

    private Configuration configured() {
        return configurations.current().configuration();
    }

    private ResponseEntity<Map<String, Object>> json(QueueView queue) {
        return PluginApi.json(tree(queue, freeBytes()));
    }

    /** The free space of the volume that holds all queues. */
    private long freeBytes() {
        return configured().engine().isKafka()
                ? 0
                : configured().messageQueuesDir().toFile().getUsableSpace();
    }

    /** The settings and the status of a queue, as the API returns them. */
    private Map<String, Object> tree(QueueView queue, long freeBytes) {
        Configuration configuration = configured();
        MessageQueueSettings settings = queue.definition().settings();
        boolean declared = queue.definition().declared();
        Map<String, Object> tree =
                EffectiveConfiguration.queue(settings, declared ? configuration.variables() : Map.of());
        EmqxQueueFields.addLimitAliases(tree);
        tree.put("declared", declared);
        List<String> formerNames = queues.formerNames(settings.name());
        if (!formerNames.isEmpty()) {
            tree.put(FORMER_NAMES, formerNames);
        }
        if (routing.hasOwner(settings.name())) {
            tree.put("node", configuration.nodeName());
        }
        if (queue.pause() != null) {
            tree.put("paused", true);
            tree.put("pause", queue.pause());
        }
        tree.put("stats", queue.stats());
        tree.put("free_bytes", freeBytes);
        List<String> warnings = LikelyMistakes.ofQueue(settings, configuration.queues());
        warnings =
                Stream.concat(warnings.stream(), queue.sourceNotices().stream()).toList();
        if (!warnings.isEmpty()) {
            tree.put("warnings", warnings);
        }
        return tree;
    }
}

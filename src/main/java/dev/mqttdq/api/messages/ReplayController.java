package dev.mqttdq.api.messages;

import static dev.mqttdq.api.ApiErrors.badRequest;
import static dev.mqttdq.api.PluginApi.encode;
import static dev.mqttdq.api.PluginApi.parameter;

import dev.mqttdq.api.ConfigurationStates;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.api.rest.BridgeRouting;
import dev.mqttdq.api.rest.MessageJson;
import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.replay.DeliveredMessages;
import dev.mqttdq.replay.ReplayProgress;
import dev.mqttdq.replay.ReplayRange;
import dev.mqttdq.replay.Replays;
import dev.mqttdq.response.Deleted;
import dev.mqttdq.response.MessagePage;
import dev.mqttdq.response.ReplayPreview;
import dev.mqttdq.response.ReplayStatus;
import dev.mqttdq.response.Responses;
import dev.mqttdq.store.StoreFutures;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.catalog.MessageClock;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.util.StringUtils;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/**
 * The delivered messages that a bridge keeps, and their replay. With the Kafka engine, {@link BridgeRouting} forwards
 * to the owner.
 */
@RestController
@RequestMapping(PluginApi.BASE + "/bridges/{bridge}/replay")
class ReplayController {

    private static final Logger log = LoggerFactory.getLogger(ReplayController.class);

    /**
     * The timeout for counting the messages of a preview. It leaves time to respond within the minute after which the
     * HTTP server closes a connection.
     */
    private static final long PREVIEW_SECONDS = 40;

    private static final Pattern CURSOR = Pattern.compile("(\\d{1,18})-(\\d{1,18})");

    /** The query parameters that select messages. Without {@code from} and {@code to}, the range has no bound. */
    record Query(
            @Nullable String from,
            @Nullable String to,
            @Nullable String topic) {}

    record NothingKept(boolean enabled) {}

    private final BridgeOperations bridges;
    private final BridgeRouting routing;
    private final MessageExport export;
    private final MessageClock clock;
    private final ConfigurationStates configurations;

    ReplayController(
            BridgeOperations bridges,
            BridgeRouting routing,
            MessageExport export,
            MessageClock clock,
            ConfigurationStates configurations) {
        this.configurations = configurations;
        this.bridges = bridges;
        this.routing = routing;
        this.export = export;
        this.clock = clock;
    }

    @GetMapping
    ResponseEntity<Record> status(@PathVariable String bridge) {
        return PluginApi.json(bridges.replays(bridge).<Record>map(this::json).orElse(new NothingKept(false)));
    }

    @PostMapping
    ResponseEntity<ReplayStatus> start(
            @PathVariable String bridge, Query query, @RequestParam(required = false) @Nullable String cursor) {
        Replays replays = replays(bridge);
        MessagesController.refuseWithDeadline(configurations.current().configuration(), bridge);
        if (query.from() == null || query.from().isEmpty()) {
            throw badRequest("from is required, so that no request replays everything by mistake");
        }
        ReplayRange range = range(query);
        if (!replays.start(range, cursor == null ? null : span(replays, range, cursor))) {
            throw new ResponseStatusException(
                    HttpStatus.CONFLICT, "Another replay of this bridge is active. Wait for it, or cancel it");
        }
        return PluginApi.json(json(replays));
    }

    @DeleteMapping
    ResponseEntity<ReplayStatus> cancel(@PathVariable String bridge) {
        Replays replays = replays(bridge);
        replays.cancel();
        return PluginApi.json(json(replays));
    }

    @GetMapping("/preview")
    ResponseEntity<ReplayPreview> preview(@PathVariable String bridge, Query query) {
        Replays replays = replays(bridge);
        ReplayRange range = range(query);
        DeliveredMessages.Span span = span(replays, range, null);
        long completeFrom = StoredMessages.answer(replays.delivered().completeFromMillis());
        try {
            DeliveredMessages.Size size =
                    StoreFutures.await(replays.preview(range, span).orTimeout(PREVIEW_SECONDS, TimeUnit.SECONDS));
            return PluginApi.json(new ReplayPreview(
                    size.messages(),
                    size.bytes(),
                    completeFrom > 0 && range.fromMillis() < completeFrom ? clock.toWallTime(completeFrom) : null,
                    span.first() + "-" + span.end()));
        } catch (CompletionException e) {
            throw new ResponseStatusException(
                    HttpStatus.SERVICE_UNAVAILABLE,
                    "Timeout while counting the messages. Choose a later start, or replay without a preview",
                    e);
        }
    }

    @GetMapping("/messages")
    ResponseEntity<MessagePage> messages(
            @PathVariable String bridge,
            Query query,
            @RequestParam(required = false) @Nullable String cursor,
            HttpServletRequest request) {
        return PluginApi.json(page(replays(bridge), range(query), cursor, request));
    }

    @DeleteMapping("/messages")
    ResponseEntity<Deleted> delete(
            @PathVariable String bridge, Query query, @RequestParam(required = false) @Nullable String cursor) {
        Replays replays = replays(bridge);
        if (Stream.of(query.from(), query.to(), query.topic()).noneMatch(StringUtils::hasLength)) {
            throw badRequest("Specify from, to or topic; topic=# deletes all kept messages");
        }
        ReplayRange range = range(query);
        if (replays.isActive()) {
            throw new ResponseStatusException(
                    HttpStatus.CONFLICT, "A replay of this bridge is active. Wait for it, or cancel it");
        }
        DeliveredMessages.Span span = span(replays, range, cursor);
        long deleted = 0;
        for (Long next = span.first(); next != null; ) {
            DeliveredMessages.Deleted page = StoredMessages.answer(
                    replays.delivered().delete(range, new DeliveredMessages.Span(next, span.end())));
            deleted += page.messages();
            next = page.next();
        }
        log.warn("{}: {} kept messages deleted by an operator", bridge, deleted);
        return PluginApi.json(new Deleted(deleted));
    }

    @GetMapping("/export")
    void export(@PathVariable String bridge, Query query, HttpServletRequest request, HttpServletResponse response)
            throws IOException {
        ReplayRange range = range(query);
        MessageExport.Pages pages;
        if (routing.isHere(bridge, request)) {
            Replays replays = replays(bridge);
            pages = cursor -> page(replays, range, cursor, request);
        } else {
            String path = "/bridges/" + encode(bridge) + "/replay/messages?topic="
                    + encode(range.topic().value()) + parameter("from", query.from()) + parameter("to", query.to());
            pages = cursor -> Responses.read(
                    routing.read(bridge, path + parameter("cursor", cursor), request), MessagePage.class);
        }
        export.stream(
                bridge + "-delivered.ndjson",
                pages,
                ExportOrigin.ofBridge(configurations.current().configuration(), bridge),
                request,
                response);
    }

    /**
     * Reads one page of exactly the messages that a replay would send. It does not use a {@link MessageSearch}, which
     * also finds expired copies and ignores the delivery time.
     */
    private MessagePage page(Replays replays, ReplayRange range, @Nullable String cursor, HttpServletRequest request) {
        DeliveredMessages.Span span = span(replays, range, cursor);
        DeliveredMessages.Page page = StoredMessages.answer(replays.read(range, span));
        MessageJson json = MessageJson.forExport(clock, MessageJson.isRedactedFor(request));
        return new MessagePage(
                page.entries().stream().map(json::kept).toList(),
                page.next() == null ? null : page.next() + "-" + span.end(),
                null,
                List.of());
    }

    private static DeliveredMessages.Span span(Replays replays, ReplayRange range, @Nullable String cursor) {
        if (cursor == null) {
            return StoredMessages.answer(replays.delivered().span(range));
        }
        Matcher offsets = CURSOR.matcher(cursor);
        if (!offsets.matches()) {
            throw badRequest("cursor must be the cursor of a previous response");
        }
        return new DeliveredMessages.Span(Long.parseLong(offsets.group(1)), Long.parseLong(offsets.group(2)));
    }

    private Replays replays(String bridge) {
        return bridges.replays(bridge)
                .orElseThrow(() -> new ResponseStatusException(
                        HttpStatus.CONFLICT, "This bridge keeps no delivered messages. Set its queue.keep_delivered"));
    }

    private ReplayRange range(Query query) {
        String topic = query.topic() == null || query.topic().isEmpty() ? "#" : query.topic();
        TopicFilter.problemOf(topic).ifPresent(problem -> {
            throw badRequest("topic " + problem);
        });
        MessageQuery.Period period = MessageQuery.Period.parse(query.from(), query.to(), clock);
        return new ReplayRange(period.fromMillis(), period.toMillis(), new TopicFilter(topic));
    }

    private ReplayStatus json(Replays replays) {
        Replays.Kept kept = replays.kept();
        ReplayProgress progress = replays.progress();
        return new ReplayStatus(
                true,
                kept.messages(),
                kept.diskBytes(),
                kept.oldestDeliveryMillis() == 0 ? null : clock.toWallTime(kept.oldestDeliveryMillis()),
                kept.skipped(),
                kept.problem(),
                progress == null ? null : json(progress));
    }

    private ReplayStatus.Replay json(ReplayProgress progress) {
        ReplayRange range = progress.range();
        return new ReplayStatus.Replay(
                clock.toWallTime(range.fromMillis()),
                range.toMillis() == Long.MAX_VALUE ? null : clock.toWallTime(range.toMillis()),
                range.topic().value(),
                progress.state().label(),
                progress.messages(),
                progress.bytes(),
                progress.sent(),
                progress.delivered(),
                progress.reason());
    }
}

package dev.mqttdq.api.messages;

import static dev.mqttdq.api.ApiErrors.badRequest;
import static dev.mqttdq.api.PluginApi.encode;
import static dev.mqttdq.api.PluginApi.parameter;

import dev.mqttdq.api.ConfigurationStates;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.api.messages.Selection.Progress;
import dev.mqttdq.api.rest.BridgeRouting;
import dev.mqttdq.api.rest.MessageJson;
import dev.mqttdq.api.rest.QueueRouting;
import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.bridge.status.BridgeSnapshot;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.deadletter.QueueContents;
import dev.mqttdq.message.Printable;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.replay.DeliveredMessages;
import dev.mqttdq.replay.Replays;
import dev.mqttdq.response.Deleted;
import dev.mqttdq.response.MessagePage;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.messages.Counted;
import dev.mqttdq.response.messages.Imported;
import dev.mqttdq.response.messages.Resent;
import dev.mqttdq.store.DropReason;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.StoredMessages.Found;
import dev.mqttdq.store.StoredMessages.Place;
import dev.mqttdq.store.catalog.MessageClock;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToIntFunction;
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
import tools.jackson.databind.JsonNode;

/**
 * The stored messages of a bridge or message queue on this instance. A search changes nothing, and reads a bounded
 * amount for each page. A deletion or resend affects no message that is stored after its {@link Snapshot}.
 */
abstract class MessagesController {

    @RestController
    @RequestMapping(PluginApi.BASE + "/bridges/{name}/messages")
    static class OfBridges extends MessagesController {

        private final BridgeRouting routing;
        private final BridgeOperations bridges;

        OfBridges(
                BridgeOperations bridges,
                MessageExport export,
                MessageImport imports,
                MessageClock clock,
                BridgeRouting routing,
                ConfigurationStates configurations) {
            super(bridges::contents, export, imports, clock, configurations);
            this.routing = routing;
            this.bridges = bridges;
        }

        @Override
        ToIntFunction<List<Found>> cancellation(String name) {
            throw badRequest("inflight applies only to message queues; pause a bridge to delete all its messages");
        }

        @Override
        ToIntFunction<List<Found>> sendingBack(Resending resending) {
            throw badRequest("A bridge can resend only its dead letters; omit state");
        }

        @Override
        @Nullable
        DeliveredMessages kept(String name) {
            return bridges.replays(name).map(Replays::delivered).orElse(null);
        }

        @Override
        ImportChecks importChecks(String name) {
            Configuration configuration = configuration();
            BridgeSettings settings = configuration.bridges().get(name);
            return settings == null ? new ImportChecks() : ImportChecks.ofBridge(settings, configuration);
        }

        @Override
        void requireAcceptsOldMessages(String name) {
            refuseWithDeadline(configuration(), name);
        }

        @Override
        Function<String, ExportOrigin> origins(String name) {
            return ExportOrigin.ofBridge(configuration(), name);
        }

        @Override
        SearchNotes notes(String name, MessageQuery query) {
            BridgeSettings settings = configuration().bridges().get(name);
            BridgeSnapshot state = bridges.bridges().stream()
                    .filter(one -> one.name().equals(name))
                    .findFirst()
                    .orElse(null);
            return settings == null || state == null
                    ? SearchNotes.none(query)
                    : SearchNotes.ofBridge(query, settings, state);
        }

        @Override
        String nothingKeptNotice() {
            return "Delivered messages cannot be found, because this bridge has no queue.keep_delivered.";
        }

        @Override
        @Nullable
        Function<String, JsonNode> owner(String name, HttpServletRequest request) {
            return routing.isHere(name, request) ? null : path -> routing.read(name, "/bridges/" + path, request);
        }
    }

    @RestController
    @RequestMapping(PluginApi.ROOT + "/queue/{name}/messages")
    static class OfQueues extends MessagesController {

        private final QueueRouting routing;
        private final MessageQueues queues;

        OfQueues(
                MessageQueues queues,
                MessageExport export,
                MessageImport imports,
                MessageClock clock,
                QueueRouting routing,
                ConfigurationStates configurations) {
            super(queues::contents, export, imports, clock, configurations);
            this.routing = routing;
            this.queues = queues;
        }

        @Override
        ToIntFunction<List<Found>> cancellation(String name) {
            return queues.contents(name)::cancel;
        }

        @Override
        ToIntFunction<List<Found>> sendingBack(Resending resending) {
            return found -> resending.sendBack(
                    found,
                    id -> queues.nameOf(id)
                            .filter(name -> queues.find(name).isPresent())
                            .map(queues::contents));
        }

        @Override
        @Nullable
        DeliveredMessages kept(String name) {
            return null;
        }

        @Override
        ImportChecks importChecks(String name) {
            return ImportChecks.ofQueue(queues.contents(name).settings(), queues.formerNames(name));
        }

        @Override
        Function<String, ExportOrigin> origins(String name) {
            return ExportOrigin.ofQueue(configuration(), name);
        }

        @Override
        SearchNotes notes(String name, MessageQuery query) {
            return queues.find(name)
                    .map(queue -> SearchNotes.ofQueue(query, queue))
                    .orElse(SearchNotes.none(query));
        }

        @Override
        String nothingKeptNotice() {
            return "Delivered messages cannot be found, because a queue keeps none. An outcome_queue records them.";
        }

        @Override
        @Nullable
        Function<String, JsonNode> owner(String name, HttpServletRequest request) {
            return routing.isHere(name, request) ? null : path -> routing.read(name, "/queue/" + path, request);
        }
    }

    private static final Logger log = LoggerFactory.getLogger(MessagesController.class);
    private static final int MAX_PAGE_SIZE = 1_000;
    private static final int SHOWN_BYTES = 4 << 10;
    private static final long MAX_BATCH_BYTES = 4L << 20;
    private static final String UNLIMITED = "" + Long.MAX_VALUE;

    private final Function<String, QueueContents> contents;
    private final MessageExport export;
    private final MessageImport imports;
    private final MessageClock clock;
    private final ConfigurationStates configurations;

    private MessagesController(
            Function<String, QueueContents> contents,
            MessageExport export,
            MessageImport imports,
            MessageClock clock,
            ConfigurationStates configurations) {
        this.configurations = configurations;
        this.contents = contents;
        this.export = export;
        this.imports = imports;
        this.clock = clock;
    }

    /** Returns the action that deletes messages although they are in flight. The action returns their number. */
    abstract ToIntFunction<List<Found>> cancellation(String name);

    /**
     * Returns the action that moves messages back to the queues that dead-lettered them into this one. The action
     * returns their number.
     */
    abstract ToIntFunction<List<Found>> sendingBack(Resending resending);

    /** The copies of the delivered messages; null if this bridge or queue keeps none. */
    abstract @Nullable DeliveredMessages kept(String name);

    abstract String nothingKeptNotice();

    abstract ImportChecks importChecks(String name);

    /** Throws if a resent or imported message could never be delivered. */
    void requireAcceptsOldMessages(String name) {}

    /**
     * Rejects the request if the bridge has a {@code deadline}. That is a maximum age, which can be proven only for a
     * message that comes straight from the source, so the bridge would dead-letter all others.
     */
    static void refuseWithDeadline(Configuration configuration, String name) {
        BridgeSettings bridge = configuration.bridges().get(name);
        if (bridge != null && bridge.hasDeadline()) {
            throw new ResponseStatusException(
                    HttpStatus.CONFLICT,
                    "Bridge %s has a deadline, which a resent, replayed or imported message cannot meet. If it is still wanted, publish it again at %s"
                            .formatted(name, bridge.source().displayName()));
        }
    }

    abstract Function<String, ExportOrigin> origins(String name);

    abstract SearchNotes notes(String name, MessageQuery query);

    Configuration configuration() {
        return configurations.current().configuration();
    }

    /**
     * Returns a function that sends a GET to the instance that owns this bridge or queue; null if that is this
     * instance. The function's argument is a path that begins with the name.
     */
    abstract @Nullable Function<String, JsonNode> owner(String name, HttpServletRequest request);

    @GetMapping
    ResponseEntity<MessagePage> list(
            @PathVariable String name,
            MessageQuery query,
            @RequestParam(defaultValue = "100") int limit,
            @RequestParam(defaultValue = "start") String payload,
            HttpServletRequest request) {
        Selection selection = select(name, query, request);
        MessagePages pages = pages(name, selection, query, payload.equals("full"), request);
        String notice = query.states().contains(MessageState.DELIVERED) ? notice(name, selection) : null;
        MessagePage page = pages.next(Math.max(1, Math.min(limit, MAX_PAGE_SIZE)), notice);
        if (page.messages().isEmpty() && page.cursor() == null && !payload.equals("full")) {
            page = selection
                    .similarFilter()
                    .map(filter -> new MessagePage(
                            List.of(),
                            null,
                            notice,
                            List.of("The topic filter \"" + Printable.of(filter.value())
                                    + "\" has matches. Search for that instead.")))
                    .orElse(page);
        }
        return PluginApi.json(page);
    }

    private MessagePages pages(
            String name, Selection selection, MessageQuery query, boolean fullPayload, HttpServletRequest request) {
        boolean redacted = MessageJson.isRedactedFor(request);
        MessageJson json =
                fullPayload ? MessageJson.forExport(clock, redacted) : new MessageJson(clock, SHOWN_BYTES, redacted);
        SearchNotes notes = fullPayload ? SearchNotes.none(query) : notes(name, query);
        MessageSearch search = selection.search();
        notes.prepare(search);
        return new MessagePages(search, json, !fullPayload || query.states().size() > 1, notes);
    }

    /**
     * Tells the user which delivered messages a search cannot find. Null if there is a copy of every message that was
     * delivered in the period.
     */
    private @Nullable String notice(String name, Selection selection) {
        DeliveredMessages kept = kept(name);
        if (kept == null) {
            return nothingKeptNotice();
        }
        long completeFrom = StoredMessages.answer(kept.completeFromMillis());
        if (selection.period().fromMillis() >= completeFrom) {
            return null;
        }
        return "Messages that were delivered before " + clock.toWallTime(completeFrom)
                + " cannot be found, because queue.keep_delivered has no copies of them.";
    }

    @GetMapping("/count")
    ResponseEntity<Counted> count(
            @PathVariable String name,
            MessageQuery query,
            @RequestParam(name = "max_scanned", defaultValue = UNLIMITED) long maxScanned,
            HttpServletRequest request) {
        Selection selection = select(name, query, request);
        Progress counted = selection.count(maxScanned);
        return PluginApi.json(new Counted(counted.count(), selection.snapshot().toString(), counted.cursor()));
    }

    /** @param tag a suffix for the file name, by which the web UI recognizes its download */
    @GetMapping("/export")
    void export(
            @PathVariable String name,
            MessageQuery query,
            @RequestParam(defaultValue = "") String tag,
            HttpServletRequest request,
            HttpServletResponse response)
            throws IOException {
        if (!tag.matches("\\w{0,32}")) {
            throw badRequest("tag must be up to 32 letters and digits");
        }
        Function<String, JsonNode> owner = owner(name, request);
        MessageExport.Pages pages;
        if (owner == null) {
            // All pages use the same selection, and so the same open store. If the bridge or queue is rebuilt, the
            // export aborts instead of continuing in another store.
            Selection selection = select(name, query, request);
            selection.snapshot();
            MessagePages local = pages(name, selection, query, true, request);
            pages = cursor -> local.next(MAX_PAGE_SIZE, null);
        } else {
            pages = cursor -> Responses.read(owner.apply(pagePath(name, query, cursor)), MessagePage.class);
        }
        String fileName = name + "-" + query.stateName() + (tag.isEmpty() ? "" : "-" + tag) + ".ndjson";
        export.stream(fileName, pages, origins(name), request, response);
        if (query.snapshot() != null) {
            // An empty last line proves that the export is complete. A client needs that before it removes the
            // messages, because a proxy can hide an abort.
            response.getOutputStream().write('\n');
        }
    }

    private static String pagePath(String name, MessageQuery query, @Nullable String cursor) {
        return encode(name) + "/messages?payload=full&limit=" + MAX_PAGE_SIZE
                + parameter("state", query.state())
                + parameter("topic", query.topic())
                + parameter("from", query.from())
                + parameter("to", query.to())
                + parameter("contains", query.contains())
                + parameter("snapshot", query.snapshot())
                + parameter("cursor", cursor);
    }

    /**
     * Imports one part of an export. A form content type, which is curl's default, is rejected, because the servlet
     * container would consume such a body as parameters.
     */
    @PostMapping("/import")
    ResponseEntity<Imported> importPart(
            @PathVariable String name,
            @RequestParam(name = "first_line", defaultValue = "1") long firstLine,
            @RequestParam(required = false) @Nullable String id,
            @RequestParam(name = "dry_run", defaultValue = "false") boolean dryRun,
            HttpServletRequest request)
            throws IOException, InterruptedException {
        if (String.valueOf(request.getContentType()).contains("form")) {
            throw new ResponseStatusException(
                    HttpStatus.UNSUPPORTED_MEDIA_TYPE, "Content-Type must be application/x-ndjson");
        }
        if (id != null && !id.matches("[\\w-]{1,64}")) {
            throw badRequest("id must be up to 64 letters, digits, - and _");
        }
        requireAcceptsOldMessages(name);
        String idAtTarget = id == null ? null : request.getRequestURI() + " " + id;
        return PluginApi.json(imports.run(
                request.getInputStream(), firstLine, idAtTarget, contents.apply(name), importChecks(name), dryRun));
    }

    /** Adds dead letters to the end of the queue again, as far as that drops no other message. */
    @PostMapping("/resend")
    ResponseEntity<Resent> resend(
            @PathVariable String name,
            MessageQuery query,
            @RequestParam(required = false) @Nullable List<String> id,
            @RequestParam(name = "max_scanned", defaultValue = UNLIMITED) long maxScanned,
            HttpServletRequest request) {
        QueueContents messages = contents.apply(name);
        requireOneSelector(id, query);
        requireAcceptsOldMessages(name);
        Resending resending = new Resending(messages);
        boolean forwarded = "waiting".equals(query.state());
        ToIntFunction<List<Found>> action = forwarded ? sendingBack(resending) : resending::resend;
        Progress resent;
        if (id == null) {
            resent = select(name, forwarded ? query : query.ofDeadLetters(), request)
                    .forEach(action, maxScanned);
        } else {
            resent = forIds(
                    forwarded ? messages.waiting() : messages.deadLetters().messages(), id, action);
        }
        Resent result = resending.result(resent);
        boolean isWholeSelection = query.cursor() == null && result.cursor() == null;
        if (isWholeSelection && result.resent() == 0 && result.refused() > 0) {
            throw new ResponseStatusException(HttpStatus.CONFLICT, "Nothing was resent: " + result.problem());
        }
        log.info("{}: {} dead letters resent by an operator", name, resent.count());
        return PluginApi.json(result);
    }

    /** @param exported whether the client has saved an export of the snapshot */
    @DeleteMapping
    ResponseEntity<Deleted> delete(
            @PathVariable String name,
            MessageQuery query,
            @RequestParam(required = false) @Nullable List<String> id,
            @RequestParam(defaultValue = "false") boolean inflight,
            @RequestParam(defaultValue = "false") boolean exported,
            @RequestParam(name = "max_scanned", defaultValue = UNLIMITED) long maxScanned,
            HttpServletRequest request) {
        String state = query.stateName();
        StoredMessages messages = switch (state) {
            case "waiting" -> contents.apply(name).waiting();
            case "dead" -> contents.apply(name).deadLetters().messages();
            default -> throw badRequest("state must be waiting or dead");
        };
        requireOneSelector(id, query);
        if (inflight && state.equals("dead")) {
            throw badRequest("inflight cannot be combined with dead letters");
        }
        // Messages in flight are deleted in a second pass, which must cover the same messages as the first.
        if (inflight && (exported || maxScanned != Long.MAX_VALUE)) {
            throw badRequest("inflight cannot be combined with exported or max_scanned");
        }
        if (exported && query.snapshot() == null) {
            throw badRequest("exported requires the snapshot of the export");
        }
        ToIntFunction<List<Found>> cancel = inflight ? cancellation(name) : null;
        DropReason reason = exported ? DropReason.EXPORTED : DropReason.DELETED;
        Deletion deletion = new Deletion(messages, id, id == null ? select(name, query, request) : null, maxScanned);
        // Delete the waiting messages first. Deleting a message in flight dispatches the next message of its group,
        // such as the next command for a device, which would otherwise reach a consumer.
        Progress waiting = deletion.pass(
                found -> messages.delete(found.stream().map(Found::place).toList(), reason));
        long cancelled =
                cancel != null && deletion.skipped > 0 ? deletion.pass(cancel).count() : 0;
        Deleted result = new Deleted(
                waiting.count() + cancelled, cancelled, deletion.skipped, deletion.topics, waiting.cursor());
        if (exported) {
            log.info("{}: {} messages ({}) removed after their export", name, result.deleted(), state);
        } else {
            log.warn("{}: {} messages ({}) deleted by an operator", name, result.deleted(), state);
        }
        if (result.inflight() > 0) {
            log.warn(
                    "{}: {} of the deleted messages were in flight; their consumers may already have them",
                    name,
                    result.inflight());
        }
        return PluginApi.json(result);
    }

    /** The selection of one request to delete, and its results. */
    private static final class Deletion {
        private final StoredMessages messages;
        private final @Nullable List<String> ids;
        private final @Nullable Selection selection;
        private final long maxScanned;
        final Map<String, String> topics = new LinkedHashMap<>();

        /** The number of selected messages that the last pass did not delete. */
        long skipped;

        /** Either the IDs or the selection is null. */
        Deletion(StoredMessages messages, @Nullable List<String> ids, @Nullable Selection selection, long maxScanned) {
            this.messages = messages;
            this.ids = ids;
            this.selection = selection;
            this.maxScanned = maxScanned;
        }

        Progress pass(ToIntFunction<List<Found>> delete) {
            skipped = 0;
            ToIntFunction<List<Found>> counting = found -> {
                int deleted = delete.applyAsInt(found);
                skipped += found.size() - deleted;
                return deleted;
            };
            if (selection != null) {
                return selection.forEach(counting, maxScanned);
            }
            return forIds(messages, Objects.requireNonNull(ids), batch -> {
                int before = topics.size();
                for (Found one : batch) {
                    if (counting.applyAsInt(List.of(one)) > 0) {
                        topics.put(
                                one.place().toString(), one.stored().message().topic());
                    }
                }
                return topics.size() - before;
            });
        }
    }

    private Selection select(String name, MessageQuery query, HttpServletRequest request) {
        if (StringUtils.hasLength(query.contains()) && MessageJson.isRedactedFor(request)) {
            throw new ResponseStatusException(
                    HttpStatus.FORBIDDEN, "This account may not read payloads, so it cannot search in them");
        }
        return new Selection(query, contents.apply(name), kept(name), clock);
    }

    private static void requireOneSelector(@Nullable List<String> ids, MessageQuery query) {
        if ((ids == null) == (query.topic() == null)) {
            throw badRequest("Specify either topic or one or more id parameters");
        }
        if (ids != null && (query.isNarrowed() || query.snapshot() != null)) {
            throw badRequest("id cannot be combined with from, to, contains or snapshot");
        }
    }

    /** Applies an action, in batches, to those of the messages that exist. */
    private static Progress forIds(StoredMessages messages, List<String> ids, ToIntFunction<List<Found>> action) {
        List<Found> batch = new ArrayList<>();
        long bytes = 0;
        long count = 0;
        for (Place place :
                ids.stream().map(MessagesController::place).distinct().toList()) {
            Found found = messages.get(place).orElse(null);
            if (found != null) {
                batch.add(found);
                bytes += found.stored().message().weight();
            }
            if (bytes >= MAX_BATCH_BYTES) {
                count += action.applyAsInt(batch);
                batch = new ArrayList<>();
                bytes = 0;
            }
        }
        return new Progress(count + action.applyAsInt(batch), null);
    }

    private static Place place(String text) {
        Place place = Place.of(text);
        if (place == null) {
            throw badRequest("'" + text + "' is not a valid message ID");
        }
        return place;
    }
}

package dev.mqttdq.api.rest;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.egress.deadletter.QueueContents;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.response.Deleted;
import dev.mqttdq.response.MessagePage;
import dev.mqttdq.response.Resent;
import dev.mqttdq.response.Responses;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.StoredMessages.Found;
import dev.mqttdq.store.StoredMessages.Page;
import dev.mqttdq.store.StoredMessages.Place;
import dev.mqttdq.store.catalog.MessageClock;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/**
 * The queued messages and dead letters of a bridge or message queue on this instance. Browsing changes nothing; each
 * request reads and returns a bounded amount, with a cursor for the next page.
 */
abstract class MessagesController {

    @RestController
    @RequestMapping(PluginApi.BASE + "/bridges/{name}/messages")
    static class OfBridges extends MessagesController {

        private final BridgeRouting routing;

        OfBridges(BridgeOperations bridges, MessageExport export, MessageClock clock, BridgeRouting routing) {
            super(bridges::contents, export, clock);
            this.routing = routing;
        }

        @Override
        ToIntFunction<List<Found>> cancellation(String name) {
            throw new ResponseStatusException(
                    HttpStatus.BAD_REQUEST,
                    "inflight applies only to message queues; pause a bridge to delete all its messages");
        }

        @Override
        MessageExport.Pages pages(String name, String state, String topic, HttpServletRequest request) {
            return routing.isHere(name, request)
                    ? super.pages(name, state, topic, request)
                    : cursor -> Responses.read(
                            routing.read(name, "/bridges/" + pagePath(name, state, topic, cursor), request),
                            MessagePage.class);
        }
    }

    @RestController
    @RequestMapping(PluginApi.ROOT + "/queue/{name}/messages")
    static class OfQueues extends MessagesController {

        private final QueueRouting routing;
        private final MessageQueues queues;

        OfQueues(MessageQueues queues, MessageExport export, MessageClock clock, QueueRouting routing) {
            super(queues::contents, export, clock);
            this.routing = routing;
            this.queues = queues;
        }

        @Override
        ToIntFunction<List<Found>> cancellation(String name) {
            return queues.contents(name)::cancel;
        }

        @Override
        MessageExport.Pages pages(String name, String state, String topic, HttpServletRequest request) {
            return routing.isHere(name, request)
                    ? super.pages(name, state, topic, request)
                    : cursor -> Responses.read(
                            routing.read(name, "/queue/" + pagePath(name, state, topic, cursor), request),
                            MessagePage.class);
        }
    }

    private static final Logger log = LoggerFactory.getLogger(MessagesController.class);
    private static final String DEAD = "dead";
    private static final int MAX_PAGE_SIZE = 1_000;
    private static final int SHOWN_BYTES = 4 << 10;

    private final Function<String, QueueContents> kept;

    private final MessageExport export;
    private final MessageClock clock;

    private MessagesController(Function<String, QueueContents> kept, MessageExport export, MessageClock clock) {
        this.kept = kept;
        this.export = export;
        this.clock = clock;
    }

    @GetMapping("/export")
    void export(
            @PathVariable String name,
            @RequestParam(defaultValue = "waiting") String state,
            @RequestParam(defaultValue = "#") String topic,
            HttpServletRequest request,
            HttpServletResponse response)
            throws IOException {
        export.stream(name + "-" + state + ".ndjson", pages(name, state, topic, request), request, response);
    }

    /** Bound to one store, so that a rebuild aborts the export instead of continuing with a meaningless cursor. */
    MessageExport.Pages pages(String name, String state, String topic, HttpServletRequest request) {
        StoredMessages messages = messages(name, state);
        return cursor -> json(
                messages.findByTopic(filter(topic), MAX_PAGE_SIZE, cursor == null ? null : place(cursor)),
                state,
                true,
                request);
    }

    private static String pagePath(String name, String state, String topic, @Nullable String cursor) {
        return String.format(
                Locale.ROOT,
                "%s/messages?payload=full&limit=%d&state=%s&topic=%s%s",
                encode(name),
                MAX_PAGE_SIZE,
                encode(state),
                encode(topic),
                cursor == null ? "" : "&cursor=" + encode(cursor));
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    @GetMapping
    ResponseEntity<MessagePage> list(
            @PathVariable String name,
            @RequestParam(defaultValue = "waiting") String state,
            @RequestParam(defaultValue = "#") String topic,
            @RequestParam(defaultValue = "100") int limit,
            @RequestParam(required = false) @Nullable String cursor,
            @RequestParam(defaultValue = "start") String payload,
            HttpServletRequest request) {
        Page page = messages(name, state)
                .findByTopic(
                        filter(topic),
                        Math.max(1, Math.min(limit, MAX_PAGE_SIZE)),
                        cursor == null ? null : place(cursor));
        return PluginApi.json(json(page, state, payload.equals("full"), request));
    }

    private MessagePage json(Page page, String state, boolean fullPayload, HttpServletRequest request) {
        MessageJson json = new MessageJson(
                clock, fullPayload ? Integer.MAX_VALUE : SHOWN_BYTES, MessageJson.isRedactedFor(request));
        return new MessagePage(
                page.found().stream()
                        .map(one -> json.stored(one, state.equals(DEAD)))
                        .toList(),
                Objects.toString(page.next(), null));
    }

    /** Adds dead letters to the end of the queue again. */
    @PostMapping("/resend")
    ResponseEntity<Resent> resend(
            @PathVariable String name,
            @RequestParam(required = false) @Nullable List<String> id,
            @RequestParam(required = false) @Nullable String topic) {
        QueueContents messages = kept.apply(name);
        int count = forAll(messages.deadLetters().messages(), id, topic, messages::resend);
        log.info("{}: {} dead letters resent by an operator", name, count);
        return PluginApi.json(new Resent(count));
    }

    /** Deletes messages that are in flight, and counts them. */
    abstract ToIntFunction<List<Found>> cancellation(String name);

    @DeleteMapping
    ResponseEntity<Deleted> delete(
            @PathVariable String name,
            @RequestParam(defaultValue = "waiting") String state,
            @RequestParam(required = false) @Nullable List<String> id,
            @RequestParam(required = false) @Nullable String topic,
            @RequestParam(defaultValue = "false") boolean inflight) {
        StoredMessages messages = messages(name, state);
        if (inflight && state.equals(DEAD)) {
            throw new ResponseStatusException(HttpStatus.BAD_REQUEST, "inflight cannot be combined with dead letters");
        }
        ToIntFunction<List<Found>> cancel = inflight ? cancellation(name) : null;
        Deletion deletion = new Deletion(messages, id, topic);
        // The waiting ones go first, because a cancellation dispatches the next message of its group.
        int waiting = deletion.pass(
                found -> messages.delete(found.stream().map(Found::place).toList()));
        int cancelled = 0;
        if (cancel != null && deletion.skipped > 0) {
            cancelled = deletion.pass(cancel);
        }
        log.warn("{}: {} messages ({}) deleted by an operator", name, waiting + cancelled, state);
        if (cancelled > 0) {
            log.warn(
                    "{}: {} of the deleted messages were in flight; their consumers may already have them",
                    name,
                    cancelled);
        }
        return PluginApi.json(new Deleted((long) waiting + cancelled, cancelled, deletion.skipped, deletion.topics));
    }

    /** The selection of one request to delete, and its results. */
    private static final class Deletion {
        private final StoredMessages messages;
        private final @Nullable List<String> ids;
        private final @Nullable String topic;
        final Map<String, String> topics = new LinkedHashMap<>();
        /** In the last pass. */
        int skipped;

        Deletion(StoredMessages messages, @Nullable List<String> ids, @Nullable String topic) {
            this.messages = messages;
            this.ids = ids;
            this.topic = topic;
        }

        int pass(ToIntFunction<List<Found>> delete) {
            skipped = 0;
            return forAll(messages, ids, topic, found -> {
                int deleted = delete.applyAsInt(found);
                skipped += found.size() - deleted;
                if (ids != null && deleted == found.size()) {
                    found.forEach(one -> topics.put(
                            one.place().toString(), one.stored().message().topic()));
                }
                return deleted;
            });
        }
    }

    /** Applies an action, in batches, to the messages with these IDs or to all that match a topic filter. */
    private static int forAll(
            StoredMessages messages,
            @Nullable List<String> ids,
            @Nullable String topic,
            ToIntFunction<List<Found>> action) {
        if ((ids == null) == (topic == null)) {
            throw new ResponseStatusException(
                    HttpStatus.BAD_REQUEST, "Specify either topic or one or more id parameters");
        }
        int count = 0;
        if (ids != null) {
            for (Place place : ids.stream().map(MessagesController::place).toList()) {
                count += action.applyAsInt(messages.get(place).stream().toList());
            }
            return count;
        }
        Page page;
        Place next = null;
        do {
            page = messages.findByTopic(filter(topic), MAX_PAGE_SIZE, next);
            count += action.applyAsInt(page.found());
            next = page.next();
        } while (next != null);
        return count;
    }

    private StoredMessages messages(String name, String state) {
        return switch (state) {
            case "waiting" -> kept.apply(name).waiting();
            case DEAD -> kept.apply(name).deadLetters().messages();
            default -> throw new ResponseStatusException(HttpStatus.BAD_REQUEST, "state must be waiting or dead");
        };
    }

    private static TopicFilter filter(@Nullable String topic) {
        try {
            return new TopicFilter(String.valueOf(topic));
        } catch (IllegalArgumentException e) {
            throw new ResponseStatusException(HttpStatus.BAD_REQUEST, "topic must be a topic filter", e);
        }
    }

    private static Place place(String text) {
        Place place = Place.of(text);
        if (place == null) {
            throw new ResponseStatusException(HttpStatus.BAD_REQUEST, "'" + text + "' is not a valid message ID");
        }
        return place;
    }
}

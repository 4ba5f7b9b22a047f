package dev.mqttdq.api.rest;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.bridge.BridgeOperations;
import dev.mqttdq.egress.deadletter.QueueContents;
import dev.mqttdq.message.BridgeMessage;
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
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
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

        OfQueues(MessageQueues queues, MessageExport export, MessageClock clock, QueueRouting routing) {
            super(queues::contents, export, clock);
            this.routing = routing;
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
                messages.find(matching(topic), MAX_PAGE_SIZE, cursor == null ? null : place(cursor)),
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
                .find(
                        matching(topic),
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

    /** Deletes messages that are not in flight. */
    @DeleteMapping
    ResponseEntity<Deleted> delete(
            @PathVariable String name,
            @RequestParam(defaultValue = "waiting") String state,
            @RequestParam(required = false) @Nullable List<String> id,
            @RequestParam(required = false) @Nullable String topic) {
        StoredMessages messages = messages(name, state);
        int count = forAll(
                messages,
                id,
                topic,
                found -> messages.delete(found.stream().map(Found::place).toList()));
        log.warn("{}: {} messages ({}) deleted by an operator", name, count, state);
        return PluginApi.json(new Deleted(count));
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
            for (String id : ids) {
                Place place = place(id);
                Page page = messages.find(any -> true, 1, place);
                count += action.applyAsInt(page.found().stream()
                        .filter(found -> found.place().equals(place))
                        .toList());
            }
            return count;
        }
        Page page;
        Place next = null;
        do {
            page = messages.find(matching(topic), MAX_PAGE_SIZE, next);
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

    private static Predicate<BridgeMessage> matching(@Nullable String topic) {
        try {
            TopicFilter filter = new TopicFilter(String.valueOf(topic));
            // Here "#" means all messages, although in MQTT it excludes topics that start with "$".
            return "#".equals(topic) ? message -> true : message -> filter.matches(message.topic());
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

package dev.mqttdq.api.device;

import static dev.mqttdq.api.ApiErrors.badRequest;
import static dev.mqttdq.api.PluginApi.encode;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.api.rest.Forwarding;
import dev.mqttdq.api.rest.MessageJson;
import dev.mqttdq.api.rest.QueueRouting;
import dev.mqttdq.api.security.SecurityConfiguration;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.queues.QueueOperations;
import dev.mqttdq.queues.registry.QueueRefusedException;
import dev.mqttdq.response.MessagePage;
import dev.mqttdq.response.MessageView;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.queue.ClientActivity;
import dev.mqttdq.response.queue.ClientList;
import dev.mqttdq.response.queue.GroupView;
import dev.mqttdq.response.queue.QueueGroups;
import dev.mqttdq.store.GroupQuery;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoredMessages.Page;
import dev.mqttdq.store.StoredMessages.Place;
import dev.mqttdq.store.catalog.MessageClock;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/**
 * Serves the view of one message group, which is the messages of a queue whose topics share their first levels, usually
 * those of one device. The instance that the user asks collects the view from the queue's owner, the owners of its
 * outcome and dead letter queues, and all listeners. Only the queue's owner must respond: any other failure becomes a
 * warning.
 */
@RestController
class GroupController {

    private static final int MAX_LISTED = 100;
    private static final int SHOWN_BYTES = 4 << 10;
    /**
     * The most outcome records that are read. It is high, because a queue is read from its start, so the newest
     * outcomes come last.
     */
    private static final int MAX_OUTCOME_RECORDS = 10_000;

    private static final int MAX_PAGE_SIZE = 1_000;

    private final MessageQueues queues;
    private final QueueRouting routing;
    private final ClientsController clients;
    private final MessageClock clock;

    GroupController(MessageQueues queues, QueueRouting routing, ClientsController clients, MessageClock clock) {

        this.queues = queues;
        this.routing = routing;
        this.clients = clients;
        this.clock = clock;
    }

    @GetMapping(PluginApi.ROOT + "/queue/{name}/group")
    ResponseEntity<GroupView> view(
            @PathVariable String name,
            @RequestParam(required = false) @Nullable String group,
            HttpServletRequest request) {
        if (group == null) {
            throw badRequest("group: is required");
        }
        GroupView stored;
        if (routing.isHere(name, request)) {
            stored = ownersPart(queues.contents(name), group, request);
        } else {
            String path = "/queue/" + encode(name) + "/group?group=" + encode(group);
            stored = Responses.read(routing.read(name, path, request), GroupView.class);
        }
        return PluginApi.json(Forwarding.isForwarded(request) ? stored : completed(name, stored, request));
    }

    private GroupView ownersPart(QueueOperations queue, String given, HttpServletRequest request) {
        MessageQueueSettings settings = queue.settings();
        GroupName group = GroupName.of(given, settings);
        long indexed = queue.groups(new GroupQuery(group.value(), "", GroupQuery.Order.NAME, 1)).stream()
                .filter(first -> first.group().equals(group.value()))
                .mapToLong(QueueGroups.Group::messages)
                .sum();
        Page waiting = queue.waiting().findByTopic(group.filter(), MAX_LISTED, null);
        Page dead = queue.deadLetters().messages().findByTopic(group.filter(), MAX_LISTED, null);
        List<String> warnings = new ArrayList<>();
        TopicFilter pattern = GroupName.pattern(settings);
        if (waiting.found().isEmpty() && !pattern.matches(group.value())) {
            warnings.add("The groups of this queue have the form " + pattern.value());
        }
        if (waiting.next() != null && waiting.found().size() < MAX_LISTED) {
            warnings.add(incomplete("waiting messages", group.filter()));
        }
        if (dead.next() != null) {
            warnings.add(incomplete("dead letters", group.filter()));
        }
        long backlog = waiting.next() == null
                ? waiting.found().size()
                : Math.max(indexed, waiting.found().size());
        return new GroupView(
                group.value(),
                group.filter().value(),
                backlog,
                queue.consumersOf(group.value()),
                views(waiting, false, request),
                queue.deliveries(waiting.found()),
                views(dead, true, request),
                currentName(settings.deadLetterQueue()),
                List.of(),
                currentName(settings.outcomeQueue()),
                List.of(),
                List.of(),
                warnings,
                queues.find(settings.name())
                        .map(view -> view.stats().problemOrPause())
                        .orElse(null),
                group.device(settings),
                null);
    }

    /**
     * The present name of a dead letter queue or outcome queue, which may have been renamed since a setting named it.
     */
    private @Nullable String currentName(@Nullable String queue) {
        if (queue == null) {
            return null;
        }
        return queues.settingsOf(queue).map(MessageQueueSettings::name).orElse(queue);
    }

    private static String incomplete(String what, TopicFilter filter) {
        return "There may be more " + what + "; list or export all with the topic filter " + filter.value();
    }

    private GroupView completed(String name, GroupView stored, HttpServletRequest request) {
        List<String> warnings = new ArrayList<>(stored.warnings());
        TopicFilter filter = new TopicFilter(stored.topicFilter());
        List<MessageView> forwarded = read(stored.deadLetterQueue(), filter, MAX_LISTED, request, warnings);
        List<MessageView> records =
                read(stored.outcomeQueue(), filter, MAX_OUTCOME_RECORDS, withPayloads(request), warnings);
        List<GroupView.Outcome> outcomes =
                OutcomeRecords.of(name, queues::nameOf, records, MessageJson.isRedactedFor(request)).stream()
                        .limit(MAX_LISTED)
                        .toList();
        ClientList connections = clients.clientsOf(stored.group(), stored.device(), request);
        connections
                .failedNodes()
                .forEach(node -> warnings.add("Cannot list the connections of " + node.node() + ": " + node.reason()));
        boolean isUnknown = ClientActivity.NONE.equals(connections.activity())
                && Stream.of(stored.messages(), stored.deadLetters(), forwarded, outcomes, connections.data(), warnings)
                        .allMatch(List::isEmpty);
        if (isUnknown) {
            warnings.add("Nothing is known of " + stored.device()
                    + ": no account, login, message or outcome is on record. Check the name");
        }
        return new GroupView(
                stored.group(),
                stored.topicFilter(),
                stored.backlog(),
                stored.consumers(),
                stored.messages(),
                stored.deliveries(),
                stored.deadLetters(),
                stored.deadLetterQueue(),
                forwarded,
                stored.outcomeQueue(),
                outcomes,
                connections.data(),
                warnings,
                stored.queueProblem(),
                stored.device(),
                connections.activity());
    }

    /**
     * Gives the request the right to read payloads, for reading outcome records. An outcome is stored as the payload of
     * its record, and any viewer may see it. The original message's payload within the record is redacted later.
     */
    private static HttpServletRequest withPayloads(HttpServletRequest request) {
        // Do not add the role for an operator, because a peer treats a forwarded request that lists any role as a
        // viewer's.
        if (!MessageJson.isRedactedFor(request)) {
            return request;
        }
        return new HttpServletRequestWrapper(request) {
            @Override
            public boolean isUserInRole(String role) {
                return role.equals(SecurityConfiguration.PAYLOADS) || super.isUserInRole(role);
            }
        };
    }

    /** Reads another queue at its owner, and adds a warning unless the result is complete. */
    private List<MessageView> read(
            @Nullable String queue, TopicFilter filter, int max, HttpServletRequest request, List<String> warnings) {
        List<MessageView> found = new ArrayList<>();
        if (queue == null) {
            return found;
        }
        int size = Math.min(max, MAX_PAGE_SIZE);
        try {
            MessagePage page = page(queue, filter, size, "0-0", request);
            found.addAll(page.messages());
            // Stop at a page that is not full. If it has a cursor, the search has reached its scan limit.
            while (page.cursor() != null && page.messages().size() == size && found.size() < max) {
                page = page(queue, filter, size, page.cursor(), request);
                found.addAll(page.messages());
            }
            if (page.cursor() != null) {
                warnings.add(incomplete("recent messages in queue " + queue, filter));
            }
        } catch (ResponseStatusException e) {
            warnings.add("Cannot read queue " + queue + ": " + e.getReason());
        } catch (QueueRefusedException | StorageException e) {
            warnings.add("Cannot read queue " + queue + ": " + e.getMessage());
        }
        return found;
    }

    private MessagePage page(String queue, TopicFilter filter, int size, String cursor, HttpServletRequest request) {
        if (routing.isHere(queue, request)) {
            Page page = queues.contents(queue).waiting().findByTopic(filter, size, Place.of(cursor));
            return new MessagePage(views(page, false, request), Objects.toString(page.next(), null), null, List.of());
        }
        String path = "/queue/" + encode(queue) + "/messages?topic=" + encode(filter.value()) + "&limit=" + size
                + "&cursor=" + encode(cursor);
        return Responses.read(routing.read(queue, path, request), MessagePage.class);
    }

    private List<MessageView> views(Page page, boolean dead, HttpServletRequest request) {
        MessageJson json = new MessageJson(clock, SHOWN_BYTES, MessageJson.isRedactedFor(request));
        return page.found().stream().map(found -> json.stored(found, dead)).toList();
    }
}

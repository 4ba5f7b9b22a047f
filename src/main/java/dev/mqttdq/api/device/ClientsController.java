package dev.mqttdq.api.device;

import static dev.mqttdq.api.ApiErrors.badRequest;
import static dev.mqttdq.api.PluginApi.encode;

import dev.mqttdq.api.ConfigurationStates;
import dev.mqttdq.api.PluginApi;
import dev.mqttdq.api.rest.Forwarding;
import dev.mqttdq.cluster.view.PeerException;
import dev.mqttdq.listener.MqttListener;
import dev.mqttdq.message.Printable;
import dev.mqttdq.queues.placement.Instances;
import dev.mqttdq.response.FailedNode;
import dev.mqttdq.response.ListenerView;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.queue.ClientActivity;
import dev.mqttdq.response.queue.ClientList;
import dev.mqttdq.response.queue.ClientList.Client;
import jakarta.servlet.http.HttpServletRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;
import tools.jackson.core.JacksonException;

/** Finds and disconnects clients at the listeners of all instances. A peer's request concerns only this instance. */
@RestController
class ClientsController {

    private static final Logger log = LoggerFactory.getLogger(ClientsController.class);
    private static final String PATH = PluginApi.ROOT + "/clients";
    private static final int MAX_LISTED = 100;

    private final MqttListener listener;
    private final Instances instances;
    private final ConfigurationStates configurations;

    ClientsController(MqttListener listener, Instances instances, ConfigurationStates configurations) {
        this.listener = listener;
        this.instances = instances;
        this.configurations = configurations;
    }

    @GetMapping(PATH)
    ResponseEntity<ClientList> list(
            @RequestParam(required = false) @Nullable String clientid,
            @RequestParam(required = false) @Nullable String group,
            @RequestParam(required = false) @Nullable String name,
            HttpServletRequest request) {
        List<Client> own =
                local(client -> (clientid == null || client.clientid().equals(clientid))
                        && (group == null || belongsTo(client, group, name)));
        return PluginApi.json(withPeers(own, name, Forwarding.request(request, new byte[0]), request));
    }

    /**
     * Lists the clients of a message group at the listeners of all instances.
     *
     * @param name the user name or client ID of the group's device; null if it has none
     */
    ClientList clientsOf(String group, @Nullable String name, HttpServletRequest request) {
        String query = "group=" + encode(group) + PluginApi.parameter("name", name);
        return withPeers(local(client -> belongsTo(client, group, name)), name, lookup(query, request), request);
    }

    /**
     * Whether the client subscribes to the group. A client without any subscription is matched by its name instead,
     * because its subscription may have been refused.
     */
    private static boolean belongsTo(ListenerView.Connection client, String group, @Nullable String name) {
        if (name != null && client.subscriptions().isEmpty()) {
            return name.equals(client.username()) || name.equals(client.clientid());
        }
        return subscribesTo(client, group);
    }

    /**
     * Whether one of the client's filters starts with the group's topic levels, after removing a prefix such as
     * {@code $queue/<name>/}.
     */
    private static boolean subscribesTo(ListenerView.Connection client, String group) {
        return client.subscriptions().stream()
                .filter(topic -> topic.contains(group))
                .map(topic -> topic.replaceFirst("^\\$((queue|share)/[^/]+|q)/", "") + "/")
                .anyMatch(filter -> filter.startsWith(group + "/"));
    }

    /** @param username empty for an anonymous client */
    @DeleteMapping(PATH)
    ResponseEntity<ClientList> disconnect(
            @RequestParam(defaultValue = "") String clientid,
            @RequestParam(required = false) @Nullable String username,
            HttpServletRequest request) {
        if (clientid.isEmpty()) {
            throw badRequest("clientid: is required");
        }
        List<Client> own = local(client -> client.clientid().equals(clientid)
                && (username == null || username.equals(Objects.toString(client.username(), ""))));
        if (username == null) {
            requireOneUser(withPeers(own, null, lookup("clientid=" + encode(clientid), request), request));
        }
        List<Client> closed = new ArrayList<>();
        for (Client client : own) {
            if (listener.disconnect(client.username(), clientid)) {
                log.info(
                        "Listener: client {} at {} disconnected by an operator",
                        Printable.of(clientid),
                        client.address());
                closed.add(client);
            }
        }
        ClientList all = withPeers(closed, null, Forwarding.request(request, new byte[0]), request);
        if (!all.data().isEmpty() || Forwarding.isForwarded(request)) {
            return PluginApi.json(all);
        }
        if (all.failedNodes().isEmpty()) {
            throw new ResponseStatusException(HttpStatus.NOT_FOUND, "The client is not connected");
        }
        FailedNode failed = all.failedNodes().get(0);
        throw new ResponseStatusException(
                HttpStatus.SERVICE_UNAVAILABLE,
                "The client may be connected to " + failed.node() + ", which failed: " + failed.reason());
    }

    /**
     * Rejects a request that matches the clients of several users. Client IDs are unique only per user, so a whole
     * fleet of devices may share one.
     */
    private static void requireOneUser(ClientList found) {
        if (found.data().stream().map(Client::username).distinct().count() > 1) {
            throw badRequest("Several users have this client ID; specify the username too");
        }
    }

    private List<Client> local(Predicate<ListenerView.Connection> wanted) {
        String node = configurations.current().configuration().nodeName();
        return listener.connections(wanted).stream()
                .limit(MAX_LISTED)
                .map(one -> new Client(
                        one.clientid(), one.username(), one.address(), node, one.since(), one.subscriptions()))
                .toList();
    }

    private static Instances.Request lookup(String query, HttpServletRequest caller) {
        return Forwarding.get(PATH + "?" + query, caller);
    }

    private ClientList withPeers(
            List<Client> own, @Nullable String name, Instances.Request request, HttpServletRequest caller) {
        List<Client> all = new ArrayList<>(own);
        List<FailedNode> failed = new ArrayList<>();
        List<ClientActivity> ofPeers = new ArrayList<>();
        if (!Forwarding.isForwarded(caller)) {
            instances.sendToPeers(request).forEach((peer, response) -> {
                try {
                    ClientList part = Responses.read(Forwarding.json(response.join()), ClientList.class);
                    all.addAll(part.data());
                    Optional.ofNullable(part.activity()).ifPresent(ofPeers::add);
                } catch (CompletionException | ResponseStatusException | JacksonException e) {
                    failed.add(new FailedNode(peer, PeerException.deepest(e)));
                }
            });
        }
        ClientActivity activity =
                name == null ? null : ofPeers.stream().reduce(listener.activityOf(name), ClientActivity::plus);
        return new ClientList(all.stream().limit(MAX_LISTED).toList(), failed, activity);
    }
}

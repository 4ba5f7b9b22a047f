package dev.mqttdq.cli;

import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Formats;
import dev.mqttdq.cli.support.Json;
import dev.mqttdq.cli.support.QueueList;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.message.Printable;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.queue.QueueGroups;
import dev.mqttdq.response.queue.QueueStats;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

@Command(name = "queues", description = "Manage the message queues of a running service.")
final class QueuesCommand {

    private static final String NAME = "Name of the queue.";
    private static final String TAKE_OVER = "Take the former name of another queue, with its subscribers.";
    private static final String SETTINGS =
            "Queue settings, such as consumers=devices, outcome_queue=results or limits.max_message_count=1000.";

    private final Terminal terminal;

    static final class Options {

        @Mixin
        ServiceClient.Address address = new ServiceClient.Address();

        @Option(names = "--json", description = "Print JSON.")
        boolean json;
    }

    QueuesCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    static QueueStats stats(JsonNode queue) {
        return Responses.read(queue.path("stats"), QueueStats.class);
    }

    static void table(JsonNode queues, Terminal terminal) {
        terminal.table(
                List.of("QUEUE", "BACKLOG", "CONSUMERS", "ACKED", "DROPPED", "OLDEST", "DEAD", "PROBLEM"),
                queues.valueStream().map(queue -> {
                    QueueStats stats = stats(queue);
                    return Formats.cells(
                            queue.path("name").asString(),
                            stats.messages(),
                            stats.subscribers(),
                            stats.acked(),
                            stats.dropped(),
                            Formats.age(stats.oldestAgeMs()),
                            stats.deadLetters(),
                            stats.problemOrPause());
                }));
    }

    @Command(name = "list", description = "List the queues.")
    void list(@Mixin Options options) {
        ArrayNode queues = QueueList.read(options.address.client(terminal), terminal);
        if (options.json) {
            terminal.printJson(queues);
        } else {
            table(queues, terminal);
        }
    }

    @Command(name = "show", description = "Show a queue's settings and statistics.")
    void show(@Parameters(paramLabel = "NAME", description = NAME) String name, @Mixin Options options) {
        JsonNode queue = options.address.client(terminal).get(path(name));
        if (options.json) {
            terminal.printJson(queue);
        } else {
            terminal.table(List.of("FIELD", "VALUE"), fields("", queue));
        }
    }

    private static Stream<List<String>> fields(String prefix, JsonNode object) {
        return object.propertyStream().flatMap(field -> {
            JsonNode value = field.getValue();
            return value.isObject()
                    ? fields(prefix + field.getKey() + ".", value)
                    : Stream.of(
                            List.of(prefix + field.getKey(), value.isString() ? value.asString() : Json.line(value)));
        });
    }

    @Command(name = "groups", description = "List the message groups that have a backlog.")
    void groups(
            @Parameters(paramLabel = "NAME", description = NAME) String name,
            @Option(
                            names = "--search",
                            paramLabel = "TEXT",
                            defaultValue = "",
                            description = "Only groups that contain this text.")
                    String search,
            @Option(
                            names = "--sort",
                            paramLabel = "ORDER",
                            defaultValue = "name",
                            description = "name (default), backlog or age. Only name has further pages.")
                    String sort,
            @Option(
                            names = "--limit",
                            paramLabel = "N",
                            defaultValue = "100",
                            description = "Groups per page (default: 100).")
                    int limit,
            @Option(names = "--cursor", paramLabel = "CURSOR", description = "Continue an earlier listing.") @Nullable
                    String cursor,
            @Mixin Options options) {
        String path = ServiceClient.queuePath(name) + "/groups?limit=" + limit + "&search="
                + ServiceClient.encode(search) + "&sort=" + ServiceClient.encode(sort);
        JsonNode response = options.address
                .client(terminal)
                .get(cursor == null ? path : path + "&cursor=" + ServiceClient.encode(cursor));
        if (options.json) {
            terminal.printJson(response);
            return;
        }
        QueueGroups page = Responses.read(response, QueueGroups.class);
        terminal.table(
                List.of("GROUP", "BACKLOG", "OLDEST", "CONSUMERS"),
                page.data().stream()
                        .map(group -> Formats.cells(
                                Printable.of(group.group()),
                                group.messages(),
                                Formats.age(group.oldestAgeMs()),
                                group.consumers())));
        if (page.meta().hasnext()) {
            terminal.inform(
                    "More groups follow. Continue with --cursor=" + page.meta().cursor());
        }
    }

    @Command(name = "create", description = "Create a queue.")
    void create(
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Parameters(index = "1", paramLabel = "FILTER", description = "Topic filter of its messages.")
                    String filter,
            @Parameters(index = "2..*", paramLabel = "KEY=VALUE", description = SETTINGS) @Nullable
                    List<String> settings,
            @Option(names = "--take-over", description = TAKE_OVER) boolean takeOver,
            @Mixin Options options) {
        ObjectNode queue = Json.object().put("name", name).put("topic_filter", filter);
        apply(Objects.requireNonNullElse(settings, List.of()), queue);
        JsonNode created = options.address
                .client(terminal)
                .post(ServiceClient.API + "/queues?take_over=" + takeOver, Json.line(queue));
        String type = created.path("is_lastvalue").asBoolean() ? "last-value" : "regular";
        report(
                options,
                created,
                "Created queue %s (%s, source %s)"
                        .formatted(name, type, created.path("source").asString("local")));
    }

    @Command(name = "update", description = "Change some settings of a queue.")
    void update(
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Parameters(index = "1..*", arity = "1..*", paramLabel = "KEY=VALUE", description = SETTINGS)
                    List<String> settings,
            @Mixin Options options) {
        ObjectNode changes = Json.object();
        apply(settings, changes);
        JsonNode updated = options.address.client(terminal).patch(path(name), Json.line(changes));
        report(options, updated, "Updated queue " + name);
    }

    /**
     * Adds {@code KEY=VALUE} arguments to the JSON of a queue. The values stay strings, which the service converts as
     * it does for Spring properties.
     */
    private static void apply(List<String> settings, ObjectNode queue) {
        for (String setting : settings) {
            if (!setting.matches("(?s)\\w+(\\.\\w+)*=.*")) {
                throw new CommandFailure(
                        ExitCode.USAGE, "Expected a setting as KEY=VALUE, not '" + Printable.of(setting) + "'.");
            }
            String[] parts = setting.split("=", 2);
            String[] keys = parts[0].split("\\.");
            ObjectNode group = queue;
            for (int i = 0; i < keys.length - 1; i++) {
                group = group.path(keys[i]) instanceof ObjectNode present ? present : group.putObject(keys[i]);
            }
            group.put(keys[keys.length - 1], parts[1]);
        }
    }

    @Command(name = "rename", description = "Rename a queue, keeping its messages.")
    void rename(
            @Parameters(index = "0", paramLabel = "NAME", description = NAME) String name,
            @Parameters(index = "1", paramLabel = "NEW", description = "Its new name.") String to,
            @Option(names = "--take-over", description = TAKE_OVER) boolean takeOver,
            @Mixin Options options) {
        String path =
                ServiceClient.queuePath(name) + "/rename?to=" + ServiceClient.encode(to) + "&take_over=" + takeOver;
        report(options, options.address.client(terminal).post(path, ""), "Renamed queue " + name + " to " + to);
    }

    @Command(name = "delete", description = "Delete a queue.")
    void delete(
            @Parameters(paramLabel = "NAME", description = NAME) String name,
            @Option(names = "--force", description = "Delete it even if it holds messages.") boolean force,
            @Mixin Options options) {
        ServiceClient service = options.address.client(terminal);
        if (!force && (stats(service.get(path(name))).messages() > 0 || hasDeadLetters(service, name))) {
            throw new CommandFailure(
                    ExitCode.INVALID,
                    "Queue " + name + " holds messages or dead letters. Pass --force to delete them with it.");
        }
        service.send("DELETE", path(name), null);
        report(options, Json.object().put("name", name).put("deleted", true), "Deleted queue " + name);
    }

    private static boolean hasDeadLetters(ServiceClient service, String name) {
        // Skip the check for a name with a slash, because the endpoint needs the name in its path.
        return !name.contains("/")
                && !service.get(ServiceClient.queuePath(name) + "/messages?state=dead&limit=1")
                        .path("messages")
                        .isEmpty();
    }

    private static String path(String name) {
        return ServiceClient.API + "/queue?name=" + ServiceClient.encode(name);
    }

    private void report(Options options, JsonNode result, String summary) {
        result.path("warnings").forEach(warning -> terminal.warn(warning.asString()));
        terminal.out().println(options.json ? Json.pretty(result) : summary + ".");
    }
}

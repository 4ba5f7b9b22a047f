package dev.mqttdq.cli;

import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Formats;
import dev.mqttdq.cli.support.Json;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.Terminal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

@Command(name = "fleet", description = "List the sites that a service monitors, worst first.")
final class FleetCommand implements Callable<Integer> {

    private final Terminal terminal;

    @Option(
            names = "--status",
            paramLabel = "LIST",
            description = "Any of offline, stale, degraded, behind and ok, separated by commas.")
    String status = "";

    @Option(
            names = "--search",
            paramLabel = "TEXT",
            description = "Part of a site's name or version, or a configuration hash.")
    String search = "";

    @Option(
            names = "--sort",
            paramLabel = "FIELD",
            description = "A field of --json, such as free_bytes; after '-', descending.")
    String sort = "";

    @Option(names = "--limit", paramLabel = "N", description = "Maximum number of sites (default: all).")
    int limit = Integer.MAX_VALUE;

    @Option(names = "--json", description = "Print JSON, with each site's bridges.")
    boolean json;

    @Option(
            names = "--remove",
            paramLabel = "SITE",
            description = "Remove a retired site, and clear its retained status.")
    @Nullable
    String remove;

    @Mixin
    ServiceClient.Address address = new ServiceClient.Address();

    FleetCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        if (remove != null) {
            address.client(terminal)
                    .send("DELETE", ServiceClient.BRIDGE_API + "/fleet?name=" + ServiceClient.encode(remove), null);
            terminal.out()
                    .println(
                            json
                                    ? Json.pretty(
                                            Json.object().put("name", remove).put("removed", true))
                                    : "Removed site " + remove + ".");
            return ExitCode.OK;
        }
        JsonNode fleet = address.client(terminal)
                .get(ServiceClient.BRIDGE_API + "/fleet?limit=" + limit + "&status=" + ServiceClient.encode(status)
                        + "&search=" + ServiceClient.encode(search) + "&sort=" + ServiceClient.encode(sort));
        if (json) {
            terminal.out().println(Json.pretty(fleet));
        } else {
            print(fleet);
        }
        if (fleet.hasNonNull("problem")) {
            terminal.err()
                    .println("warning: the list may be outdated: "
                            + Terminal.printable(fleet.path("problem").asString()));
            return ExitCode.REMAINS;
        }
        return ExitCode.OK;
    }

    private void print(JsonNode fleet) {
        terminal.out()
                .println("Sites: "
                        + fleet.path("counts")
                                .propertyStream()
                                .map(count -> count.getValue().asString() + " " + count.getKey())
                                .collect(Collectors.joining(", ")));
        if (fleet.hasNonNull("last_skipped")) {
            long skipped = fleet.path("skipped")
                    .valueStream()
                    .mapToLong(JsonNode::asLong)
                    .sum();
            terminal.out()
                    .println("Skipped messages: " + skipped + ", the last on "
                            + Terminal.printable(fleet.path("last_skipped").asString()));
        }
        terminal.out().println();
        Instant now = Instant.parse(fleet.path("time").asString());
        terminal.table(
                List.of(
                        "SITE",
                        "STATUS",
                        "LAST-CONTACT",
                        "VERSION",
                        "BACKLOG",
                        "OLDEST",
                        "DROPPED",
                        "DEAD",
                        "CONFIG",
                        "FREE",
                        "CERT-EXPIRY",
                        "REASON"),
                fleet.path("sites")
                        .valueStream()
                        .map(site -> List.of(
                                cell(site, "name"),
                                cell(site, "status"),
                                site.hasNonNull("last_contact")
                                        ? Formats.duration(
                                                Duration.between(Instant.parse(cell(site, "last_contact")), now))
                                        : Formats.NONE,
                                cell(site, "version"),
                                cell(site, "waiting"),
                                Formats.age(site.path("oldest_age_ms")),
                                cell(site, "drop"),
                                cell(site, "dead_letters"),
                                cell(site, "config_hash"),
                                site.hasNonNull("free_bytes")
                                        ? Formats.bytes(site.path("free_bytes").asLong())
                                        : Formats.NONE,
                                cell(site, "certificate_expiry").replaceFirst("T.*", ""),
                                site.hasNonNull("reason") ? cell(site, "reason") : "")));
    }

    private static String cell(JsonNode site, String field) {
        return site.hasNonNull(field) ? site.path(field).asString() : Formats.NONE;
    }
}

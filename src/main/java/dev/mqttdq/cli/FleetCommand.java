package dev.mqttdq.cli;

import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Formats;
import dev.mqttdq.cli.support.Json;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.ServiceCommand;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.response.FleetDayResponse;
import dev.mqttdq.response.FleetResponse;
import dev.mqttdq.response.Responses;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

@Command(name = "fleet", description = "List the sites that a service monitors, worst first.")
final class FleetCommand extends ServiceCommand implements Callable<Integer> {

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

    @Option(
            names = "--complete",
            paramLabel = "DATE",
            description =
                    "List the sites that have not delivered all messages of a day: YYYY-MM-DD, yesterday or today,"
                            + " in your time zone. Exits with 3 if there is one.")
    @Nullable
    String complete;

    @Option(names = "--bridge", paramLabel = "NAME", description = "With --complete: check only this bridge.")
    String bridge = "";

    @Option(names = "--strict", description = "With --complete: exit with 3 also for a doubt.")
    boolean strict;

    FleetCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public Integer call() {
        if (complete != null) {
            rejectIf(
                    remove != null || !status.isEmpty() || !sort.isEmpty(),
                    "--complete cannot be combined with --remove, --status or --sort.");
            return checkDay(complete);
        }
        rejectIf(strict || !bridge.isEmpty(), "--bridge and --strict need --complete.");
        if (remove != null) {
            service().send("DELETE", ServiceClient.BRIDGE_API + "/fleet?name=" + ServiceClient.encode(remove), null);
            terminal.out()
                    .println(
                            json
                                    ? Json.pretty(
                                            Json.object().put("name", remove).put("removed", true))
                                    : "Removed site " + remove + ".");
            return ExitCode.OK;
        }
        JsonNode body = service()
                .get(ServiceClient.BRIDGE_API + "/fleet?limit=" + limit + "&status=" + ServiceClient.encode(status)
                        + "&search=" + ServiceClient.encode(search) + "&sort=" + ServiceClient.encode(sort)
                        + "&bridges=" + json);
        FleetResponse fleet = Responses.read(body, FleetResponse.class);
        if (json) {
            terminal.printJson(body);
        } else {
            print(fleet);
        }
        if (fleet.problem() != null) {
            terminal.warn("the list may be outdated: " + fleet.problem());
            return ExitCode.REMAINS;
        }
        return ExitCode.OK;
    }

    private static void rejectIf(boolean invalid, String message) {
        if (invalid) {
            throw new CommandFailure(ExitCode.USAGE, message);
        }
    }

    private int checkDay(String date) {
        // The API would read an empty date, as from an unset shell variable, as yesterday.
        rejectIf(date.isEmpty(), "--complete needs a date, yesterday or today.");
        JsonNode body = service()
                .get(ServiceClient.BRIDGE_API + "/fleet/complete?date=" + ServiceClient.encode(date)
                        + "&zone=" + ServiceClient.encode(ZoneId.systemDefault().getId())
                        + "&bridge=" + ServiceClient.encode(bridge) + "&strict=" + strict
                        + "&search=" + ServiceClient.encode(search) + "&limit=" + limit);
        if (json) {
            terminal.printJson(body);
        }
        // The table shows none of these times, and parsing them for a large fleet would take longer than the request.
        body.path("sites").forEach(site -> ((ObjectNode) site).remove(List.of("gaps", "doubts")));
        FleetDayResponse day = Responses.read(body, FleetDayResponse.class);
        if (!json) {
            print(day);
        }
        if (day.problem() != null) {
            terminal.warn("sites or reports may be missing: " + day.problem());
        } else if (day.checked() == 0) {
            terminal.warn(search.isEmpty() ? "no site has reported yet" : "no site matches --search");
        }
        return day.passed() ? ExitCode.OK : ExitCode.REMAINS;
    }

    private void print(FleetDayResponse day) {
        String sites = day.checked() == 1 ? " site is" : " sites are";
        String doubts = day.doubtful() == 0 ? "" : ", " + day.doubtful() + " of them with a doubt";
        terminal.print(day.date() + " (" + day.zone() + "): " + day.complete() + " of " + day.checked() + sites
                + " complete" + doubts);
        if (!day.sites().isEmpty()) {
            terminal.out().println();
            terminal.table(
                    List.of("SITE", "COMPLETE", "REASON"),
                    day.sites().stream().map(site -> Formats.cells(site.name(), site.extent(), site.reason())));
        }
    }

    private void print(FleetResponse fleet) {
        terminal.print("Sites: "
                + fleet.counts().entrySet().stream()
                        .map(count -> count.getValue() + " " + count.getKey())
                        .collect(Collectors.joining(", ")));
        if (fleet.lastSkipped() != null) {
            long skipped =
                    fleet.skipped().values().stream().mapToLong(Long::longValue).sum();
            terminal.print("Skipped messages: " + skipped + ", the last on " + fleet.lastSkipped());
        }
        terminal.out().println();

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
                        "LINK",
                        "CERT-EXPIRY",
                        "REASON"),
                fleet.sites().stream().map(site -> row(site, fleet.time())));
    }

    private static List<String> row(FleetResponse.SiteRow site, Instant now) {
        return Formats.cells(
                site.name(),
                site.status(),
                site.lastContact() == null ? Formats.NONE : Formats.duration(Duration.between(site.lastContact(), now)),
                cell(site.version()),
                cell(site.waiting()),
                Formats.age(site.oldestAgeMs()),
                cell(site.drop()),
                cell(site.deadLetters()),
                cell(site.configHash()),
                bytes(site.freeBytes()),
                bytes(site.linkBytes()),
                cell(site.certificateExpiry()).replaceFirst("T.*", ""),
                site.reason());
    }

    private static String bytes(@Nullable Long count) {
        return count == null ? Formats.NONE : Formats.bytes(count.doubleValue());
    }

    private static String cell(@Nullable Object value) {
        return Objects.toString(value, Formats.NONE);
    }
}

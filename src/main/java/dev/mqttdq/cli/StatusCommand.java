package dev.mqttdq.cli;

import dev.mqttdq.batch.BatchStats;
import dev.mqttdq.cli.support.CommandFailure;
import dev.mqttdq.cli.support.ExitCode;
import dev.mqttdq.cli.support.Formats;
import dev.mqttdq.cli.support.QueueList;
import dev.mqttdq.cli.support.ServiceClient;
import dev.mqttdq.cli.support.ServiceCommand;
import dev.mqttdq.cli.support.Terminal;
import dev.mqttdq.response.BridgeSummary;
import dev.mqttdq.response.FailedNode;
import dev.mqttdq.response.Responses;
import dev.mqttdq.response.StatusResponse;
import dev.mqttdq.status.Completeness;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

@Command(name = "status", description = "Show the bridges and queues of a running service.")
final class StatusCommand extends ServiceCommand implements Callable<Integer> {

    @Option(names = "--json", description = "Print JSON instead of tables.")
    boolean json;

    StatusCommand(Terminal terminal) {
        super(terminal);
    }

    @Override
    public Integer call() {
        ServiceClient service = service();
        ObjectNode body = (ObjectNode) service.get(ServiceClient.BRIDGE_API + "/status");
        StatusResponse status = Responses.read(body, StatusResponse.class);
        JsonNode overview = service.get(ServiceClient.BRIDGE_API + "/bridges");
        JsonNode bridges = overview.path("bridges");
        ArrayNode orphans = orphansWithMessages(service, overview.path("orphans"));
        JsonNode queues = QueueList.read(service, terminal);
        // Check the queues here too, because the status that the API reports does not include them.
        boolean ok = status.status().equals("ok")
                && status.configProblems().isEmpty()
                && queues.valueStream()
                        .allMatch(queue -> QueuesCommand.stats(queue).problem() == null);
        String overall = ok ? "ok" : "degraded";
        if (json) {
            terminal.printJson(body.put("status", overall)
                    .set("bridges", bridges)
                    .set("queues", queues)
                    .set("orphans", orphans));
        } else {
            terminal.print("Status: " + overall);
            print(status, Responses.readAll(bridges, BridgeSummary.class), queues);
            printOrphans(orphans);
        }
        return ok ? ExitCode.OK : ExitCode.REMAINS;
    }

    /**
     * Lists the orphaned queues, which removed bridges have left, that still hold messages. One that cannot be counted
     * is listed too, because it may hold some.
     */
    static ArrayNode orphansWithMessages(ServiceClient service, JsonNode all) {
        ArrayNode found = JsonNodeFactory.instance.arrayNode();
        for (String bridge : new TreeSet<>(all.findValuesAsString("bridge"))) {
            try {
                long messages = service.get(ServiceClient.BRIDGE_API + "/orphans/" + ServiceClient.encode(bridge))
                        .path("messages")
                        .asLong();
                if (messages > 0) {
                    found.addObject().put("bridge", bridge).put("messages", messages);
                }
            } catch (CommandFailure e) {
                found.addObject().put("bridge", bridge).put("problem", e.getMessage());
            }
        }
        return found;
    }

    private void printOrphans(ArrayNode orphans) {
        if (!orphans.isEmpty()) {
            terminal.out().println();
            terminal.table(
                    List.of("ORPHANED-QUEUE", "MESSAGES", "NOTE"),
                    orphans.valueStream()
                            .map(
                                    orphan -> List.of(
                                            orphan.path("bridge").asString(),
                                            orphan.path("messages").asString("-"),
                                            orphan.path("problem")
                                                    .asString(
                                                            "If they are this site's own, deliver them with the renamed_from of a bridge"))));
        }
    }

    private void print(StatusResponse status, List<BridgeSummary> bridges, JsonNode queues) {
        status.configProblems().forEach(problem -> terminal.print("Configuration rejected: " + problem));
        status.configWarnings().forEach(warning -> terminal.print("Warning: " + warning));
        status.cluster().engineProblems().forEach(problem -> terminal.print("Storage problem: " + problem));
        for (FailedNode node : status.cluster().failedNodes()) {
            terminal.print("Unreachable node: " + node.node() + ": " + node.reason());
        }
        terminal.out().println();
        terminal.table(
                List.of(
                        "BRIDGE",
                        "STATUS",
                        "BACKLOG",
                        "PUBLISHED",
                        "DROPPED",
                        "DEAD",
                        "OLDEST",
                        "DRAINED-IN",
                        "FULL-IN",
                        "REASON"),
                bridges.stream().map(StatusCommand::row));
        printNotes(bridges, status.configWarnings());
        List<BridgeSummary> batched =
                bridges.stream().filter(bridge -> bridge.batches() != null).toList();
        if (!batched.isEmpty()) {
            terminal.out().println();
            terminal.table(
                    List.of("BATCHED", "SENT", "RECEIVED", "MESSAGES", "BYTES-BEFORE", "BYTES-AFTER", "GAPS"),
                    batched.stream().map(StatusCommand::batchRow));
        }
        printPeriods(bridges);
        printLinks(bridges);
        if (!queues.isEmpty()) {
            terminal.out().println();
            QueuesCommand.table(queues, terminal);
        }
    }

    /** Prints the proof of delivery, unless no bridge makes a claim. */
    private void printPeriods(List<BridgeSummary> bridges) {
        if (bridges.stream().anyMatch(bridge -> bridge.completeFrom() != null)) {
            terminal.out().println();
            terminal.table(
                    List.of("COMPLETE", "FROM", "UNTIL", "REASON"),
                    bridges.stream().map(StatusCommand::periodRow));
        }
    }

    private static List<String> periodRow(BridgeSummary bridge) {
        if (bridge.completeReason() == null) {
            String why = bridge.noClaim() == null ? "no period yet" : "no claim, because " + bridge.noClaim();
            return Formats.cells(bridge.name(), "-", "-", why);
        }
        StringJoiner reason = new StringJoiner("; ");
        reason.add(Completeness.Reason.of(bridge.completeReason()).description());
        bridge.doubts()
                .forEach((doubt, time) -> reason.add(
                        "doubt at " + time + ": " + Completeness.Doubt.of(doubt).description()));
        return Formats.cells(bridge.name(), bridge.completeFrom(), bridge.completeUntil(), reason);
    }

    private void printLinks(List<BridgeSummary> bridges) {
        Map<String, Long> thisMonth = new TreeMap<>();
        Map<String, Long> lastMonth = new TreeMap<>();
        for (BridgeSummary bridge : bridges) {
            thisMonth.putAll(bridge.linkBytes());
            lastMonth.putAll(bridge.linkBytesLastMonth());
        }
        lastMonth.keySet().forEach(remote -> thisMonth.putIfAbsent(remote, 0L));
        if (!thisMonth.isEmpty()) {
            terminal.out().println();
            terminal.table(
                    List.of("LINK", "THIS-MONTH", "LAST-MONTH"),
                    thisMonth.entrySet().stream()
                            .map(link -> List.of(
                                    link.getKey(),
                                    Formats.bytes(link.getValue().doubleValue()),
                                    Formats.bytes(lastMonth
                                            .getOrDefault(link.getKey(), 0L)
                                            .doubleValue()))));
        }
    }

    /**
     * Prints the notes of all bridges. Bridges that share a broker have the same notes, so each is printed once, with
     * all their names.
     */
    private void printNotes(List<BridgeSummary> bridges, List<String> printed) {
        Map<String, List<String>> bridgesByNote = new LinkedHashMap<>();
        for (BridgeSummary bridge : bridges) {
            notes(bridge)
                    .distinct()
                    .filter(note -> !printed.contains(note))
                    .forEach(note -> bridgesByNote
                            .computeIfAbsent(note, any -> new ArrayList<>())
                            .add(bridge.name()));
        }
        bridgesByNote.forEach((note, names) -> terminal.print("Note on " + String.join(", ", names) + ": " + note));
    }

    /**
     * The notes that the table's REASON column does not show: the warnings, the advice for messages that the source
     * broker has dropped, and the advice for a bridge with the status {@code ok}, which has no reason.
     */
    private static Stream<String> notes(BridgeSummary bridge) {
        String reason = Objects.toString(bridge.statusReason(), "");
        Stream<String> advice = Stream.ofNullable(bridge.status().equals("ok") ? bridge.advice() : null);
        Stream<String> warnings =
                bridge.warnings().stream().map(BridgeSummary.Warning::message).filter(text -> !reason.contains(text));
        Stream<String> remedies =
                bridge.warnings().stream().filter(BridgeSummary.Warning::lost).map(BridgeSummary.Warning::advice);
        return Stream.concat(advice, Stream.concat(warnings, remedies));
    }

    private static List<String> row(BridgeSummary bridge) {
        return Formats.cells(
                bridge.name(),
                bridge.status(),
                bridge.enqueue() - bridge.dequeue(),
                bridge.publish(),
                bridge.dropsExceptReplaced(),
                bridge.deadLetters(),
                Formats.age(bridge.oldestAgeMs()),
                Formats.until(bridge.drainedAt()),
                Formats.until(bridge.fullAt()),
                bridge.statusReason());
    }

    private static List<String> batchRow(BridgeSummary bridge) {
        BatchStats batches = Objects.requireNonNull(bridge.batches());
        return Formats.cells(
                bridge.name(),
                batches.sent(),
                batches.received(),
                batches.messages(),
                batches.bytesBefore(),
                batches.bytesAfter(),
                batches.gaps());
    }
}

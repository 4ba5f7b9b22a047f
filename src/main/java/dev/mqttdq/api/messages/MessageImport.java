package dev.mqttdq.api.messages;

import static dev.mqttdq.api.ApiErrors.badRequest;

import dev.mqttdq.cache.BoundedMap;
import dev.mqttdq.egress.deadletter.QueueContents;
import dev.mqttdq.message.ApplicationMessage;
import dev.mqttdq.queues.QueueOperations;
import dev.mqttdq.queues.QueuedValues;
import dev.mqttdq.response.messages.Imported;
import dev.mqttdq.store.AppendListener;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.StoredMessages;
import dev.mqttdq.store.catalog.MessageClock;
import dev.mqttdq.store.partition.PartitionQueues;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;
import org.springframework.web.server.ResponseStatusException;

/**
 * Stores one part of an export in a bridge or queue. A part with an invalid line stores nothing. The messages are
 * stored in order until one would exceed a limit, so no other message is dropped for them. Thread-safe.
 */
@Component
final class MessageImport {

    private static final int MAX_ORIGINS = 10;

    private static final int MAX_REMEMBERED = 1_000;

    private static final long TURN_SECONDS = 10;

    private final ExportReader.Format format = new ExportReader.Format(PartitionQueues.largestRecordBytes());

    /**
     * Lets only one part be imported at a time. That bounds the memory, and keeps two imports from counting on the same
     * free space.
     */
    private final Semaphore turn = new Semaphore(1, true);

    /**
     * The first line that each recent import has not stored yet, oldest import first. A client that has missed a
     * response sends that part again, and only the service knows how much of it was stored. Guarded by {@link #turn}.
     */
    private final BoundedMap<@Nullable String, Long> nextLines = new BoundedMap<>(MAX_REMEMBERED);

    private final MessageClock clock;

    MessageImport(MessageClock clock) {
        this.clock = clock;
    }

    /** @param delivered whether it was exported as the copy of a delivered message */
    record Line(long number, ApplicationMessage message, ExportOrigin origin, boolean delivered) {}

    /**
     * @param firstLine the number of the part's first line in its file
     * @param id the same for all parts of one import into one target; null if the client never repeats a part
     */
    Imported run(
            InputStream part,
            long firstLine,
            @Nullable String id,
            QueueContents target,
            ImportChecks checks,
            boolean dryRun)
            throws IOException, InterruptedException {
        if (!turn.tryAcquire(TURN_SECONDS, TimeUnit.SECONDS)) {
            throw new ResponseStatusException(
                    HttpStatus.SERVICE_UNAVAILABLE, "Another import is running; retry when it has finished");
        }
        try {
            List<Line> all = read(part, firstLine);
            long firstNew = nextLines.getOrDefault(id, 0L);
            List<Line> lines =
                    all.stream().filter(line -> line.number >= firstNew).toList();
            int repeated = all.size() - lines.size();
            if (dryRun) {
                return new Imported(lines.size(), 0, 0, repeated, null, null, preview(lines, target, checks));
            }
            Imported result;
            try (QueuedValues values =
                    target instanceof QueueOperations queue && queue.settings().lastValue()
                            ? queue.valuesFor(lines.stream().map(Line::message).toList())
                            : null) {
                result = store(lines, repeated, target, values);
            }
            if (id != null && !lines.isEmpty()) {
                nextLines.putLast(
                        id, Objects.requireNonNullElse(result.nextLine(), lines.get(lines.size() - 1).number + 1));
            }
            return result;
        } finally {
            turn.release();
        }
    }

    private List<Line> read(InputStream part, long firstLine) throws IOException {
        ExportReader reader =
                new ExportReader(part, firstLine, format, Instant.ofEpochMilli(clock.originalTime(clock.millis())));
        List<Line> lines = new ArrayList<>();
        ResponseStatusException refusal = null;
        try {
            for (ApplicationMessage message = reader.next(); message != null; message = reader.next()) {
                if (reader.bytesBeforeLine() > Imported.MAX_PART_BYTES) {
                    refusal = new ResponseStatusException(
                            HttpStatus.CONTENT_TOO_LARGE,
                            "Send an export in parts of up to " + (Imported.MAX_PART_BYTES >> 20)
                                    + " MB, or use the command 'messages import'");
                    break;
                }
                lines.add(new Line(
                        reader.line(),
                        message.withArrival(stampOf(message.arrivedAtMillis())),
                        reader.origin(),
                        reader.wasDelivered()));
            }
        } catch (ExportReader.InvalidLineException e) {
            refusal = badRequest(e.getMessage(), e);
        }
        if (refusal != null) {
            // Read the rest of the body first, because a client that is still sending would miss the response.
            part.transferTo(OutputStream.nullOutputStream());
            throw refusal;
        }
        return lines;
    }

    /**
     * Converts a system time to a stamp of the {@link MessageClock}. It chooses the stamp whose original time, which is
     * what a remote gets, is exactly this time, even if the system clock has been set since then.
     */
    private long stampOf(long timeMillis) {
        long stamp = clock.toStamp(Instant.ofEpochMilli(timeMillis));
        long adjusted = stamp + timeMillis - clock.originalTime(stamp);
        return clock.originalTime(adjusted) == timeMillis ? adjusted : stamp;
    }

    private Imported.Preview preview(List<Line> lines, QueueContents target, ImportChecks checks) {
        List<String> origins = lines.stream()
                .flatMap(line -> Stream.ofNullable(line.origin.describe()))
                .distinct()
                .limit(MAX_ORIGINS)
                .toList();
        List<Instant> times = lines.stream()
                .map(line -> Instant.ofEpochMilli(clock.originalTime(line.message.arrivedAtMillis())))
                .sorted()
                .toList();
        long expired = lines.stream()
                .filter(line -> hasExpired(line.message, target.partitionOf(line.message.topic())))
                .count();
        return new Imported.Preview(
                origins,
                times.isEmpty() ? null : times.get(0),
                times.isEmpty() ? null : times.get(times.size() - 1),
                expired,
                checks.warnings(lines));
    }

    /** @param values the values that are already queued; null unless the target is a last-value queue */
    private Imported store(List<Line> lines, long repeated, QueueContents target, @Nullable QueuedValues values) {
        Map<PartitionQueue, Room> rooms = new HashMap<>();
        List<CompletableFuture<Void>> writes = new ArrayList<>();
        long imported = 0;
        long expired = 0;
        long outdated = 0;
        for (Line line : lines) {
            ApplicationMessage message = line.message;
            PartitionQueue partition = target.partitionOf(message.topic());
            if (hasExpired(message, partition)) {
                expired++;
                continue;
            }
            if (values != null && values.hasNewer(message)) {
                outdated++;
                continue;
            }
            String problem = rooms.computeIfAbsent(partition, Room::new).claim(message);
            if (problem != null && !writes.isEmpty()) {
                // Room overestimates the size of each message, so wait for the pending writes and measure again before
                // giving up.
                await(writes);
                rooms.clear();
                problem = rooms.computeIfAbsent(partition, Room::new).claim(message);
            }
            if (problem != null) {
                return new Imported(imported, expired, outdated, repeated, line.number, problem, null);
            }
            CompletableFuture<Void> written = new CompletableFuture<>();
            if (values == null) {
                target.appendImported(message, AppendListener.of(written));
            } else if (!values.appendUnlessOutdated(message, AppendListener.of(written))) {
                outdated++;
                continue;
            }
            writes.add(written);
            imported++;
        }
        await(writes);
        return new Imported(imported, expired, outdated, repeated, null, null, null);
    }

    private boolean hasExpired(ApplicationMessage message, PartitionQueue partition) {
        long now = clock.millis();
        ApplicationMessage aged = message.withProvenAge(clock);
        return aged.unexpired(now).isEmpty()
                || now - aged.arrivedAtMillis() >= partition.settings().limits().retentionMillis();
    }

    private static void await(List<CompletableFuture<Void>> writes) {
        StoredMessages.answer(CompletableFuture.allOf(writes.toArray(CompletableFuture[]::new)));
        writes.clear();
    }
}

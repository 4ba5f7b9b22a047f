package dev.mqttdq.api.messages;

import dev.mqttdq.egress.deadletter.QueueContents;
import dev.mqttdq.message.ApplicationMessage;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;
import org.springframework.web.server.ResponseStatusException;

/**
 * Stores one part of an export in a bridge or queue. A part with an invalid line stores nothing. The messages are
 * stored in order until one would exceed a limit, so no other message is dropped for them. Thread-safe.
 */
@Component
final class MessageImport {

    /** A part is in memory as a whole. Its last line may exceed this, so that any storable message fits. */
    private static final int MAX_PART_BYTES = 4 << 20;

    private static final long TURN_SECONDS = 10;

    private final ExportReader.Format format = new ExportReader.Format(PartitionQueues.largestRecordBytes());

    /** One part at a time bounds the memory, and keeps two imports from claiming the same room. */
    private final Semaphore turn = new Semaphore(1, true);

    private final MessageClock clock;

    MessageImport(MessageClock clock) {
        this.clock = clock;
    }

    private record Line(long number, ApplicationMessage message) {}

    /** @param firstLine the number of the part's first line in its file */
    Imported run(InputStream part, long firstLine, QueueContents target, boolean dryRun)
            throws IOException, InterruptedException {
        if (!turn.tryAcquire(TURN_SECONDS, TimeUnit.SECONDS)) {
            throw new ResponseStatusException(
                    HttpStatus.SERVICE_UNAVAILABLE, "Another import is running; retry when it has finished");
        }
        try {
            List<Line> lines = read(part, firstLine);
            return dryRun ? new Imported(lines.size(), 0, null, null) : store(lines, target);
        } finally {
            turn.release();
        }
    }

    private List<Line> read(InputStream part, long firstLine) throws IOException {
        ExportReader reader = new ExportReader(part, firstLine, format);
        List<Line> lines = new ArrayList<>();
        ResponseStatusException refusal = null;
        try {
            for (ApplicationMessage message = reader.next(); message != null; message = reader.next()) {
                if (reader.bytesBeforeLine() > MAX_PART_BYTES) {
                    refusal = new ResponseStatusException(
                            HttpStatus.CONTENT_TOO_LARGE,
                            "Send an export in parts of up to 4 MB, or use the command 'messages import'");
                    break;
                }
                lines.add(new Line(reader.line(), message.withArrival(stampOf(message.arrivedAtMillis()))));
            }
        } catch (ExportReader.InvalidLineException e) {
            refusal = new ResponseStatusException(HttpStatus.BAD_REQUEST, e.getMessage(), e);
        }
        if (refusal != null) {
            // A client that is still sending would miss the response.
            part.transferTo(OutputStream.nullOutputStream());
            throw refusal;
        }
        return lines;
    }

    /** The stamp that a remote gets as this time, also if this service's clock has stepped since then. */
    private long stampOf(long timeMillis) {
        long stamp = clock.toStamp(Instant.ofEpochMilli(timeMillis));
        long adjusted = stamp + timeMillis - clock.originalTime(stamp);
        return clock.originalTime(adjusted) == timeMillis ? adjusted : stamp;
    }

    private Imported store(List<Line> lines, QueueContents target) {
        Map<PartitionQueue, Room> rooms = new HashMap<>();
        List<CompletableFuture<Void>> writes = new ArrayList<>();
        long imported = 0;
        long expired = 0;
        for (Line line : lines) {
            ApplicationMessage message = line.message;
            PartitionQueue partition = target.partitionOf(message.topic());
            if (hasExpired(message, partition)) {
                expired++;
                continue;
            }
            String problem = rooms.computeIfAbsent(partition, Room::new).claim(message);
            if (problem != null && !writes.isEmpty()) {
                // The claims are upper bounds, so measure again.
                await(writes);
                rooms.clear();
                problem = rooms.computeIfAbsent(partition, Room::new).claim(message);
            }
            if (problem != null) {
                return new Imported(imported, expired, line.number, problem);
            }
            CompletableFuture<Void> written = new CompletableFuture<>();
            target.appendImported(message, AppendListener.of(written));
            writes.add(written);
            imported++;
        }
        await(writes);
        return new Imported(imported, expired, null, null);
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

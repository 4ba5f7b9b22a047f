package dev.mqttdq.api.messages;

import static dev.mqttdq.api.ApiErrors.badRequest;

import dev.mqttdq.api.messages.MessageQuery.Period;
import dev.mqttdq.store.PartitionQueue;
import dev.mqttdq.store.StoredMessages;
import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;

/**
 * Excludes from a selection every message that is stored later. As text, it lets a client act on exactly the messages
 * that it has counted or exported, and the service keeps no state for that.
 *
 * @param identity a hash of the query and of the open partition objects. It is checked because the offsets would mean
 *     other messages in other partitions.
 * @param period the resolved range of arrival times. It is fixed here, because after a step of the clock the query's
 *     times would select other messages.
 * @param ends the end offset of each partition
 */
record Snapshot(long identity, Period period, List<Long> ends) {

    /**
     * A random number that makes the identity specific to this process, because identity hash codes can repeat in
     * another one.
     */
    private static final long PROCESS = new SecureRandom().nextLong();

    static Snapshot take(MessageQuery query, Period period, List<PartitionQueue> partitions) {
        List<Long> ends = partitions.stream()
                .map(partition -> StoredMessages.answer(partition.endOffset()))
                .toList();
        return new Snapshot(identity(query, partitions), period, ends);
    }

    /** Reverses {@link #toString}, and fails unless the snapshot was taken of this selection. */
    static Snapshot parse(String text, MessageQuery query, List<PartitionQueue> partitions) {
        List<Long> numbers;
        try {
            numbers = Stream.of(text.split("[.]"))
                    .map(number -> Long.parseUnsignedLong(number, Character.MAX_RADIX))
                    .toList();
        } catch (NumberFormatException e) {
            throw badRequest("snapshot must be the snapshot of a previous count", e);
        }
        if (numbers.size() != 3 + partitions.size() || numbers.get(0) != identity(query, partitions)) {
            throw new ResponseStatusException(
                    HttpStatus.CONFLICT,
                    "The messages were counted with another selection, at another instance, or before a restart"
                            + " of the bridge or queue; count them again");
        }
        return new Snapshot(
                numbers.get(0), new Period(numbers.get(1), numbers.get(2)), numbers.subList(3, numbers.size()));
    }

    private static long identity(MessageQuery query, List<PartitionQueue> partitions) {
        long selection = Objects.hash(query.stateName(), query.filter(), Objects.toString(query.contains(), ""));
        return PROCESS + (selection << Integer.SIZE) + partitions.hashCode();
    }

    @Override
    public String toString() {
        return Stream.concat(Stream.of(identity, period.fromMillis(), period.toMillis()), ends.stream())
                .map(number -> Long.toUnsignedString(number, Character.MAX_RADIX))
                .collect(Collectors.joining("."));
    }
}

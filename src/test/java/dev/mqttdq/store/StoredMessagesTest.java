package dev.mqttdq.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.StoredMessages.Found;
import dev.mqttdq.store.StoredMessages.Page;
import dev.mqttdq.store.StoredMessages.Place;
import dev.mqttdq.store.disk.log.DiskLogStore;
import dev.mqttdq.store.partition.PartitionQueues;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoredMessagesTest {

    @TempDir
    Path directory;

    private final List<QueueFixture> partitions = new ArrayList<>();

    @BeforeEach
    void twoPartitions() {
        // The partitions of a bridge share a journal, and so need one store.
        PartitionQueues store =
                new PartitionQueues(new DiskLogStore(InstantSource.system()), InstantSource.system(), System::nanoTime);
        for (String name : List.of("0", "1")) {
            partitions.add(QueueFixture.open(directory.resolve(name), QueueFixture.SETTINGS, store));
        }
        partitions.get(0).append("a", "b", "c");
        partitions.get(1).append("d", "e");
    }

    @AfterEach
    void close() {
        partitions.forEach(QueueFixture::close);
    }

    @Test
    void browsesPageByPageThroughAllPartitions() {
        List<String> found = new ArrayList<>();
        Place next = null;
        int pages = 0;
        do {
            Page page = messages().find(any -> true, 2, next);
            page.found().forEach(one -> found.add(QueueFixture.text(one.stored())));
            next = page.next();
            pages++;
        } while (next != null);

        assertThat(found).containsExactly("a", "b", "c", "d", "e");
        assertThat(pages).isLessThanOrEqualTo(4);
    }

    @Test
    void browsingDoesNotAffectDispatch() {
        assertThat(texts(messages().find(any -> true, 10, null))).hasSize(5);

        CompletableFuture<List<StoredMessage>> dispatched = new CompletableFuture<>();
        partitions.get(0).queue.poll(10, 1 << 20, dispatched::complete);

        assertThat(dispatched.join()).extracting(QueueFixture::text).containsExactly("a", "b", "c");
        assertThat(texts(messages().find(any -> true, 10, null))).hasSize(5);
    }

    @Test
    void deletesOnlyMessagesThatAreNotInFlight() {
        CompletableFuture<List<StoredMessage>> dispatched = new CompletableFuture<>();
        partitions.get(0).queue.poll(1, 1 << 20, dispatched::complete);
        dispatched.join();
        List<Place> all = messages().find(any -> true, 10, null).found().stream()
                .map(Found::place)
                .toList();

        assertThat(messages().delete(all)).isEqualTo(4);
        assertThat(messages().delete(all)).isZero();

        assertThat(texts(messages().find(any -> true, 10, null))).containsExactly("a");
        partitions.get(0).queue.settle(0, Settlement.PUBLISHED);
        assertThat(texts(messages().find(any -> true, 10, null))).isEmpty();
    }

    @Test
    void identifiesMessagesByPosition() {
        Place place = new Place(3, 17);

        assertThat(Place.of(place.toString())).isEqualTo(place);
        assertThat(nowhere("")).isNull();
        assertThat(nowhere("3")).isNull();
        assertThat(nowhere("3-x")).isNull();
        assertThat(nowhere("99999999999-1")).isNull();
    }

    private static @Nullable Place nowhere(String text) {
        return Place.of(text);
    }

    private StoredMessages messages() {
        return new StoredMessages(
                partitions.stream().map(partition -> partition.queue).toList());
    }

    private static List<String> texts(Page page) {
        return page.found().stream()
                .map(found -> QueueFixture.text(found.stored()))
                .toList();
    }
}

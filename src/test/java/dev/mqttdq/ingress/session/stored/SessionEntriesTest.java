package dev.mqttdq.ingress.session.stored;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.StoredProperties;
import dev.mqttdq.store.catalog.VersionedProperties;
import dev.mqttdq.store.disk.file.DiskCatalog;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SessionEntriesTest {

    @Test
    void theIndexFollowsEveryChange(@TempDir Path directory) {
        Catalog catalog = new DiskCatalog(directory);
        SessionEntries entries = new SessionEntries(
                new StoredProperties(catalog, "s", 3, Assertions::fail), catalog, "s", Assertions::fail);
        Random random = new Random(1);
        for (int step = 0; step < 100; step++) {
            String changed =
                    "queue.n" + random.nextInt(2) + ".id" + random.nextInt(2) + (random.nextBoolean() ? "" : "-2");
            if (random.nextInt(4) == 0) {
                entries.put(changed, null);
            } else {
                entries.put(
                        changed,
                        SessionEntry.decode("server\nb" + random.nextInt(2) + "\n" + random.nextInt(2) + " t"));
            }
            if (random.nextBoolean()) {
                assertThat(entries.keysWithId("id0"))
                        .containsExactlyInAnyOrderElementsOf(entries.names().stream()
                                .filter(key -> key.contains(".id0"))
                                .toList());
                assertThat(entries.keysOf("b0"))
                        .containsExactlyInAnyOrderElementsOf(entries.names().stream()
                                .filter(key -> String.valueOf(entries.get(key)).contains("b0"))
                                .toList());
            }
        }
    }

    @Test
    void amongManySessionsAGrantIsSavedLaterAndItsWithdrawalAtOnce(@TempDir Path directory) {
        Catalog catalog = new DiskCatalog(directory);
        Properties many = new Properties();
        IntStream.range(0, 200).forEach(i -> many.put("c" + i, "server\nq\n? t"));
        new VersionedProperties(3, many).write(catalog, "s");
        List<String> failures = new ArrayList<>();
        StoredProperties document = new StoredProperties(catalog, "s", 3, failures::add);
        SessionEntries entries = new SessionEntries(document, catalog, "s", failures::add);
        Supplier<Properties> stored =
                () -> VersionedProperties.read(catalog, "s", 3).properties();

        List<Runnable> delayed = new ArrayList<>();
        entries.deferWith(delayed::add);

        entries.put("c0", SessionEntry.decode("server\nq\n1 t"));
        entries.put("new", SessionEntry.decode("server\nq\n? t"));
        assertThat(Objects.requireNonNull(entries.get("c0")).encode()).endsWith("1 t");
        assertThat(stored.get()).isEqualTo(many);
        assertThat(delayed).hasSize(1);
        delayed.get(0).run();
        assertThat(stored.get()).containsKey("new").containsEntry("c0", "server\nq\n1 t");

        entries.put("c0", SessionEntry.decode("server\nq\n? t"));
        assertThat(stored.get()).containsEntry("c0", "server\nq\n? t");
        assertThat(failures).isEmpty();
    }
}

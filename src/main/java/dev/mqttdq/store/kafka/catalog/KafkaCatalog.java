package dev.mqttdq.store.kafka.catalog;

import dev.mqttdq.loop.Lease;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.StoreFutures;
import dev.mqttdq.store.catalog.Catalog;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The catalog in a compacted topic that every instance follows. Reads come from memory. */
public final class KafkaCatalog implements Catalog {
    /**
     * Separates a document's key from the ID of a part that was appended to it. Each part is a Kafka record of its own,
     * so that several instances can append to one document.
     */
    private static final String PART = "\0";

    private final CatalogView view;
    private final CatalogWriter writer;
    private final BestEffortWriter bestEffort;
    private final Supplier<@Nullable String> outage;
    private final BooleanSupplier loaded;
    private final String writerId = UUID.randomUUID().toString().substring(0, 8);
    private final AtomicLong lastPart = new AtomicLong();

    /**
     * Creates the catalog on top of its in-memory view.
     *
     * @param outage supplies the reason why Kafka is unavailable, or null; during an outage, durable writes fail at
     *     once instead of blocking their callers
     */
    public KafkaCatalog(
            CatalogView view,
            CatalogWriter writer,
            BestEffortWriter bestEffort,
            Supplier<@Nullable String> outage,
            BooleanSupplier loaded) {
        this.view = view;
        this.writer = writer;
        this.bestEffort = bestEffort;
        this.outage = outage;
        this.loaded = loaded;
    }

    @Override
    public boolean isShared() {
        return true;
    }

    @Override
    public boolean isLoaded() {
        return loaded.getAsBoolean();
    }

    @Override
    public long revision(String key) {
        return view.revision(key);
    }

    @Override
    public Optional<byte[]> read(String key) {
        Optional<byte[]> whole = bestEffort.unsent(key).or(() -> view.read(key));
        List<String> parts = view.keys(key + PART);
        if (parts.isEmpty()) {
            return whole;
        }
        ByteArrayOutputStream joined = new ByteArrayOutputStream();
        whole.ifPresent(joined::writeBytes);
        parts.forEach(part -> view.read(part).ifPresent(joined::writeBytes));
        return Optional.of(joined.toByteArray());
    }

    @Override
    public void readLines(String key, Consumer<String> visitor) {
        Consumer<byte[]> split =
                text -> new String(text, StandardCharsets.UTF_8).lines().forEach(visitor);
        bestEffort.unsent(key).or(() -> view.read(key)).ifPresent(split);
        view.keys(key + PART).forEach(part -> view.read(part).ifPresent(split));
    }

    @Override
    public List<String> list(String group) {
        return view.keys(group + "/").stream()
                .map(key -> key.split(PART)[0])
                .distinct()
                .toList();
    }

    @Override
    public void write(String key, byte[] document, Durability durability) {
        if (durability == Durability.BEST_EFFORT) {
            bestEffort.write(key, document);
        } else {
            StoreFutures.await(update(key, any -> document));
        }
    }

    @Override
    public void mark(String key) {
        write(key, new byte[0], Durability.DURABLE);
    }

    /**
     * Submits an update that changes nothing. Updates are committed in order, so it completes after all earlier ones.
     * Its failure is ignored, because the callers of the earlier updates have logged theirs.
     */
    @Override
    public CompletableFuture<?> flush(String key) {
        return update(key, Optional::orElseThrow).exceptionally(failure -> null);
    }

    @Override
    public CompletableFuture<Void> update(String key, Function<Optional<byte[]>, byte[]> change) {
        return update(key, change, Lease.PERMANENT);
    }

    public CompletableFuture<Void> update(String key, Function<Optional<byte[]>, byte[]> change, Lease guard) {
        return submit(key, stored -> Optional.of(change.apply(stored)), guard);
    }

    private CompletableFuture<Void> submit(String key, UnaryOperator<Optional<byte[]>> change, Lease guard) {
        String problem = outage.get();
        return problem == null
                ? writer.update(key, change, guard)
                : CompletableFuture.failedFuture(new StorageException(StorageException.Kind.IO, problem));
    }

    @Override
    public void append(String key, byte[] more) {
        long now = InstantSource.system().millis();
        bestEffort.write(key + PART + lastPart.updateAndGet(last -> Math.max(last + 1, now)) + writerId, more);
    }

    @Override
    public void delete(String key) {
        bestEffort.cancel(key);
        Stream.concat(Stream.of(key), view.keys(key + PART).stream())
                .map(stored -> submit(stored, any -> Optional.empty(), Lease.PERMANENT))
                .toList()
                .forEach(StoreFutures::await);
    }

    /** Deletes all documents whose keys have the prefix. */
    public void deleteAll(String prefix, Lease guard) {
        bestEffort.cancel(prefix);
        view.keys(prefix).stream()
                .map(stored -> submit(stored, any -> Optional.empty(), guard))
                .toList()
                .forEach(StoreFutures::await);
    }

    @Override
    public String locate(String key) {
        return view.locate(key);
    }
}

package dev.mqttdq.simulation;

import dev.mqttdq.ingress.batch.PositionStore;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/**
 * Reports when the receiver of a batched link loads and saves its stream positions.
 *
 * @param partitions the configured number; 0 while the receiver is removed
 */
record ObservedCatalog(Catalog catalog, Receptions receptions, IntSupplier partitions, BooleanSupplier alive)
        implements Catalog {

    private boolean isObserved(String key) {
        return key.startsWith(PositionStore.GROUP + "/") && alive.getAsBoolean();
    }

    @Override
    public Optional<byte[]> read(String key) {
        if (isObserved(key)) {
            receptions.positionsLoaded(partitions.getAsInt());
        }
        return catalog.read(key);
    }

    @Override
    public void write(String key, byte[] document, Durability durability) {
        try {
            catalog.write(key, document, durability);
        } catch (StorageException e) {
            if (isObserved(key)) {
                receptions.saveFailed();
            }
            throw e;
        }
        if (isObserved(key)) {
            receptions.positionsSaved();
        }
    }

    @Override
    public List<String> list(String group) {
        return catalog.list(group);
    }

    @Override
    public void append(String key, byte[] more) {
        catalog.append(key, more);
    }

    @Override
    public void delete(String key) {
        catalog.delete(key);
    }

    @Override
    public void deleteDurably(String key) {
        catalog.deleteDurably(key);
    }

    @Override
    public void sync(String key) {
        catalog.sync(key);
    }

    @Override
    public String locate(String key) {
        return catalog.locate(key);
    }
}

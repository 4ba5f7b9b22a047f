package dev.mqttdq.store.kafka;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.engine.BridgeLogs;
import dev.mqttdq.store.engine.OrphanQueue;
import dev.mqttdq.store.kafka.catalog.KafkaCatalog;
import dev.mqttdq.store.kafka.ownership.Members;
import dev.mqttdq.store.kafka.ownership.UnitTable;
import dev.mqttdq.store.kafka.ownership.UnitTable.Generation;
import dev.mqttdq.store.kafka.ownership.UnitTable.Unit;
import dev.mqttdq.store.kafka.ownership.UnitTableStore;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps track of the bridges' logs in Kafka. Each bridge has the entry {@code bridge/<name>} in the {@link UnitTable},
 * with one topic for each generation of its partitions. A new generation begins when the number of partitions changes.
 */
record KafkaBridgeLogs(UnitTableStore units, KafkaLogStore logs, KafkaCatalog catalog, Members members)
        implements BridgeLogs {
    private static final String PREFIX = "bridge/";

    static LogId root(String bridge) {
        return new LogId(PREFIX + bridge);
    }

    @Override
    public LogId root(BridgeSettings bridge) {
        return root(bridge.name());
    }

    @Override
    public void register(LogId root, String bridge) {
        // Nothing to do: the bridge was entered into the unit table when it was placed in a slot.
    }

    @Override
    public Optional<LogId> find(String bridge) {
        return Optional.of(root(bridge)).filter(root -> !generations(root).isEmpty());
    }

    @Override
    public Set<String> names() {
        return units.table().units().keySet().stream()
                .filter(key -> key.startsWith(PREFIX))
                .map(key -> key.substring(PREFIX.length()))
                .collect(Collectors.toSet());
    }

    @Override
    public int recoveredGenerations(LogId root) {
        return (int) generations(root).stream()
                .filter(generation -> Boolean.TRUE.equals(generation.recovered()))
                .count();
    }

    private List<Generation> generations(LogId root) {
        Unit unit = units.find(root);
        return unit == null ? List.of() : unit.generations();
    }

    /**
     * Takes over the logs of a renamed bridge. The caller must ensure that no instance runs the former bridge, because
     * its slot may belong to another instance.
     */
    @Override
    public void adopt(LogId root, LogId former) {
        // Adopting into a bridge that already has a queue writes the newer version of the unit table. An older instance
        // could not read that, and would stop all its bridges and queues.
        if (!generations(root).isEmpty() && !members.allRead(UnitTable.VERSION)) {
            throw new StorageException(
                    StorageException.Kind.LOCKED,
                    "taking over the backlog of " + former + " waits until all instances are upgraded");
        }
        catalog.deleteAll(former + "/", units.writer(root));
        units.change(root, (unit, table) -> {
            Unit old = table.units().remove(former.location());
            if (old == null) {
                return unit;
            }
            if (old.deadLetters() != null && unit.deadLetters() != null) {
                // Both bridges have dead letters. As with the disk engine, those of the former bridge stay listed as an
                // orphan.
                table.units()
                        .put(
                                former.location(),
                                old.withLogs(List.of(), old.deadLetters()).withDelivered(null));
            }
            Stream<Generation> adopted = old.generations().stream()
                    .map(generation -> unit.generations().isEmpty() ? generation : generation.asRecovered());
            return unit.withLogs(
                            Stream.concat(adopted, unit.generations().stream()).toList(),
                            unit.deadLetters() == null ? old.deadLetters() : unit.deadLetters())
                    .withDelivered(unit.delivered() == null ? old.delivered() : unit.delivered());
        });
    }

    @Override
    public Layout prepare(LogId root, int partitions) {
        if (layout(root).current().size() != partitions) {
            logs.addGeneration(root, partitions, true);
        }
        return layout(root);
    }

    @Override
    public void partitionByEdgeNode(LogId root) {
        List<Generation> all = generations(root);
        if (all.isEmpty()) {
            return;
        }
        Generation current = all.get(all.size() - 1);
        if (current.partitions().size() > 1 && !Boolean.TRUE.equals(current.byEdgeNode())) {
            logs.addGeneration(root, current.partitions().size(), true);
        }
    }

    @Override
    public Layout layout(LogId root) {
        List<List<LogId>> all = generations(root).stream()
                .map(generation -> KafkaLogStore.partitions(root, generation))
                .collect(Collectors.toCollection(ArrayList::new));
        List<LogId> current = all.isEmpty() ? List.of() : all.remove(all.size() - 1);
        return new Layout(current, all, KafkaLogStore.deadLetters(root));
    }

    @Override
    public LogId delivered(LogId root) {
        return KafkaLogStore.delivered(root);
    }

    @Override
    public boolean exists(LogId root) {
        Unit unit = units.find(root);
        return unit != null && !unit.topics().isEmpty();
    }

    /** Renames the bridge's entry in the unit table. Its topics and its slot stay the same. */
    @Override
    public void setAside(LogId root, String name) {
        LogId aside = root(name);
        Map<String, byte[]> sizes = new HashMap<>();
        for (String key : catalog.list(root + "/size")) {
            catalog.read(key)
                    .ifPresent(size ->
                            sizes.put(aside + key.substring(root.location().length()), size));
        }
        catalog.deleteAll(root + "/", units.writer(root));
        units.change(root, (unit, table) -> {
            table.units().put(aside.location(), unit);
            return null;
        });
        sizes.forEach((key, size) -> catalog.write(key, size, Catalog.Durability.BEST_EFFORT));
    }

    @Override
    public List<OrphanQueue> orphans(Collection<LogId> inUse) {
        return names().stream()
                .sorted()
                .map(KafkaBridgeLogs::root)
                .filter(root -> exists(root) && !inUse.contains(root))
                .map(root -> new OrphanQueue(
                        root.location().substring(PREFIX.length()),
                        root,
                        layout(root).all().stream().mapToLong(logs::storedBytes).sum()))
                .toList();
    }

    @Override
    public void delete(LogId root) {
        units.delete(root);
    }

    /** Always 0, because the free space of the Kafka cluster is unknown. */
    @Override
    public long freeBytes(LogId root) {
        return 0;
    }
}

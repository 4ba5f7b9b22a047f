package dev.mqttdq.bridge;

import dev.mqttdq.bridge.SelectionHistory.Topics;
import dev.mqttdq.ingress.session.stored.Selection;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.message.TopicFilters;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.VersionedProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores which messages each bridge accepts and has accepted. {@link TopicMoves} needs that to find the topics that an
 * edit has moved to another bridge, and {@link OrphanDrain} needs it because a removed bridge has no settings any
 * more.
 */
final class StoredSelections {

    private static final Logger log = LoggerFactory.getLogger(StoredSelections.class);

    /** Version 2 has added {@code unbatch}, and version 3 the state of a move of topics. */
    private static final int VERSION = 3;

    /** Separates the filters in a property. It is the only character that no topic filter contains. */
    private static final String SEPARATOR = "\0";

    private final Catalog catalog;

    StoredSelections(Catalog catalog) {
        this.catalog = catalog;
    }

    void save(String bridge, Selection selection) {
        try {
            save(bridge, history(bridge, selection));
        } catch (StorageException e) {
            warn(bridge, e);
        }
    }

    void save(String bridge, SelectionHistory history) {
        try {
            VersionedProperties document = encode(history);
            if (!document.properties().equals(read(bridge))) {
                document.write(catalog, key(bridge));
            }
        } catch (StorageException e) {
            warn(bridge, e);
        }
    }

    /** Marks the move of topics as finished, unless a later edit has changed the stored history. */
    void finishMove(String bridge, SelectionHistory history) {
        update(
                bridge,
                history,
                stored -> stored.equals(history.withNeighbours(stored.neighbours())) ? stored.finished() : stored);
    }

    /** Stores the history's neighbours, unless a later edit has changed the stored selection. */
    void saveNeighbours(String bridge, SelectionHistory history) {
        update(
                bridge,
                history,
                stored -> stored.current().equals(history.current())
                        ? stored.withNeighbours(history.neighbours())
                        : stored);
    }

    /** Changes the stored history. With a shared catalog, it returns without waiting for the write. */
    private void update(String bridge, SelectionHistory ifAbsent, UnaryOperator<SelectionHistory> change) {
        var unused = catalog.update(key(bridge), document -> {
                    Properties stored = VersionedProperties.parse(document, catalog.locate(key(bridge)), VERSION)
                            .properties();
                    return encode(change.apply(stored.isEmpty() ? ifAbsent : decode(stored)))
                            .encode();
                })
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        warn(bridge, failure);
                    }
                });
    }

    /**
     * Logs a failed save instead of throwing, because a full disk must not stop the bridge that could free it by
     * delivering.
     */
    private static void warn(String bridge, Throwable failure) {
        log.warn("Bridge {}: cannot save its filters: {}; retrying at its next start", bridge, failure.getMessage());
    }

    private static VersionedProperties encode(SelectionHistory history) {
        Selection selection = history.current();
        Properties stored = new Properties();
        stored.setProperty("filter", join(selection.filter()));
        stored.setProperty("excluded", join(selection.excluded()));
        stored.setProperty("max_hops", Integer.toString(selection.maxHops()));
        if (selection.site() != null) {
            stored.setProperty("site", selection.site());
        }
        if (selection.unbatch()) {
            stored.setProperty("unbatch", "true");
        }
        for (int i = 0; i < history.previous().size(); i++) {
            stored.setProperty(
                    "former." + i + ".filter", join(history.previous().get(i).filter()));
            stored.setProperty(
                    "former." + i + ".excluded", join(history.previous().get(i).excluded()));
        }
        setUnlessEmpty(stored, "moving", history.moving() ? "true" : "");
        setUnlessEmpty(stored, "neighbours", String.join(",", history.neighbours()));
        setUnlessEmpty(stored, "bystanders", String.join(",", history.unaffectedBridges()));
        setUnlessEmpty(stored, "inherited", history.inherited());
        return new VersionedProperties(VERSION, stored);
    }

    private static void setUnlessEmpty(Properties target, String name, String value) {
        if (!value.isEmpty()) {
            target.setProperty(name, value);
        }
    }

    /** The stored history with this selection as its current one, whether that selection has been saved yet or not. */
    SelectionHistory history(String bridge, Selection current) {
        return history(bridge).map(stored -> stored.followedBy(current)).orElse(SelectionHistory.of(current));
    }

    Optional<SelectionHistory> history(String bridge) {
        Properties stored = read(bridge);
        if (stored.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(decode(stored));
        } catch (IllegalArgumentException e) {
            log.warn("Bridge {}: {} is damaged: {}; replacing it", bridge, catalog.locate(key(bridge)), e.getMessage());
            return Optional.empty();
        }
    }

    private static SelectionHistory decode(Properties stored) {
        List<Topics> previous = new ArrayList<>();
        for (int i = 0; stored.containsKey("former." + i + ".filter"); i++) {
            previous.add(new Topics(
                    split(stored.getProperty("former." + i + ".filter", "")),
                    split(stored.getProperty("former." + i + ".excluded", ""))));
        }
        return new SelectionHistory(
                selection(stored),
                previous,
                stored.containsKey("moving"),
                list(stored, "neighbours"),
                list(stored, "bystanders"),
                stored.getProperty("inherited", ""));
    }

    private static List<String> list(Properties stored, String name) {
        return stored.containsKey(name) ? List.of(stored.getProperty(name, "").split(",")) : List.of();
    }

    /**
     * The stored selection of a bridge. If there is none, because only an earlier release has run the bridge, the
     * result accepts all topics.
     */
    Selection load(String bridge) {
        return selection(read(bridge));
    }

    private static Selection selection(Properties stored) {
        return new Selection(
                split(stored.getProperty("filter", "#")),
                split(stored.getProperty("excluded", "")),
                Integer.parseInt(stored.getProperty("max_hops", "0")),
                stored.getProperty("site"),
                stored.containsKey("unbatch"));
    }

    void delete(String bridge) {
        catalog.delete(key(bridge));
    }

    private Properties read(String bridge) {
        return VersionedProperties.read(catalog, key(bridge), VERSION).properties();
    }

    private static String key(String bridge) {
        return "bridge.filters/" + bridge + ".properties";
    }

    private static String join(TopicFilters filters) {
        return filters.all().stream().map(TopicFilter::value).collect(Collectors.joining(SEPARATOR));
    }

    private static TopicFilters split(String filters) {
        return filters.isEmpty() ? TopicFilters.NONE : TopicFilters.of(filters.split(SEPARATOR));
    }
}

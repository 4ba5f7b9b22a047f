package dev.mqttdq.fleet;

import dev.mqttdq.config.settings.FleetSettings;
import dev.mqttdq.config.settings.NotifySettings;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.fleet.FleetView.Skipped;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.message.Printable;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Turns untrusted status messages into a bounded table of sites. One thread changes it; any thread may call
 * {@link #view}.
 */
final class SiteTable {

    private static final Logger log = LoggerFactory.getLogger(SiteTable.class);

    private static final int MAX_NAME_LENGTH = 200;
    private static final int MAX_REPLACED = 8;

    /**
     * These constants estimate the size of a Prometheus scrape: the number of lines for each site and for each bridge,
     * and the bytes of a line without the names that it repeats.
     */
    private static final int SITE_SERIES = 6;

    private static final int BRIDGE_SERIES = 7;
    private static final int SERIES_BYTES = 64;

    private final FleetSettings settings;
    private final InstantSource clock;
    private final RepeatedWarning warnings;

    /** Bounds the number of metric series, which depends on bridges more than on sites. */
    private final int maxBridges;

    private final long maxBytes;

    private final Map<String, Site> sites = new ConcurrentHashMap<>();
    private final Histories histories;
    private final Map<Skipped, Long> skipped = new ConcurrentHashMap<>();

    /** The sites whose status has arrived on the current connection. */
    private final Set<String> seen = new HashSet<>();

    /**
     * For each site, the IDs of the latest processes that were replaced by another process reporting under that name,
     * oldest first.
     */
    private final Map<String, Deque<String>> replaced = new HashMap<>();

    private int bridges;
    private long bytes;
    private long changes;
    private volatile @Nullable String lastSkipped;

    SiteTable(FleetSettings settings, MemoryBudget memory, InstantSource clock, LongSupplier nanoTime) {
        maxBytes = memory.fleetBytes();
        histories = new Histories(memory.fleetBytes());
        this.settings = settings;
        this.clock = clock;
        warnings = new RepeatedWarning(nanoTime);
        maxBridges = 4 * settings.maxSites() + 1_000;
        Stream.of(Skipped.values()).forEach(reason -> skipped.put(reason, 0L));
    }

    FleetView view(@Nullable String problem) {
        return new FleetView(
                problem,
                sites(),
                histories,
                clock.instant().minus(settings.staleAfter()),
                new EnumMap<>(skipped),
                lastSkipped);
    }

    List<Site> sites() {
        return List.copyOf(sites.values());
    }

    Histories histories() {
        return histories;
    }

    /** A counter that increases whenever a site changes. */
    long changes() {
        return changes;
    }

    /** Adds a site that was stored before a restart, unless it exceeds the present limits. */
    void restore(Site site, SiteHistory history) {
        if (!put(site.name(), site)) {
            return;
        }
        histories.put(site.name(), history);
        Report report = site.report();
        Instant contact = site.lastContact();
        // The history is saved less often than the report. A report without any claim proves nothing here, because an
        // earlier release stored reports without their claims.
        boolean hasClaim = site.bridges().stream().anyMatch(bridge -> bridge.complete() != null);
        if (hasClaim && report != null && contact != null) {
            histories.addCopy(site.name(), report, contact);
        }
    }

    /** Called before each new subscription, after which the broker sends its retained messages again. */
    void resubscribing() {
        seen.clear();
    }

    void accept(InboundPublish publish) {
        String topic = publish.topic();
        InboundPublish.Skipped unread = publish.skipped();
        if (unread != null) {
            boolean large = unread.defect() == InboundPublish.Defect.TOO_LARGE;
            skip(
                    large ? Skipped.TOO_LARGE : Skipped.INVALID,
                    topic,
                    large ? "it has " + unread.packetBytes() + " bytes" : "its packet is malformed");
            return;
        }
        try {
            if (settings.topic().matches(topic)) {
                acceptStatus(name(topic), publish);
            } else {
                acceptReport(name(statusTopic(topic)), publish);
            }
        } catch (JacksonException e) {
            skip(Skipped.INVALID, topic, "it is not JSON");
        } catch (IllegalArgumentException e) {
            skip(Skipped.INVALID, topic, String.valueOf(e.getMessage()));
        }
    }

    private String statusTopic(String reportTopic) {
        String topic = reportTopic.substring(0, Math.max(0, reportTopic.lastIndexOf('/')));
        if (!reportTopic.endsWith(NotifySettings.REPORT_SUFFIX)
                || !settings.topic().matches(topic)) {
            throw new IllegalArgumentException("its topic does not match fleet.topic");
        }
        return topic;
    }

    private String name(String topic) {
        String[] filter = settings.topic().value().split("/", -1);
        String[] levels = topic.split("/", -1);
        String name = IntStream.range(0, filter.length)
                .filter(i -> filter[i].equals("+"))
                .mapToObj(i -> levels[i])
                .collect(Collectors.joining("/"));
        if (name.isEmpty() || name.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException("a site's name must have 1 to " + MAX_NAME_LENGTH + " characters");
        }
        return name;
    }

    private void acceptStatus(String name, InboundPublish publish) {
        Site known = sites.getOrDefault(name, new Site(name, false, null, null, false));
        if (publish.payload().length == 0) {
            remove(name);
            return;
        }
        JsonNode message = JsonMapper.shared().readTree(publish.payload());
        // With MQTT 5, live messages can have the retain flag too. But only the first message of a topic on this
        // connection can be an old, retained one.
        boolean live = !publish.retain() || seen.contains(name);
        Site next =
                switch (message.path("state").isString() ? message.path("state").asString() : "") {
                    case "offline" -> new Site(name, false, known.lastContact(), known.report(), known.nameShared());
                    case "online" -> {
                        Report report = Report.of(message);
                        yield new Site(
                                name,
                                true,
                                live ? clock.instant() : publishedAt(report, known),
                                report,
                                known.nameShared() || (live && hasReturned(known, report)));
                    }
                    default -> throw new IllegalArgumentException("state must be online or offline");
                };
        if (put(publish.topic(), next)) {
            seen.add(name);
            noteReplaced(known, next);
            if (next.online()) {
                addToHistory(next, live && !Objects.equals(next.report(), known.report()));
            }
        }
    }

    /** @param fresh whether the site has just published its report, and this is its first delivery */
    private void addToHistory(Site site, boolean fresh) {
        Report report = Objects.requireNonNull(site.report());
        Instant arrival = Objects.requireNonNull(site.lastContact());
        if (fresh) {
            histories.addLive(site.name(), report, arrival);
        } else {
            histories.addCopy(site.name(), report, arrival);
        }
    }

    void remove(String name) {
        Site known = sites.remove(name);
        if (known != null) {
            bridges -= known.bridges().size();
            bytes -= weight(known);
            seen.remove(name);
            replaced.remove(name);
            histories.remove(name);
            changes++;
        }
    }

    /** The status topic of a listed site. */
    Optional<String> topicOf(String name) {
        if (!sites.containsKey(name)) {
            return Optional.empty();
        }
        Iterator<String> levels = List.of(name.split("/", -1)).iterator();
        return Optional.of(Stream.of(settings.topic().value().split("/", -1))
                .map(level -> level.equals("+") ? levels.next() : level)
                .collect(Collectors.joining("/")));
    }

    /**
     * Whether the report comes from a process that another one had replaced. After a restart the old process never
     * reports again, so this means that two processes are running under one name.
     */
    private boolean hasReturned(Site known, Report report) {
        String id = report.instance().id();
        Deque<String> former = replaced.get(known.name());
        return id != null && !id.equals(known.instance().id()) && former != null && former.contains(id);
    }

    private void noteReplaced(Site before, Site after) {
        String id = before.instance().id();
        if (id != null && !id.equals(after.instance().id())) {
            Deque<String> former = replaced.computeIfAbsent(before.name(), name -> new ArrayDeque<>(MAX_REPLACED + 1));
            former.add(id);
            if (former.size() > MAX_REPLACED) {
                former.remove();
            }
        }
    }

    /**
     * Handles the retained copy of a site's last report, which a site publishes with {@code notify.keep_report}. The
     * copy is used only if it is newer than the known report, as when the site reported while this instance was not
     * listening.
     */
    private void acceptReport(String name, InboundPublish publish) {
        if (publish.payload().length == 0) {
            return;
        }
        Report report = Report.of(JsonMapper.shared().readTree(publish.payload()));
        Site known = sites.getOrDefault(name, new Site(name, false, null, null, false));
        Report last = known.report();
        if (last == null || report.time().isAfter(last.time())) {
            Site next = new Site(name, known.online(), publishedAt(report, known), report, known.nameShared());
            if (put(publish.topic(), next)) {
                addToHistory(next, false);
            }
        }
    }

    /**
     * Estimates when a retained report was published. If this instance saw the report arrive, that time is used.
     * Otherwise it is the site's own timestamp, but neither before the last contact nor in the future.
     */
    private Instant publishedAt(Report report, Site known) {
        Instant contact = known.lastContact();
        if (contact != null && report.equals(known.report())) {
            return contact;
        }
        Instant claimed = contact != null && contact.isAfter(report.time()) ? contact : report.time();
        Instant now = clock.instant();
        return claimed.isAfter(now) ? now : claimed;
    }

    private boolean put(String topic, Site site) {
        Site known = sites.get(site.name());
        int total = bridges
                + site.bridges().size()
                - (known == null ? 0 : known.bridges().size());
        if ((known == null && sites.size() >= settings.maxSites()) || total > maxBridges) {
            skip(Skipped.LIMIT, topic, "there are too many sites or bridges; raise fleet.max_sites");
            return false;
        }
        long totalBytes = bytes + weight(site) - weight(known);
        if (totalBytes > maxBytes) {
            skip(Skipped.LIMIT, topic, "the reports exceed their share of the heap; raise -Xmx, or use shorter names");
            return false;
        }
        bridges = total;
        bytes = totalBytes;
        sites.put(site.name(), site);
        if (!site.equals(known)) {
            changes++;
        }
        return true;
    }

    /**
     * Estimates the memory that a site needs: its lines in a Prometheus scrape, plus its texts. The scrape is counted
     * because it is built in memory, and is larger than the table itself.
     */
    private static long weight(@Nullable Site site) {
        if (site == null) {
            return 0;
        }
        // A quote or a backslash counts twice, because the scrape escapes it.
        long name = OutboundPublish.utf8Length(site.name())
                + site.name().chars().filter(c -> c == '"' || c == '\\').count();
        long weight = SITE_SERIES * (SERIES_BYTES + name)
                + 2L * String.valueOf(site.instance().problem()).length();
        for (Report.Bridge bridge : site.bridges()) {
            weight += BRIDGE_SERIES * (SERIES_BYTES + name + bridge.name().length())
                    + 2L
                            * (bridge.status().length()
                                    + String.valueOf(bridge.reason()).length());
        }
        return weight;
    }

    private void skip(Skipped reason, String topic, String cause) {
        String event = Printable.of(topic) + ": " + cause;
        lastSkipped = event;
        skipped.merge(reason, 1L, Long::sum);
        warnings.warn(log, "Fleet: skipped the message on {}", event);
    }
}

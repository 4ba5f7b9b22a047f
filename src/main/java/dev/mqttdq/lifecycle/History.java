package dev.mqttdq.lifecycle;

import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;

/**
 * The last 24 hours of each bridge or queue of this instance, with one point per minute. It is stored in two small
 * files, one per UTC day. Minutes in which nothing changed are written only once an hour, to spare flash storage. If
 * the files cannot be written, the history lasts until the process ends. Thread-safe.
 */
public final class History implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(History.class);
    private static final String HEADER = "#version=1\n";
    private static final int MINUTES = 24 * 60;
    private static final int SECONDS = 60;
    private static final int MAX_UNWRITTEN_MINUTES = 60;
    private static final Pattern LINE = Pattern.compile("\\d{1,9},[^,]+(,\\d{1,9}){4},[a-z]+");

    private final Supplier<List<Sample>> samples;
    private final Catalog catalog;
    private final String group;
    private final InstantSource clock;
    /** Ring buffers by name, indexed by minute. */
    private final Map<String, Point[]> days = new HashMap<>();

    private Map<String, Sample> before = Map.of();
    private final List<String> unwritten = new ArrayList<>();
    private int writtenMinute;
    private boolean failed;

    /**
     * One bridge or queue at one moment. The first three numbers count from the start of the process.
     *
     * @param taken received messages
     * @param given messages that the remote or a consumer acknowledged
     * @param status one lower-case word
     */
    public record Sample(String name, long taken, long given, long dropped, long waiting, String status) {}

    /**
     * One minute.
     *
     * @param minute since the epoch
     * @param waiting the backlog at the end of the minute
     */
    private record Point(int minute, int taken, int given, int dropped, int waiting, String status) {

        private static Point of(int minute, Sample before, Sample now) {
            return new Point(
                    minute,
                    number(now.taken - before.taken),
                    number(now.given - before.given),
                    number(now.dropped - before.dropped),
                    number(now.waiting),
                    now.status);
        }

        private static int number(long count) {
            return (int) Math.max(0, Math.min(count, 999_999_999));
        }

        private String line(String name) {
            String encoded = URLEncoder.encode(name, StandardCharsets.UTF_8);
            return minute + "," + encoded + "," + taken + "," + given + "," + dropped + "," + waiting + "," + status;
        }
    }

    /**
     * A day as columns with one value per minute, which is null if the service was not running.
     *
     * @param from the first minute
     * @param in received messages
     * @param out messages that the remote or a consumer acknowledged
     */
    public record Day(
            Instant from,
            List<@Nullable Integer> in,
            List<@Nullable Integer> out,
            List<@Nullable Integer> dropped,
            List<@Nullable Integer> waiting,
            List<@Nullable String> status) {}

    /** @param group the catalog group that holds this history and nothing else */
    public History(Supplier<List<Sample>> samples, Catalog catalog, String group, InstantSource clock) {
        this.samples = samples;
        this.catalog = catalog;
        this.group = group;
        this.clock = clock;
        load();
    }

    private void load() {
        try {
            for (String key : documents()) {
                catalog.read(key)
                        .ifPresent(day ->
                                new String(day, StandardCharsets.UTF_8).lines().forEach(this::read));
            }
        } catch (StorageException e) {
            log.warn("Cannot load the history: {}; starting with an empty one", e.getMessage());
        }
    }

    private int minute() {
        return (int) (clock.instant().getEpochSecond() / SECONDS);
    }

    private List<String> documents() {
        return catalog.list(group).stream().filter(key -> key.endsWith(".csv")).toList();
    }

    /** Skips a line that a crash has truncated. */
    private void read(String line) {
        if (LINE.matcher(line).matches()) {
            String[] fields = line.split(",");
            put(
                    URLDecoder.decode(fields[1], StandardCharsets.UTF_8),
                    new Point(
                            Integer.parseInt(fields[0]),
                            Integer.parseInt(fields[2]),
                            Integer.parseInt(fields[3]),
                            Integer.parseInt(fields[4]),
                            Integer.parseInt(fields[5]),
                            fields[6]));
        }
    }

    private void put(String name, Point point) {
        days.computeIfAbsent(name, any -> new Point[MINUTES])[point.minute() % MINUTES] = point;
    }

    /** Records the minute since the last call. */
    @Scheduled(fixedRate = SECONDS * 1_000)
    synchronized void note() {
        int minute = minute();
        Map<String, Sample> now = samples.get().stream().collect(Collectors.toMap(Sample::name, sample -> sample));
        loadIfTakenOver(now.keySet());
        now.forEach((name, sample) -> {
            Sample last = before.get(name);
            if (last != null) {
                Point point = Point.of(minute, last, sample);
                put(name, point);
                unwritten.add(point.line(name));
            }
        });
        boolean idle = now.equals(before) && !catalog.isShared();
        before = now;
        days.values().removeIf(day -> Stream.of(day).noneMatch(point -> isRecent(point, minute)));
        if (!idle || Math.abs(minute - writtenMinute) >= MAX_UNWRITTEN_MINUTES) {
            write();
        }
    }

    @Override
    public synchronized void close() {
        write();
    }

    /** The former owner has written the earlier points. */
    private void loadIfTakenOver(Set<String> names) {
        if (catalog.isShared() && !before.keySet().containsAll(names)) {
            load();
        }
    }

    private static boolean isRecent(@Nullable Point point, int now) {
        return point != null && point.minute() > now - MINUTES && point.minute() <= now;
    }

    private void write() {
        if (unwritten.isEmpty()) {
            return;
        }
        String lines = String.join("\n", unwritten);
        unwritten.clear();
        writtenMinute = minute();
        LocalDate today = LocalDate.ofInstant(clock.instant(), ZoneOffset.UTC);
        String key = group + "/" + today + ".csv";
        try {
            List<String> stored = documents();
            String yesterday = group + "/" + today.minusDays(1) + ".csv";
            stored.stream().filter(old -> old.compareTo(yesterday) < 0).forEach(catalog::delete);
            String text = (stored.contains(key) ? "" : HEADER) + lines + "\n";
            catalog.append(key, text.getBytes(StandardCharsets.UTF_8));
            failed = false;
        } catch (StorageException e) {
            if (!failed) {
                log.warn("Cannot save the history: {}; it is kept in memory until a restart", e.getMessage());
            }
            failed = true;
        }
    }

    /** The last day of a bridge or queue, from its first known minute; empty if there is none. */
    public synchronized Day of(String name) {
        loadIfTakenOver(Set.of(name));
        int now = minute();
        Point[] day = days.getOrDefault(name, new Point[MINUTES]);
        int first = Stream.of(day)
                .filter(point -> isRecent(point, now))
                .mapToInt(Point::minute)
                .min()
                .orElse(now + 1);
        List<@Nullable Point> points = new ArrayList<>();
        for (int minute = first; minute <= now; minute++) {
            Point point = day[minute % MINUTES];
            points.add(point != null && point.minute() == minute ? point : null);
        }
        return new Day(
                Instant.ofEpochSecond((long) first * SECONDS),
                column(points, Point::taken),
                column(points, Point::given),
                column(points, Point::dropped),
                column(points, Point::waiting),
                column(points, Point::status));
    }

    private static <T> List<@Nullable T> column(List<@Nullable Point> points, Function<Point, T> value) {
        return points.stream()
                .<@Nullable T>map(point -> point == null ? null : value.apply(point))
                .toList();
    }
}

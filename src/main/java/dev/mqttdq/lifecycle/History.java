package dev.mqttdq.lifecycle;

import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.catalog.Catalog;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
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
 * The last 24 hours of each bridge or queue of this instance, with one point per minute. It is stored in two files, one
 * per UTC day, and read only on request, so that it costs neither heap nor start time. Minutes in which nothing changed
 * are written only once an hour, to reduce the wear on flash storage. While the files cannot be written, the latest
 * points stay in memory. Thread-safe.
 */
public final class History implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(History.class);
    private static final String HEADER = "#version=1\n";
    private static final int MINUTES = 24 * 60;
    private static final int SECONDS = 60;
    private static final int MAX_UNWRITTEN_MINUTES = 60;
    private static final int MAX_UNWRITTEN_LINES = 20_000;
    private static final Pattern LINE = Pattern.compile("\\d{1,9},[^,]+(,\\d{1,9}){4},[a-z]+");

    private final Supplier<List<Sample>> samples;
    private final Catalog catalog;
    private final String group;
    private final InstantSource clock;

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

        private static Point parse(String line) {
            String[] fields = line.split(",");
            return new Point(
                    Integer.parseInt(fields[0]),
                    Integer.parseInt(fields[2]),
                    Integer.parseInt(fields[3]),
                    Integer.parseInt(fields[4]),
                    Integer.parseInt(fields[5]),
                    fields[6]);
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

    /**
     * Creates a history that is stored in the catalog.
     *
     * @param group the catalog group that holds this history and nothing else
     */
    public History(Supplier<List<Sample>> samples, Catalog catalog, String group, InstantSource clock) {
        this.samples = samples;
        this.catalog = catalog;
        this.group = group;
        this.clock = clock;
    }

    private int minute() {
        return (int) (clock.instant().getEpochSecond() / SECONDS);
    }

    private List<String> documents() {
        return catalog.list(group).stream().filter(key -> key.endsWith(".csv")).toList();
    }

    /**
     * Reads the last day of one bridge or queue into a ring buffer that is indexed by minute. The files are read
     * without the lock, so that a slow read does not block {@link #note}.
     */
    private Point[] read(String name, int now) {
        Point[] day = new Point[MINUTES];
        String field = "," + URLEncoder.encode(name, StandardCharsets.UTF_8) + ",";
        Consumer<String> collect = line -> {
            // The pattern skips a line that a crash has truncated.
            if (line.startsWith(field, line.indexOf(',')) && LINE.matcher(line).matches()) {
                Point point = Point.parse(line);
                if (isRecent(point, now)) {
                    day[point.minute() % MINUTES] = point;
                }
            }
        };
        List<String> latest = unwrittenLines();
        try {
            documents().forEach(key -> catalog.readLines(key, collect));
        } catch (StorageException e) {
            log.warn("Cannot read the history: {}; the chart is incomplete", e.getMessage());
        }
        latest.forEach(collect);
        return day;
    }

    private synchronized List<String> unwrittenLines() {
        return List.copyOf(unwritten);
    }

    /** Records the minute since the last call. */
    @Scheduled(fixedRate = SECONDS * 1_000)
    synchronized void note() {
        int minute = minute();
        Map<String, Sample> now = samples.get().stream().collect(Collectors.toMap(Sample::name, sample -> sample));

        now.forEach((name, sample) -> {
            Sample last = before.get(name);
            if (last != null) {
                unwritten.add(Point.of(minute, last, sample).line(name));
            }
        });
        boolean idle = now.equals(before) && !catalog.isShared();
        before = now;
        if (!idle
                || unwritten.size() >= MAX_UNWRITTEN_LINES
                || Math.abs(minute - writtenMinute) >= MAX_UNWRITTEN_MINUTES) {
            write();
        }
    }

    @Override
    public synchronized void close() {
        write();
    }

    private static boolean isRecent(@Nullable Point point, int now) {
        return point != null && point.minute() > now - MINUTES && point.minute() <= now;
    }

    private void write() {
        if (unwritten.isEmpty()) {
            return;
        }
        String lines = String.join("\n", unwritten);
        writtenMinute = minute();
        LocalDate today = LocalDate.ofInstant(clock.instant(), ZoneOffset.UTC);
        String key = group + "/" + today + ".csv";
        try {
            List<String> stored = documents();
            String yesterday = group + "/" + today.minusDays(1) + ".csv";
            stored.stream().filter(old -> old.compareTo(yesterday) < 0).forEach(catalog::delete);
            // After a failed append, begin with a newline, because that append may have left half a line.
            String text = (stored.contains(key) ? "" : HEADER) + (failed ? "\n" : "") + lines + "\n";
            catalog.append(key, text.getBytes(StandardCharsets.UTF_8));
            unwritten.clear();
            failed = false;
        } catch (StorageException e) {
            if (!failed) {
                log.warn("Cannot save the history: {}; retrying", e.getMessage());
            }
            failed = true;
            unwritten
                    .subList(0, Math.max(0, unwritten.size() - MAX_UNWRITTEN_LINES))
                    .clear();
        }
    }

    /** The last day of a bridge or queue, from its first known minute; empty if there is none. */
    public Day of(String name) {
        int now = minute();
        Point[] day = read(name, now);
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

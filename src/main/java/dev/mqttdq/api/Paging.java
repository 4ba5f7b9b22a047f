package dev.mqttdq.api;

import static dev.mqttdq.api.ApiErrors.badRequest;

import dev.mqttdq.response.FailedNode;
import dev.mqttdq.response.PageMeta;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.web.server.ResponseStatusException;

/**
 * The requested page of bridges or queues. A cursor is the last name returned, so items that are added or removed
 * between two requests do not cause others to be skipped or repeated.
 *
 * @param after the name that precedes the page; empty for the first page
 */
public record Paging(int limit, String after) {

    private static final int MAX_LIMIT = 10_000;

    /** Distinguishes our cursors from other Base64 text. */
    private static final String MARK = "after:";

    /** A single page with all items. */
    public static final Paging ALL = new Paging(Integer.MAX_VALUE, "");

    /**
     * Parses the paging parameters of a request.
     *
     * @throws ResponseStatusException if they are invalid
     */
    public static Paging asked(@Nullable String limit, int defaultLimit, @Nullable String cursor) {
        int number = defaultLimit;
        if (limit != null) {
            number = limit.matches("\\d{1,5}") ? Integer.parseInt(limit) : 0;
        }
        if (limit != null && (number < 1 || number > MAX_LIMIT)) {
            throw badRequest("limit must be an integer from 1 to " + MAX_LIMIT);
        }
        String mark = cursor == null ? MARK : decoded(cursor);
        if (!mark.startsWith(MARK)) {
            throw badRequest("cursor must be the meta.cursor of a previous response");
        }
        return new Paging(number, mark.substring(MARK.length()));
    }

    private static String decoded(String cursor) {
        try {
            return new String(Base64.getUrlDecoder().decode(cursor), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return "";
        }
    }

    /** @param cursor null on the last page */
    public record Page<T>(List<T> items, @Nullable String cursor) {

        public PageMeta meta(List<FailedNode> failed) {
            return new PageMeta(cursor != null, cursor, failed);
        }
    }

    /**
     * @param all sorted by name
     * @param more whether further items exist beyond these
     */
    public <T> Page<T> select(List<T> all, Function<T, String> name, boolean more) {
        List<T> following =
                all.stream().filter(one -> name.apply(one).compareTo(after) > 0).toList();
        List<T> part = following.stream().limit(limit).toList();
        if (!more && following.size() <= limit) {
            return new Page<>(part, null);
        }
        String last = MARK + name.apply(part.get(part.size() - 1));
        return new Page<>(
                part, Base64.getUrlEncoder().withoutPadding().encodeToString(last.getBytes(StandardCharsets.UTF_8)));
    }
}

package dev.mqttdq.ingress.session.stored;

import dev.mqttdq.ingress.session.stored.SessionEntry.Filter;
import java.util.List;

/**
 * A session that a bridge or queue has left at a server, and that may still hold messages.
 *
 * @param server the server's address, as {@code host:port}
 * @param key the session's key in the {@link SessionEntries}
 * @param filters those to which it may be subscribed, as they appear in SUBSCRIBE
 * @param sinceMillis when it was left, by the message clock; {@link #UNDATED} if that has not been recorded yet
 */
public record UndrainedSession(String server, String key, String bridge, List<String> filters, long sinceMillis) {

    public static final long UNDATED = 0;

    public UndrainedSession {
        filters = List.copyOf(filters);
    }

    /** The client ID as the broker knows it. */
    public String clientId() {
        return SessionEntries.clientId(key);
    }

    /** Identifies it among all sessions. */
    public String name() {
        return name(server, key);
    }

    static String name(String server, String key) {
        return server + " " + key;
    }

    public UndrainedSession since(long millis) {
        return new UndrainedSession(server, key, bridge, filters, millis);
    }

    UndrainedSession assignedTo(String otherBridge) {
        return new UndrainedSession(server, key, otherBridge, filters, sinceMillis);
    }

    /** A line with the time, followed by the text of a {@link SessionEntry}. */
    String encode() {
        List<Filter> unconfirmed = filters.stream().map(Filter::unconfirmed).toList();
        return sinceMillis + "\n" + new SessionEntry(server, bridge, unconfirmed).encode();
    }

    /** Accepts any text, so that a damaged entry affects only its own session. */
    static UndrainedSession decode(String name, String text) {
        String[] timeAndEntry = text.split("\n", 2);
        SessionEntry entry = SessionEntry.decode(timeAndEntry[timeAndEntry.length - 1]);
        long since = timeAndEntry[0].matches("\\d{1,18}") ? Long.parseLong(timeAndEntry[0]) : UNDATED;
        int space = name.indexOf(' ');
        return new UndrainedSession(
                name.substring(0, Math.max(0, space)),
                name.substring(space + 1),
                entry.bridge(),
                entry.filters().stream().map(Filter::onWire).toList(),
                since);
    }
}

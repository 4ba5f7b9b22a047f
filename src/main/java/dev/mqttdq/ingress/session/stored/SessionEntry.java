package dev.mqttdq.ingress.session.stored;

import dev.mqttdq.message.Qos;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * The stored record of one session at a source broker. Its text has a line for the server, one for the bridge, and one
 * with QoS and filter for each subscription. No other class knows that format.
 */
record SessionEntry(String server, String bridge, List<Filter> filters) {

    /** The bridge of a version 1 entry, until one claims it by its client ID. */
    static final String UNCLAIMED = "";

    private static final int SERVER_LINE = 0;
    private static final int BRIDGE_LINE = 1;

    /**
     * A filter to which the session may be subscribed.
     *
     * @param grant the start of its line: the granted QoS or a question mark, and a space
     * @param onWire as in the SUBSCRIBE, with any share group
     */
    record Filter(String grant, String onWire) {

        /**
         * The start of the line of a filter that is not granted. Every release, old or new, reads it as differing from
         * the configured QoS, and so subscribes again.
         */
        private static final String UNCONFIRMED = "? ";

        static Filter granted(Qos qos, String onWire) {
            return new Filter(qos.value() + " ", onWire);
        }

        static Filter unconfirmed(String onWire) {
            return new Filter(UNCONFIRMED, onWire);
        }

        boolean isGranted() {
            return !grant.equals(UNCONFIRMED);
        }

        private static Filter decode(String line) {
            int end = Math.min(UNCONFIRMED.length(), line.length());
            return new Filter(line.substring(0, end), line.substring(end));
        }
    }

    SessionEntry {
        filters = List.copyOf(filters);
    }

    SessionEntry assignedTo(String otherBridge) {
        return new SessionEntry(server, otherBridge, filters);
    }

    /** The entry for another address, which has granted nothing yet. */
    SessionEntry movedTo(String otherServer) {
        return new SessionEntry(otherServer, bridge, revoking(any -> true).filters);
    }

    /** The entry with those of these filters that it lacks, as not granted. */
    SessionEntry adding(List<String> onWire) {
        List<Filter> all = new ArrayList<>(filters);
        onWire.stream()
                .filter(added -> filters.stream().noneMatch(filter -> filter.onWire.equals(added)))
                .forEach(added -> all.add(Filter.unconfirmed(added)));
        return new SessionEntry(server, bridge, all);
    }

    /** The entry with the selected filters marked as not granted. */
    SessionEntry revoking(Predicate<String> selected) {
        List<Filter> revoked = filters.stream()
                .map(filter -> selected.test(filter.onWire) ? Filter.unconfirmed(filter.onWire) : filter)
                .toList();
        return new SessionEntry(server, bridge, revoked);
    }

    String encode() {
        List<String> lines = new ArrayList<>(List.of(server, bridge));
        filters.forEach(filter -> lines.add(filter.grant + filter.onWire));
        return String.join("\n", lines);
    }

    /** Parses an entry. It accepts any text, so that a damaged entry affects only its own session. */
    static SessionEntry decode(String text) {
        List<String> lines = text.lines().toList();
        String server = lines.size() > SERVER_LINE ? lines.get(SERVER_LINE) : "";
        String bridge = lines.size() > BRIDGE_LINE ? lines.get(BRIDGE_LINE) : UNCLAIMED;
        List<Filter> filters =
                lines.stream().skip(BRIDGE_LINE + 1).map(Filter::decode).toList();
        return new SessionEntry(server, bridge, filters);
    }

    /** Adds the bridge's line to a text of version 1, and returns any other text unchanged. */
    static String migrate(String text) {
        List<String> lines = new ArrayList<>(text.lines().toList());
        // A subscription starts with a QoS and a space; a bridge's name never does.
        boolean filterFollowsServer =
                lines.size() > BRIDGE_LINE && lines.get(BRIDGE_LINE).matches("(?s)[012] .*");
        if (lines.size() == BRIDGE_LINE || filterFollowsServer) {
            lines.add(BRIDGE_LINE, UNCLAIMED);
            return String.join("\n", lines) + "\n";
        }
        return text;
    }
}

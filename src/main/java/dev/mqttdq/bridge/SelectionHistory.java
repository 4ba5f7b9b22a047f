package dev.mqttdq.bridge;

import dev.mqttdq.ingress.session.stored.Selection;
import dev.mqttdq.message.TopicFilters;
import java.util.List;
import java.util.stream.Stream;

/**
 * The messages that a bridge accepts, and those that it accepted before its last edits. An edit can <i>move</i> topics
 * to another bridge; this one then keeps accepting them until its source session has delivered their backlog.
 *
 * @param previous the earlier topics, newest first
 * @param moving whether the source session may still hold messages from before those edits
 * @param neighbours a hash of the name and the topics of each bridge that forwards some of the same topics to another
 *     remote
 * @param unaffectedBridges those hashes before the edits. A bridge whose hash is still the same has not gained any
 *     topic.
 * @param inherited the bridge's former name (the setting {@code renamed_from}), if that bridge's topics were added to
 *     {@code previous}; otherwise empty
 */
record SelectionHistory(
        Selection current,
        List<Topics> previous,
        boolean moving,
        List<String> neighbours,
        List<String> unaffectedBridges,
        String inherited) {

    private static final int MAX_PREVIOUS = 16;

    record Topics(TopicFilters filter, TopicFilters excluded) {

        static Topics of(Selection selection) {
            return new Topics(selection.filter(), selection.excluded());
        }

        boolean takes(String wireTopic, String topic) {
            return filter.matches(wireTopic) && !excludes(wireTopic, topic);
        }

        boolean excludes(String wireTopic, String topic) {
            return excluded.matches(wireTopic) || excluded.matches(topic);
        }
    }

    static SelectionHistory of(Selection first) {
        return new SelectionHistory(first, List.of(), false, List.of(), List.of(), "");
    }

    SelectionHistory followedBy(Selection next) {
        return new SelectionHistory(next, previous, moving, neighbours, unaffectedBridges, inherited)
                .after(List.of(Topics.of(current)), neighbours);
    }

    /** Adds the topics of another bridge to the previous ones, because this bridge has taken over its session. */
    SelectionHistory inheriting(SelectionHistory other) {
        return after(
                other.withPrevious(List.of(Topics.of(other.current))),
                other.moving ? other.unaffectedBridges : other.neighbours);
    }

    private SelectionHistory after(List<Topics> earlier, List<String> earlierNeighbours) {
        if (earlier.stream().allMatch(Topics.of(current)::equals)) {
            return this;
        }
        return new SelectionHistory(
                current,
                withPrevious(earlier),
                true,
                neighbours,
                moving ? unaffectedBridges : earlierNeighbours,
                inherited);
    }

    /** These topics, followed by those of an unfinished move. */
    private List<Topics> withPrevious(List<Topics> newer) {
        return Stream.concat(newer.stream(), moving ? previous.stream() : Stream.empty())
                .distinct()
                .limit(MAX_PREVIOUS)
                .toList();
    }

    SelectionHistory startedWith(List<String> newNeighbours, String renamedFrom) {
        return new SelectionHistory(current, previous, moving, newNeighbours, unaffectedBridges, renamedFrom);
    }

    SelectionHistory withNeighbours(List<String> newNeighbours) {
        return startedWith(newNeighbours, inherited);
    }

    SelectionHistory finished() {
        return new SelectionHistory(current, previous, false, neighbours, unaffectedBridges, inherited);
    }
}

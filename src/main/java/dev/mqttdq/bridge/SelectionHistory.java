package dev.mqttdq.bridge;

import dev.mqttdq.ingress.session.stored.Selection;
import dev.mqttdq.message.TopicFilters;
import java.util.List;
import java.util.stream.Stream;

/**
 * The messages that a bridge accepts, and those that it accepted before its last edits.
 *
 * @param formers the earlier topics, newest first
 * @param moving whether the session may not have caught up since those edits
 * @param neighbours fingerprints of the bridges that forward some of the same topics to other remotes
 * @param bystanders the neighbours before those edits. No topic has moved to one that is unchanged.
 * @param inherited the {@code renamed_from} whose topics were added to the formers; empty for none
 */
record SelectionHistory(
        Selection current,
        List<Topics> formers,
        boolean moving,
        List<String> neighbours,
        List<String> bystanders,
        String inherited) {

    private static final int MAX_FORMERS = 16;

    record Topics(TopicFilters filter, TopicFilters excluded) {

        static Topics of(Selection selection) {
            return new Topics(selection.filter(), selection.excluded());
        }

        boolean takes(String wireTopic, String topic) {
            return filter.matches(wireTopic) && !excluded.matches(wireTopic) && !excluded.matches(topic);
        }
    }

    static SelectionHistory of(Selection first) {
        return new SelectionHistory(first, List.of(), false, List.of(), List.of(), "");
    }

    SelectionHistory followedBy(Selection next) {
        return new SelectionHistory(next, formers, moving, neighbours, bystanders, inherited)
                .after(List.of(Topics.of(current)), neighbours);
    }

    /** The bridge has taken over the session of another. */
    SelectionHistory inheriting(SelectionHistory other) {
        return after(
                other.withFormers(List.of(Topics.of(other.current))),
                other.moving ? other.bystanders : other.neighbours);
    }

    private SelectionHistory after(List<Topics> earlier, List<String> earlierNeighbours) {
        if (earlier.stream().allMatch(Topics.of(current)::equals)) {
            return this;
        }
        return new SelectionHistory(
                current, withFormers(earlier), true, neighbours, moving ? bystanders : earlierNeighbours, inherited);
    }

    /** These topics, followed by those of an unfinished move. */
    private List<Topics> withFormers(List<Topics> newer) {
        return Stream.concat(newer.stream(), moving ? formers.stream() : Stream.empty())
                .distinct()
                .limit(MAX_FORMERS)
                .toList();
    }

    SelectionHistory startedWith(List<String> newNeighbours, String renamedFrom) {
        return new SelectionHistory(current, formers, moving, newNeighbours, bystanders, renamedFrom);
    }

    SelectionHistory finished() {
        return new SelectionHistory(current, formers, false, neighbours, bystanders, inherited);
    }
}

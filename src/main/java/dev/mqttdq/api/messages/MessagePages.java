package dev.mqttdq.api.messages;

import dev.mqttdq.api.messages.MessageSearch.Match;
import dev.mqttdq.api.messages.MessageSearch.Source;
import dev.mqttdq.api.rest.MessageJson;
import dev.mqttdq.replay.DeliveredMessages;
import dev.mqttdq.response.MessagePage;
import dev.mqttdq.response.MessageView;
import dev.mqttdq.store.StoredMessages;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Turns a search into the pages of a response.
 *
 * @param withStates whether each message names its state
 * @param notes supplies explanations, such as why a message is not delivered or why nothing was found
 */
record MessagePages(MessageSearch search, MessageJson json, boolean withStates, SearchNotes notes) {

    /** The most messages that are read for one page. */
    static final int MAX_SCANNED = 50_000;

    MessagePage next(int limit, @Nullable String notice) {
        List<Match> matches = search.next(limit, search.scanned() + MAX_SCANNED);
        if (withStates && matches.stream().anyMatch(match -> match.source().state() != MessageState.WAITING)) {
            // Sort by arrival, because dead letters and the copies of delivered messages are stored in the order in
            // which they left the backlog.
            matches = matches.stream()
                    .sorted(Comparator.comparingLong(Match::arrivalMillis))
                    .toList();
        }
        Map<Source, Set<Long>> inflight = withStates ? inflight(matches) : Map.of();
        List<MessageView> views = matches.stream()
                .map(match ->
                        withStates ? view(match).withState(state(match, inflight), notes.detail(match)) : view(match))
                .toList();
        return new MessagePage(views, search.cursor(), notice, views.isEmpty() ? notes.hints(search) : List.of());
    }

    private static Map<Source, Set<Long>> inflight(List<Match> matches) {
        Map<Source, Set<Long>> inflight = new HashMap<>();
        matches.stream()
                .filter(match -> match.source().state() == MessageState.WAITING)
                .collect(Collectors.groupingBy(
                        Match::source,
                        Collectors.mapping(match -> match.found().place().offset(), Collectors.toList())))
                .forEach((source, offsets) -> inflight.put(
                        source, StoredMessages.answer(source.partition().dispatchedAmong(offsets))));
        return inflight;
    }

    private static String state(Match match, Map<Source, Set<Long>> inflight) {
        Set<Long> offsets = inflight.getOrDefault(match.source(), Set.of());
        return offsets.contains(match.found().place().offset())
                ? "inflight"
                : match.source().state().label();
    }

    private MessageView view(Match match) {
        return switch (match.source().state()) {
            case WAITING -> json.stored(match.found(), false);
            case DEAD -> json.stored(match.found(), true);
            case DELIVERED -> json.kept(DeliveredMessages.entry(match.found().stored()));
        };
    }
}

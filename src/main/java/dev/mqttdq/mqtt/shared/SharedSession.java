package dev.mqttdq.mqtt.shared;

import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SessionMember;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The inbound side of one shared connection. It routes each message to its subscribers, and acknowledges the messages
 * in order, each when all its receivers have acknowledged it. Messages are dispatched only while every
 * {@link SessionMember} of the broker session is connected and has room in its receive budget, because a member that is
 * restarting must not lose its messages to the others.
 *
 * <p>Until then they are held, and beyond {@link #MAX_HELD_BYTES} reading stops. That also stops the responses that
 * publishers need, and with a full disk they are the only way to free space. So after {@link #STALL_SECONDS}, reading
 * resumes and further messages are skipped without acknowledgement. A reconnect makes the broker redeliver them when
 * there is room again.
 *
 * <p>Belongs to the connection's I/O thread.
 */
final class SharedSession implements MessageListener {

    static final long MAX_HELD_BYTES = 1 << 20;
    static final int STALL_SECONDS = 5;
    /** No broker can have more messages in flight than there are packet IDs. */
    private static final int MAX_UNACKNOWLEDGED = 65_535;

    private static final class Acknowledgement {
        private final int packetId;
        private final Qos qos;
        private int awaitedReceivers;

        Acknowledgement(InboundPublish message) {
            packetId = message.packetId();
            qos = message.qos();
        }
    }

    private record Unsubscribe(
            SharedSubscriber subscriber, List<String> filters, Consumer<@Nullable RemoteException> result) {}

    private final boolean persistent;
    private final Executor thread;
    private final Runnable reconnect;
    private final ReceiveBudget budget;
    /** The subscribers, each with its outstanding acknowledgements in order. */
    private final Map<SharedSubscriber, Deque<Acknowledgement>> subscribers = new LinkedHashMap<>();

    private final Deque<List<InboundPublish>> held = new ArrayDeque<>();
    private final Deque<Acknowledgement> dispatched = new ArrayDeque<>();
    private final List<Acknowledgement> skipped = new ArrayList<>();
    private final List<Unsubscribe> deferred = new ArrayList<>();

    private @Nullable SubscribingConnection connection;
    private boolean skipping;
    private int stalledSeconds;
    /** Ticks since the last QoS 1 or 2 message. */
    private int quietSeconds;

    private volatile boolean caughtUp = true;

    /**
     * @param persistent whether the broker redelivers unacknowledged messages after a reconnect
     * @param reconnect closes the connection, and this session with it
     */
    SharedSession(boolean persistent, Executor thread, Runnable reconnect) {
        this.persistent = persistent;
        this.thread = thread;
        this.reconnect = reconnect;
        budget = new ReceiveBudget(() -> MAX_HELD_BYTES);
    }

    /** Returns the budget of the held messages. The connection stops reading while it is full. */
    ReceiveBudget budget() {
        return budget;
    }

    boolean isPersistent() {
        return persistent;
    }

    void open(SubscribingConnection accepted) {
        connection = accepted;
    }

    void close() {
        connection = null;
        held.clear();
    }

    void join(SharedSubscriber subscriber) {
        subscribers.put(subscriber, new ArrayDeque<>());
        subscriber.budget.setListener(() -> thread.execute(this::advance));
        advance();
    }

    void leave(SharedSubscriber subscriber) {
        deferred.removeIf(request -> request.subscriber == subscriber);
        Deque<Acknowledgement> owed = subscribers.remove(subscriber);
        if (connection != null && owed != null && !owed.isEmpty()) {
            reconnect.run();
        }
    }

    @Override
    public void arrived(SubscribingConnection from, List<InboundPublish> messages) {
        if (connection == null) {
            return;
        }
        if (messages.stream().anyMatch(message -> message.qos() != Qos.AT_MOST_ONCE)) {
            quietSeconds = 0;
        }
        if (skipping) {
            messages.forEach(this::skip);
        } else {
            held.add(messages);
            budget.take(weight(messages));
        }
        advance();
    }

    private static long weight(List<InboundPublish> messages) {
        return messages.stream()
                .mapToLong(message -> message.message(0).weight())
                .sum();
    }

    private void skip(InboundPublish message) {
        if (message.qos() != Qos.AT_MOST_ONCE && skipped.size() < MAX_UNACKNOWLEDGED) {
            skipped.add(new Acknowledgement(message));
        }
        if (message.qos() == Qos.AT_MOST_ONCE || !persistent) {
            lost(message.topic());
        }
    }

    @Override
    public void lost(String topic) {
        receivers(topic).forEach(receiver -> receiver.messages.lost(topic));
    }

    @Override
    public void released(int packetId) {
        subscribers.keySet().forEach(subscriber -> subscriber.messages.released(packetId));
    }

    void acknowledge(SharedSubscriber subscriber, int packetId) {
        Acknowledgement next =
                Objects.requireNonNull(subscribers.get(subscriber)).remove();
        if (next.packetId != packetId) {
            throw new IllegalStateException("acknowledged packet " + packetId + " before " + next.packetId);
        }
        next.awaitedReceivers--;
        sendAcknowledgements();
        if (skipping && dispatched.isEmpty()) {
            thread.execute(this::advance);
        }
    }

    private void sendAcknowledgements() {
        while (connection != null && !dispatched.isEmpty() && dispatched.element().awaitedReceivers == 0) {
            Acknowledgement next = dispatched.remove();
            connection.acknowledge(next.packetId, next.qos);
            stalledSeconds = 0;
        }
    }

    /**
     * Unsubscribes from the filters that no other member uses. It waits until all members are connected, because a
     * filter may have moved from one member to another, and the broker has only one subscription for both.
     */
    void unsubscribe(SharedSubscriber subscriber, List<String> filters, Consumer<@Nullable RemoteException> result) {
        deferred.add(new Unsubscribe(subscriber, filters, result));
        advance();
    }

    private void send(SubscribingConnection open, Unsubscribe request) {
        List<String> unused = new ArrayList<>(request.filters);
        subscribers.keySet().stream()
                .filter(other -> other != request.subscriber)
                .forEach(other -> unused.removeAll(other.member.filters()));
        if (unused.isEmpty()) {
            request.result.accept(null);
        } else {
            open.unsubscribe(unused, request.result);
        }
    }

    private void advance() {
        SubscribingConnection open = connection;
        if (open == null) {
            return;
        }
        if (absentMembers().isEmpty()) {
            List<Unsubscribe> due = List.copyOf(deferred);
            deferred.clear();
            due.forEach(request -> send(open, request));
            while (!held.isEmpty() && allHaveRoom()) {
                dispatch(held.remove());
            }
            if (skipping && held.isEmpty() && allHaveRoom()) {
                recover();
            }
        }
        // One member's messages may be queued at the broker behind another's, so a drain needs the whole session idle.
        caughtUp = held.isEmpty() && !skipping && (members().size() < 2 || (dispatched.isEmpty() && quietSeconds > 1));
    }

    private boolean allHaveRoom() {
        return !subscribers.isEmpty() && subscribers.keySet().stream().allMatch(SharedSession::hasRoom);
    }

    private static boolean hasRoom(SharedSubscriber subscriber) {
        return subscriber.messages != MessageListener.NONE
                && !subscriber.budget.isShut()
                && !subscriber.budget.isFull();
    }

    private void dispatch(List<InboundPublish> messages) {
        stalledSeconds = 0;
        Map<SharedSubscriber, List<InboundPublish>> batches = new LinkedHashMap<>();
        for (InboundPublish message : messages) {
            List<SharedSubscriber> receivers = receivers(message.topic());
            receivers.forEach(receiver ->
                    batches.computeIfAbsent(receiver, any -> new ArrayList<>()).add(message));
            if (message.qos() != Qos.AT_MOST_ONCE) {
                Acknowledgement owed = new Acknowledgement(message);
                owed.awaitedReceivers = receivers.size();
                dispatched.add(owed);
                receivers.forEach(receiver ->
                        Objects.requireNonNull(subscribers.get(receiver)).add(owed));
            }
        }
        if (!skipping) {
            budget.release(weight(messages));
        }
        batches.forEach((receiver, batch) -> receiver.messages.arrived(receiver, batch));
    }

    /** A message that nobody claims goes to one subscriber, which counts and reports it. */
    private List<SharedSubscriber> receivers(String topic) {
        TreeMap<SessionMember.Claim, List<SharedSubscriber>> byClaim = subscribers.keySet().stream()
                .collect(Collectors.groupingBy(
                        subscriber -> subscriber.member.claim(topic), TreeMap::new, Collectors.toList()));
        Map.Entry<SessionMember.Claim, List<SharedSubscriber>> strongest = byClaim.lastEntry();
        if (strongest == null) {
            return List.of();
        }
        return strongest.getKey() == SessionMember.Claim.NONE
                ? strongest.getValue().subList(0, 1)
                : strongest.getValue();
    }

    private void recover() {
        if (skipped.isEmpty() || !persistent) {
            // A reconnect would end a clean session, and lose what the broker still queues for it.
            skipping = false;
            dispatched.addAll(skipped);
            skipped.clear();
            sendAcknowledgements();
        } else if (dispatched.isEmpty()) {
            reconnect.run();
        }
    }

    /**
     * Call once a second.
     *
     * @param responseAwaited whether any user of the connection waits for a packet from the broker
     */
    void tick(boolean responseAwaited) {
        quietSeconds++;
        stalledSeconds = held.isEmpty() && dispatched.isEmpty() && !skipping ? 0 : stalledSeconds + 1;
        boolean stalled = stalledSeconds >= STALL_SECONDS;
        if (stalled && responseAwaited && budget.isFull()) {
            skipping = true;
            budget.release(budget.held());
        }
        advance();
        Map<String, String> blocking = stalled ? blockingMembers() : Map.of();
        for (SharedSubscriber subscriber : subscribers.keySet()) {
            subscriber.setBlockedBy(blocking.entrySet().stream()
                    .filter(member -> !member.getKey().equals(subscriber.member.id()))
                    .map(Map.Entry::getValue)
                    .toList());
        }
    }

    private Map<String, String> blockingMembers() {
        Set<String> working = subscribers.entrySet().stream()
                .filter(entry -> hasRoom(entry.getKey()) && entry.getValue().isEmpty())
                .map(entry -> entry.getKey().member.id())
                .collect(Collectors.toSet());
        Map<String, String> blocking = members();
        blocking.keySet().removeAll(working);
        return blocking;
    }

    private Map<String, String> absentMembers() {
        Map<String, String> absent = members();
        subscribers.keySet().forEach(subscriber -> absent.remove(subscriber.member.id()));
        return absent;
    }

    private Map<String, String> members() {
        Map<String, String> members = new TreeMap<>();
        subscribers.keySet().forEach(subscriber -> members.putAll(subscriber.member.members()));
        return members;
    }

    /** Whether the broker can be assumed to have no more queued messages for any subscriber. Thread-safe. */
    boolean isCaughtUp() {
        return caughtUp;
    }
}

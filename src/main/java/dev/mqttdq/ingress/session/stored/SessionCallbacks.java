package dev.mqttdq.ingress.session.stored;

import dev.mqttdq.message.TopicMove;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The callbacks by which the source sessions reach the managers of bridges and queues, which are in packages that this
 * one must not import. Thread-safe.
 */
public final class SessionCallbacks {

    private volatile BooleanSupplier mayUnsubscribe = () -> true;
    private volatile Function<LocalSubscription, TopicMove> moves = any -> TopicMove.NONE;
    private volatile Runnable onSaveFailure = () -> {};

    /** Keeps the filters of other configurations subscribed while another instance may still want them. */
    public void unsubscribeOnlyIf(BooleanSupplier agreed) {
        mayUnsubscribe = agreed;
    }

    public boolean mayUnsubscribe() {
        return mayUnsubscribe.getAsBoolean();
    }

    public void findMovesWith(Function<LocalSubscription, TopicMove> finder) {
        moves = finder;
    }

    /**
     * Finds the topics that an edit has moved from this subscription to other bridges. Call it once for each inbound
     * flow, on the thread that creates it.
     */
    public TopicMove beginMove(LocalSubscription subscription) {
        return subscription.source().isListener() ? TopicMove.NONE : moves.apply(subscription);
    }

    /** @param task runs on any thread after a failed write, and must not block */
    public void whenSaveFails(Runnable task) {
        onSaveFailure = task;
    }

    void saveFailed() {
        onSaveFailure.run();
    }
}

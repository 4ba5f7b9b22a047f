package dev.mqttdq.ingress;

import dev.mqttdq.ingress.session.CatchUp;
import dev.mqttdq.ingress.session.IngressState;
import dev.mqttdq.ingress.session.SessionContext;
import dev.mqttdq.ingress.session.SessionHandover;
import dev.mqttdq.message.TopicMove;
import dev.mqttdq.mqtt.SubscribingConnection;
import java.util.List;

/**
 * Watches a {@link TopicMove}, in which a bridge keeps accepting topics that an edit has given to another bridge. It
 * warns if the move cannot finish, and finishes it when the session has received its backlog. Belongs to the session's
 * loop.
 */
final class MoveWatch {

    private static final int WARN_AFTER_SECONDS = 10;

    private final SessionContext context;
    private final CatchUp catchUp;
    private int waitingSeconds;

    MoveWatch(SessionContext context, CatchUp catchUp) {
        this.context = context;
        this.catchUp = catchUp;
    }

    /** Call it once a second. */
    void check(SessionHandover sessions) {
        TopicMove move = context.move();
        if (move.isFinished()) {
            return;
        }
        IngressState state = sessions.state();
        List<String> awaited = move.awaited();
        boolean waiting = !awaited.isEmpty() && state.connected();
        waitingSeconds = waiting ? waitingSeconds + 1 : 0;
        context.monitor().moveAwaits(waitingSeconds >= WARN_AFTER_SECONDS ? awaited : List.of());
        SubscribingConnection connection = sessions.session().connection();
        if (connection == null || !state.subscribed() || !sessions.isDone()) {
            catchUp.interrupted();
        } else if (!awaited.isEmpty()) {
            catchUp.restart();
        } else if (catchUp.sample(connection)) {
            move.finish();
        }
    }
}

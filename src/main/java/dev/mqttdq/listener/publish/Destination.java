package dev.mqttdq.listener.publish;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.queues.placement.PeerListenerEndpoint;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A bridge, a queue or the local broker, as the receiver of published messages. */
public record Destination(Kind kind, String name) {

    public static final Destination LOCAL_BROKER = new Destination(Kind.BROKER, BrokerSettings.LOCAL);

    public enum Kind {
        BRIDGE,
        QUEUE,
        BROKER
    }

    /** The internal user name under which an mqtt-dq instance can publish to this destination, and to no other. */
    public String username() {
        return PeerListenerEndpoint.USERNAMES + kind + "/" + name;
    }

    /** Reverses {@link #username}; null for any other user. */
    public static @Nullable Destination ofUsername(@Nullable String username) {
        for (Kind kind : List.of(Kind.BRIDGE, Kind.QUEUE)) {
            String prefix = new Destination(kind, "").username();
            if (username != null && username.startsWith(prefix)) {
                return new Destination(kind, username.substring(prefix.length()));
            }
        }
        return null;
    }

    @Override
    public String toString() {
        return kind.name().toLowerCase(Locale.ROOT) + " " + name;
    }
}

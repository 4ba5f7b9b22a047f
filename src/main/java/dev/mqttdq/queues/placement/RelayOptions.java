package dev.mqttdq.queues.placement;

import dev.mqttdq.queues.dispatch.QueueTopic.Scope;
import java.util.EnumSet;
import java.util.Set;

/**
 * What a {@link Relay} tells the queue's owner about its consumer, encoded in the bits of the relay's Subscription
 * Identifier. Bit 0 is the consumer's No Local option. It cannot be sent as the real subscription option, because our
 * MQTT client always sets that. Bits 1 to 3 are the scopes that the ACL denies.
 */
public record RelayOptions(boolean noLocal, Set<Scope> scopes) {

    public static RelayOptions of(int identifier) {
        Set<Scope> scopes = EnumSet.allOf(Scope.class);
        scopes.removeIf(scope -> (identifier & bit(scope)) != 0);
        return new RelayOptions((identifier & 1) != 0, scopes);
    }

    public int identifier() {
        int identifier = noLocal ? 1 : 0;
        for (Scope scope : Scope.values()) {
            if (!scopes.contains(scope)) {
                identifier |= bit(scope);
            }
        }
        return identifier;
    }

    private static int bit(Scope scope) {
        return switch (scope) {
            case UNGROUPED -> 2;
            case ALL_GROUPS -> 4;
            case ONE_GROUP -> 8;
        };
    }
}

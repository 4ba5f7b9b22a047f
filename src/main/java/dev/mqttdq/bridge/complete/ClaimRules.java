package dev.mqttdq.bridge.complete;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.message.Qos;
import dev.mqttdq.status.Completeness.Doubt;
import dev.mqttdq.status.Completeness.Reason;
import dev.mqttdq.status.WarningKind;
import dev.mqttdq.store.DropReason;
import org.jspecify.annotations.Nullable;

/** What settings, drops and warnings mean for a bridge's {@link DeliveryClaim}. */
public final class ClaimRules {

    private ClaimRules() {}

    /**
     * Why a bridge with these settings makes no claim; null if it makes one.
     *
     * @param clustered whether other instances run the bridge too, or may take it over
     */
    public static @Nullable String obstacle(BridgeSettings bridge, boolean clustered) {
        StorageSettings queue = bridge.queue();
        if (!bridge.enable()) {
            return "it is disabled";
        }
        if (clustered) {
            return "it runs in a cluster";
        }
        if (!bridge.deadline().isZero()) {
            return "it has a deadline";
        }
        if (!bridge.topicInterval().isZero()) {
            return "it has topic_interval_ms";
        }
        if (queue.keep() == StorageSettings.Keep.LATEST) {
            return "it has queue.keep = latest";
        }
        if (!queue.maxAge().isZero()) {
            return "it has queue.max_age";
        }
        if (!queue.storeQos0()) {
            return "it has queue.store_qos0 = false";
        }
        if (bridge.remoteQos().highest() == Qos.AT_MOST_ONCE) {
            return "it has remote_qos = 0";
        }
        return bridge.source().subscribeQos() == Qos.AT_MOST_ONCE ? "its source has subscribe_qos = 0" : null;
    }

    /** Why a drop ends the period; null if the drop loses nothing. */
    static @Nullable Reason lossOf(DropReason drop) {
        if (drop == DropReason.UNMATCHED || drop == DropReason.REPLACED) {
            // The first was not meant for this bridge. Without keep = latest, the second is a surplus copy of a
            // retained message.
            return null;
        }
        if (drop == DropReason.CORRUPT) {
            return Reason.DAMAGED;
        }
        if (drop.isByOperator()) {
            return Reason.DELETED;
        }
        if (drop.isOfAge()) {
            return Reason.EXPIRED;
        }
        return drop.makesDeadLetter() ? Reason.DEAD : Reason.DROPPED;
    }

    /** The doubt that a warning raises; null if it raises none. */
    static @Nullable Doubt doubtOf(WarningKind warning) {
        return switch (warning) {
            case SESSION_LOST -> Doubt.SESSION_LOST;
            case HANDOVER_INCOMPLETE -> Doubt.SESSION_UNDRAINED;
            case BROKER_DROPS, BROKER_QUEUE_FULL, BROKER_BACKLOG, BATCH_LOST -> Doubt.SOURCE_DROPS;
            case PUBLISH_REFUSED, SITE_CONFLICT -> Doubt.REFUSED;
            default -> null;
        };
    }
}

package dev.mqttdq.status;

import dev.mqttdq.message.Labelled;

/** The kinds of warning, in order of severity. An event expires; any other warning stays until it is cleared. */
public enum WarningKind implements Labelled {
    CLIENT_ID_CONFLICT(false),
    CREDENTIALS_REFUSED(false),
    CERTIFICATE_UNTRUSTED(false),
    SESSION_RESUMING(false),
    SITE_CONFLICT(true),
    SHARED_SESSION_BLOCKED(false),
    SESSION_LOST(true),
    BROKER_DROPS(true),
    BROKER_QUEUE_FULL(true),
    MESSAGE_DISCARDED(true),
    RESUMED_AFTER_REFUSAL(true),
    PUBLISHERS_BLOCKED(false),
    CLIENT_REFUSED(false),
    BATCH_LOST(true),
    RECEIPT_FAILED(true),
    SHARED_SUBSCRIPTION_UNVERIFIED(false),
    HANDOVER_INCOMPLETE(false),
    MOVE_PENDING(false),
    QOS_DOWNGRADED(false),
    SESSION_EXPIRY_REDUCED(false),
    SPARKPLUG_REORDERED(false),
    BROKER_BACKLOG(true),
    UNSUBSCRIBE_PENDING(false),
    LEGACY_PROTOCOL(false),
    LOSS_UNOBSERVABLE(false);

    public final boolean event;

    WarningKind(boolean event) {
        this.event = event;
    }
}

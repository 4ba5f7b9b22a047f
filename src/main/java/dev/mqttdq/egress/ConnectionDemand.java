package dev.mqttdq.egress;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.egress.flow.Bottleneck;

/**
 * Decides whether a connector needs a connection of its own. With {@code connect_on_demand}, the connectors of a bridge
 * share one, and each opens another only while it has a backlog. Partitions never change their connector, so the order
 * per topic holds. Belongs to the connector's loop, which samples once a second.
 */
final class ConnectionDemand {

    private static final int BACKLOG_SAMPLES = 3;
    private static final int MAX_BACKLOG_SAMPLES = 600;
    private static final int QUIET_SAMPLES = 60;

    private final boolean enabled;
    private boolean wantsOwn;
    private boolean shared;
    private int requiredSamples = BACKLOG_SAMPLES;
    private int backlogSamples;
    private int quietSamples;

    ConnectionDemand(boolean enabled) {
        this.enabled = enabled;
    }

    static boolean appliesTo(BridgeSettings settings) {
        return settings.connectOnDemand() && settings.poolSize() > 1;
    }

    /**
     * Begins a connection attempt, and returns whether it joins the shared connection.
     *
     * @param isolated whether the connector needs its own connection regardless of its backlog
     */
    boolean beginAttempt(boolean isolated) {
        shared = shouldShare(isolated);
        return shared;
    }

    /** Returns whether the connector should change its connection. */
    boolean sample(Bottleneck bottleneck, boolean isolated) {
        // A further connection would not help against a rate limit or a lack of memory.
        boolean backlogged =
                bottleneck != Bottleneck.NONE && bottleneck != Bottleneck.RATE_LIMIT && bottleneck != Bottleneck.MEMORY;
        backlogSamples = backlogged ? Math.min(backlogSamples + 1, requiredSamples) : 0;
        quietSamples = backlogged || isolated ? 0 : Math.min(quietSamples + 1, QUIET_SAMPLES);
        wantsOwn = backlogSamples == requiredSamples || (wantsOwn && quietSamples < QUIET_SAMPLES);
        return shouldShare(isolated) != shared;
    }

    /** Whether the latest attempt has joined the shared connection. */
    boolean isShared() {
        return shared;
    }

    private boolean shouldShare(boolean isolated) {
        return enabled && !wantsOwn && !isolated;
    }

    void connected() {
        if (!shared) {
            requiredSamples = BACKLOG_SAMPLES;
        }
    }

    /**
     * Records a failed attempt. The remote may limit the number of connections, so the connector returns to the shared
     * one, and needs a longer backlog before it tries its own again.
     */
    void connectFailed() {
        if (wantsOwn && !shared) {
            wantsOwn = false;
            backlogSamples = 0;
            requiredSamples = Math.min(4 * requiredSamples, MAX_BACKLOG_SAMPLES);
        }
    }
}

package dev.mqttdq.mqtt;

import dev.mqttdq.config.settings.BrokerSettings;

/**
 * The memory for the {@link PacketLoans} of all connections. Half of it is reserved for the local broker, so that its
 * messages never wait behind stalled downloads from remotes. Thread-safe.
 */
public final class LargePacketMemory {

    private final HeapShare ofLocalBroker;
    private final HeapShare ofRemotes;

    public LargePacketMemory(long bytes) {
        ofLocalBroker = new HeapShare(bytes / 2, 0);
        ofRemotes = new HeapShare(bytes / 2, 0);
    }

    public HeapShare shareOf(BrokerSettings broker) {
        return broker.isLocal() ? ofLocalBroker : ofRemotes;
    }
}

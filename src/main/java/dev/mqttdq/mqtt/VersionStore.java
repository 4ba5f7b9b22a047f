package dev.mqttdq.mqtt;

import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.ProtocolVersion;
import java.util.function.Consumer;

/** Keeps the MQTT version of each server across restarts. Thread-safe, and no method blocks. */
public interface VersionStore {
    /** @param found is called later, on any thread, if a version is stored */
    void load(ServerAddress server, Consumer<ProtocolVersion> found);

    void save(ServerAddress server, ProtocolVersion version);
}

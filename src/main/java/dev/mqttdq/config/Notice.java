package dev.mqttdq.config;

import dev.mqttdq.config.value.DisplayKeys;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * A warning or error about a valid configuration. Never holds a secret.
 *
 * @param level {@code WARN}: it works, but not well; {@code ERROR}: something will not work until it is fixed
 * @param text one line that begins with the key
 */
public record Notice(Level level, String text) {

    public Notice {
        text = DisplayKeys.shorten(text);
    }

    public void log() {
        LoggerFactory.getLogger(Notice.class).atLevel(level).log(text);
    }
}

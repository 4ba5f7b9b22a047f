package dev.mqttdq.config.reload;

import dev.mqttdq.config.Configuration;

/**
 * The Spring event that follows each reload that has changed something. It is published on the thread of {@link
 * ConfigurationService}, after every {@link ConfigurationListener} has applied the change. The reload completes when
 * the {@code @EventListener} methods have returned, and is reported as failed if one of them throws.
 */
public record ConfigurationChangedEvent(Configuration before, Configuration after, ConfigurationDiff diff) {}

package dev.mqttdq.config.settings;

import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Statistics of the bridges' traffic.
 *
 * @param countTopics Whether every bridge counts its heaviest topics all the time. Otherwise a bridge counts only while
 *     {@code top} or the web UI asks.
 */
public record TrafficSettings(@DefaultValue("false") boolean countTopics) {}

package dev.mqttdq.response;

/** The number of messages that a request deleted. */
public record Deleted(long deleted) {}

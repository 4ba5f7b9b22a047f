package dev.mqttdq.response;

/** A node that did not respond, with a human-readable reason. */
public record FailedNode(String node, String reason) {}

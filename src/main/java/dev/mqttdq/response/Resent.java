package dev.mqttdq.response;

/** The number of dead letters that a request moved back to their queue. */
public record Resent(long resent) {}

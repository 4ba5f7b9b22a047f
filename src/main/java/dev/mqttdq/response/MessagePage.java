package dev.mqttdq.response;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Stored messages. The cursor is null on the last page. */
public record MessagePage(
        List<MessageView> messages, @Nullable String cursor) {}

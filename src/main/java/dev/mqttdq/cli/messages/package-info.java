/** The command for stored messages, and the files of its exports and imports. */
@NullMarked
package dev.mqttdq.cli.messages;

import org.jspecify.annotations.NullMarked;

/** Copies a data directory of the disk engine to Kafka. */
@NullMarked
package dev.mqttdq.cli.migrate;

import org.jspecify.annotations.NullMarked;

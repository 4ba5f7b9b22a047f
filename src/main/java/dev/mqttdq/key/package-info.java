/**
 * Key expressions of last-value queues: parsed once, evaluated for every message, with bounded cost for any message.
 * {@code docs/reference/key-expressions.md} is the reference of the language.
 *
 * <p>The parser is our own because EMQX fixes the syntax: {@code message.headers.properties.User-Property.a} is one
 * variable, whereas general expression languages read its hyphen as a minus and cannot quote a segment. Such a library
 * would contribute only function calls.
 */
@NullMarked
package dev.mqttdq.key;

import org.jspecify.annotations.NullMarked;

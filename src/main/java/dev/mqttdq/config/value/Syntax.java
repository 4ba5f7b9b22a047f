package dev.mqttdq.config.value;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Gives a text setting a syntax that cannot be derived from its Java type. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
public @interface Syntax {

    Kind value();

    /** The syntaxes. */
    enum Kind {
        /** A TLS server name. */
        SERVER_NAME,
        /** A list of the names of brokers. */
        BROKER_NAMES
    }
}

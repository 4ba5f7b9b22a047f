package dev.mqttdq.startup;

import org.springframework.context.SmartLifecycle;
import org.springframework.core.Ordered;

/**
 * The start and stop order, which is the same for the disk engine, a cluster and Kafka. The phases start from top to
 * bottom. A shutdown first runs the steps of {@link Shutdown}, and then stops the phases from bottom to top.
 */
public final class Phases {

    /** Spring Integration's channels accept messages. */
    public static final int CHANNELS = Integer.MIN_VALUE;

    /**
     * Stores the node name before any connection uses it. By this phase, the storage engine has checked the data
     * directory.
     */
    public static final int SITE = CHANNELS + 1;

    /**
     * The publisher of the site's status messages starts before the bridges, because a connection that it shares with
     * them needs its will before it opens. Spring nevertheless stops that bean just before the bridges, because it
     * depends on them. The value is above the phases of Spring Integration's endpoints.
     */
    public static final int STATUS_MESSAGES = SmartLifecycle.DEFAULT_PHASE - 4096;

    public static final int BRIDGES = STATUS_MESSAGES + 1;
    public static final int QUEUES = BRIDGES + 1;
    public static final int LISTENER = QUEUES + 1;

    // Spring Boot's web servers start here.

    /**
     * Configuration polling, and every bean that declares no phase, such as the canary and the fleet monitor. The Kafka
     * engine takes its slots after this phase.
     */
    public static final int BACKGROUND = SmartLifecycle.DEFAULT_PHASE;

    private Phases() {}

    /**
     * The order of the listeners of {@code ContextClosedEvent}. These steps cannot be phases, because libraries close
     * their clients and executors on the same event, before any phase stops.
     */
    public static final class Shutdown {

        /**
         * The MQTT listener disconnects its publishers and stores their wills, while every bridge and queue still
         * accepts messages.
         */
        public static final int PUBLISHERS = Ordered.HIGHEST_PRECEDENCE;

        /** If a scale-down removes this replica, it drains its backlog. The Kafka engine hands over its slots. */
        public static final int DRAIN = PUBLISHERS + 1;

        /** The queues stop dispatching, and wait for the acknowledgements of their messages in flight. */
        public static final int DISPATCH = DRAIN + 1;

        /**
         * The MQTT listener closes now, ahead of the web server, so that a slow HTTP request does not delay its
         * consumers' failover to another instance.
         */
        public static final int CONSUMERS = DISPATCH + 1;

        /** A running read of the ConfigMap ends before Spring Cloud closes the Kubernetes client. */
        public static final int CONFIG_MAP_WATCH = CONSUMERS + 1;

        private Shutdown() {}
    }
}

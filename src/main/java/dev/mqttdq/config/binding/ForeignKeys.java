package dev.mqttdq.config.binding;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.FleetSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.config.settings.NotifySettings;
import dev.mqttdq.message.NearestName;
import java.util.List;
import java.util.Optional;

/** What the option names of other MQTT programs mean here, and names that resemble a setting with another meaning. */
final class ForeignKeys {

    /**
     * @param names without separators, in lower case
     * @param meaning a key of the section, or a phrase
     */
    private record Entry(Class<?> section, String names, String meaning) {}

    private static final String ADDRESS = "host|hostname|ip|address|addr|broker|url|uri|endpoint|serveruri|brokerurl";
    private static final String AGE = "ttl|expiry|retention|maxage|messagettl";
    private static final String SIZE = "(queue)?(size|maxsize|maxbytes|disklimit)|buffersize";
    private static final String TLS = "(ssl|tls|bridge)?";

    private static final List<Entry> ALL = List.of(
            broker("port", "the port is part of 'server', as in \"broker.example.com:8883\""),
            broker(ADDRESS, "server"),
            broker("user|login|remoteusername", "username"),
            broker("pass|passwd|pwd|pw|secret|remotepassword", "password"),
            broker("(use|enable)?(tls|ssl)(enabled?)?|secure", "ssl.enable"),
            broker(TLS + "(ca|cafile|cacerts?|rootca)", "ssl.cacertfile"),
            broker(TLS + "(capath|cadir)", "ssl.cacertdir"),
            broker(TLS + "(client)?(cert|certificate)", "ssl.certfile"),
            broker(TLS + "(client|private)?key", "ssl.keyfile"),
            broker(TLS + "servername(indication)?", "ssl.sni"),
            broker(TLS + "(insecure|verifypeer|skipverify)", "ssl.verify"),
            broker("(mqtt|protocol)?version|protocol", "proto_ver"),
            broker(
                    "clean(start|session)",
                    "remove it; a bridge's remote_session and its source's session_expiry_s decide that"),
            broker("enabled?", "remove it, because a broker is used whenever a bridge names it; TLS is 'ssl.enable'"),
            broker("retain|retained", "it belongs at 'bridges.<name>.remote_retain'"),
            broker(
                    "qos",
                    "it belongs at 'bridges.<name>.remote_qos' for publishing, or 'subscribe_qos' for subscribing"),
            broker("topics?", "it belongs at 'bridges.<name>.filter_topic' or 'bridges.<name>.remote_topic'"),
            bridge("port", "the port is part of 'remotes.<name>.server'"),
            bridge(ADDRESS, "it belongs at 'remotes.<name>.server', and 'remote' names that remote"),
            bridge(
                    "topic",
                    "it belongs at 'filter_topic' for the source, 'remote_topic' for the remote, or 'batch.topic'"),
            bridge("topics|filters?|topicfilter|(local|source)topic|subscribe|forwards", "filter_topic"),
            bridge("(target|dest|destination)topic", "remote_topic"),
            bridge(
                    "(remote|topic)?prefix|mountpoint",
                    "the prefix is part of 'remote_topic', as in \"site-1/${topic}\""),
            bridge("to|target|destination|connector", "remote"),
            bridge("from", "source"),
            bridge("direction", "remove it; a bridge forwards from its 'source' to its 'remote'"),
            bridge("retained", "remote_retain"),
            bridge("(mqtt|protocol)?version|protocol", "proto_ver"),
            bridge("clean(start|session)", "remote_session"),
            bridge("(queue)?(" + AGE + ")", "queue.max_age"),
            bridge(SIZE, "it belongs at 'queue.max_total_bytes' for the backlog, or 'batch.max_bytes' for one batch"),
            queue("topics?|filter|filtertopic", "topic_filter"),
            queue(AGE, "data_retention_period"),
            queue(SIZE, "limits.max_message_bytes"),
            queue("max(length|len|messages)", "limits.max_message_count"),
            queue("(max)?(retries|attempts)", "max_deliveries"),
            queue("prefetch(count)?", "consumer_max_inflight"),
            queue("dlq", "dead_letter_queue"),
            new Entry(NotifySettings.class, "remotes?|brokers?|to", "at"),
            new Entry(FleetSettings.class, "remote|broker|at|from", "source"),
            new Entry(MessageQueuesSettings.Listener.class, "host|bind|ip", "address"));

    private ForeignKeys() {}

    static Optional<String> meaning(Class<?> section, String name) {
        String plain = NearestName.uniform(name).replace(".", "");
        return ALL.stream()
                .filter(entry -> entry.section == section && plain.matches(entry.names))
                .map(Entry::meaning)
                .findFirst();
    }

    private static Entry broker(String names, String meaning) {
        return new Entry(BrokerSettings.class, names, meaning);
    }

    private static Entry bridge(String names, String meaning) {
        return new Entry(BridgeSettings.class, names, meaning);
    }

    private static Entry queue(String names, String meaning) {
        return new Entry(MessageQueueSettings.class, names, meaning);
    }
}

package dev.mqttdq.config.advice.hints;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BatchSettings;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.CanarySettings;
import dev.mqttdq.config.settings.FleetSettings;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.AutoCreate;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Rule;
import dev.mqttdq.config.settings.NotifySettings;
import dev.mqttdq.config.settings.StorageSettings;
import dev.mqttdq.config.settings.TrafficSettings;
import dev.mqttdq.message.NearestName;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** What the option names of other MQTT programs mean here, and names that resemble a setting with another meaning. */
final class ForeignKeys {

    /**
     * @param names a pattern for the names, without separators and in lower case
     * @param meaning a key of the section, or a phrase
     */
    private record Hint(Class<?> section, String names, String meaning) {}

    private static final String ADDRESS = "host|hostname|ip|address|addr|broker|url|uri|endpoint|serveruri|brokerurl";
    private static final String AGE = "ttl|expiry|retention|maxage|messagettl|(data)?retentionperiod";
    private static final String SIZE = "(queue)?(size|maxsize|maxbytes|disklimit)|buffersize";
    private static final String COUNT = "(limits)?max(length|len|count|messages|messagecount|queuedmessages)";
    private static final String TIMESTAMP =
            "(add|include|inject|insert|append|with|use|json)?(time(stamps?)?|ts|arrival(time)?|received?(at|time))";
    private static final String TLS = "(ssl|tls|bridge)?";
    private static final String SWITCH = "(en|dis)abled?|active";
    private static final String NO_SUCH_SETTING = "remove it, because this section has no such setting";
    private static final String EMQX_TUNING = "remove it, because it only tunes the internals of EMQX";
    private static final String BLOCK_NAME = "remove it, because the key of the block is its name";

    private static final List<Hint> OF_BROKER = List.of(
            broker("port", "the port is part of 'server', as in \"broker.example.com:8883\""),
            broker(ADDRESS, "server"),
            broker("servers|hosts|brokers|urls", "it belongs at 'server', and further addresses at 'fallback_servers'"),
            broker("user|login|remoteusername", "username"),
            broker("pass|passwd|pwd|pw|secret|token|remotepassword", "password"),
            broker("(use|enable)?(tls|ssl)(enabled?)?|secure", "ssl.enable"),
            broker(TLS + "(ca|cafile|cacerts?|rootca)", "ssl.cacertfile"),
            broker(TLS + "(capath|cadir)", "ssl.cacertdir"),
            broker(TLS + "(client)?(cert|certificate)", "ssl.certfile"),
            broker(TLS + "(client|private)?key", "ssl.keyfile"),
            broker("sslpassword", "it belongs at 'password'; a key with a password needs 'ssl.bundle'"),
            broker(
                    TLS + "((key|trust)store.*|key(file)?pass.*|passphrase|pkcs12|p12|pfx)",
                    "it is part of a Spring SSL bundle, which 'ssl.bundle' names"),
            broker("(ssl|tls)(versions?|protocols?|ciphers)|ciphers", "remove it, because Java negotiates that"),
            broker(TLS + "servername(indication)?", "ssl.sni"),
            broker(TLS + "(insecure|verify(peer|host(name)?)|skipverify|rejectunauthorized)", "ssl.verify"),
            broker("(mqtt|protocol)?version|protocol", "proto_ver"),
            broker("protocol|scheme|type", "transport"),
            broker("protocol|scheme", "the scheme is part of 'server', as in \"mqtts://broker.example.com\""),
            broker("(use)?(ws|websockets?)", "transport"),
            broker("proxy(host|port|user(name)?|password|url)", "it is part of 'proxy', as in \"http://host:3128\""),
            broker("(reconnect|retry)(interval|period)|restarttimeout", "max_reconnect_delay_s"),
            broker("sessionexpiryinterval", "session_expiry_s"),
            broker("(maxmessage|maximumpacket)size", "max_packet_size"),
            broker("ratelimit", "it belongs at 'bridges.<name>.max_publish_rate'"),
            broker("(last)?will.*|lwt.*", "remove it; 'notify.state_topic' publishes a will"),
            broker(
                    "clean(start|session)",
                    "remove it; a bridge's remote_session and its source's session_expiry_s decide that"),
            broker(SWITCH, "remove it, because a broker is used whenever a bridge names it; TLS is 'ssl.enable'"),
            broker("name", BLOCK_NAME),
            broker("retain|retained", "it belongs at 'bridges.<name>.remote_retain'"),
            broker(
                    "qos",
                    "it belongs at 'bridges.<name>.remote_qos' for publishing, or 'subscribe_qos' for subscribing"),
            broker("topics?", "it belongs at 'bridges.<name>.filter_topic' or 'bridges.<name>.remote_topic'"));

    private static final List<Hint> OF_BRIDGE = List.of(
            bridge("enabled", "it belongs at 'enable', where false sets the backlog aside and stores no new messages"),
            bridge(
                    "disabled?|paused?",
                    "remove it, and use the pause command; enable = false sets the backlog aside and stores no new messages"),
            bridge("name", BLOCK_NAME),
            bridge("port", "the port is part of 'remotes.<name>.server'"),
            bridge(ADDRESS, "it belongs at 'remotes.<name>.server', and 'remote' names that remote"),
            bridge("(tls|ssl)(enabled?)?", "it belongs at 'remotes.<name>.ssl.enable'"),
            bridge(
                    "topic",
                    "it belongs at 'filter_topic' for the source, 'remote_topic' for the remote, or 'batch.topic'"),
            bridge("topics|filters?|topicfilter|(local|source)topic|subscribe|forwards", "filter_topic"),
            bridge("(ignore|skip)(topics?)?|excludes", "exclude_topic"),
            bridge("(target|dest|destination)topic", "remote_topic"),
            bridge(
                    "(remote|topic)?prefix|mountpoint",
                    "the prefix is part of 'remote_topic', as in \"site-1/${topic}\""),
            bridge("to|target|destination|connector|remote(broker|name)", "remote"),
            bridge("from", "source"),
            bridge("listener", "remove it, and write source = listener"),
            bridge("direction", "remove it; a bridge forwards from its 'source' to its 'remote'"),
            bridge("retained|retainaspublished", "remote_retain"),
            bridge("(max|publish)qos", "remote_qos"),
            bridge("(local|source)qos", "it belongs at 'local.subscribe_qos' or 'remotes.<name>.subscribe_qos'"),
            bridge("(mqtt|protocol)?version|protocol", "proto_ver"),
            bridge("clientid", "clientid_prefix"),
            bridge("clean(start|session)", "remote_session"),
            bridge("ratelimit", "max_publish_rate"),
            bridge("connections", "pool_size"),
            bridge("connections", "it belongs at 'remotes.<name>.connections'"),
            bridge("type", NO_SUCH_SETTING),
            bridge("partitions", "buffer_pool_size"),
            bridge("maxdeliveries|(max)?attempts", "max_publish_retries"),
            bridge("deadletterqueue|dlq", "remove it, because a bridge keeps its own dead letters"),
            bridge(
                    "compress(ion)?",
                    "remove it; 'batch.topic' turns on compressed batches, and 'queue.compress' compresses the backlog on disk"),
            bridge(TIMESTAMP + "(field|key|name|fieldname|attribute|column|path|enabled?)?", "arrival_field"),
            bridge(TIMESTAMP + "(format|units?|precision)", "arrival_format"),
            bridge(TIMESTAMP + "((user)?property|header)", "arrival_property"),
            bridge("batchsize", "batch.max_bytes"),
            bridge(AGE, "queue.max_age"),
            bridge("(queue)?dir(ectory)?|queuepath", "queue.base_dir"),
            bridge(COUNT, "remove it; a bridge limits its backlog in bytes, with 'queue.max_total_bytes'"),
            bridge(SIZE, "it belongs at 'queue.max_total_bytes' for the backlog, or 'batch.max_bytes' for one batch"),
            new Hint(StorageSettings.class, SIZE, "max_total_bytes"),
            new Hint(StorageSettings.class, SWITCH + "|name|type", "remove it, because every bridge has its own queue"),
            new Hint(BatchSettings.class, SWITCH, "remove it; 'batch.topic' turns batching on"),
            new Hint(BatchSettings.class, SIZE, "max_bytes"),
            new Hint(BatchSettings.class, COUNT, "remove it; 'batch.max_bytes' and 'batch.max_delay' limit a batch"),
            new Hint(BatchSettings.class, "(max)?(interval|timeout|time|linger|wait|age)(ms|s)?", "max_delay"),
            new Hint(BatchSettings.class, "compress(ion)?", "remove it, because batches are always compressed"));

    private static final List<Hint> OF_QUEUES = List.of(
            queue("topics?|filter|filtertopic", "topic_filter"),
            queue("name", BLOCK_NAME),
            queue("type|kind", "is_lastvalue"),
            queue("priority", "priority_expression"),
            queue("remote|broker|from", "source"),
            queue(AGE, "data_retention_period"),
            queue(SIZE + "|maxtotalbytes", "limits.max_message_bytes"),
            queue(COUNT, "limits.max_message_count"),
            queue("(max)?(publish)?(retries|attempts)", "max_deliveries"),
            queue("visibilitytimeout", "ack_timeout"),
            queue("retry(delay|interval)", "redispatch_interval"),
            queue(
                    "pinginterval|consumer(maxinactive|persistenceinterval)|busysessionretryinterval|streammax.*",
                    EMQX_TUNING),
            top("queues(statedb|messagedb|quota).*", EMQX_TUNING),
            top("queuesregularqueueretentionperiod", "it belongs at 'queues.declare.<name>.data_retention_period'"),
            queue("prefetch(count)?|localmaxinflight", "consumer_max_inflight"),
            queue("queuewhenfull|overflow|onfull|discard", "when_full"),
            queue("(shutdown)?grace(period)?", "unsubscribe_grace"),
            queue("group(by|key|id|expression)|messagegroup(id)?|orderingkey|fifo", "group_levels"),
            queue("dlq", "dead_letter_queue"),
            queue(SWITCH + "|durable|persistent|qos", NO_SUCH_SETTING),
            new Hint(AutoCreate.class, "enabled?", "regular"),
            listener("host|ip|interface", "address"),
            listener("bind|listen|server", "it belongs at 'queues.listener.address', with the port in 'port'"),
            listener("(tcp|mqtt)port", "port"),
            listener("(ssl|tls|mqtts)port", "ssl.port"),
            listener("(ws|websockets?)(port|enabled?)?", "ws_port"),
            listener("(ssl|tls)(enabled?)?", "remove it; 'ssl.certfile' and 'ssl.keyfile' turn on TLS"),
            listener(TLS + "(ca|cacert)(file)?", "ssl.cacertfile"),
            listener(TLS + "cert(ificate)?(file)?", "ssl.certfile"),
            listener(TLS + "key(file)?", "ssl.keyfile"),
            listener(
                    TLS + "(requirecertificate|useidentityasusername|failifnopeercert|clientauth)",
                    "remove it, and write ssl.verify = verify_peer"),
            listener(TLS + "(crl(file|path)?|revocationlist)", "ssl.crlfile"),
            listener(
                    TLS + "(keystore.*|key(file)?pass.*|passphrase|pkcs12|p12|pfx)|sslpass(word)?",
                    "it is part of a Spring SSL bundle, which 'queues.listener.ssl.bundle' names"),
            listener(
                    "username|password",
                    "it is part of 'queues.listener.users', as in users.NAME = \"{bcrypt}…\"; see the hash command"),
            listener("acl(file)?|permissions|authorization", "rules"),
            listener("sessionexpiry.*", "max_session_expiry"),
            listener(
                    "max(packet|message|payload)size|messagesizelimit",
                    "it belongs at 'local.max_packet_size', which also limits the listener"),
            listener("path|keepalives?", NO_SUCH_SETTING),
            new Hint(Rule.class, "password", "it is part of 'queues.listener.users'"),
            new Hint(Rule.class, "deny|permission", "remove it, and write allow = true or allow = false"),
            new Hint(
                    Rule.class,
                    "action|access|subscribe|consume|read|write",
                    "remove it; a rule is for subscribing, unless it has publish = true"),
            new Hint(Rule.class, "queues?", "it is part of 'topics', as in [\"$queue/orders\"]"));

    private static final List<Hint> OF_OTHERS = List.of(
            new Hint(NotifySettings.class, "remotes?|brokers?|to|source|server", "at"),
            new Hint(NotifySettings.class, SWITCH, "remove it; 'notify.at' turns status messages on"),
            new Hint(NotifySettings.class, "retain(ed)?|qos", NO_SUCH_SETTING),
            new Hint(CanarySettings.class, SWITCH + "|bridges?", "remove it; 'canary.topics' selects the bridges"),
            new Hint(TrafficSettings.class, "enabled?", "count_topics"),
            new Hint(FleetSettings.class, "remote|broker|server|at|from", "source"),
            new Hint(FleetSettings.class, "filter(topic)?|topicfilter", "topic"),
            new Hint(FleetSettings.class, SWITCH, "remove it; 'fleet.source' turns the fleet view on"),
            top("node|(site|host)?name", "it belongs at the Spring property 'mqtt-dq.node-name'"),
            top("(http|web|ui|api|server)port", "it belongs at the Spring property 'server.port'"),
            top("log(ging)?(level)?", "it belongs at the Spring property 'logging.level.root'"),
            top("(spring|management|logging).+|serveraddress", "remove it, and set it in Spring's application.yaml"),
            top("port", "it belongs at 'queues.listener.port', or at the Spring property 'server.port' for HTTP"));

    private static final List<Hint> ALL = Stream.of(OF_BROKER, OF_BRIDGE, OF_QUEUES, OF_OTHERS)
            .flatMap(List::stream)
            .toList();

    /** Other names for the top-level sections. */
    private static final Map<String, String> SECTIONS = Map.of(
            "brokers?|connectors?|connections?|servers|upstreams?", "remotes",
            "mqtt|localbroker", "local",
            "status|notifications?", "notify");

    private ForeignKeys() {}

    /** What an unknown name may mean in this section, the likeliest first. */
    static List<String> meanings(Class<?> section, String name) {
        String plain = NearestName.uniform(name).replace(".", "");
        return ALL.stream()
                .filter(entry -> entry.section == section && plain.matches(entry.names))
                .map(Hint::meaning)
                .toList();
    }

    static Optional<String> section(String name) {
        return SECTIONS.entrySet().stream()
                .filter(entry -> NearestName.uniform(name).matches(entry.getKey()))
                .map(Map.Entry::getValue)
                .findFirst();
    }

    private static Hint top(String names, String meaning) {
        return new Hint(Configuration.class, names, meaning);
    }

    private static Hint listener(String names, String meaning) {
        return new Hint(Listener.class, names, meaning);
    }

    private static Hint broker(String names, String meaning) {
        return new Hint(BrokerSettings.class, names, meaning);
    }

    private static Hint bridge(String names, String meaning) {
        return new Hint(BridgeSettings.class, names, meaning);
    }

    private static Hint queue(String names, String meaning) {
        return new Hint(MessageQueueSettings.class, names, meaning);
    }
}

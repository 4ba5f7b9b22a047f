package dev.mqttdq.config.validation;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.binding.ValidationReport;
import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ListenerSsl;
import dev.mqttdq.config.settings.MessageQueueSettings;
import dev.mqttdq.config.settings.MessageQueuesSettings.Endpoint;
import dev.mqttdq.config.settings.MessageQueuesSettings.Listener;
import dev.mqttdq.config.settings.MessageQueuesSettings.Switch;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.message.FilterLevels;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The rules for the listener's TLS settings, passwords and place among the brokers. */
public final class ListenerRules {

    private static final String SSL = Listener.KEY + ".ssl";
    private static final Set<Integer> TLS_PORTS = Set.of(443, 8883, 8884);

    private ListenerRules() {}

    static void check(Configuration configuration, ValidationReport findings) {
        Listener listener = configuration.queues().listener();
        checkTls(listener, findings);
        if (listener.enabled() != Switch.OFF) {
            warnOfExposure(listener, findings);
        }
        checkOwnPort(configuration, findings);
        configuration.queues().declared().values().forEach(queue -> warnOfSource(configuration, queue, findings));
    }

    private static void checkTls(Listener listener, ValidationReport findings) {
        ListenerSsl ssl = listener.ssl();
        ConfigurationRules.checkIdentity(Listener.KEY, ssl.certfile(), ssl.keyfile(), ssl.bundle(), findings);
        if (!ssl.isEnabled() && ssl.keyfile() == null && (ssl.port() != 0 || ssl.requiresClientCertificate())) {
            findings.refuse(SSL + ".certfile", "is required with ssl.port or ssl.verify, unless ssl.bundle is set");
        }
        if (ssl.requiresClientCertificate() && ssl.cacertfile() == null) {
            findings.refuse(SSL + ".cacertfile", "is required with ssl.verify = verify_peer");
        }
        if (!ssl.requiresClientCertificate() && ssl.cacertfile() != null) {
            findings.refuse(
                    SSL + ".cacertfile",
                    "needs ssl.verify = verify_peer, which requires client certificates; the listener's own chain belongs in ssl.certfile");
        }
        if (!ssl.requiresClientCertificate() && ssl.crlfile() != null) {
            findings.refuse(SSL + ".crlfile", "needs ssl.verify = verify_peer, which requires client certificates");
        }
        if (ssl.port() != 0 && (ssl.port() == listener.port() || ssl.port() == listener.wsPort())) {
            findings.refuse(SSL + ".port", "must differ from port and ws_port; remove it to use TLS on port");
        }
    }

    private static void warnOfExposure(Listener listener, ValidationReport findings) {
        ListenerSsl ssl = listener.ssl();
        boolean isLoopback =
                listener.address() != null && new ServerAddress(listener.address(), listener.port()).isThisMachine();
        if (!listener.acceptsPasswords()) {
            if (listener.hasUsers() || listener.allowAnonymous()) {
                findings.warn(
                        SSL
                                + ".verify requires a certificate of every client, so users and allow_anonymous have no effect; remove them");
            }
        } else if (listener.hasUsers() && !isLoopback && (!ssl.isEnabled() || ssl.requiresClientCertificate())) {
            String users = listener.users().isEmpty() ? ".password_file has users who" : ".users";
            String remedy = "set ssl.certfile and ssl.keyfile, or address = \"127.0.0.1\"";
            if (ssl.isEnabled()) {
                remedy = "the TLS port accepts only certificates, so give those users one";
            }
            findings.warn(Listener.KEY + users
                    + " send their passwords in plain text: anyone on the network path can read them; " + remedy);
        }
        if (!ssl.isEnabled() && TLS_PORTS.contains(listener.port())) {
            findings.warn(Listener.KEY
                    + ".port normally uses TLS, but there is no certificate; set ssl.certfile and ssl.keyfile");
        }
    }

    /** Whether a connection to this broker reaches the listener, as far as is known without a DNS lookup. */
    public static boolean isListener(Configuration configuration, BrokerSettings broker) {
        return ListenerResources.opens(configuration)
                && configuration.queues().listener().endpoints().stream()
                        .anyMatch(endpoint -> broker.servers().stream().anyMatch(server -> reaches(server, endpoint)));
    }

    private static boolean reaches(ServerAddress server, Endpoint endpoint) {
        return server.port() == endpoint.port()
                && (endpoint.isOnAllInterfaces()
                        ? server.isThisMachine()
                        : numeric(server.host()).equalsIgnoreCase(numeric(String.valueOf(endpoint.address()))));
    }

    private static String numeric(String host) {
        return host.equalsIgnoreCase("localhost") ? "127.0.0.1" : host;
    }

    /**
     * Reports a {@code local.server} that is the listener's own port. The listener forwards unmatched topics to the
     * local broker, so it could forward them to itself. {@link LoopFinder} finds the loops between bridges.
     */
    private static void checkOwnPort(Configuration configuration, ValidationReport findings) {
        BrokerSettings local = configuration.local();
        Collection<MessageQueueSettings> queues =
                configuration.queues().declared().values();
        if (!configuration.hasLocalBroker(queues) || !isListener(configuration, local)) {
            return;
        }
        Listener listener = configuration.queues().listener();
        List<FilterLevels> stored = Stream.concat(
                        configuration.listenerBridges().stream().flatMap(bridge -> bridge.filterTopic().all().stream()),
                        queues.stream()
                                .filter(queue -> configuration.isListener(queue.sourceName()))
                                .map(MessageQueueSettings::topicFilter))
                .map(filter -> new FilterLevels(filter.value()))
                .toList();
        boolean mayBeInFile =
                listener.passwordFile() != null && !local.username().isEmpty();
        boolean loops =
                (listener.allowAnonymous() || mayBeInFile || listener.users().containsKey(local.username()))
                        && listener.rules().stream()
                                .filter(rule -> rule.allow() && rule.publish() && rule.clientId() == null)
                                .filter(rule -> rule.username() == null
                                        || rule.username().equals(local.username()))
                                .flatMap(PublishAccess::topics)
                                .anyMatch(topic -> stored.stream().noneMatch(filter -> filter.covers(topic)));
        String advice = "; give the listener another port, or remove local.server and its uses if there is no broker";
        if (loops) {
            findings.refuse(
                    Configuration.LOCAL_SERVER,
                    "must not create a loop: it is the listener, which would forward unmatched topics to itself"
                            + advice);
        } else {
            findings.warn(Configuration.LOCAL_SERVER + " is the listener's own port, and not a broker" + advice);
        }
    }

    /**
     * Warns of a queue that subscribes at the local broker to topics which a bridge receives from the listener. The
     * listener does not forward such messages to the local broker, so the queue would miss them.
     */
    private static void warnOfSource(
            Configuration configuration, MessageQueueSettings queue, ValidationReport findings) {
        FilterLevels topics = new FilterLevels(queue.topicFilter().value());
        List<BridgeSettings> storing = configuration.listenerBridges().stream()
                .filter(bridge -> bridge.filterTopic().all().stream()
                        .anyMatch(filter -> new FilterLevels(filter.value()).overlaps(topics)))
                .filter(bridge -> bridge.excluded().all().stream()
                        .noneMatch(filter -> new FilterLevels(filter.value()).covers(topics)))
                .toList();
        if (queue.sourceName().equals(BrokerSettings.LOCAL)
                && !storing.isEmpty()
                && storing.stream().noneMatch(bridge -> bridge.remote().isLocal())) {
            findings.warn(SettingsTree.item("queues.declare", queue.name())
                    + ".source is local, but the messages that bridge '"
                    + storing.get(0).name()
                    + "' receives from the listener never reach the local broker; set source = listener on the queue");
        }
    }
}

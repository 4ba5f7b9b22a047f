package dev.mqttdq.ingress.session.monitor;

import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.ProtocolVersion;
import dev.mqttdq.ingress.session.stored.LocalSubscription;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.client.SharedSubscriptionProbe;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.status.ConnectAdvice;
import dev.mqttdq.status.Warning;
import dev.mqttdq.status.WarningKind;
import dev.mqttdq.status.WarningRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Raises and clears the warnings of a source session: about its login, about sessions that are lost or left behind, and
 * about what the broker grants in place of what was requested.
 */
public record GrantChecks(LocalSubscription subscription, SourceMonitor monitor) {

    /**
     * Ends the advice to raise a queue limit. If only that limit is raised, EMQX loses the whole session instead of the
     * excess.
     */
    private static final String EMQX_CAVEAT = ". With EMQX, also set force_shutdown.enable = false";

    /**
     * @param sessionExpected whether the broker had a session for this client ID
     * @param afterBan whether the broker seems to have banned it since its last connection
     */
    public void connected(Connack connack, boolean sessionExpected, boolean afterBan) {
        warnings().clear(WarningKind.CREDENTIALS_REFUSED);
        warnings().clear(WarningKind.CERTIFICATE_UNTRUSTED);
        BrokerSettings source = subscription.source();
        boolean sessionLost = sessionExpected && !source.sessionExpiry().isZero() && !connack.sessionPresent();
        if (sessionLost && monitor.readsBrokerQueues(subscription)) {
            monitor.sessionOfQueuesLost();
            Warning lost = WarningKind.SESSION_LOST.with(
                    "%s no longer has the session '%s'; messages may be lost, unless the filters read durable queues"
                            .formatted(source.displayName(), Printable.of(subscription.wireClientId())),
                    "No action is needed if EMQX has mq.enable = true, and the queue is not a last-value queue");
            warnings().raise(lost.asNotice());
        } else if (sessionLost && afterBan) {
            monitor.countLostSession();
            warnings()
                    .raise(
                            WarningKind.SESSION_LOST,
                            "%s no longer has the session '%s', probably because it banned the client, so its messages are lost"
                                    .formatted(source.displayName(), Printable.of(subscription.wireClientId())),
                            "Set " + source.key()
                                    + ".max_connects_per_minute below the broker's limit (EMQX: flapping_detect)");
        } else if (sessionLost) {
            monitor.countLostSession();
            warnings()
                    .raise(
                            WarningKind.SESSION_LOST,
                            "%s no longer has the session '%s', so messages published while it was disconnected are lost"
                                    .formatted(source.displayName(), Printable.of(subscription.wireClientId())),
                            "Enable persistence at the broker (mosquitto: persistence and autosave_interval; EMQX: durable_sessions)."
                                    + " EMQX also destroys a session with a long backlog, unless force_shutdown.enable = false. Keep "
                                    + source.key()
                                    + ".session_expiry_s and the broker's own limit above the longest outage");
        }
        if (monitor.recordLogin() && connack.sessionPresent()) {
            warnings()
                    .raise(
                            WarningKind.RESUMED_AFTER_REFUSAL,
                            "%s kept the session '%s' while it refused the credentials, but may have queued nothing for it, as mosquitto 2.0 does with an acl_file"
                                    .formatted(source.displayName(), Printable.of(subscription.wireClientId())),
                            "To change a password without loss, switch to a second account while both are valid");
        }
        Duration expiry = connack.features().sessionExpiry();
        if (expiry != null && expiry.compareTo(source.sessionExpiry()) < 0) {
            expiryReduced(expiry);
        } else {
            warnings().clear(WarningKind.SESSION_EXPIRY_REDUCED);
        }
        if (connack.features().version() == ProtocolVersion.V5) {
            warnings().clear(WarningKind.LEGACY_PROTOCOL);
        } else {
            warnings()
                    .raise(
                            WarningKind.LEGACY_PROTOCOL,
                            "the connection to %s uses MQTT 3.1.1, which does not preserve the retain flag or message properties"
                                    .formatted(source.displayName()),
                            "If you need them, use an MQTT 5 broker and %s.proto_ver = auto or v5"
                                    .formatted(source.key()));
        }
    }

    /**
     * Reports that a server no longer had the session that was left there. This is only a notice, because a server
     * without persistence loses the session whenever it fails.
     */
    public void serverLacksSession(ServerAddress server, String clientId) {
        Warning lost = WarningKind.SESSION_LOST.with(
                "the server %s no longer had the session '%s', so any messages that it had queued are missed"
                        .formatted(server, Printable.of(clientId)),
                "Enable persistence at that server");
        warnings().raise(lost.asNotice());
    }

    public void sessionUndrained(ServerAddress server, String clientId, String cause) {
        warnings()
                .raise(
                        WarningKind.SESSION_UNDRAINED,
                        "the session '%s' at %s, which is no longer in use, may still hold messages (%s)"
                                .formatted(Printable.of(clientId), server, cause),
                        "They arrive when that server is reachable. If it is gone for good, remove it from the configuration and restart the service");
    }

    public void sessionsDrained() {
        warnings().clear(WarningKind.SESSION_UNDRAINED);
    }

    public void sessionGivenUp(String server, String clientId, String cause) {
        monitor.countLostSession();
        warnings()
                .raise(
                        WarningKind.SESSION_LOST,
                        "the session '%s' at %s was given up with any messages that it held, because %s"
                                .formatted(Printable.of(clientId), server, cause),
                        "Publish those messages again. To move a source without loss, change its address by a reload while both servers run");
    }

    /**
     * Warns that the broker has shortened the session expiry. If the user has kept the default, that is only a notice,
     * and does not degrade the status.
     */
    private void expiryReduced(Duration granted) {
        BrokerSettings source = subscription.source();
        Warning reduced = WarningKind.SESSION_EXPIRY_REDUCED.with(
                String.format(
                        Locale.ROOT,
                        "%s reduced the session expiry from %d s to %d s, so a longer outage loses messages",
                        source.displayName(),
                        source.sessionExpiry().toSeconds(),
                        granted.toSeconds()),
                "Raise the broker's session expiry limit, or accept it by lowering %s.session_expiry_s"
                        .formatted(source.key()));
        Duration byDefault = BrokerSettings.defaultSessionExpiry(subscription.shareGroup() != null);
        warnings().raise(source.sessionExpiry().equals(byDefault) ? reduced.asNotice() : reduced);
    }

    /** @param granted the lowest QoS granted for any filter */
    public void subscribed(Qos granted) {
        BrokerSettings source = subscription.source();
        if (granted.compareTo(source.subscribeQos()) >= 0) {
            warnings().clear(WarningKind.QOS_DOWNGRADED);
            return;
        }
        boolean lossy = granted == Qos.AT_MOST_ONCE;
        Warning downgrade = WarningKind.QOS_DOWNGRADED.with(
                String.format(
                        Locale.ROOT,
                        "%s granted QoS %d instead of QoS %d, so %s",
                        source.displayName(),
                        granted.value(),
                        source.subscribeQos().value(),
                        lossy ? "it does not redeliver messages after a disconnect" : "QoS 2 messages arrive as QoS 1"),
                String.format(
                        Locale.ROOT,
                        "Raise the broker's maximum QoS, or accept it with %s.subscribe_qos = %d",
                        source.key(),
                        granted.value()));
        warnings().raise(lossy ? downgrade : downgrade.asNotice());
    }

    public void disconnected(RemoteException reason) {
        warnings().clear(WarningKind.CREDENTIALS_REFUSED);
        warnings().clear(WarningKind.CERTIFICATE_UNTRUSTED);
        String section = subscription.source().key();
        String cause = String.valueOf(reason.getMessage());
        if (reason.refusesCredentials()) {
            monitor.recordRefusal();
            warnings().raise(WarningKind.CREDENTIALS_REFUSED, cause, ConnectAdvice.credentials(section));
        } else if (reason.isUntrustedCertificate()) {
            warnings().raise(WarningKind.CERTIFICATE_UNTRUSTED, cause, ConnectAdvice.certificate(section));
        }
    }

    public void resumeIsSlow(Duration waited) {
        resuming("has resumed the session, but sent no SUBACK", waited);
    }

    public void connackIsSlow(Duration waited) {
        resuming("has accepted the connection, but sent no CONNACK", waited);
    }

    private void resuming(String silence, Duration waited) {
        BrokerSettings source = subscription.source();
        warnings()
                .raise(
                        WarningKind.SESSION_RESUMING,
                        String.format(
                                Locale.ROOT,
                                "%s %s for over %d s; it may be loading a large backlog",
                                source.displayName(),
                                silence,
                                waited.toSeconds()),
                        "Do not restart or reconfigure, because EMQX destroys a busy session on a new connection. The wait ends after twice %s.keepalive_s of silence"
                                .formatted(source.key()));
    }

    public void resumeEnded() {
        warnings().clear(WarningKind.SESSION_RESUMING);
    }

    /** @param conflict null if there is none */
    public void clientIdConflict(@Nullable String conflict) {
        if (conflict == null) {
            warnings().clear(WarningKind.CLIENT_ID_CONFLICT);
        } else {
            warnings()
                    .raise(
                            WarningKind.CLIENT_ID_CONFLICT,
                            conflict,
                            "Give each site its own " + subscription.source().key() + ".clientid_prefix");
        }
    }

    /** @param bridges those that hold up the session that this bridge shares with them; empty if none does */
    public void blockedBy(List<String> bridges) {
        if (bridges.isEmpty()) {
            warnings().clear(WarningKind.SHARED_SESSION_BLOCKED);
        } else {
            warnings()
                    .raise(
                            WarningKind.SHARED_SESSION_BLOCKED,
                            "no messages arrive, because the session '%s' is shared with a bridge that is not storing its own: %s"
                                    .formatted(Printable.of(subscription.wireClientId()), String.join(", ", bridges)),
                            "Check the status of that bridge. The broker holds the QoS 1 and 2 messages meanwhile");
        }
    }

    public void shareGroupVerified(boolean verified) {
        if (verified) {
            warnings().clear(WarningKind.SHARED_SUBSCRIPTION_UNVERIFIED);
        } else {
            warnings()
                    .raise(
                            WarningKind.SHARED_SUBSCRIPTION_UNVERIFIED,
                            subscription.source().displayName()
                                    + " accepted a shared subscription but did not deliver a test message through it",
                            "Set cluster.enabled = false if the broker does not support shared subscriptions; otherwise allow access to "
                                    + SharedSubscriptionProbe.TOPIC_PREFIX + "#");
        }
    }

    public void backlogReached(int limit) {
        warnings()
                .raise(
                        WarningKind.BROKER_QUEUE_FULL,
                        String.format(
                                Locale.ROOT,
                                "%s had queued about %d messages for the disconnected session, a common default limit, and probably dropped the rest",
                                subscription.source().displayName(),
                                limit),
                        "Check the broker's log, and raise its queue limit per client" + EMQX_CAVEAT);
    }

    /**
     * Warns that the broker has delivered a long burst at its in-flight limit. The warning does not degrade the status,
     * because a broker with an unlimited queue looks the same and loses nothing.
     */
    public void windowSaturated(int ceiling) {
        if (!warnings().isActive(WarningKind.BROKER_BACKLOG)) {
            warnings()
                    .raise(
                            WarningKind.BROKER_BACKLOG,
                            String.format(
                                    Locale.ROOT,
                                    "%s delivered a long burst with at most %d messages in flight, and may have dropped messages if its queue is limited",
                                    subscription.source().displayName(),
                                    ceiling),
                            "Check the broker's log, and raise its queue or in-flight limit per client" + EMQX_CAVEAT);
        }
    }

    private WarningRegistry warnings() {
        return monitor.registry();
    }
}

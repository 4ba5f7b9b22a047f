package dev.mqttdq.simulation;

import dev.mqttdq.simulation.ModelBroker.Publication;
import io.netty.handler.codec.mqtt.MqttTopicSubscription;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A site with a bridge in each direction, whose remote has a primary and a standby server behind one link. */
final class StandbySite implements AutoCloseable {

    final ScriptedSite site;
    final Server primary;
    final Server standby;

    /** Whether the site has subscribed at the standby, and has not begun to return to the primary since. */
    boolean receivesFromStandby;

    private Link.State linkState = Link.State.UP;
    private String settings = "";
    private int sequence;

    /** One of the two servers. */
    final class Server implements BrokerPolicy {

        final ScriptedBroker broker;
        final Link link;

        /** The payloads that the site has published here. */
        final List<String> readings = new ArrayList<>();

        boolean hasSubscriber = true;

        private final Set<Link.Connection> transports = new HashSet<>();
        private Link.State state = Link.State.UP;

        private Server(ScriptedBroker broker, Duration roundTrip) {
            this.broker = broker;
            link = new Link(site.scheduler, this::accept, roundTrip.dividedBy(2));
            broker.model.policies.add(this);
        }

        private Link.Endpoint accept(Link.Connection transport) {
            transports.add(transport);
            return broker.accept(transport);
        }

        @Override
        public Verdict onPublish(ModelConnection connection, Publication message, int packetId, boolean duplicate) {
            if (transports.contains(connection.transport) && message.topic().startsWith("engine/")) {
                if (!hasSubscriber) {
                    return Verdict.NO_SUBSCRIBERS;
                }
                readings.add(message.text());
            }
            return Verdict.ACCEPT;
        }

        @Override
        public Verdict onSubscribe(ModelConnection connection, MqttTopicSubscription request) {
            if (transports.contains(connection.transport)) {
                receivesFromStandby = this == standby;
            }
            return Verdict.ACCEPT;
        }

        @Override
        public Verdict onConnect(ModelConnection connection) {
            if (this == primary && transports.contains(connection.transport)) {
                receivesFromStandby = false;
            }
            return Verdict.ACCEPT;
        }

        /** A server that is down keeps its sessions, as a broker with persistence does. */
        void setState(Link.State next) {
            site.trace.fault((this == primary ? "primary " : "standby ") + next);
            state = next;
            apply();
        }

        private void apply() {
            link.setState(linkState == Link.State.UP ? state : linkState);
        }

        boolean isUp() {
            return state == Link.State.UP;
        }

        /** Publishes a command here. Returns its payload, or null if no session has subscribed to it. */
        String command() {
            String payload = "command " + ++sequence;
            return broker.model.route(Publication.of("commands/go", payload, 1, false), null) ? payload : null;
        }
    }

    /** @param cluster whether the servers are nodes that share their sessions, and not separate brokers */
    StandbySite(Path directory, boolean cluster, Duration roundTrip) {
        site = new ScriptedSite(directory);
        primary = new Server(site.cloud, roundTrip);
        standby = new Server(cluster ? site.cloud : new ScriptedBroker(), roundTrip);
        site.cloud.model.choices.add(ModelBroker.Choice.REPORTS_TAKEOVER);
        site.uplink = primary.link;
        site.standbyLink = standby.link;
    }

    /** Starts the service, and lets it connect. */
    void start(String further) {
        settings = """
                remotes.cloud { fallback_servers = ["%s"], max_reconnect_delay_s = null }
                bridges.up { remote = cloud, filter_topic = "engine/#" }
                bridges.down { source = cloud, remote = local, filter_topic = "commands/#" }
                """.formatted(ScriptedSite.STANDBY) + further;
        site.begin(settings);
        site.run(Duration.ofSeconds(15));
    }

    void restart(Runnable meanwhile) {
        site.trace.fault("restart");
        site.stop();
        meanwhile.run();
        site.begin(settings);
    }

    void edit(String further) {
        site.reload(settings + "\n" + further);
    }

    void setLink(Link.State next) {
        site.trace.fault("link " + next);
        linkState = next;
        primary.apply();
        standby.apply();
    }

    /** Publishes a reading at the site, and returns its payload. */
    String reading() {
        String payload = "reading " + ++sequence;
        site.local.publish("engine/" + sequence % 3, payload);
        return payload;
    }

    /** The commands that have reached the site's broker. */
    List<String> commands() {
        return site.local.values("commands/#");
    }

    void run(long seconds) {
        site.run(Duration.ofSeconds(seconds));
    }

    @Override
    public void close() {
        site.close();
    }
}

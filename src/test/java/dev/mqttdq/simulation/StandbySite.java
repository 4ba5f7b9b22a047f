package dev.mqttdq.simulation;

import dev.mqttdq.simulation.ModelBroker.Publication;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** A site with a bridge in each direction, whose remote has a primary and a standby server behind one link. */
final class StandbySite implements AutoCloseable {

    final ScriptedSite site;
    final Server primary;
    final Server standby;

    private Link.State linkState = Link.State.UP;
    private String settings = "";
    private int sequence;

    /** One of the two servers. */
    final class Server implements BrokerPolicy {

        final ScriptedBroker broker;
        final Link link;

        /** The payloads that the site has published here. */
        final List<String> readings = new ArrayList<>();

        /** The client ID of each CONNECT. */
        final List<String> connects = new ArrayList<>();

        boolean hasSubscriber = true;
        Verdict connack = Verdict.ACCEPT;

        /** Selects the packets of the site that this server ignores, by their type. */
        Predicate<MqttMessageType> ignores = type -> false;

        private final Set<Link.Connection> transports = new HashSet<>();
        private Link.State state = Link.State.UP;

        private Server(ScriptedBroker broker, Duration roundTrip) {
            this.broker = broker;
            link = new Link(site.scheduler, this::accept, roundTrip.dividedBy(2));
            broker.model.policies.add(this);
        }

        private Link.Endpoint accept(Link.Connection transport) {
            transports.add(transport);
            Link.Endpoint model = broker.accept(transport);
            return new Link.Endpoint() {
                @Override
                public void receive(byte[] bytes) {
                    if (!ignores.test(MqttMessageType.valueOf((bytes[0] & 0xff) >> 4))) {
                        model.receive(bytes);
                    }
                }

                @Override
                public void closedByPeer(boolean reset) {
                    model.closedByPeer(reset);
                }
            };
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
        public Verdict onConnect(ModelConnection connection) {
            if (!transports.contains(connection.transport)) {
                return Verdict.ACCEPT;
            }
            connects.add(connection.clientId);
            return connack;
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

        /** Publishes commands here, all of which a session must have subscribed to. */
        List<String> commands(int count) {
            return Stream.generate(() -> Objects.requireNonNull(command(), "no session has subscribed"))
                    .limit(count)
                    .toList();
        }

        /** How often the site has connected with the client ID of its inbound bridge. */
        int sessionConnects() {
            return (int) connects.stream()
                    .filter(id -> id.matches("boat|.*cloud\\.down"))
                    .count();
        }

        /** The persistent sessions in which the site has subscribed to anything. */
        List<String> subscribers() {
            return broker.clientIds().stream()
                    .filter(id -> !broker.filtersOf(id).isEmpty())
                    .toList();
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

    /** Kills the service, and starts it again. */
    void kill() throws IOException {
        site.trace.fault("kill");
        standby.link.setState(Link.State.REFUSING);
        site.crash();
        primary.apply();
        standby.apply();
        site.begin(settings);
    }

    /** Changes the settings while the service is stopped. */
    void editWhileStopped(String further) {
        restart(() -> settings += "\n" + further);
    }

    void edit(String further) {
        edit(text -> text + "\n" + further);
    }

    void edit(UnaryOperator<String> change) {
        settings = change.apply(settings);
        site.reload(settings);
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

    long messagesIn(String queue) {
        return site.queues.operations().find(queue).orElseThrow().stats().messages();
    }

    void run(long seconds) {
        site.run(Duration.ofSeconds(seconds));
    }

    @Override
    public void close() {
        site.close();
    }
}

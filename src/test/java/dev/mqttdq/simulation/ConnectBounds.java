package dev.mqttdq.simulation;

import dev.mqttdq.config.settings.BridgeSettings.RemoteSession;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.Profile;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;

/** The invariant <em>Connects</em>: how often one client ID may connect to the remote. */
final class ConnectBounds {

    private static final int SAVED_CONNECTS = 6;

    /** Reconnects are free for eight closes after an acknowledgement. */
    private static final int FREE_RECONNECTS = 8;

    /** A persistent session with MQTT 3.1.1 needs a second connection, which is paid afterwards. */
    private static final int BORROWED_CONNECTS = 2;

    private static final Duration REFILL = Duration.ofSeconds(10);

    /** These cause connects that follow no close: of a rebuilt bridge, or of a negotiation. */
    private static final Set<Fault> OWN_CONNECTS =
            EnumSet.of(Fault.RELOAD, Fault.RENAME, Fault.REMOVE, Fault.DISABLE, Fault.LEASE_LOSS, Fault.DEAD_NODES);

    private final World world;
    private final Hosts hosts;

    ConnectBounds(World world, Hosts hosts) {
        this.world = world;
        this.hosts = hosts;
    }

    private boolean hasPersistentSession() {
        return hosts.all().stream()
                .flatMap(host -> world.scenario.configuration(host.name).bridges().values().stream())
                .anyMatch(bridge -> bridge.remoteSession() == RemoteSession.PERSISTENT);
    }

    /** The limit that the settings or the profile set; 0 for none. */
    static int connectsPerMinute(World world) {
        BrokerSettings remote =
                world.scenario.configuration(Scenario.MAIN_HOST).remotes().get("r");
        return remote.profile() == Profile.EMQX
                ? Scenario.CONNECTS_PER_MINUTE
                : remote.link().maxConnectsPerMinute();
    }

    void check(ConnectWatch.Client client) {
        Ledger ledger = world.ledger;
        BrokerSettings.LinkSettings link = world.scenario
                .configuration(Scenario.MAIN_HOST)
                .remotes()
                .get("r")
                .link();
        int limit = connectsPerMinute(world);
        int lastMinute = client.connects.size();
        ledger.require(client.bans <= (limit > 0 ? 0 : 1), "%s was banned %d times", client.id, client.bans);
        // A new process has a new budget.
        if (hosts.all().stream().anyMatch(host -> host.hasRestartedWithin(Duration.ofSeconds(70)))) {
            return;
        }
        ledger.require(limit == 0 || lastMinute <= limit, "%s connected %d times in a minute", client.id, lastMinute);
        if (!ledger.faults.within(Duration.ofSeconds(70), OWN_CONNECTS::contains)) {
            Duration refill = link.maxReconnectDelay() == null ? REFILL : link.maxReconnectDelay();
            int free = FREE_RECONNECTS * (hasPersistentSession() ? BORROWED_CONNECTS : 1);
            int paid = Math.min(lastMinute, client.connectsWithoutProgress - free);
            ledger.require(
                    paid
                            <= SAVED_CONNECTS
                                    + BORROWED_CONNECTS
                                    + Duration.ofMinutes(1).dividedBy(refill),
                    "%s connected %d times in a minute without progress",
                    client.id,
                    paid);
        }
    }
}

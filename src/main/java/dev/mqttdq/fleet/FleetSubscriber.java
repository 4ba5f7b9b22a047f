package dev.mqttdq.fleet;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.settings.NotifySettings;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.loop.BackOff;
import dev.mqttdq.loop.RepeatedWarning;
import dev.mqttdq.loop.SerialLoop;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Printable;
import dev.mqttdq.message.Qos;
import dev.mqttdq.mqtt.ClientIdHash;
import dev.mqttdq.mqtt.ConnectionListener;
import dev.mqttdq.mqtt.ConnectionOptions;
import dev.mqttdq.mqtt.ConnectionSettings;
import dev.mqttdq.mqtt.MessageListener;
import dev.mqttdq.mqtt.PublishingConnection;
import dev.mqttdq.mqtt.ReceiveBudget;
import dev.mqttdq.mqtt.SubscribingConnection;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.mqtt.client.ConnectionLog;
import dev.mqttdq.mqtt.client.Network;
import dev.mqttdq.mqtt.client.RenewedFiles;
import dev.mqttdq.mqtt.client.SupervisedConnection;
import dev.mqttdq.mqtt.packet.Connack;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.mqtt.packet.OutboundPublish;
import dev.mqttdq.mqtt.packet.RemoteException;
import dev.mqttdq.store.StorageException;
import dev.mqttdq.store.engine.Engine;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the sites' status messages for one configuration. Status messages are retained and repeated, so it uses a
 * clean session and QoS 0. Every instance of a cluster has its own subscriber, and so knows all sites. The state is
 * confined to the subscriber's loop, which may block on storage.
 */
final class FleetSubscriber implements ConnectionListener<SubscribingConnection>, MessageListener {

    private static final Logger log = LoggerFactory.getLogger(FleetSubscriber.class);

    private static final int MAX_PACKET_BYTES = 256 << 10;
    private static final int MAX_PENDING_BYTES = 2 << 20;
    private static final Duration ENGINE_POLL = Duration.ofSeconds(1);
    private static final Duration SUBACK_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration REMOVAL_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration SAVE_INTERVAL = Duration.ofSeconds(30);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    private final String filter;
    private final BrokerSettings broker;
    private final Engine engine;
    private final ClientRuntime runtime;
    private final SerialLoop loop;
    private final SiteTable table;
    private final SiteStore store;
    private final HistoryStore historyStore;
    private final ReceiveBudget budget = new ReceiveBudget(() -> MAX_PENDING_BYTES);
    private final SupervisedConnection supervisor;
    private final RepeatedWarning sitesUnsaved;
    private final RepeatedWarning historiesUnsaved;

    private @Nullable SubscribingConnection connection;
    private long savedChanges;
    private boolean stopped;
    private volatile @Nullable String problem = "connecting";

    FleetSubscriber(
            Configuration configuration, BrokerSettings broker, Engine engine, Network network, LongSupplier nanoTime) {
        this.broker = broker;
        this.engine = engine;
        filter = configuration.fleet().topic().value();
        loop = new SerialLoop("fleet", nanoTime);
        sitesUnsaved = new RepeatedWarning(nanoTime);
        historiesUnsaved = new RepeatedWarning(nanoTime);
        runtime = new ClientRuntime(loop, network, InstantSource.system());
        table = new SiteTable(configuration.fleet(), MemoryBudget.OF_PROCESS, runtime.messageClock(), nanoTime);
        String origin = broker.name() + " " + filter;
        store = new SiteStore(engine.catalog(), origin);
        historyStore = new HistoryStore(engine.catalog(), origin);
        String clientId = broker.clientidPrefix() + "fleet-" + ClientIdHash.of(configuration.nodeName());
        supervisor = SupervisedConnection.subscribing(
                new ConnectionLog("Fleet", nanoTime),
                loop,
                network.nextIoThread(),
                () -> new ConnectionSettings(
                                broker,
                                broker.protoVer(),
                                clientId,
                                broker.keepalive(),
                                Duration.ZERO,
                                broker.receiveMaximum(),
                                MAX_PACKET_BYTES,
                                null,
                                ConnectionOptions.DEFAULT)
                        .negotiatingVersion(),
                null,
                budget,
                new BackOff(network.random()),
                this,
                this);
    }

    FleetView view() {
        return table.view(problem);
    }

    CompletableFuture<Boolean> remove(String site) {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        loop.execute(() -> table.topicOf(site)
                .ifPresentOrElse(
                        topic -> clear(
                                topic + NotifySettings.REPORT_SUFFIX,
                                result,
                                () -> clear(topic, result, () -> {
                                    table.remove(site);
                                    save();
                                    result.complete(true);
                                })),
                        () -> result.complete(false)));
        return result.orTimeout(REMOVAL_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    private void clear(String topic, CompletableFuture<?> result, Runnable next) {
        // The connection is not shared, so it can publish as well as subscribe. This test fails only while there is no
        // connection.
        if (!(connection instanceof PublishingConnection publisher)) {
            result.completeExceptionally(new IOException("not connected to " + broker.displayName()));
            return;
        }
        publisher.publish(
                new OutboundPublish(topic, new byte[0], Qos.AT_LEAST_ONCE, true, MessageProperties.NONE), refusal -> {
                    if (refusal == null) {
                        loop.execute(next);
                    } else {
                        result.completeExceptionally(new IOException("clearing " + Printable.of(topic) + " failed ("
                                + refusal.getMessage() + "); allow this account to publish there"));
                    }
                });
    }

    void start() {
        loop.execute(this::loadAndConnect);
    }

    /**
     * Waits for the storage engine, loads the stored sites, and connects. A shared catalog is empty until its engine is
     * available, and saving before that would erase the stored sites.
     */
    private void loadAndConnect() {
        if (stopped) {
            return;
        }
        String unavailable = engine.problem();
        if (unavailable != null) {
            problem = "waiting for the storage engine: " + unavailable;
            loop.schedule(ENGINE_POLL, this::loadAndConnect);
            return;
        }
        Map<String, SiteHistory> histories = historyStore.load();
        store.load().forEach(site -> table.restore(site, histories.getOrDefault(site.name(), SiteHistory.EMPTY)));
        savedChanges = table.changes();
        if (broker.address() == null) {
            problem = "the server of " + broker.displayName() + " is " + broker.server()
                    + ", and that variable is not set";
            return;
        }
        problem = "connecting to " + broker.displayName();
        RenewedFiles.watch(broker, runtime, supervisor::reconnect);
        supervisor.start();
        loop.repeat(SAVE_INTERVAL, () -> {
            save();
            saveHistories(historyStore::saveNext);
        });
    }

    @Override
    public void connected(SubscribingConnection accepted, Connack connack) {
        connection = accepted;
        table.resubscribing();
        subscribe(accepted, filter, refusal -> {
            if (refusal == null) {
                problem = null;
                supervisor.progressed();
                subscribeToReports(accepted);
            } else {
                supervisor.renew(new RemoteException(
                        RemoteException.Reason.OTHER,
                        "the subscription to " + filter + " was " + refusal.getMessage()));
            }
        });
        loop.schedule(SUBACK_TIMEOUT, () -> {
            if (accepted.equals(connection) && problem != null) {
                supervisor.renew(
                        new RemoteException(RemoteException.Reason.TIMEOUT, "no response to the subscription"));
            }
        });
    }

    private void subscribeToReports(SubscribingConnection accepted) {
        String reports = filter + NotifySettings.REPORT_SUFFIX;
        subscribe(accepted, reports, refusal -> {
            if (refusal != null) {
                log.warn(
                        "Fleet: the subscription to {} was {}; allow it if sites use notify.keep_report",
                        reports,
                        refusal.getMessage());
            }
        });
    }

    private void subscribe(SubscribingConnection on, String topics, Consumer<@Nullable RemoteException> result) {
        on.subscribe(
                topics,
                0,
                Qos.AT_MOST_ONCE,
                0,
                suback -> loop.execute(() -> {
                    if (on.equals(connection)) {
                        result.accept(suback.refusal());
                    }
                }));
    }

    @Override
    public void disconnected(RemoteException reason) {
        connection = null;
        problem = "not connected to " + broker.displayName() + ": " + reason.getMessage();
    }

    @Override
    public void arrived(SubscribingConnection from, List<InboundPublish> publishes) {
        long bytes = publishes.stream()
                .mapToLong(publish -> publish.message(0).weight())
                .sum();
        budget.take(bytes);
        loop.execute(() -> {
            try {
                publishes.forEach(table::accept);
            } finally {
                budget.release(bytes);
            }
        });
    }

    private void save() {
        if (table.changes() == savedChanges) {
            return;
        }
        try {
            store.save(table.sites());
            savedChanges = table.changes();
        } catch (StorageException e) {
            sitesUnsaved.warn(
                    log,
                    "Fleet: cannot save the sites ({}); a restart may lose the last reports of offline sites",
                    e.getMessage());
        }
    }

    private void saveHistories(Consumer<Histories> save) {
        try {
            save.accept(table.histories());
        } catch (StorageException e) {
            historiesUnsaved.warn(
                    log,
                    "Fleet: cannot save the sites' history ({}); after a restart, complete days may be unknown",
                    e.getMessage());
        }
    }

    /** Disconnects and saves the sites. */
    void stop() {
        try {
            boolean finished = loop.executeAndWait(
                    () -> {
                        stopped = true;
                        connection = null;
                        supervisor.stop();
                        save();
                        saveHistories(historyStore::saveAll);
                    },
                    STOP_TIMEOUT);
            if (!finished) {
                log.warn("Fleet: the sites were not saved within {} s", STOP_TIMEOUT.toSeconds());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            loop.close();
        }
    }
}

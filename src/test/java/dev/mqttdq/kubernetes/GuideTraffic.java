package dev.mqttdq.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.CertificateAuthority;
import dev.mqttdq.testkit.KeyPairFiles;
import dev.mqttdq.testkit.Mosquitto;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.Subscriber;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The remote broker of the manual's values with the production ACL, and a device that publishes numbered QoS 0 and
 * QoS 1 messages.
 */
final class GuideTraffic implements AutoCloseable {

    /** An address of its own, whose removal is an outage for the pods alone. */
    private static final String ADDRESS = "10.77.255.1";

    static final String REMOTE = ADDRESS + ":1883";
    static final String TLS_REMOTE = ADDRESS + ":8883";

    final CertificateAuthority authority = CertificateAuthority.create(Shell.WORK, "cloud-ca");

    private final Mosquitto remote;
    private final Subscriber subscriber;
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private @Nullable Publisher device;
    private @Nullable Future<?> publishing;

    GuideTraffic() {
        setReachable(true);
        writePasswords(Traffic.PASSWORD);
        KeyPairFiles identity = authority.issue(ADDRESS);
        remote = Mosquitto.builder()
                .acl(Guide.PRODUCTION.blocks("acl").get(0), "user observer", "topic read #")
                .lines(
                        "allow_anonymous false",
                        "password_file " + Shell.WORK.resolve("remote.passwd"),
                        "listener 1883 " + ADDRESS,
                        "listener 8883 " + ADDRESS,
                        "certfile " + identity.certificate(),
                        "keyfile " + identity.key())
                .build();
        remote.start();
        subscriber = Subscriber.withLogin("observer", "observer", remote, "site-1/devices/qos/+");
    }

    private static void writePasswords(String password) {
        Shell.run(
                "mosquitto_passwd -c -b remote.passwd observer observer; mosquitto_passwd -b remote.passwd site-1 \"$1\"",
                password);
    }

    void changePassword(String password) {
        writePasswords(password);
        Shell.run("kill -HUP " + remote.pid());
    }

    void setReachable(boolean reachable) {
        Shell.run("ip addr %s %s/16 dev pods".formatted(reachable ? "replace" : "del", ADDRESS));
    }

    /** Publishes about 100 messages a second with each QoS. */
    void begin(PodProcess broker, String password) {
        Publisher publisher = Publisher.withLogin("device", password, "tcp://" + broker.address + ":1883");
        device = publisher;
        publishing = thread.scheduleWithFixedDelay(
                () -> {
                    publisher.publish("devices/qos/0", 0);
                    publisher.publish("devices/qos/1", 1);
                },
                0,
                10,
                TimeUnit.MILLISECONDS);
    }

    /** Waits until the device has published this many further messages. */
    void awaitPublished(int count) {
        Publisher publisher = Objects.requireNonNull(device);
        int before = publisher.acknowledgedCount();
        await("further messages").until(() -> publisher.acknowledgedCount() >= before + count);
        assertThat(publisher.failed()).isZero();
        assertThat(publishing).isNotDone();
    }

    /** Waits until the remote broker has every message so far, and some later ones. */
    void assertNothingLost() {
        awaitPublished(200);
        Map<String, Set<Long>> published = Objects.requireNonNull(device).acknowledged();
        await().untilAsserted(() -> assertThat(subscriber.log().missing(published, topic -> "site-1/" + topic))
                .as("lost messages")
                .isEmpty());
        System.out.printf(
                "%d messages, %d duplicates%n", received(), subscriber.log().duplicates());
    }

    /** A command that subscribes at the remote broker, for the caller to complete. */
    String subscribeCommand() {
        return "mosquitto_sub -p %d -u observer -P observer -W 180 ".formatted(remote.port());
    }

    int received() {
        return subscriber.log().distinct();
    }

    /** The number of accepted connections at the remote broker that have this keep-alive. */
    long connectionsWithKeepAlive(int seconds) {
        return remote.log()
                .lines()
                .filter(line -> line.contains("New client connected") && line.contains(", k" + seconds + ","))
                .count();
    }

    @Override
    public void close() {
        thread.shutdownNow();
        Publisher publisher = device;
        try (remote;
                subscriber;
                publisher) {
            Shell.write(Shell.log("remote-broker-" + remote.port()), remote.log());
        }
    }
}

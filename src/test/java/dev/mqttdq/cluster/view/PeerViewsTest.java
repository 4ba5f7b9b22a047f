package dev.mqttdq.cluster.view;

import static dev.mqttdq.bridge.BridgeSnapshotBuilder.healthy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.bridge.status.BridgeStatus;
import dev.mqttdq.cluster.HttpPeer;
import dev.mqttdq.config.settings.ClusterSettings;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.value.Secret;
import dev.mqttdq.response.FailedNode;
import dev.mqttdq.testkit.Ports;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PeerViewsTest {

    /** Long enough for a peer on this machine to answer. */
    private static final Duration PATIENT = Duration.ofSeconds(60);

    /** Not always long enough for that: whoever needs an answer asks again. */
    private static final Duration SHORT = Duration.ofMillis(300);

    private final LocalNode self = new LocalNode(
            "node-a",
            () -> List.of(healthy("a").counters(10, 10, 10, 0).build()),
            InstantSource.system(),
            Duration.ofSeconds(5));
    private final PeerClient client = new PeerClient(new PeerAccess(() -> new Secret("correct-horse"), null, ""));
    private final AtomicReference<ClusterSettings> settings = new AtomicReference<>();

    private final PeerViews views = new PeerViews(self, settings::get, client);
    private final List<HttpPeer> peers = new ArrayList<>();

    @AfterEach
    void close() {
        peers.forEach(HttpPeer::close);
        client.close();
    }

    @Test
    void aggregatesTheViewsOfAllInstances() {
        HttpPeer b = peer(HttpPeer.answering(view("node-b", "b", 5)));
        HttpPeer c = peer(HttpPeer.answering(view("node-c", "c", 7)));
        listed(PATIENT, b, c);

        ClusterView view = views.current();

        assertThat(view.complete()).isTrue();
        assertThat(view.responded()).extracting(NodeView::node).containsExactly("node-a", "node-b", "node-c");
        assertThat(view.bridge("a")).hasValueSatisfying(bridge -> {
            assertThat(bridge.counts().enqueue()).isEqualTo(22);
            assertThat(bridge.status()).isEqualTo(BridgeStatus.OK);
        });
    }

    /** A polling thread can still be running when the service closes the client. */
    @Test
    void aRequestDuringShutdownFailsWithoutThrowing() {
        HttpPeer b = peer(HttpPeer.answering(view("node-b", "b", 5)));
        client.close();

        assertThat(client.queues(b.address(), PATIENT))
                .failsWithin(PATIENT)
                .withThrowableThat()
                .withMessageContaining("this instance is shutting down");
    }

    @Test
    void authenticatesWithTheClusterSecret() {
        HttpPeer b = peer(HttpPeer.answering(view("node-b", "b", 5)));
        listed(PATIENT, b);

        views.current();

        assertThat(b.requests())
                .singleElement()
                .asString()
                .startsWith("GET /api/v5/plugin_api/emqx_bridge_mqtt_dq/node HTTP/1.1\n")
                .contains("Authorization: Bearer correct-horse\n");
    }

    @Test
    void sendsNoRequestsInStandaloneMode() {
        HttpPeer b = peer(HttpPeer.answering(view("node-b", "b", 5)));
        settings.set(new ClusterSettings(false, List.of(b.address()), Secret.NONE, PATIENT, "group"));

        assertThat(views.current().responded()).extracting(NodeView::node).containsExactly("node-a");
        assertThat(b.requests()).isEmpty();
    }

    @Test
    void recognisesItselfAndAnInstanceWithTwoAddresses() {
        HttpPeer itself = peer(HttpPeer.answering(NodeCodec.write(self.view())));
        HttpPeer b = peer(HttpPeer.answering(view("node-b", "b", 5)));
        HttpPeer alias = peer(HttpPeer.answering(view("node-b", "b", 5)));
        listed(PATIENT, itself, b, alias);

        ClusterView view = views.current();

        assertThat(view.complete()).isTrue();
        assertThat(view.bridge("a"))
                .hasValueSatisfying(
                        bridge -> assertThat(bridge.counts().enqueue()).isEqualTo(15));
    }

    @Test
    void doesNotMistakeAnotherProcessOfTheSameNameForItself() {
        HttpPeer other = peer(HttpPeer.answering(view("node-a", "other", 5)));
        listed(PATIENT, other);

        assertFailed(
                other.address().toString(),
                "has the duplicate node name 'node-a': each needs its own mqtt-dq.node-name");
        assertThat(views.current().bridge("a"))
                .hasValueSatisfying(
                        bridge -> assertThat(bridge.counts().enqueue()).isEqualTo(10));
    }

    @Test
    void rereadsPeersAndTimeoutForEachRound() {
        HttpPeer b = peer(HttpPeer.answering(view("node-b", "b", 5)));
        listed(PATIENT, b);
        assertThat(views.current().timeout()).isEqualTo(PATIENT);

        HttpPeer c = peer(HttpPeer.answering(view("node-c", "c", 5)));
        listed(PATIENT.plusSeconds(1), c);

        assertThat(views.current().responded()).extracting(NodeView::node).containsExactly("node-a", "node-c");
        assertThat(views.current().timeout()).isEqualTo(PATIENT.plusSeconds(1));
    }

    @Test
    void reportsAnUnreachableInstanceUnderItsLastName() {
        HttpPeer b = peer(HttpPeer.answering(view("node-b", "b", 5)));
        listed(PATIENT, b);
        assertThat(views.current().complete()).isTrue();

        b.close();

        // A connection that the client has kept may answer once more.
        await("noticed").until(() -> !views.current().complete());
        assertThat(views.current().failed()).extracting(FailedNode::node).containsExactly("node-b");
    }

    @Test
    void reportsARefusedConnection() {
        ServerAddress nobody = new ServerAddress("127.0.0.1", Ports.free());
        listedAt(PATIENT, nobody);

        assertFailed(nobody.toString(), "refused the connection: check that it is running");
    }

    @Test
    void reportsAnUnresolvableHost() {
        listedAt(PATIENT, new ServerAddress("nobody.invalid", 8080));

        assertFailed("nobody.invalid:8080", "unknown host");
    }

    @Test
    void reportsAnInvalidAddress() {
        listedAt(PATIENT, new ServerAddress("under_score", 8080), new ServerAddress("under_score", 8080));

        assertThat(views.current().failed())
                .singleElement()
                .satisfies(failed -> assertThat(failed.reason()).startsWith("is not a valid HTTP address: "));
    }

    @Test
    void returnsWithinTheTimeout() {
        HttpPeer b = peer(HttpPeer.answering(view("node-b", "b", 5)));
        HttpPeer silent = peer(HttpPeer.silent());
        listed(SHORT, b, silent);

        ClusterView view = await("b is in time")
                .until(views::current, round -> round.responded().size() == 2);

        assertThat(view.responded()).extracting(NodeView::node).containsExactly("node-a", "node-b");
        assertThat(view.failed())
                .containsExactly(new FailedNode(silent.address().toString(), "timed out after 285 ms"));
        assertThat(view.bridge("a")).hasValueSatisfying(bridge -> {
            assertThat(bridge.status()).isEqualTo(BridgeStatus.PARTIAL);
            assertThat(bridge.statusReason()).isEqualTo("Cluster aggregation is partial");
        });
    }

    @Test
    void abortsASlowResponse() {
        HttpPeer slow = peer(HttpPeer.trickling());
        listed(SHORT, slow);

        await("it begins to answer").until(() -> {
            assertFailed(slow.address().toString(), "timed out after 285 ms");
            return !slow.requests().isEmpty();
        });
        await("its connections are closed")
                .until(() -> slow.abandoned() == slow.requests().size());
    }

    @Test
    void abortsAnEndlessResponse() {
        HttpPeer endless = peer(HttpPeer.endless("200 OK"));
        listed(PATIENT, endless);

        assertFailed(endless.address().toString(), "returned more than 16777216 bytes: is it another service?");
        await("its connection is closed").until(() -> endless.abandoned() == 1);
    }

    @Test
    void doesNotReadTheBodyOfAnErrorResponse() {
        HttpPeer failing = peer(HttpPeer.endless("500 Internal Server Error"));
        listed(PATIENT, failing);

        assertFailed(failing.address().toString(), "returned HTTP 500");
        await("its connection is closed").until(() -> failing.abandoned() == 1);
    }

    @Test
    void reportsAnAuthenticationFailure() {
        assertAnswerFails(
                HttpPeer.answering("401 Unauthorized", "application/json", "{}"),
                "refused the secret (HTTP 401): all instances need the same mqtt-dq.cluster.secret");
    }

    @Test
    void reportsAForeignServiceAtThePeerAddress() {
        assertAnswerFails(
                HttpPeer.answering("404 Not Found", "text/html", "<p>nothing</p>"),
                "does not serve /api/v5/plugin_api/emqx_bridge_mqtt_dq/node (HTTP 404): is it another service, or"
                        + " another release?");
        assertAnswerFails(
                HttpPeer.answering("200 OK", "text/html", "<p>welcome</p>"),
                "returned text/html instead of JSON: is it another service?");
        assertAnswerFails(
                HttpPeer.answering("{\"hello\":\"world\"}"),
                "returned JSON that is not a node status: is it another service?");
    }

    @Test
    void followsNoRedirect() {
        HttpPeer target = peer(HttpPeer.answering(view("node-c", "c", 5)));
        assertAnswerFails(
                HttpPeer.that(out -> HttpPeer.write(
                        out,
                        HttpPeer.head("302 Found", "application/json") + "Location: http://" + target.address()
                                + NodeCodec.PATH + "\r\nContent-Length: 0\r\n\r\n")),
                "returned a redirect (HTTP 302), which is not followed");

        assertThat(target.requests()).isEmpty();
    }

    @Test
    void reportsAnUnparsableResponse() {
        listed(PATIENT, peer(HttpPeer.answering("{\"protocol\": 2, \"view\": {\"node\": \"b\"")));
        assertThat(views.current().failed())
                .singleElement()
                .satisfies(failed -> assertThat(failed.reason()).startsWith("returned an unreadable response: "));

        listed(PATIENT, peer(HttpPeer.answering("{\"protocol\": 2, \"view\": {\"node\": \"b\"}}")));
        assertThat(views.current().failed())
                .singleElement()
                .satisfies(failed -> assertThat(failed.reason()).isEqualTo("answered a view with something missing"));
    }

    @Test
    void reportsAnIncompatibleRelease() {
        assertAnswerFails(
                HttpPeer.answering("{\"protocol\":1,\"nodes\":[]}"),
                "speaks version 1 of the protocol between instances, this one version 2: run the same release"
                        + " everywhere");
    }

    @Test
    void reportsATruncatedResponse() {
        HttpPeer dying = peer(HttpPeer.that(out -> {
            HttpPeer.write(
                    out, HttpPeer.head("200 OK", "application/json") + "Content-Length: 100\r\n\r\n{\"protocol\"");
            out.close();
        }));
        listed(PATIENT, dying);

        assertThat(views.current().failed())
                .singleElement()
                .satisfies(failed -> assertThat(failed.reason()).startsWith("request failed: "));
    }

    @Test
    void concurrentCallersShareARound() throws Exception {
        CountDownLatch all = new CountDownLatch(1);
        byte[] json = view("node-b", "b", 5);
        HttpPeer b = peer(HttpPeer.that(out -> {
            all.await();
            HttpPeer.write(
                    out, HttpPeer.head("200 OK", "application/json") + "Content-Length: " + json.length + "\r\n\r\n");
            out.write(json);
        }));
        listed(PATIENT, b);
        List<Thread> callers =
                IntStream.range(0, 20).mapToObj(i -> new Thread(views::current)).toList();

        callers.forEach(Thread::start);
        await("all wait").until(() -> callers.stream().allMatch(caller -> caller.getState() == Thread.State.WAITING));
        all.countDown();
        for (Thread caller : callers) {
            caller.join();
        }

        assertThat(b.requests()).hasSize(1);
        views.current();
        assertThat(b.requests()).hasSize(2);
    }

    @Test
    void isIncompleteIfNoInstancesAreListed() {
        listedAt(PATIENT);

        assertFailed("mqtt-dq.cluster.peers", "is empty; list the host:port of every instance");
    }

    private void assertAnswerFails(HttpPeer peer, String reason) {
        listed(PATIENT, peer(peer));
        assertFailed(peer.address().toString(), reason);
    }

    private void assertFailed(String node, String reason) {
        ClusterView view = views.current();
        assertThat(view.complete()).isFalse();
        assertThat(view.failed()).containsExactly(new FailedNode(node, reason));
        assertThat(view.responded()).extracting(NodeView::node).containsExactly("node-a");
    }

    private HttpPeer peer(HttpPeer peer) {
        peers.add(peer);
        return peer;
    }

    private void listed(Duration timeout, HttpPeer... peers) {
        listedAt(timeout, Stream.of(peers).map(HttpPeer::address).toArray(ServerAddress[]::new));
    }

    private void listedAt(Duration timeout, ServerAddress... addresses) {
        settings.set(new ClusterSettings(true, List.of(addresses), Secret.NONE, timeout, "group"));
    }

    private byte[] view(String node, String instance, long published) {
        return NodeCodec.write(new NodeView(
                node,
                instance,
                1,
                List.of(healthy("a")
                        .counters(published, published, published, 0)
                        .build()),
                null,
                List.of(),
                List.of(),
                List.of()));
    }
}

package dev.mqttdq.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.manual.ManualPage;
import dev.mqttdq.testkit.KafkaCluster;
import dev.mqttdq.testkit.Releases;
import dev.mqttdq.testkit.RequiresPrograms;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Starting a pod is expensive, so each test is a long scenario. Mounted volumes stay stale unless a test refreshes
 * them.
 */
@Tag("system")
@RequiresPrograms({
    "etcd",
    "kube-apiserver",
    "kube-controller-manager",
    "kubectl",
    "helm",
    "mosquitto",
    "mosquitto_passwd",
    "mosquitto_sub",
    "unshare",
    "nsenter",
    "ip",
    "openssl",
    "wget"
})
@ExtendWith(Sandbox.class)
@Tag("kubernetes")
class KubernetesIT {

    private static final Path CHART = Path.of("helm/mqtt-dq");
    private static final String UPGRADE = "Change the configuration";
    private static final String MAX_INFLIGHT = "/bridges/north/max_inflight";
    private static final String INVALID = "bridges.north.remote_qos = 7";
    private static final String OFFLINE = "bridges.north.remote = offline\n";
    private static final String WITH_FILES = """
            secrets: {asFiles: true}
            extraVolumes: [{name: tls, secret: {secretName: mqtt-dq-tls}}]
            extraVolumeMounts: [{name: tls, mountPath: /tls, readOnly: true}]
            """;
    private static final String SERVER_SSL =
            "application: {server: {ssl: {certificate: 'file:/tls/tls.crt', certificate-private-key: 'file:/tls/tls.key'}}}";

    @Test
    @Tag("ci")
    void theChartInstallsAndAnEditOfTheConfigMapLosesNothing(Kubelet kubelet) {
        Site site = new Site(kubelet, "short");
        try (Traffic traffic = new Traffic()) {
            site.values("", "");
            site.install(CHART);
            site.awaitHealthy(1);
            traffic.begin();

            site.edit("bridges.north.max_inflight = 7");
            site.awaitSetting(MAX_INFLIGHT, "7");

            traffic.assertNothingLost();
            traffic.assertQueueComplete(site.pod(0), site.queue);
            assertThat(site.pod(0).starts()).isOne();
        }
    }

    @Test
    void oneReplicaSurvivesEditsOutagesAndKubectlScale(Kubelet kubelet) {
        Site site = new Site(kubelet, "single");
        try (Traffic traffic = new Traffic()) {
            site.values(
                    "",
                    "application: {mqtt-dq: {bridges: {south: {max_inflight: 11}}}}\ntests: {verify: {north: north/verify}}");
            site.install(CHART);
            assertThat(site.log("test")).contains("\"outcome\":\"verified\"");
            site.awaitSetting("/bridges/south/max_inflight", "11");
            site.awaitHealthy(1);
            traffic.begin();

            editReconnectsOnlyTheChangedBridge(site, traffic);
            invalidUpgradesChangeNothing(site);
            invalidEditIsReportedAndSurvivesARestart(site);
            upgradeAndRollbackOverwriteEdits(site);
            extraPodsRefuseToConnect(site, traffic);
            restartWithoutTheApiIgnoresTheStaleMount(site, traffic, kubelet.api);
            volumeGrowsWithoutARestart(site);

            traffic.assertNothingLost();
            traffic.assertQueueComplete(site.pod(0), site.queue);
            assertThat(traffic.usedSharedSubscriptions()).isFalse();
            assertThat(site.pod(0).starts())
                    .as("the first start and two crashes")
                    .isEqualTo(3);
        }
    }

    private static void editReconnectsOnlyTheChangedBridge(Site site, Traffic traffic) {
        long north = traffic.connections("north");
        long south = traffic.connections("south");

        site.edit("bridges.north.max_inflight = 7");
        site.awaitSetting(MAX_INFLIGHT, "7");
        site.awaitEvent("ConfigurationApplied", "generation 2");
        await("the reconnect").until(() -> traffic.connections("north") > north);

        // Moves "south" to the other key, and back.
        Map<String, String> before = site.configMap();
        String moved = """
                mqtt-dq.bridges.south: {remote: cloud, filter_topic: "south/#", remote_topic: "${topic}", pool_size: 1, max_inflight: 11}
                mqtt-dq.bridges.north.max_inflight: 8
                logging.level.dev.mqttdq.config: debug
                """;
        site.edit(Map.of("bridges.conf", site.config("").replaceAll("bridges.south.*", ""), "application.yaml", moved));
        site.awaitSetting(MAX_INFLIGHT, "8");
        await("the watch, not the fallback poll").until(() -> {
            site.kubectl("annotate configmap mqtt-dq --overwrite touched=" + UUID.randomUUID());
            return site.log("0").contains("Watch event MODIFIED");
        });
        site.pod(0).refreshVolumes();
        site.edit(before);
        site.awaitSetting(MAX_INFLIGHT, "7");

        assertThat(site.log("0")).doesNotContain(" ERROR ");
        traffic.assertNothingLost();
        assertThat(traffic.connections("south")).isPositive().isEqualTo(south);
    }

    private static void invalidUpgradesChangeNothing(Site site) {
        Map<String, String> before = site.configMap();

        site.values(INVALID, "application: {mqtt-dq: {bridges: {south: {pool_size: 0}}}}");
        assertThat(Shell.runFailing(site.documented(UPGRADE))).contains("pre-upgrade hooks failed");
        assertThat(site.log("check")).contains("bridges.north.remote_qos", "bridges.south.pool_size");

        site.values("", "persistence: {size: 20Gi}");
        assertThat(Shell.runFailing(site.documented(UPGRADE))).contains("persistence.size cannot change");

        assertThat(site.configMap()).isEqualTo(before);
    }

    private static void invalidEditIsReportedAndSurvivesARestart(Site site) {
        site.edit(INVALID);
        site.awaitEvent("ConfigurationRejected", "remote_qos");
        site.pod(0).refreshVolumes();
        site.crash();

        assertThat(site.log("0")).contains("starting with the last good one");
        assertThat(site.get(0, "/status").path("config").asString()).isEqualTo("rejected");
        site.awaitSetting(MAX_INFLIGHT, "7");
        Shell.runFailing(site.helmTest());
        assertThat(site.log("test")).contains("rejected its configuration");
        assertThat(site.pod(0).volume("data").resolve("last-good-configuration.json"))
                .content()
                .contains("EMQXDQ_CLOUD_PASSWORD")
                .doesNotContain(Traffic.PASSWORD);
    }

    private static void upgradeAndRollbackOverwriteEdits(Site site) {
        for (String value : List.of("5", "6")) {
            site.values("bridges.north.max_inflight = " + value, "persistence: {size: 10240Mi}");
            assertThat(Shell.run(site.documented(UPGRADE))).contains("ConfigurationApplied");
            site.awaitSetting(MAX_INFLIGHT, value);
        }
        site.edit(INVALID);
        Shell.run(site.documented("Roll back"));
        site.awaitSetting(MAX_INFLIGHT, "5");
        site.awaitHealthy(1);
    }

    private static void extraPodsRefuseToConnect(Site site, Traffic traffic) {
        site.kubectl("scale statefulset mqtt-dq --replicas=3");
        for (int ordinal : List.of(1, 2)) {
            site.awaitEvent("ReplicaNotConfigured", "mqtt-dq-" + ordinal);
            await().untilAsserted(() ->
                    assertThat(site.get(ordinal, "/stats").toString()).contains("not with kubectl scale"));
        }
        traffic.assertNothingLost();
        for (PodProcess extra : List.of(site.pod(1), site.pod(2))) {
            assertThat(extra.get(8081, "/actuator/health/readiness", "")).isEmpty();
            assertThat(traffic.connections(extra.address + ":")).isZero();
        }
        site.kubectl("scale statefulset mqtt-dq --replicas=1");
        site.awaitPods(1);
        site.awaitHealthy(1);
    }

    private static void restartWithoutTheApiIgnoresTheStaleMount(Site site, Traffic traffic, ControlPlane api) {
        site.edit(OFFLINE + "bridges.north { max_inflight = 3, queue.max_total_bytes = 1MB, queue.compress = false }");
        site.awaitSetting(MAX_INFLIGHT, "3");
        site.pod(0).refreshVolumes();
        site.edit(OFFLINE + "bridges.north.max_inflight = 4");
        site.awaitSetting(MAX_INFLIGHT, "4");
        traffic.burst(2_000);
        await("a backlog above the old limit")
                .until(() -> site.get(0, "/stats/north").at("/bridge/buffered").asInt() > 1_500);

        api.stop();
        site.crash();
        site.awaitSetting(MAX_INFLIGHT, "4");
        api.start();

        site.edit("");
        traffic.assertNothingLost();
    }

    private static void volumeGrowsWithoutARestart(Site site) {
        PodProcess before = site.pod(0);

        String revision = site.revision();

        site.values("", "persistence: {size: 50Gi}");
        Shell.run(site.documented("Resize the volumes"));

        assertThat(site.kubectl("get pvc data-mqtt-dq-0 -o jsonpath={.spec.resources.requests.storage}"))
                .isEqualTo("50Gi");

        assertThat(Shell.runFailing(site.documented("Roll back"))).contains("updates to statefulset spec");
        Shell.run(site.documented("Roll back across a resize").replace("$REVISION", revision));

        assertThat(site.kubectl("get statefulset mqtt-dq -o jsonpath={..requests.storage}"))
                .isEqualTo("10Gi");
        assertThat(site.pod(0)).isSameAs(before);
    }

    @Test
    void theGuideLosesNothingThroughAnEditARotationAndARolloutDuringAnOutage(Kubelet kubelet) {
        try (Guide guide = new Guide(kubelet, "guide")) {
            Shell.run(guide.installation("helm/mqtt-dq/examples/mosquitto.yaml"));
            assertThat(guide.site.log("test")).contains("{\"qos\":0,\"sent\":100,\"kept\":100}");
            guide.beginTraffic();
            guide.testARestart();
            guide.traffic.assertNothingLost();

            guide.editAndRotateWithoutLoss();

            guide.traffic.setReachable(false);
            guide.traffic.awaitPublished(500);
            int received = guide.traffic.received();
            PodProcess before = guide.site.pod(0);
            Shell.run(guide.site.documented("Restart"));
            assertThat(guide.site.pod(0)).isNotSameAs(before);
            assertThat(guide.traffic.received())
                    .as("messages during the outage")
                    .isEqualTo(received);
            guide.traffic.setReachable(true);
            guide.traffic.assertNothingLost();
        }
    }

    @Test
    void theGuidesNextEditKeepsTheAddedReplicas(Kubelet kubelet) {
        try (Guide guide = new Guide(kubelet, "scaled")) {
            Shell.run(guide.installation("helm/mqtt-dq/examples/mosquitto.yaml"));
            guide.beginTraffic();

            guide.scaleAndEdit();

            assertThat(guide.site.kubectl("get statefulset mqtt-dq -o jsonpath={.spec.replicas}"))
                    .isEqualTo("3");
            guide.site.awaitHealthy(3);
            guide.traffic.assertNothingLost();
        }
    }

    @Test
    void personalAccountsComeFromASecretAndChangeWithoutARestart(Kubelet kubelet) {
        Site site = new Site(kubelet, "accounts");
        site.values("", "");
        site.install(CHART);
        Shell.run("""
                touch operators viewers
                mosquitto_passwd -b operators alice alices-password
                mosquitto_passwd -b operators bob bobs-password
                mosquitto_passwd -b viewers carol carols-password
                kubectl -n accounts create secret generic team --from-file=operators --from-file=viewers
                """);
        site.values("", "accounts: {secretName: team}");
        Shell.run(site.documented(UPGRADE));
        Shell.run(site.helmTest());
        PodProcess pod = site.pod(0);
        assertThat(site.overviewFor("bob:bobs-password"))
                .contains("\"user\":\"bob\"")
                .doesNotContain("\"viewer\"");
        assertThat(site.overviewFor("carol:carols-password")).contains("\"viewer\":true");

        site.rotate("team", Map.of("operators", Shell.run("grep -v ^bob: operators")));
        pod.refreshVolumes();

        await("the lock-out").until(() -> site.overviewFor("bob:bobs-password").isEmpty());
        assertThat(site.overviewFor("alice:alices-password")).contains("\"user\":\"alice\"");
        assertThat(site.pod(0)).isSameAs(pod);
    }

    @Test
    void theProductionPageFitsTheGuidesRelease(Kubelet kubelet) {
        try (Guide guide = new Guide(kubelet, "production")) {
            Shell.run(guide.installation("helm/mqtt-dq/examples/mosquitto.yaml"));
            guide.beginTraffic();

            guide.applyProduction();

            guide.site.awaitSetting("/remotes/cloud/ssl/cacertfile", "/etc/mqtt-dq/ca.crt");
            guide.site.awaitHealthy(1);
            guide.traffic.assertNothingLost();
            assertThat(guide.site.get(0, "/bridges").path("bridges"))
                    .extracting(bridge -> bridge.path("name").asString() + " "
                            + bridge.path("status").asString())
                    .containsExactlyInAnyOrder("alarms ok", "commands ok", "settings ok", "to-cloud ok");
            Shell.run(guide.site.helmTest());
            guide.assertSucceedsInThePod("mqtt-dq status");
            String volume = guide.site.kubectl("get pvc data-mqtt-dq-0 -o jsonpath={.spec.resources.requests.storage}");
            assertThat(guide.site
                            .get(0, "/bridges")
                            .at("/bridges/0/limit_bytes")
                            .asLong())
                    .isPositive()
                    .isLessThan(Long.parseLong(volume.replace("Gi", "")) << 30);
        }
    }

    @Test
    void atAStockMosquittoTheGuidesTestFailsButAnEditAndARotationLoseNothing(Kubelet kubelet) {
        Shell.write(
                Shell.WORK.resolve("stock.yaml"),
                Shell.read(Path.of("helm/mqtt-dq/examples/mosquitto.yaml"))
                        .replaceAll(
                                " *(max_queued_messages|queue_qos0_messages|persistence|autosave_interval).*\n", ""));
        try (Guide guide = new Guide(kubelet, "stock")) {
            Shell.runFailing(guide.installation("stock.yaml"));
            assertThat(guide.site.log("test")).contains("Set queue_qos0_messages true", "Raise max_queued_messages");
            guide.beginTraffic();

            guide.editAndRotateWithoutLoss();
        }
    }

    @Test
    void installsTheReadmesFileAndTheNotesWarnOfSkippedSteps(Kubelet kubelet) {
        ManualPage readme = ManualPage.read(Path.of("README.md"));
        // Only the example's hosts, account and topics are replaced, with those of the test's brokers.
        Shell.write(
                Shell.WORK.resolve("bridges.conf"),
                "local.server = \"localhost:1883\"\n"
                        + readme.blocks("hocon")
                                .get(0)
                                .replace(
                                        "mqtts://broker.example.com",
                                        "mqtt://" + ControlPlane.HOST + ":" + Traffic.REMOTE_PORT)
                                .replace("devices/#", "+/a")
                                .replace("site-1", "site"));
        String commands = """
                sed 's/localhost/%s/' bridges.conf > cluster.conf
                kubectl create namespace readme
                kubectl -n readme create secret generic mqtt-dq-environment \\
                  --from-literal=EMQXDQ_CLOUD_PASSWORD="$EMQXDQ_CLOUD_PASSWORD"
                helm install mqtt-dq helm/mqtt-dq -n readme --set secrets.generateLogin=true \\
                  --set-file config=cluster.conf --wait
                """.formatted(ControlPlane.HOST);

        String installOnly = commands.substring(commands.indexOf("helm install"))
                .replace("cluster.conf --wait", "bridges.conf --dry-run=server");
        assertThat(Shell.run(installOnly))
                .contains("localhost, which is the pod itself", "mqtt-dq-environment lacks: EMQXDQ_CLOUD_PASSWORD.");

        Site site = new Site(kubelet, "readme");
        try (Traffic traffic = new Traffic()) {
            assertThat(Shell.run("EMQXDQ_CLOUD_PASSWORD=" + Traffic.PASSWORD + "\n" + commands))
                    .contains("STATUS: deployed")
                    .doesNotContain("WARNING");
            site.readCredentials();
            site.awaitHealthy(1);
            traffic.assertNothingLost();
        }
    }

    @Test
    @RequiresPrograms({"mosquitto_passwd", "mosquitto_pub", "mosquitto_sub"})
    void deviceValuesDeliverACommandAndSettingsWithoutEffectFailTheTest(Kubelet kubelet) {
        // This cluster has its own image and broker, and no certificate for the listener.
        String values = ManualPage.read(Path.of("docs/install/kubernetes-recipes.md")).blocks("yaml").stream()
                .filter(block -> block.contains("passwordFile"))
                .findFirst()
                .orElseThrow()
                .replaceAll("image:\n.*\n| *tls: .*\n", "")
                .replace("mosquitto.default.svc", ControlPlane.HOST);
        Shell.write(Shell.WORK.resolve("values.yaml"), values);
        Site site = new Site(kubelet, "devices");
        String storePasswords = site.documented("Device commands");
        try (Traffic traffic = new Traffic()) {
            Shell.run("mosquitto_passwd -c -b devices.passwd pump-3 secret");
            Shell.runFailing(Site.PASSWORDS
                    + site.documented("Install")
                            .replace("helm install", storePasswords.replace("=passwords=", "=") + "helm install"));
            assertThat(site.log("test")).contains("applied only a part");
            site.awaitEvent("ConfigurationIncomplete", "password_file cannot be read");

            Shell.run(storePasswords);
            site.pod(0).refreshVolumes();
            await().until(() -> site.metrics(0).contains("mqtt_dq_config_incomplete 0"));
            Shell.run(site.helmTest());
            assertThat(Shell.run("""
                    mosquitto_pub -h "$1" -q 1 -t devices/pump-3/cmd/valve -m open
                    mosquitto_pub -h "$2" -p 1884 -u pump-3 -P secret -q 1 -r -t devices/pump-3/data/rpm -m 900
                    mosquitto_sub -h "$2" -p 1884 -u pump-3 -P secret -q 1 -C 1 -W 60 -t 'devices/pump-3/cmd/#'
                    mosquitto_sub -h "$1" -C 1 -W 60 -t devices/pump-3/data/rpm
                    """, ControlPlane.HOST, site.pod(0).address)).contains("open\n900");
            assertThat(traffic.connections("pump-3"))
                    .as("the device needs no account at the broker")
                    .isZero();

            Shell.write(Shell.WORK.resolve("values.yaml"), values.replace("+/cmd/#", "+/command/#"));
            Shell.run(site.documented(UPGRADE));
            site.awaitEvent("ConfigurationIncomplete", "devices/+/command/#");
            Shell.runFailing(site.helmTest());
            assertThat(site.kubectl("get events --field-selector reason=ConfigurationApplied"))
                    .doesNotContain("generation 2");
        }
    }

    @Test
    void laterChangesTakeEffectOrAreReported(Kubelet kubelet) {
        Site site = new Site(kubelet, "later").withoutQueue();
        try (Traffic traffic = new Traffic()) {
            bridgesInApplicationGetTheChosenDefaults(site);
            traffic.begin();
            noEndpointLogsAWarning(site);
            aNewVariableIsReported(site);
            handWrittenHttpsRestartsThePod(site, traffic);
            aLateSecretFileIsRead(site, traffic);
            aStartupPropertyInAnEditIsReportedAsPending(site);
            replicasSwitchToHttps(site);
            traffic.assertNothingLost();
        }
        Shell.run(
                "helm template exposed helm/mqtt-dq -n later -f \"$1\" | kubectl apply --dry-run=server -f -",
                Shell.PROJECT
                        .resolve("src/test/resources/deployment/exposed-values.yaml")
                        .toString());
    }

    private static void bridgesInApplicationGetTheChosenDefaults(Site site) {
        Shell.write(Shell.WORK.resolve("values.yaml"), """
                application:
                  mqtt-dq:
                    local.server: "%s:%d"
                    remotes.secure: {server: "%1$s:1", ssl.enable: true}
                    bridges.secure: {remote: secure, filter_topic: "secure/#", remote_topic: "${topic}"}
                """.formatted(ControlPlane.HOST, Traffic.LOCAL_PORT));
        site.install(CHART);
        assertThat(site.actuator("configprops/mqtt-dq")).containsPattern("\"secure\":.*?\"verify\":\"verify_peer\"");

        site.values("", "");
        Shell.run(site.documented(UPGRADE));
        await("the new bridges")
                .until(() -> site.metrics(0)
                                .lines()
                                .filter(line -> line.matches("mqtt_dq_bridge_local_connected.*(north|south).* 1.0"))
                                .count()
                        == 2);
    }

    private static void noEndpointLogsAWarning(Site site) {
        int logged = site.log("0").length();

        assertThat(site.pod(0).get(8081, "/actuator/health", "")).isPresent();
        assertThat(site.actuator("health")).contains("\"path\":\"/data\"");
        Stream.of("info prometheus configprops bridges queues drain integrationgraph sbom loggers metrics".split(" "))
                .forEach(site::actuator);

        assertThat(site.log("0").substring(logged)).doesNotContain(" WARN ", " ERROR ", "Exception");
        assertThat(site.metrics(0)).containsPattern("mqtt_dq_cluster_configured_replicas.* 1");
    }

    private static void aNewVariableIsReported(Site site) {
        site.rotate("mqtt-dq-environment", Map.of("EMQXDQ_SECOND", Traffic.ROTATED_PASSWORD));
        site.values(bridgeWithPassword("second", "EMQXDQ_SECOND"), "");

        Shell.run(site.documented(UPGRADE));

        site.awaitEvent("VariableNotSet", "EMQXDQ_SECOND");
        Shell.runFailing(site.helmTest());
        assertThat(site.log("test")).contains("lacks a variable");
    }

    private static String bridgeWithPassword(String name, String variable) {
        return """
                remotes.%s { server = "%s:%d", ssl.enable = false, username = rotated, password = "${%s}" }
                bridges.%1$s { remote = %1$s, filter_topic = "%1$s/#", remote_topic = "${topic}", pool_size = 1 }
                """.formatted(name, ControlPlane.HOST, Traffic.REMOTE_PORT, variable);
    }

    /** The last upgrade changes nothing but {@code application}. */
    private static void handWrittenHttpsRestartsThePod(Site site, Traffic traffic) {
        site.issueCertificate();
        site.values(bridgeWithPassword("second", "EMQXDQ_SECOND"), WITH_FILES);
        Shell.run(site.documented(UPGRADE));
        await("the second bridge").until(() -> traffic.connections("rotated") > 0);
        PodProcess plain = site.pod(0);

        site.values("", WITH_FILES + SERVER_SSL);
        Shell.run(site.documented(UPGRADE));

        assertThat(site.pod(0)).isNotSameAs(plain);
        assertThat(site.log("0")).contains("REST API at https://");
        Shell.run(site.helmTest());
    }

    private static void aLateSecretFileIsRead(Site site, Traffic traffic) {
        PodProcess before = site.pod(0);
        long connections = traffic.connections("rotated");
        site.values(bridgeWithPassword("late", "EMQXDQ_LATE"), WITH_FILES + SERVER_SSL);
        Shell.run(site.documented(UPGRADE));
        site.awaitEvent("VariableNotSet", "EMQXDQ_LATE");

        site.rotate("mqtt-dq-environment", Map.of("EMQXDQ_LATE", Traffic.ROTATED_PASSWORD));
        before.refreshVolumes();

        await("the late bridge").until(() -> traffic.connections("rotated") > connections);
        Shell.run(site.helmTest());
        assertThat(site.pod(0)).isSameAs(before);
    }

    private static void aStartupPropertyInAnEditIsReportedAsPending(Site site) {
        site.edit(Map.of(
                "application.yaml", site.configMap().get("application.yaml") + "server.compression.enabled: false"));

        site.awaitEvent("RestartRequired", "the changes of server.compression.enabled are pending");
        assertThat(site.actuator("health")).contains("pending until the next restart");
    }

    private static void replicasSwitchToHttps(Site site) {
        String cluster =
                "replicaCount: 2\ncluster: {order: unordered}\napplication: {mqtt-dq: {cluster: {timeout_ms: 20000}}}\n";
        site.values("", "");
        Shell.run(site.documented(UPGRADE));
        site.values("", cluster);
        Shell.run(site.documented(UPGRADE));
        site.awaitHealthy(2);
        int logged = site.log("check").length();

        site.values(
                "listener.ssl { verify = verify_peer, cacertfile = \"/listener-tls/devices-ca.crt\" }",
                cluster + "https: {secretName: mqtt-dq-tls, caKey: ca.crt}");
        Shell.run(
                site.documented(UPGRADE).replace("--wait", "--wait --set queues.listener.tls.secretName=mqtt-dq-tls"));

        assertThat(site.log("check").substring(logged)).contains("is valid").doesNotContain("-tls/", "/https/");
        site.awaitHealthy(2);
        Shell.run(site.helmTest());
    }

    @Test
    void previousReleaseUpgradesScalesAndRotatesSecrets(Kubelet kubelet) {
        Site site = new Site(kubelet, "upgrade").withoutQueue();
        try (Traffic traffic = new Traffic()) {
            site.values(OFFLINE, "image: {tag: " + Images.PREVIOUS + "}");
            site.install(Releases.source(Images.PREVIOUS).resolve(CHART));
            traffic.begin();
            traffic.burst(200);

            site.values("", "");
            Shell.run(site.documented(UPGRADE));
            site.awaitEvent("ConfigurationApplied", "mqtt-dq-0");
            traffic.assertNothingLost();

            PodProcess first = site.pod(0);
            int received = traffic.received();
            int duplicates = traffic.duplicates();
            site.scale(3);
            site.awaitHealthy(3);
            site.awaitShare(2);
            long connections = traffic.connections("-north ");
            // The running pods still have the old values, and must drain regardless.
            site.rotate("mqtt-dq-login", Map.of("password", "rotated-password", "cluster", "rotated-secret"));
            site.scale(1);
            await("an unshared subscription").until(() -> traffic.connections("-north ") > connections);
            site.awaitHealthy(1);
            traffic.assertNothingLost();
            assertThat(traffic.duplicates() - duplicates)
                    .as("duplicates from scaling")
                    .isLessThan((traffic.received() - received) / 10);
            assertThat(site.pod(0)).isSameAs(first);

            site.rotate("mqtt-dq-environment", Map.of("EMQXDQ_CLOUD_PASSWORD", Traffic.ROTATED_PASSWORD));
            site.edit("remotes.cloud.username = rotated");
            Shell.run(site.documented("Restart"));
            site.readCredentials();
            site.awaitHealthy(1);
            traffic.assertNothingLost();
            assertThat(traffic.connections("rotated")).isPositive();
        }
    }

    @Test
    void threeReplicasFormAClusterAndReportAnUndrainedOne(Kubelet kubelet) {
        Site site = new Site(kubelet, "cluster").withoutQueue();
        try (Traffic traffic = new Traffic()) {
            site.values(OFFLINE, """
                    replicaCount: 3
                    cluster: {order: unordered}
                    secrets: {asFiles: true}
                    drain: {deadlineSeconds: 5}
                    application: {mqtt-dq: {cluster: {timeout_ms: 20000}}}
                    """);
            site.install(CHART);
            assertThat(site.get(1, "/status").at("/cluster/responded_nodes")).hasSize(3);
            traffic.begin();
            traffic.burst(300);
            site.awaitShare(2);

            site.scale(2);
            site.awaitEvent("ReplicaNotDrained", "mqtt-dq-2");
            await().untilAsserted(() -> assertThat(
                            site.get(1, "/status").at("/cluster/failed_nodes").toString())
                    .containsPattern("mqtt-dq-2.*still holds [1-9]"));
            assertThat(site.metrics(0)).containsPattern("mqtt_dq_cluster_undrained_replicas.* 1");
            Shell.runFailing(site.helmTest());

            Shell.run(
                    site.documented("Roll back")); // Spring Cloud Kubernetes reads this key, which overrides the file.
            site.edit(Map.of("mqtt-dq.bridges.north.remote", "cloud"));
            site.awaitHealthy(3);
            traffic.assertNothingLost();
        }
    }

    @Test
    void aReplicaThatReturnsForItsBacklogRaisesNoAlarm(Kubelet kubelet) {
        Site site = new Site(kubelet, "returning").withoutQueue();
        try (Traffic traffic = new Traffic()) {
            site.values(OFFLINE, """
                    replicaCount: 2
                    cluster: {order: unordered}
                    drain: {deadlineSeconds: 5}
                    application: {mqtt-dq: {cluster: {timeout_ms: 20000}}}
                    """);
            site.install(CHART);
            traffic.burst(100);
            site.scale(1);

            site.scale(2);

            // The mount has a content that this pod has seen superseded.
            assertThat(site.log("1"))
                    .contains("waiting for the current peer list")
                    .doesNotContain("not with kubectl scale");
        }
    }

    @Test
    void kafkaDeploymentTakesOverADiskBacklogAndSurvivesPodChanges(Kubelet kubelet) {
        Site site = new Site(kubelet, "kafka");
        try (Traffic traffic = new Traffic();
                KafkaCluster kafka = new KafkaCluster(ControlPlane.HOST, 1)) {
            site.values(OFFLINE, "");
            site.install(CHART);
            traffic.begin();
            traffic.burst(300);
            site.awaitQueueBacklog(0);
            String engine = """
                    engine:
                      type: kafka
                      kafka: {bootstrapServers: ["%s"], replicationFactor: 1}
                      diskBacklog:\s""".formatted(kafka.servers());
            assertUpgradeRefused(site, engine + "none", "data-mqtt-dq-0 may hold messages");
            assertUpgradeRefused(site, engine + "migrate", "while the StatefulSet runs");

            Shell.run(site.documented("Migrate to Kafka"));
            assertThat(site.log("migrate")).containsPattern("Copied [1-9]\\d\\d+ messages");
            assertThat(kafka.topics("kafka_mqtt-dq.")).isNotEmpty();
            traffic.assertNothingLost();
            assertUpgradeRefused(site, engine + "none\n  name: other", "engine.name cannot change");
            assertUpgradeRefused(site, "", "engine.type cannot change");

            Shell.run("helm uninstall mqtt-dq -n kafka");
            site.values("", engine + "abandon");
            Shell.run("helm install mqtt-dq helm/mqtt-dq -n kafka --values values.yaml --wait");
            site.kubectl("scale deployment mqtt-dq --replicas=2");
            List<PodProcess> pods = site.awaitDeployment(2);
            site.edit(OFFLINE + "bridges.north.max_inflight = 7");
            pods.forEach(pod -> await("the reload")
                    .until(() -> site.get(pod, "/config").at(MAX_INFLIGHT).asInt(0) == 7));
            traffic.burst(300);
            String owner = await("an owner")
                    .until(
                            () -> site.get(pods.get(0), "/bridges")
                                    .at("/bridges/0/owner")
                                    .asString(""),
                            name -> !name.isEmpty());
            site.kubectl("delete pod " + owner + " --force --grace-period=0");
            site.edit("");
            traffic.assertNothingLost();

            Shell.run(site.documented("Kafka engine"));
            assertThat(site.awaitDeployment(2)).doesNotContainAnyElementsOf(pods);
            Shell.run(site.helmTest());
            site.kubectl("scale deployment mqtt-dq --replicas=1");
            traffic.assertQueueComplete(site.awaitDeployment(1).get(0), site.queue);
            traffic.assertNothingLost();
            traffic.assertInOrder();
            assertThat(traffic.usedSharedSubscriptions()).isFalse();
        }
    }

    private static void assertUpgradeRefused(Site site, String values, String reason) {
        site.values("", values);
        assertThat(Shell.runFailing(site.documented(UPGRADE))).contains(reason);
    }

    @Test
    void kustomizeOverlaysStartInAnEmptyCluster(Kubelet kubelet) {
        Site queues = new Site(kubelet, "mqtt-dq");

        Shell.run(queues.documented("Kustomize"));

        for (Site site : List.of(queues, new Site(kubelet, "plant-1"))) {
            site.awaitEvent("ConfigurationApplied", "generation 1");
            await("readiness").until(site.pod(0)::isReady);
        }
        assertThat(Shell.run("kubectl apply -k k8s/overlays/replicas --dry-run=server"))
                .contains("statefulset.apps/mqtt-dq configured");
    }
}

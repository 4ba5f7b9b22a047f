package dev.mqttdq.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.manual.ManualPage;
import java.nio.file.Path;

/** A user who follows the Kubernetes page with its values and its broker. Only the image and the remote differ. */
final class Guide implements AutoCloseable {

    final Site site;
    final GuideTraffic traffic = new GuideTraffic();

    private final Kubelet kubelet;
    private final String brokerNamespace;
    private final String values;

    Guide(Kubelet kubelet, String namespace) {
        this.kubelet = kubelet;
        site = new Site(kubelet, namespace);
        brokerNamespace = namespace + "-broker";
        values = ManualPage.read(Path.of("docs/install/kubernetes.md"))
                .blocks("yaml")
                .get(0)
                .replaceAll("image:\n.*\n| *ssl.enable = true\n", "")
                .replace("broker.example.com:8883", GuideTraffic.REMOTE)
                .replace(".default.svc", "." + brokerNamespace + ".svc");
        Shell.write(Shell.WORK.resolve("values.yaml"), values);
    }

    /** The commands from starting the broker of this manifest to {@code helm test}. */
    String installation(String manifest) {
        return "EMQXDQ_CLOUD_PASSWORD=%s\nkubectl create namespace %s\n".formatted(Traffic.PASSWORD, brokerNamespace)
                + site.documented("Prepare the broker")
                        .replace("-n default", "-n " + brokerNamespace)
                        .replace("helm/mqtt-dq/examples/mosquitto.yaml", manifest)
                + site.documented("Install");
    }

    void beginTraffic() {
        site.readCredentials();
        String password = kubelet.api
                .data(brokerNamespace, "secrets", "mosquitto-accounts", false)
                .getOrDefault("device", "");
        traffic.begin(kubelet.pod(brokerNamespace, "mosquitto-0").orElseThrow(), password);
        traffic.assertNothingLost();
    }

    /** Edits the destination and rotates its password. The pod must stay connected to the local broker. */
    void editAndRotateWithoutLoss() {
        long sourceConnections = sourceConnections();

        Shell.write(Shell.WORK.resolve("values.yaml"), values + "  remotes.cloud.keepalive_s = 47\n");
        Shell.run(site.documented("Change the configuration"));
        await("the edit").until(() -> traffic.connectionsWithKeepAlive(47) > 0);
        traffic.assertNothingLost();

        long remoteConnections = traffic.connectionsWithKeepAlive(47);
        traffic.changePassword(Traffic.ROTATED_PASSWORD);
        Shell.run("EMQXDQ_CLOUD_PASSWORD=" + Traffic.ROTATED_PASSWORD + "\n" + site.documented("Rotate a password"));
        site.pod(0).refreshVolumes();
        site.awaitEvent("ConfigurationApplied", "generation 3");
        await("the rotation").until(() -> traffic.connectionsWithKeepAlive(47) > remoteConnections);
        traffic.assertNothingLost();

        assertThat(sourceConnections()).isPositive().isEqualTo(sourceConnections);
    }

    private long sourceConnections() {
        String connected = "New client connected from " + site.pod(0).address + ":";
        return Shell.read(Shell.log(brokerNamespace + ".mosquitto-0"))
                .lines()
                .filter(line -> line.contains(connected))
                .count();
    }

    @Override
    public void close() {
        traffic.close();
    }
}

package dev.mqttdq.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.manual.ManualPage;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;

/** A user who follows the Kubernetes page with its values and its broker. Only the image and the remote differ. */
final class Guide implements AutoCloseable {

    static final ManualPage PRODUCTION = ManualPage.read(Path.of("docs/production.md"));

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
                .replaceAll("image:\n.*\n", "")
                .replace("mqtts://broker.example.com", "mqtt://" + GuideTraffic.REMOTE)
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

    /** Runs the page's restart test. The sandbox has no {@code kubectl exec}, so the message comes from outside. */
    void testARestart() {
        String subscribe = traffic.subscribeCommand() + "-i reader -c -q 1 -t site-1/devices/verify ";
        String broker = kubelet.pod(brokerNamespace, "mosquitto-0").orElseThrow().address;
        String password = kubelet.api
                .data(brokerNamespace, "secrets", "mosquitto-accounts", false)
                .getOrDefault("mqtt-dq", "");
        Shell.run(subscribe + "-E");

        Shell.run(
                "EMQXDQ_LOCAL_PASSWORD=$1\n"
                        + site.documented("Test a restart")
                                .replace("kubectl -n default exec mosquitto-0 -- mosquitto_pub", "mosquitto_pub -h $2"),
                password,
                broker);

        assertThat(Shell.run(subscribe + "-C 1")).isEqualTo("sent while stopped\n");
    }

    /** Upgrades to the production file as its page says: with the release's {@code local.server} and a mounted CA. */
    void applyProduction() {
        String server = values.lines()
                .filter(line -> line.contains(".svc:1883"))
                .findFirst()
                .orElseThrow();
        String config = PRODUCTION
                .blocks("hocon")
                .get(0)
                .replaceFirst(" *server = \"localhost:1883\"", Matcher.quoteReplacement(server))
                .replace("broker.example.com", GuideTraffic.TLS_REMOTE);
        String mount = ManualPage.read(Path.of("docs/install/kubernetes-recipes.md"))
                .section("Private CA")
                .blocks("yaml")
                .get(0);
        Shell.write(Shell.WORK.resolve("ca.crt"), Shell.read(traffic.authority.certificate()));
        Shell.write(
                Shell.WORK.resolve("values.yaml"),
                values.substring(0, values.indexOf("config: |")) + mount + "config: |\n" + config.indent(2));

        Shell.run(site.documented("Private CA") + site.documented("Change the configuration"));
    }

    /** Follows the section on scaling, and then changes the configuration. */
    void scaleAndEdit() {
        String scaled = ManualPage.read(Path.of("docs/install/kubernetes.md"))
                .section("Scale")
                .blocks("yaml")
                .get(0);
        Shell.write(Shell.WORK.resolve("values.yaml"), scaled + values);
        Shell.run(site.documented("Change the configuration"));
        site.awaitPods(3);

        Shell.write(Shell.WORK.resolve("values.yaml"), scaled + values + "  remotes.cloud.keepalive_s = 47\n");
        Shell.run(site.documented("Change the configuration"));
        await("the edit").until(() -> traffic.connectionsWithKeepAlive(47) > 0);
    }

    /** Runs a command of the manual in the pod, as the image's {@code mqtt-dq} script does. */
    void assertSucceedsInThePod(String command) {
        String java = "java %s -jar /app/mqtt-dq.jar".formatted(Images.JVM_OPTIONS);

        int exitCode =
                site.pod(0).run(List.of(command.replaceFirst("^mqtt-dq", java).split(" ", -1)));

        assertThat(exitCode).as(() -> command + "\n" + site.log("0")).isZero();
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

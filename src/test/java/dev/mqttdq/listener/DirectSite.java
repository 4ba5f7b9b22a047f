package dev.mqttdq.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mqttdq.testkit.Ports;
import dev.mqttdq.testkit.Publisher;
import dev.mqttdq.testkit.ServiceProcess;
import dev.mqttdq.testkit.Subscriber;
import dev.mqttdq.testkit.TcpProxy;
import dev.mqttdq.testkit.TestBroker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;

/** A service without a local broker, whose bridge {@code up} forwards {@code devices/#} from the listener. */
final class DirectSite implements AutoCloseable {

    final int port = Ports.free();
    final TestBroker remote = TestBroker.started();
    final TcpProxy link = TcpProxy.to(remote);
    final Subscriber cloud = Subscriber.to(remote, "devices/#");
    final ServiceProcess.Builder builder;

    DirectSite(String name, Path directory, String more) {
        builder = ServiceProcess.builder("direct-" + name, directory.resolve("data"));
        configure(more);
    }

    void configure(String more) {
        builder.config("""
                remotes.cloud { server = "%s", max_reconnect_delay_s = 1 }
                bridges.up { source = listener, remote = cloud, filter_topic = "devices/#", remote_topic = "${topic}" }
                listener {
                  port = %d, allow_anonymous = true
                  rules = [
                    { allow = false, publish = true, topics = ["secret/#"] }
                    { allow = true, publish = true, topics = ["#"] }
                    { allow = true, topics = ["$queue/#"] }
                  ]
                }
                """.formatted(link.address(), port) + more);
    }

    Publisher publisher() {
        return Publisher.to("tcp://127.0.0.1:" + port);
    }

    void awaitDelivered(Map<String, Set<Long>> acknowledged) {
        assertThat(acknowledged).isNotEmpty();
        await().atMost(Duration.ofMinutes(3))
                .untilAsserted(() -> assertThat(cloud.log()
                                .missing(acknowledged, topic -> topic)
                                .keySet())
                        .isEmpty());
        assertThat(cloud.log().outOfOrder()).isEmpty();
    }

    @Override
    public void close() {
        cloud.close();
        link.close();
        remote.close();
    }
}

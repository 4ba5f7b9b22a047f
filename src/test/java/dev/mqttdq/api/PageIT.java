package dev.mqttdq.api;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.test.context.TestPropertySource;

/** The page in a real browser, in each state that matters. */
@ApiTest
@TestPropertySource(properties = {"mqtt-dq.viewer.username=guest", "mqtt-dq.viewer.password=only looking"})
class PageIT {

    @Autowired
    private FakeBridges bridges;

    @Autowired
    private FakeOperations operations;

    @Autowired
    private FakeConfiguration configuration;

    @Autowired
    private FakeQueues queues;

    @LocalServerPort
    private int port;

    @BeforeAll
    static void browserIsThere() {
        Browser.assumeThere();
    }

    @Test
    @Tag("slow")
    void showsEveryState() throws Exception {
        run("page.mjs");
    }

    @Test
    @Tag("slow")
    void showsEstimatesAndTraffic() throws Exception {
        run("traffic.mjs");
    }

    private void run(String script) throws Exception {
        Stage stage = new Stage(bridges, operations, configuration, queues);

        Browser.run(script, port, name -> {
            stage.set(name);
            return "";
        });
    }
}

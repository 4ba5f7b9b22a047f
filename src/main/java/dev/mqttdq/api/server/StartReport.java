package dev.mqttdq.api.server;

import dev.mqttdq.api.ConfigurationStates;
import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.ConfigurationState;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.queues.MessageQueues;
import dev.mqttdq.version.BuildInfo;
import jakarta.annotation.PreDestroy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.web.server.Ssl;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/** Logs what has started, with pointers for the next steps, and logs the shutdown. */
@Component
class StartReport {

    private static final Logger log = LoggerFactory.getLogger(StartReport.class);

    private final ConfigurationStates configurations;
    private final MessageQueues queues;
    private final Environment environment;

    StartReport(ConfigurationStates configurations, MessageQueues queues, Environment environment) {
        this.configurations = configurations;
        this.queues = queues;
        this.environment = environment;
    }

    @EventListener(ApplicationReadyEvent.class)
    void started() {
        ConfigurationState state = configurations.current();
        Configuration configuration = state.configuration();
        log.info(
                "mqtt-dq {} on Java {}, process {}: configuration from {}, messages in {}",
                BuildInfo.CURRENT.describe(),
                Runtime.version().feature(),
                ProcessHandle.current().pid(),
                state.source(),
                configuration.engine().isKafka()
                        ? "Kafka topics " + configuration.engine().deployment() + ".*"
                        : configuration.dataDir().toAbsolutePath());
        // ClassDataArchive ends its training run after a line with these first words.
        log.info(
                "Web UI and REST API at {} (user {}), health and metrics on port {}; bridges: {}, message queues: {}",
                url(),
                environment.getProperty("spring.security.user.name", "user"),
                environment.getProperty("local.management.port"),
                configuration.bridges().size(),
                queues.queues().size());
    }

    private String url() {
        boolean tls = Ssl.isEnabled(
                Binder.get(environment).bind("server.ssl", Ssl.class).orElse(null));
        String host = environment.getProperty("server.address", "").replaceFirst("^[0.:]*$", "localhost");
        return (tls ? "https://" : "http://")
                + new ServerAddress(host, environment.getProperty("local.server.port", Integer.class, 0))
                + environment.getProperty("server.servlet.context-path", "") + "/ui/";
    }

    @PreDestroy
    void stopped() {
        log.info("mqtt-dq has stopped");
    }
}

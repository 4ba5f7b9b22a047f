package dev.mqttdq;

import dev.mqttdq.cli.CommandLine;
import dev.mqttdq.config.reload.ConfigMapStartup;
import dev.mqttdq.config.source.SecretFiles;
import dev.mqttdq.config.source.ServiceProperties;
import dev.mqttdq.host.HttpAddresses;
import dev.mqttdq.host.ImageDataDirectory;
import dev.mqttdq.host.JournalPriorities;
import dev.mqttdq.mqtt.transport.NativeCrypto;
import dev.mqttdq.startup.Phases;
import dev.mqttdq.startup.StartStep;
import java.security.Security;
import java.util.Locale;
import java.util.function.LongSupplier;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.integration.context.IntegrationContextUtils;

/** Starts the service: bridges from the local MQTT broker to remote ones through queues on disk. */
@SpringBootApplication(proxyBeanMethods = false)
public class MqttDqApplication {

    /** The clock for delays; the system's time of day may jump. */
    @Bean
    LongSupplier nanoTime() {
        return System::nanoTime;
    }

    /** Replaces Spring Integration's own bean, which is not part of the data path and would start too late. */
    @Bean(IntegrationContextUtils.APPLICATION_RUNNING_CONTROLLER_BEAN_NAME)
    StartStep channels() {
        return new StartStep(Phases.CHANNELS, () -> {});
    }

    public static void main(String[] args) {
        // Libraries format with the default locale too, such as the time of a log line.
        Locale.setDefault(Locale.ROOT);
        if (CommandLine.isCommand(args)) {
            // Otherwise picocli opens every nested jar to look for Groovy, and loads JDBC.
            System.setProperty("picocli.disable.closures", "true");
            System.setProperty("picocli.converters.excludes", "java\\.sql\\..*");
            System.exit(new CommandLine(System.in, System.out, System.err, SecretFiles.ofProcess()).run(args));
        }
        if (System.getProperty("os.name", "").startsWith("Windows")) {
            System.err.println("The service does not run on Windows, where Java cannot fsync a directory."
                    + " Use WSL 2 or the container image; see docs/install/platforms.md");
            System.exit(1);
        }
        Service.run(args);
    }

    /** A class of its own, because verifying this code loads Spring, which commands do not need. */
    private static final class Service {

        static void run(String[] args) {
            // Otherwise each thread that writes files keeps an off-heap buffer as large as its largest write.
            System.setProperty("jdk.nio.maxCachedBufferSize", Integer.toString(1 << 20));
            // Leak detection records a stack trace for one buffer in 128. Only tests need it.
            System.setProperty("io.netty.leakDetection.level", "disabled");
            // Otherwise the first buffer loads the flight recorder.
            System.getProperties().putIfAbsent("io.netty.jfr.enabled", "false");
            // A broker's address can change, so each connection attempt resolves its name again.
            Security.setProperty("networkaddress.cache.ttl", "0");
            Security.setProperty("networkaddress.cache.negative.ttl", "0");
            SpringApplication application = new SpringApplication(MqttDqApplication.class);
            application.addListeners(new ConfigMapStartup(), new ImageDataDirectory(), new JournalPriorities());
            application.addInitializers(context -> {
                HttpAddresses.addDefaults(
                        context.getEnvironment(), ServiceProperties.hasPeers(context.getEnvironment()));
                if (ServiceProperties.of(context.getEnvironment()).nativeCrypto()) {
                    NativeCrypto.OF_PROCESS.enable();
                }
            });
            application.setApplicationContextFactory(new ServiceContext.Factory());
            application.run(args);
        }
    }
}

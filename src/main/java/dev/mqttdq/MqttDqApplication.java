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

    /** The monotonic clock for measuring delays. The system clock is unsuitable for that, because it may jump. */
    @Bean
    LongSupplier nanoTime() {
        return System::nanoTime;
    }

    /**
     * Replaces the bean by which Spring Integration's channels learn that the application is running. The original
     * would start too late, because the beans that receive and store messages start before all others (see
     * {@link ServiceContext}).
     */
    @Bean(IntegrationContextUtils.APPLICATION_RUNNING_CONTROLLER_BEAN_NAME)
    StartStep channels() {
        return new StartStep(Phases.CHANNELS, () -> {});
    }

    public static void main(String[] args) {
        // Set the default locale, so that the output of libraries, such as the time of a log line, is the same
        // everywhere.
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

    /**
     * Starts the service. This is a separate class because the JVM loads Spring when it verifies this bytecode, and the
     * command-line commands do not need Spring.
     */
    private static final class Service {

        static void run(String[] args) {
            // Otherwise each thread that writes files keeps an off-heap buffer as large as its largest write.
            System.setProperty("jdk.nio.maxCachedBufferSize", Integer.toString(1 << 20));
            // Disable Netty's leak detection, which records a stack trace for one buffer in 128. Only tests need it.
            System.setProperty("io.netty.leakDetection.level", "disabled");
            // Otherwise Netty loads the Java Flight Recorder when it allocates its first buffer.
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

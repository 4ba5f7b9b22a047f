package dev.mqttdq;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.InvalidConfigurationException;
import dev.mqttdq.config.Problem;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.startup.DataPath;
import dev.mqttdq.startup.Phases;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.ApplicationContextFactory;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.web.server.PortInUseException;
import org.springframework.boot.web.server.servlet.context.AnnotationConfigServletWebServerApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;

/**
 * Starts the {@link DataPath} before the web server, security and Actuator are created, because a source broker drops
 * messages while nothing is subscribed. Spring itself starts nothing until it has created every bean. The order is that
 * of {@link Phases} either way. Belongs to the main thread.
 */
final class ServiceContext extends AnnotationConfigServletWebServerApplicationContext {

    private static final String COMPONENT_SCAN = "classpath*:dev/mqttdq/**/*.class";

    private final Deque<Lifecycle> startedEarly = new ArrayDeque<>();

    /**
     * Gives the component scan only the classes in {@code components.txt}, because reading all others would delay the
     * data path. Spring's own index would register the beans in hash order.
     */
    @Override
    public Resource[] getResources(String pattern) throws IOException {
        if (!pattern.equals(COMPONENT_SCAN)) {
            return super.getResources(pattern);
        }
        return new ClassPathResource("components.txt")
                .getContentAsString(StandardCharsets.UTF_8)
                .lines()
                .map(ClassPathResource::new)
                .toArray(Resource[]::new);
    }

    @Override
    protected void onRefresh() {
        // A user's own image may record a CDS archive with this property, and that run must open nothing.
        if (SpringProperties.getProperty(DefaultLifecycleProcessor.EXIT_PROPERTY_NAME) == null) {
            startDataPath();
        }
        getBean(Flows.class).whileUnchanged(super::onRefresh);
    }

    @Override
    protected void finishBeanFactoryInitialization(ConfigurableListableBeanFactory factory) {
        getBean(Flows.class).whileUnchanged(() -> super.finishBeanFactoryInitialization(factory));
    }

    @Override
    protected void finishRefresh() {
        getBean(Flows.class).whileSpringStarts(super::finishRefresh);
    }

    private void startDataPath() {
        Configuration configuration = getBean(ActiveConfiguration.class).current();
        // With Kafka, other instances serve meanwhile.
        List<DataPath> beans = configuration.engine().isKafka()
                ? List.of()
                : List.copyOf(getBeansOfType(DataPath.class, false, false).values());
        requireFreePort("server");
        requireFreePort("management.server");
        // In a cluster, an instance finds its own queues through its web server.
        int lastPhase = configuration.cluster().enabled() ? Phases.BRIDGES : Phases.LISTENER;
        beans.stream()
                .filter(SmartLifecycle.class::isInstance)
                .map(SmartLifecycle.class::cast)
                .filter(bean -> bean.getPhase() <= lastPhase)
                .sorted(Comparator.comparingInt(SmartLifecycle::getPhase))
                .forEachOrdered(bean -> {
                    startedEarly.push(bean);
                    bean.start();
                    ((DataPath) bean).awaitStarted();
                });
    }

    /** A second instance that is started by mistake must fail at its port, before it takes over any broker session. */
    private void requireFreePort(String server) {
        Binder binder = Binder.get(getEnvironment());
        int port = binder.bind(server + ".port", Integer.class).orElseGet(() -> 0);
        InetAddress address =
                binder.bind(server + ".address", InetAddress.class).orElse(null);
        try (ServerSocket socket = new ServerSocket()) {
            if (port > 0) {
                socket.bind(new InetSocketAddress(address, port));
            }
        } catch (IOException | IllegalArgumentException e) {
            PortInUseException.throwIfPortBindingException(e, () -> port);
            throw new InvalidConfigurationException(List.of(new Problem(
                    server + ".port",
                    Integer.toString(port),
                    "cannot be opened (" + e.getMessage() + "); check it and " + server + ".address")));
        }
    }

    /** After a failed start, Spring destroys the beans without stopping them. */
    @Override
    protected void destroyBeans() {
        try {
            startedEarly.stream().filter(Lifecycle::isRunning).forEach(Lifecycle::stop);
        } finally {
            super.destroyBeans();
        }
    }

    /** Replaces Spring Boot's context for a servlet application. */
    static final class Factory implements ApplicationContextFactory {

        @Override
        public @Nullable Class<? extends ConfigurableEnvironment> getEnvironmentType(
                @Nullable WebApplicationType type) {
            return DEFAULT.getEnvironmentType(type);
        }

        @Override
        public @Nullable ConfigurableEnvironment createEnvironment(@Nullable WebApplicationType type) {
            return DEFAULT.createEnvironment(type);
        }

        @Override
        public @Nullable ConfigurableApplicationContext create(@Nullable WebApplicationType type) {
            return type == WebApplicationType.SERVLET ? new ServiceContext() : DEFAULT.create(type);
        }
    }
}

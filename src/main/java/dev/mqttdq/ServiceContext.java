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
 * An application context that starts the {@link DataPath} beans, which receive and store messages, before the web
 * server, security and Actuator are created, because a source broker drops messages while nothing is subscribed. Spring
 * itself would start nothing until it has created every bean. The start order is that of {@link Phases} either way.
 * Only the main thread uses this class.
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
        // This property makes Spring exit after the refresh. A user's own image may set it to record a class data
        // sharing (CDS) archive, and that run must not open any store or connection.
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
        // With Kafka, no bean starts early, because other instances handle the messages while this one starts.
        List<DataPath> beans = configuration.engine().isKafka()
                ? List.of()
                : List.copyOf(getBeansOfType(DataPath.class, false, false).values());
        requireFreePort("server");
        requireFreePort("management.server");
        // In a cluster, the queues and the listener cannot start early, because an instance needs its web server to
        // find out which queues it owns.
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

    /**
     * Fails if an HTTP port is in use. This stops a second instance that was started by mistake before it takes over
     * the broker sessions of the first.
     */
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

    /**
     * Stops the beans that were started early. After a failed start, Spring would destroy them without stopping them.
     */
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

package dev.mqttdq;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.lifecycle.Flows;
import dev.mqttdq.lifecycle.LifecycleManager;
import dev.mqttdq.traffic.TrafficMonitor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.ApplicationContextFactory;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.web.server.servlet.context.AnnotationConfigServletWebServerApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.integration.context.IntegrationContextUtils;

/**
 * Starts the stores, sources and listener before the web server, security and Actuator are created, because a source
 * broker drops messages while nothing is subscribed. Spring itself starts nothing until it has created every bean.
 * Belongs to the main thread.
 */
final class ServiceContext extends AnnotationConfigServletWebServerApplicationContext {

    private static final Logger log = LoggerFactory.getLogger(ServiceContext.class);

    private final Deque<Lifecycle> startedEarly = new ArrayDeque<>();

    @Override
    protected void onRefresh() {
        if (mayStartEarly()) {
            startDataPath();
        }
        getBean(Flows.class).whileUnchanged(super::onRefresh);
    }

    @Override
    protected void finishBeanFactoryInitialization(ConfigurableListableBeanFactory factory) {
        getBean(Flows.class).whileUnchanged(() -> super.finishBeanFactoryInitialization(factory));
    }

    private boolean mayStartEarly() {
        // A run that only records a class-data archive opens nothing. With Kafka, other instances serve meanwhile.
        return SpringProperties.getProperty(DefaultLifecycleProcessor.EXIT_PROPERTY_NAME) == null
                && !configuration().engine().isShared()
                && canBind("server")
                && canBind("management.server");
    }

    /** A second instance that is started by mistake must fail at its port, before it takes over any broker session. */
    private boolean canBind(String server) {
        try (ServerSocket socket = new ServerSocket()) {
            int port = Integer.parseInt(getEnvironment().getProperty(server + ".port", "0"));
            String address = getEnvironment().getProperty(server + ".address");
            if (port > 0) {
                socket.bind(address == null ? new InetSocketAddress(port) : new InetSocketAddress(address, port));
            }
            return true;
        } catch (IOException | IllegalArgumentException e) {
            log.debug("Cannot bind {}.port; the web server starts first and reports the cause", server, e);
            return false;
        }
    }

    private void startDataPath() {
        // Spring Integration's channels refuse messages until this bean runs.
        startEarly(IntegrationContextUtils.APPLICATION_RUNNING_CONTROLLER_BEAN_NAME);

        // Creating these beans attaches the topic counts, and puts a new replica in standby.
        getBean(TrafficMonitor.class);
        if (containsBean("replica")) {
            getBean("replica");
        }
        // The engine has accepted the data directory by now, so the node name can be stored before it is used.
        startEarly("configurationSaving");
        // A shared connection needs its will before it opens.
        startEarly("statusMessages");
        startEarly("bridgeManager");
        // In a cluster, an instance finds its own queues through its web server.
        if (!configuration().cluster().enabled()) {
            startEarly("messageQueues");
            startEarly("queueListener");
        }
    }

    private void startEarly(String name) {
        getBean(Flows.class).whileUnchanged(() -> startedEarly.push(getBean(name, Lifecycle.class)));
        Lifecycle bean = startedEarly.element();
        if (bean instanceof LifecycleManager<?> manager) {
            manager.startBeforeWebServer();
        } else {
            bean.start();
        }
    }

    private Configuration configuration() {
        return getBean(ActiveConfiguration.class).current();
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

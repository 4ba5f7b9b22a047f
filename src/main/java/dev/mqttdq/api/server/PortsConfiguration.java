package dev.mqttdq.api.server;

import org.apache.catalina.core.StandardHost;
import org.apache.coyote.AbstractProtocol;
import org.apache.tomcat.util.descriptor.web.ErrorPage;
import org.springframework.boot.actuate.autoconfigure.web.ManagementContextConfiguration;
import org.springframework.boot.actuate.autoconfigure.web.ManagementContextType;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.context.annotation.Bean;

/** The same protection for the port of the REST API and that of the management, whose context Spring makes apart. */
@ManagementContextConfiguration(value = ManagementContextType.CHILD, proxyBeanMethods = false)
class PortsConfiguration {

    @Bean
    WebServerFactoryCustomizer<TomcatServletWebServerFactory> admission() {
        return factory -> {
            factory.setProtocol(ConnectionEvictingProtocol.class.getName());
            factory.addEngineValves(new LiteralContentType());
            factory.addContextCustomizers(context -> {
                ((StandardHost) context.getParent()).setErrorReportValveClass(ErrorReport.class.getName());
                // Else errors would go through the application once more, and its login.
                for (ErrorPage page : context.findErrorPages()) {
                    context.removeErrorPage(page);
                }
            });
            factory.addConnectorCustomizers(connector -> {
                // We have no forms, and whoever asks for a parameter of one would read it, logged in or not.
                connector.setParseBodyMethods("");
                int threads = ((AbstractProtocol<?>) connector.getProtocolHandler()).getMaxThreads();
                factory.addEngineValves(new AdmissionValve(threads));
            });
        };
    }
}

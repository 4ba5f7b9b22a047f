package dev.mqttdq.api.server;

import org.apache.catalina.core.StandardHost;
import org.apache.coyote.AbstractProtocol;
import org.apache.tomcat.util.descriptor.web.ErrorPage;
import org.springframework.boot.actuate.autoconfigure.web.ManagementContextConfiguration;
import org.springframework.boot.actuate.autoconfigure.web.ManagementContextType;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.context.annotation.Bean;

/**
 * Applies the same protection to the REST API port and to the management port, for which Spring creates a separate
 * context.
 */
@ManagementContextConfiguration(value = ManagementContextType.CHILD, proxyBeanMethods = false)
class PortsConfiguration {

    @Bean
    WebServerFactoryCustomizer<TomcatServletWebServerFactory> admission() {
        return factory -> {
            factory.setProtocol(ConnectionEvictingProtocol.class.getName());
            factory.addEngineValves(new LiteralContentType());
            factory.addContextCustomizers(context -> {
                ((StandardHost) context.getParent()).setErrorReportValveClass(ErrorReport.class.getName());
                // Remove the error pages. Otherwise errors would pass through the application and its authentication
                // again.
                for (ErrorPage page : context.findErrorPages()) {
                    context.removeErrorPage(page);
                }
            });
            factory.addConnectorCustomizers(connector -> {
                // Never parse a body as a form. The API has no forms, and reading a parameter would read such a body
                // even before authentication.
                connector.setParseBodyMethods("");
                int threads = ((AbstractProtocol<?>) connector.getProtocolHandler()).getMaxThreads();
                factory.addEngineValves(new AdmissionValve(threads));
            });
        };
    }
}

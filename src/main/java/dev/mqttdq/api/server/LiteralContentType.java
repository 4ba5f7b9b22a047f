package dev.mqttdq.api.server;

import dev.mqttdq.api.PluginApi;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.IOException;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ValveBase;

/**
 * Sends {@link PluginApi#JSON} verbatim. Tomcat splits the charset from the type and joins them again without the
 * space, which is equivalent by the standard but breaks scripts that compare it with the EMQX plugin's header as a
 * string. Only Tomcat's low-level Coyote response accepts the header unchanged.
 */
final class LiteralContentType extends ValveBase {

    LiteralContentType() {
        super(true);
    }

    @Override
    public void invoke(Request request, Response response) throws IOException, ServletException {
        response.setResponse(new HttpServletResponseWrapper(response.getResponse()) {
            @Override
            public void addHeader(String name, String value) {
                if (PluginApi.JSON.equals(value)) {
                    response.getCoyoteResponse().setContentTypeNoCharset(value);
                } else {
                    super.addHeader(name, value);
                }
            }
        });
        getNext().invoke(request, response);
    }
}

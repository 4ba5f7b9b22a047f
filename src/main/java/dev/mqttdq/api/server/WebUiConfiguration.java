package dev.mqttdq.api.server;

import dev.mqttdq.api.PluginApi;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.io.Resource;
import org.springframework.http.CacheControl;
import org.springframework.util.DigestUtils;
import org.springframework.web.servlet.config.annotation.ResourceHandlerRegistry;
import org.springframework.web.servlet.config.annotation.ViewControllerRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/** Serves the web UI and the API description. The web UI is also available at the path that the EMQX plugin uses. */
@Configuration(proxyBeanMethods = false)
class WebUiConfiguration implements WebMvcConfigurer {

    private static final String PAGE = "/ui";
    private static final String PLUGIN_PAGE = PluginApi.BASE + "/ui";

    @Override
    public void addViewControllers(ViewControllerRegistry registry) {
        registry.addRedirectViewController("/", PAGE + "/");
        for (String page : new String[] {PAGE, PLUGIN_PAGE}) {
            registry.addRedirectViewController(page, page + "/");
            registry.addViewController(page + "/").setViewName("forward:" + page + "/index.html");
        }
    }

    @Override
    public void addResourceHandlers(ResourceHandlerRegistry registry) {
        // A new release brings a new web UI, so browsers may cache it but must revalidate it each time.
        CacheControl revalidate =
                CacheControl.maxAge(0, TimeUnit.SECONDS).mustRevalidate().cachePrivate();
        Map<String, String[]> places = Map.of(
                "classpath:/ui/", new String[] {PAGE + "/**", PLUGIN_PAGE + "/**"},
                "classpath:/api/", new String[] {PluginApi.BASE + "/*.json"});
        places.forEach((location, paths) -> registry.addResourceHandler(paths)
                .addResourceLocations(location)
                .setCacheControl(revalidate)
                .setUseLastModified(false)
                .setEtagGenerator(WebUiConfiguration::tag));
    }

    /** Derives the tag from the content, because the files of every build have the same date. */
    private static String tag(Resource file) {
        try {
            return DigestUtils.md5DigestAsHex(file.getContentAsByteArray());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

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

/** Where the page and the description of the API are served: the page also where the plugin has its own. */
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
        // A new version of the service brings a new page: browsers may keep it, but ask each time whether it still
        // holds.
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

    /** Made of the content: the files of every build have the same date. */
    private static String tag(Resource file) {
        try {
            return DigestUtils.md5DigestAsHex(file.getContentAsByteArray());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

package dev.mqttdq.config.source;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigIncluder;
import com.typesafe.config.ConfigIncluderClasspath;
import com.typesafe.config.ConfigIncluderFile;
import com.typesafe.config.ConfigIncluderURL;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigResolveOptions;
import com.typesafe.config.ConfigSyntax;
import com.typesafe.config.ConfigValueFactory;
import dev.mqttdq.config.binding.ParsedFile;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses HOCON without includes and without the process's environment, so that a text has the same meaning everywhere.
 */
public final class HoconFormat {

    /**
     * Rejects every {@code include}, because only the main file is watched for changes, and a text that is submitted
     * over the network must not read files or open URLs.
     */
    private static final ConfigIncluder NO_INCLUDES = (ConfigIncluder) Proxy.newProxyInstance(
            HoconFormat.class.getClassLoader(),
            new Class<?>[] {
                ConfigIncluder.class, ConfigIncluderFile.class, ConfigIncluderURL.class, ConfigIncluderClasspath.class
            },
            (includer, method, arguments) -> {
                if (method.getName().equals("withFallback")) {
                    return includer;
                }
                throw new ConfigSyntaxException("must not include other files");
            });

    /** The library's words for a bad escape, and for a backslash outside quotes. */
    private static final Pattern BACKSLASH =
            Pattern.compile("backslash followed by|Malformed hex digits after|Reserved character '\\\\'");

    private static final Pattern VARIABLE = Pattern.compile("\\$\\{(?:EMQXDQ_)?([A-Z][A-Z0-9_]{0,99})}");

    private HoconFormat() {}

    /**
     * Converts CR line ends to LF. HOCON ends lines only at LF, so the first comment would otherwise hide all the rest.
     * A text that already has LF line ends stays unchanged; a single final LF, as some tools append, does not count.
     */
    public static String withLineFeeds(String text) {
        return text.stripTrailing().indexOf('\n') < 0
                ? text.replace("\r\n", "\n").replace('\r', '\n')
                : text;
    }

    public static Map<String, Object> parse(String written) {
        String text = withLineFeeds(written);
        try {
            Config parsed = ConfigFactory.parseString(
                    text,
                    ConfigParseOptions.defaults().setSyntax(ConfigSyntax.CONF).setIncluder(NO_INCLUDES));
            Substitutions.check(parsed);
            Config resolved = parsed.resolve(ConfigResolveOptions.noSystem());
            Map<String, Object> tree = resolved.root().unwrapped();
            HoconWarnings found = new HoconWarnings(text, tree.keySet());
            return new ParsedFile(tree, found.warnings(), found.mistakes(), path -> KeyLines.inHocon(resolved, path));
        } catch (ConfigException.UnresolvedSubstitution e) {
            throw new ConfigSyntaxException(
                    line(e) + "must not contain an unresolved ${...} substitution; " + advice(e));
        } catch (ConfigException e) {
            // Do not pass on the library's message, because it quotes the text, which may hold secrets.
            if (BACKSLASH.matcher(String.valueOf(e.getMessage())).find()) {
                throw new ConfigSyntaxException(line(e)
                        + "must be valid HOCON: a backslash starts an escape; write / or \\\\ inside double quotes");
            }
            throw new ConfigSyntaxException(line(e) + "must be valid HOCON: a comma or a new line between settings,"
                    + " and quotes around passwords and around values with any of : / # $ { } [ ] + , = ! ? @ * & ^ `");
        }
    }

    /**
     * The advice for an unresolved substitution. It quotes the name only if that looks like a variable, because other
     * text may be part of a password.
     */
    private static String advice(ConfigException.UnresolvedSubstitution failure) {
        Matcher variable = VARIABLE.matcher(String.valueOf(failure.getMessage()));
        return variable.find()
                ? "it does not read the environment; write \"${EMQXDQ_%s}\" with the quotes"
                        .formatted(variable.group(1))
                : "quote it if it is literal text";
    }

    public static String render(Map<String, Object> tree, boolean asJson) {
        return ConfigValueFactory.fromMap(tree)
                .render(ConfigRenderOptions.defaults().setOriginComments(false).setJson(asJson));
    }

    private static String line(ConfigException e) {
        return e.origin() == null || e.origin().lineNumber() < 1
                ? ""
                : "line " + e.origin().lineNumber() + " ";
    }
}

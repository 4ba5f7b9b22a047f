package dev.mqttdq.cli.mosquitto;

import dev.mqttdq.cli.mosquitto.MosquittoConfig.Section;
import dev.mqttdq.config.RegularFile;
import dev.mqttdq.config.settings.ServerAddress;
import dev.mqttdq.config.source.ForeignFormats;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Converts the bridges of a mosquitto.conf into a HOCON configuration that uses that mosquitto as its local broker. */
public final class MosquittoImport {

    private static final int DEFAULT_KEEPALIVE_SECONDS = 60;

    private static final String LISTENER_ADVICE =
            ", and only bridges are imported. To replace mosquitto's listener, set"
                    + " listener.port, listener.ssl (certfile, keyfile, cacertfile, crlfile), listener.allow_anonymous,"
                    + " listener.password_file for password_file, and listener.rules for acl_file; see docs/bridges/securing-devices.md";

    private static final String PER_LISTENER_WARNING =
            "WARNING: mosquitto 2.0.12 to 2.0.22 then queues nothing while mqtt-dq is stopped, and those messages are lost unnoticed;"
                    + " set it to false, or test your version with 'mqtt-dq verify --first-hop'";

    private MosquittoImport() {}

    /**
     * Returns the configuration, with a comment for each difference in behaviour.
     *
     * @throws IllegalArgumentException if a line is invalid or there is no bridge
     */
    public static String convert(Path file) throws IOException {
        ForeignFormats.hint(new String(RegularFile.read(file), StandardCharsets.UTF_8))
                .ifPresent(hint -> {
                    throw new IllegalArgumentException(hint);
                });
        MosquittoConfig config = MosquittoConfig.parse(file);
        if (config.connections().isEmpty()) {
            throw new IllegalArgumentException(
                    "the file has no connection section" + (config.listeners().isEmpty() ? "" : LISTENER_ADVICE));
        }
        List<HoconSection> sections = new ArrayList<>(List.of(local(config)));
        Set<String> names = new HashSet<>(Set.of("local"));
        List<ConnectionConverter> converters = new ArrayList<>();
        for (Section connection : config.connections()) {
            String base = String.join("-", connection.header().words()).replaceAll("[^A-Za-z0-9_-]|^$", "-");
            String name = base;
            for (int number = 2; !names.add(name); number++) {
                name = base + "-" + number;
            }
            converters.add(new ConnectionConverter(connection, config.global(), name));
        }
        Optional<HoconSection> notify = Optional.empty();
        for (ConnectionConverter converter : converters) {
            converter.compareWith(converters);
            notify = notify.or(converter::convertNotifications);
            sections.addAll(converter.convert());
        }
        notify.ifPresent(sections::add);
        return sections.stream().map(HoconSection::toString).collect(Collectors.joining("\n"));
    }

    private static HoconSection local(MosquittoConfig config) {
        HoconSection local = new HoconSection("local");
        Optional<Section> listener = config.listeners().stream()
                .filter(one -> one.header().number(0) > 0 && speaksMqtt(one))
                .min(Comparator.comparing(MosquittoImport::needsProxy)
                        .thenComparing(MosquittoImport::usesTls)
                        .thenComparing(MosquittoImport::usesWebSocket));
        if (listener.isPresent()) {
            connectTo(listener.get(), local);
        } else if (!config.listeners().isEmpty()) {
            local.comment(
                    "WARNING: Unix sockets and the HTTP API are not supported. Add 'listener 1883 127.0.0.1' to mosquitto.conf.");
        }
        config.global()
                .last("acl_file")
                .or(() -> config.global().last("plugin_opt_acl_file"))
                .or(() -> config.global().last("plugin_opt_config_file"))
                .ifPresent(
                        option -> local.comment(
                                option.describe(
                                        "WARNING: mosquitto's own bridge is exempt from these rules; allow the bridged topics for mqtt-dq")));
        config.global()
                .last("clientid_prefixes")
                .ifPresent(option -> local.comment(
                        option.describe("WARNING: set local.clientid_prefix to a value that starts with it")));
        config.global()
                .last("max_keepalive")
                .filter(option -> option.number(0) > 0 && option.number(0) < DEFAULT_KEEPALIVE_SECONDS)
                .ifPresent(option -> local.comment(option.describe(
                        "WARNING: refuses MQTT 3.1.1 clients with a longer keep-alive; set local.keepalive_s to it")));
        boolean hasUser = copyCredential(config, "username", local);
        copyCredential(config, "password", local);
        Optional<Directive> perListener =
                config.global().last("per_listener_settings").filter(Directive::isTrue);
        perListener.ifPresent(option -> local.comment(option.describe(PER_LISTENER_WARNING)));
        Section security = listener.filter(any -> perListener.isPresent()).orElse(config.global());
        boolean anonymous = listener.flatMap(one -> one.last("listener_allow_anonymous"))
                .or(() -> security.last("allow_anonymous"))
                .map(Directive::isTrue)
                .orElse(config.listeners().isEmpty());
        if (!anonymous && !hasUser) {
            local.comment("WARNING: this listener requires authentication. Set local.username and local.password.");
        }
        List<Section> outgoing = config.connections().stream()
                .filter(one -> one.all("topic").flatMap(TopicRule::parse).anyMatch(TopicRule::outgoing))
                .toList();
        if (!outgoing.isEmpty()) {
            local.put("retain_handling", 1);
        }
        if (outgoing.stream().anyMatch(MosquittoImport::keepsLocalSession)) {
            ConnectionConverter.keepSession(local);
        }
        return local;
    }

    private static boolean keepsLocalSession(Section connection) {
        return connection
                .last("local_cleansession")
                .or(() -> connection.last("cleansession"))
                .filter(Directive::isTrue)
                .isEmpty();
    }

    private static void connectTo(Section listener, HoconSection local) {
        List<String> words = listener.header().words();
        String host = words.size() < 2 || Set.of("0.0.0.0", "::", "127.0.0.1").contains(words.get(1))
                ? "localhost"
                : words.get(1);
        String server = new ServerAddress(host, listener.header().number(0)).written();
        if (!server.equals("localhost:1883") || usesTls(listener) || usesWebSocket(listener)) {
            local.put("server", server);
        }
        listener.last("mount_point")
                .ifPresent(
                        option -> local.comment(
                                option.describe(
                                        "WARNING: mqtt-dq sees only the topics below it, without the prefix; use a listener without one")));
        listener.last("max_qos")
                .filter(option -> option.number(0) < 2)
                .ifPresent(option ->
                        local.comment(option.describe("WARNING: also limits the QoS of the bridged messages")));
        listener.last("enable_proxy_protocol")
                .ifPresent(
                        option -> local.comment(
                                option.describe(
                                        "WARNING: mqtt-dq sends no PROXY header; connect through the proxy, or add a listener without this option")));
        listener.last("accept_protocol_versions")
                .filter(option -> option.words().stream().noneMatch(versions -> versions.contains("5")))
                .ifPresent(option -> local.comment(option.describe(
                        "WARNING: without MQTT 5, mqtt-dq loses retain flags and properties; add version 5")));
        listener.last("use_username_as_clientid")
                .filter(Directive::isTrue)
                .ifPresent(
                        option -> local.comment(
                                option.describe(
                                        "WARNING: allows one connection for each login, but each bridge opens its own; set local.clientid to the user name, or use a listener without this option")));
        listener.last("max_connections")
                .filter(option -> !option.value().startsWith("-"))
                .ifPresent(
                        option -> local.comment(
                                option.describe(
                                        "WARNING: mosquitto's own bridge does not count, but each bridge of mqtt-dq needs a connection")));
        if (usesWebSocket(listener)) {
            local.put("transport", "ws");
        }
        if (usesTls(listener)) {
            local.put("ssl.enable", true);
            listener.last("cafile").ifPresent(option -> local.put("ssl.cacertfile", option.value()));
            local.comment(
                    listener.header()
                            .describe(
                                    "WARNING: uses TLS; local.server must match its certificate, and it may require a client certificate"));
        }
    }

    /** Whether the listener serves MQTT. Since mosquitto 2.1, a listener can serve the HTTP API instead. */
    private static boolean speaksMqtt(Section listener) {
        return listener.last("protocol")
                        .map(option -> option.words().contains("mqtt"))
                        .orElse(true)
                || usesWebSocket(listener);
    }

    private static boolean needsProxy(Section listener) {
        return listener.last("enable_proxy_protocol").isPresent();
    }

    private static boolean usesTls(Section listener) {
        return listener.last("certfile").or(() -> listener.last("psk_hint")).isPresent();
    }

    private static boolean usesWebSocket(Section listener) {
        return listener.last("protocol")
                .filter(option -> option.words().contains("websockets"))
                .isPresent();
    }

    private static boolean copyCredential(MosquittoConfig config, String key, HoconSection local) {
        List<Directive> options = config.connections().stream()
                .flatMap(one -> one.last("local_" + key).stream())
                .toList();
        for (Directive option : options) {
            if (option.value().equals(options.get(0).value())) {
                local.put(key, option.value());
            } else {
                local.comment(option.describe("WARNING: not imported; all bridges share the local credentials"));
            }
        }
        return !options.isEmpty();
    }
}

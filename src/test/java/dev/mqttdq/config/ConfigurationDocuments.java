package dev.mqttdq.config;

import dev.mqttdq.config.binding.Setting;
import dev.mqttdq.config.binding.Setting.Form;
import dev.mqttdq.config.binding.SettingType;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.binding.SettingsTree;
import dev.mqttdq.config.source.ServiceProperties;
import dev.mqttdq.testkit.Javadoc;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** Writes what stands in several places about the settings, from the records that declare them. */
final class ConfigurationDocuments {

    private static final Pattern BLOCK =
            Pattern.compile("(<!-- fields: ([\\w./]+) -->\n).*?(<!-- /fields -->)", Pattern.DOTALL);

    private static final String TEMPLATE =
            "Whether subscribing with a topic filter creates a missing queue. A map enables this and holds the queue's settings.";

    private static final List<ServiceProperty> SERVICE = ServiceProperties.byKey().entrySet().stream()
            .map(setting -> ServiceProperty.of(setting.getKey(), setting.getValue()))
            .toList();

    /** Sections whose changes can reconnect a bridge. */
    private static final Set<String> SECTIONS_OF_BRIDGES = Set.of("bridges", "remotes", "local");

    /** Sections whose tables list only the differences from another section. */
    private static final Map<String, String> BASE_SECTIONS =
            Map.of("local", "remotes", "queues.auto_create.lastvalue", "queues.declare");

    /** Settings that have a table of their own, by its marker. The table of their section lists the rest. */
    static final Map<String, List<String>> SUBTABLES = Map.of(
            "remotes/publishing",
            List.of("connections", "max_bytes_per_second", "topic_aliases"),
            "remotes/subscribing",
            List.of(
                    "proto_ver",
                    "keepalive_s",
                    "clientid_prefix",
                    "session_expiry_s",
                    "receive_maximum",
                    "max_packet_size",
                    "subscribe_qos",
                    "retain_handling",
                    "watch_drops",
                    "unsubscribe_delay"));

    /** Settings that are only accepted. The page lists them in one line, and not in its tables. */
    static final Set<String> WITHOUT_EFFECT = Set.of("bridges.topic_interval_by", "queues.find_queue_retry_interval");

    /** The defaults that depend on other settings or on the site, in words, unless the declared one serves. */
    static final Map<String, String> DERIVED_DEFAULTS = Map.ofEntries(
            Map.entry("bridges.proto_ver", "the remote's"),
            Map.entry("bridges.proto_fallback", "`true` if both `proto_ver` are unset"),
            Map.entry("bridges.clientid_prefix", "the remote's, then `<name>-`"),
            Map.entry("bridges.keepalive_s", "the remote's"),
            Map.entry("bridges.pool_size", "`4`, at most `buffer_pool_size`; `1` with `remote = local`"),
            Map.entry("bridges.buffer_pool_size", "`4`; `1` with `remote = local`"),
            Map.entry("remotes.clientid_prefix", "`dq-<site ID>-`"),
            Map.entry("remotes.session_expiry_s", "`1209600`; `86400` in a cluster"),
            Map.entry("bridges.batch.receipts", "required with `batch.topic`"),
            Map.entry("remotes.profile", "by the host"),
            Map.entry("local.profile", "by the host"),
            Map.entry("local.clientid_prefix", "`dq-<site ID>-`"),
            Map.entry("local.session_expiry_s", "`1209600`; `86400` in a cluster"),
            Map.entry("queues.declare.dead_letter_limits", "`true` for a regular queue without a retention or limit"),
            Map.entry("local.watch_drops", "`true`"),
            Map.entry("queues.declare.is_lastvalue", "`false`; `true` with `key_expression`"));

    /** The only setting outside a section. */
    private static final Setting DEFAULTS =
            Objects.requireNonNull(Settings.ALL.byKey().get(Settings.DEFAULTS));

    private static final JsonMapper JSON =
            JsonMapper.builder().enable(SerializationFeature.INDENT_OUTPUT).build();

    private ConfigurationDocuments() {}

    private record ServiceProperty(String name, Class<?> type, String defaultText, String description) {

        static ServiceProperty of(String name, RecordComponent component) {
            DefaultValue byDefault = Stream.of(
                            component.getDeclaringRecord().getConstructors()[0].getParameters())
                    .filter(parameter -> parameter.getName().equals(component.getName()))
                    .findFirst()
                    .orElseThrow()
                    .getAnnotation(DefaultValue.class);
            return new ServiceProperty(
                    name,
                    component.getType(),
                    byDefault == null ? "" : byDefault.value()[0],
                    withCode(Javadoc.ofComponent(component.getDeclaringRecord(), component.getName())));
        }
    }

    /**
     * Settings that are told of in one place.
     *
     * @param itself what stands at the name, if that is more than a group
     * @param fields by their keys behind the name
     */
    record Section(String name, @Nullable Setting itself, Map<String, Setting> fields) {

        boolean is(Form form) {
            return itself != null && itself.form() == form;
        }

        boolean hasItems() {
            return itself != null && itself.hasItems();
        }

        /** Whether a key or another section stands below it and below no other one. */
        boolean has(String key) {
            return !key.equals(name) && name.equals(around(key, sections().keySet()));
        }
    }

    /** All of them, by name. */
    static Map<String, Section> sections() {
        Map<String, Section> sections = new LinkedHashMap<>();
        Map<String, Setting> inSections = new LinkedHashMap<>(Settings.ALL.byKey());
        inSections.remove(Settings.DEFAULTS);
        inSections.forEach((key, setting) -> {
            sections.computeIfAbsent(Settings.section(key), name -> new Section(name, null, new LinkedHashMap<>()));
            if (setting.form() != Form.VALUE) {
                int dot = key.lastIndexOf('.');
                if (dot > 0 && setting.hasItems()) {
                    sections.computeIfAbsent(
                            key.substring(0, dot), name -> new Section(name, null, new LinkedHashMap<>()));
                }
                Settings<?> items = setting.hasItems() ? setting.below() : null;
                sections.put(
                        key, new Section(key, setting, new LinkedHashMap<>(items == null ? Map.of() : items.byKey())));
            }
        });
        inSections.forEach((key, setting) -> {
            if (setting.form() == Form.VALUE) {
                String section = around(key, sections.keySet());
                Objects.requireNonNull(sections.get(section))
                        .fields()
                        .put(key.substring(section.length() + 1), setting);
            }
        });
        return sections;
    }

    /** The innermost section around a key; empty for none. */
    private static String around(String key, Collection<String> sections) {
        return sections.stream()
                .filter(section -> key.startsWith(section + "."))
                .max(Comparator.comparingInt(String::length))
                .orElse("");
    }

    /** A page with the tables between its marks made anew. */
    static String reference(String page) {
        return BLOCK.matcher(page)
                .replaceAll(block -> Matcher.quoteReplacement(block.group(1) + table(block.group(2)) + block.group(3)));
    }

    private static String table(String marker) {
        String name = marker.split("/", 2)[0];
        StringBuilder table = new StringBuilder(
                SECTIONS_OF_BRIDGES.contains(name)
                        ? "| Setting | Type | Default | On reload | Description |\n|---|---|---|---|---|\n"
                        : "| Setting | Type | Default | Description |\n|---|---|---|---|\n");
        if (name.equals("service")) {
            SERVICE.forEach(property -> table.append("| `mqtt-dq.%s` | %s | %s | %s |\n"
                    .formatted(
                            property.name(),
                            property.type() == Boolean.class ? value(SettingType.BOOLEAN) : "text",
                            code(property.defaultText()),
                            property.description())));
            return table.toString();
        }
        Section section = Objects.requireNonNull(sections().get(name));
        if (section.is(Form.OPTION)) {
            table.append("| `regular` | %s | `true` | %s |\n".formatted(value(SettingType.BOOLEAN), TEMPLATE));
            table.append("| `lastvalue` | %s | `false` | The same for a last-value queue. |\n"
                    .formatted(value(SettingType.BOOLEAN)));
        }
        if (section.itself() != null && section.fields().isEmpty()) {
            table.append(row("`<name>`", section.itself(), ""));
        }
        List<String> base = BASE_SECTIONS.containsKey(name)
                ? Objects.requireNonNull(sections().get(BASE_SECTIONS.get(name))).fields().entrySet().stream()
                        .map(field -> row(BASE_SECTIONS.get(name), field.getKey(), field.getValue()))
                        .toList()
                : List.of();
        section.fields().entrySet().stream()
                .filter(field -> markerOf(name, field.getKey()).equals(marker))
                .filter(field -> !WITHOUT_EFFECT.contains(name + "." + field.getKey()))
                .map(field -> row(name, field.getKey(), field.getValue()))
                .filter(row -> !base.contains(row))
                .forEach(table::append);
        return table.toString();
    }

    private static String markerOf(String section, String key) {
        return SUBTABLES.entrySet().stream()
                .filter(table -> table.getKey().startsWith(section + "/")
                        && table.getValue().contains(key))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(section);
    }

    private static String row(String section, String key, Setting setting) {
        String declared = setting.required() ? "**required**" : code(setting.byDefault());
        String cells = DERIVED_DEFAULTS.getOrDefault(section + "." + key, declared);
        if (SECTIONS_OF_BRIDGES.contains(section)) {
            cells += " | " + onReload(section, setting);
        }
        return row(code(key), setting, cells);
    }

    /** A broker's settings have the effect of the bridge's setting that names the broker. */
    private static String onReload(String section, Setting setting) {
        if (section.equals("bridges")) {
            return word(setting);
        }
        Map<String, Setting> ofBridge = sections().get("bridges").fields();
        // These are the settings that BrokerSettings.forSubscribing() omits.
        String forPublishing = "connections|max_bytes_per_second|topic_aliases|.*max_retained_rate";
        if (setting.key().replaceFirst("^local\\.", "").matches(forPublishing)) {
            return word(ofBridge.get("remote"));
        }
        return word(ofBridge.get("remote")) + "/" + word(ofBridge.get("source"));
    }

    private static String word(Setting setting) {
        return setting.onReload().name().toLowerCase(Locale.ROOT);
    }

    private static String row(String name, Setting setting, String defaultCell) {
        return "| %s | %s | %s | %s |\n"
                .formatted(
                        name,
                        name.endsWith("_count`") && type(setting).kind() == SettingType.Kind.SIZE
                                ? "count"
                                : value(type(setting)),
                        defaultCell,
                        description(setting));
    }

    private static SettingType type(Setting setting) {
        return Objects.requireNonNull(setting.type());
    }

    private static String value(SettingType type) {
        return switch (type.kind()) {
            case BOOLEAN -> "`true`, `false`";
            case INTEGER ->
                (type.acceptsAuto() ? "`auto` or " : "") + "integer, "
                        + (isUnbounded(type) ? type.min() + " or more" : type.min() + " to " + type.max());
            case RATE -> "`auto` or number, 0 or more";
            case TEXT -> "text";
            case SECRET -> "secret";
            case SIZE -> "size";
            case DURATION -> (type.acceptsAuto() ? "`auto` or " : "") + "duration";
            case CHOICE -> "`" + String.join("`, `", type.choices()) + "`";
            case LIST -> "list";
            case TEXTS -> "text, or a list";
        };
    }

    private static boolean isUnbounded(SettingType type) {
        Long max = type.max();
        return max != null && max == Integer.MAX_VALUE;
    }

    private static String code(String text) {
        return text.isEmpty() ? "" : "`" + text + "`";
    }

    /** What the record says of its component. */
    static String description(Setting setting) {
        return withCode(Javadoc.ofComponent(
                setting.component().getDeclaringRecord(), setting.component().getName()));
    }

    /** With Markdown's marks for code instead of Javadoc's. */
    private static String withCode(String text) {
        StringBuilder markdown = new StringBuilder();
        int at = 0;
        for (int begin = text.indexOf("{@code "); begin >= 0; begin = text.indexOf("{@code ", at)) {
            int end = begin;
            int open = 0;
            do {
                open += text.charAt(end) == '{' ? 1 : text.charAt(end) == '}' ? -1 : 0;
                end++;
            } while (open > 0);
            markdown.append(text, at, begin)
                    .append('`')
                    .append(text, begin + 7, end - 1)
                    .append('`');
            at = end;
        }
        return markdown.append(text.substring(at)).toString().replaceAll("</?code>", "`");
    }

    /** Metadata by which editors complete {@code application.yaml}. */
    static String metadata() {
        List<Map<String, Object>> properties = new ArrayList<>();
        SERVICE.forEach(service -> properties.add(
                property(service.name(), service.type().getName(), service.defaultText(), service.description())));
        properties.add(property(Settings.DEFAULTS, "java.lang.String", DEFAULTS.byDefault(), description(DEFAULTS)));
        sections().forEach((name, section) -> {
            if (section.hasItems()) {
                properties.add(property(
                        name.replace('_', '-'),
                        section.is(Form.LIST)
                                ? "java.util.List<java.util.Map<java.lang.String,java.lang.Object>>"
                                : "java.util.Map<java.lang.String,java.util.Map<java.lang.String,java.lang.Object>>",
                        "",
                        "The " + name + (section.is(Form.LIST) ? " in order" : " by name")
                                + "; their fields are in docs/reference/configuration.md."));
                return;
            }
            if (section.is(Form.OPTION)) {
                properties.add(property(name.replace('_', '-'), "java.lang.Boolean", "", TEMPLATE));
            }
            section.fields()
                    .forEach((key, setting) -> properties.add(property(
                            (name + "." + key).replace('_', '-'),
                            javaType(type(setting)),
                            setting.byDefault(),
                            description(setting))));
        });
        return JSON.writeValueAsString(Map.of("properties", properties)) + "\n";
    }

    private static Map<String, Object> property(String name, String type, String defaultText, String description) {
        Map<String, Object> property = new LinkedHashMap<>();
        property.put("name", "mqtt-dq." + name);
        property.put("type", type);
        property.put("description", description.replace("`", ""));
        if (!defaultText.isEmpty()) {
            property.put("defaultValue", SettingType.asNumberOrBoolean(defaultText));
        }
        return property;
    }

    private static String javaType(SettingType type) {
        return switch (type.kind()) {
            case BOOLEAN -> "java.lang.Boolean";
            case INTEGER -> type.acceptsAuto() ? "java.lang.String" : "java.lang.Integer";
            case LIST -> "java.util.List<java.lang.String>";
            default -> "java.lang.String";
        };
    }

    /** JSON schema of the file. */
    static String schema() {
        Map<String, Object> schema = new LinkedHashMap<>();
        schema.put("$schema", "http://json-schema.org/draft-07/schema#");
        schema.put("title", "Configuration file of mqtt-dq");
        schema.putAll(object(new Section("", null, Map.of(Settings.DEFAULTS, DEFAULTS))));
        SettingsTree.map(schema.get("properties"))
                .put("listener", Map.of("$ref", "#/properties/queues/properties/listener"));
        return JSON.writeValueAsString(schema) + "\n";
    }

    private static Map<String, Object> object(Section section) {
        Map<String, Object> properties = new LinkedHashMap<>();
        List<String> required = new ArrayList<>();
        section.fields().forEach((key, setting) -> {
            Map<String, Object> field = schema(setting);
            if (setting.hasDerivedDefault()) {
                field.keySet().removeAll(Set.of("default", "examples"));
                field.put(
                        "x-derived-default",
                        DERIVED_DEFAULTS
                                .getOrDefault(section.name() + "." + key, setting.byDefault())
                                .replace("`", ""));
            }
            put(properties, key, field);
            Settings.ALIASES.forEach((alias, meant) -> {
                if (meant.equals(key)) {
                    put(properties, alias, aliasSchema(key, setting));
                }
            });
            // An outcome queue may omit its filter.
            if (setting.required() && !key.equals("topic_filter")) {
                required.add(key);
            }
        });
        sections().values().stream()
                .filter(below -> section.has(below.name()) && !below.name().equals("cluster"))
                .forEach(below -> put(
                        properties,
                        below.name()
                                .substring(
                                        section.name().isEmpty()
                                                ? 0
                                                : section.name().length() + 1),
                        sectionSchema(below)));
        Map<String, Object> schema = object(properties);
        if (!required.isEmpty()) {
            schema.put("required", required);
        }
        return schema;
    }

    private static Map<String, Object> sectionSchema(Section section) {
        Setting itself = section.itself();
        if (itself == null) {
            return object(section);
        }
        Map<String, Object> item = section.fields().isEmpty() ? schema(itself) : object(section);
        Map<String, Object> schema = new LinkedHashMap<>();
        if (itself.form() == Form.OPTION) {
            schema.put("description", TEMPLATE);
            schema.put("type", "boolean");
            return Map.of("anyOf", List.of(schema, item));
        }
        if (itself.form() == Form.LIST) {
            schema.put("type", "array");
            schema.put("items", item);
            return schema;
        }
        schema.put("type", "object");
        String names = Objects.requireNonNull(itself.names()).regexp();
        schema.put("propertyNames", Map.of("pattern", "^" + names + "$"));
        schema.put("additionalProperties", item);
        return schema;
    }

    /** Puts the schema of a property whose dots lead into groups. */
    private static void put(Map<String, Object> properties, String key, Map<String, Object> schema) {
        int dot = key.indexOf('.');
        if (dot < 0) {
            properties.put(key, schema);
        } else {
            Map<String, Object> group = SettingsTree.below(properties, key.substring(0, dot));
            group.put("type", "object");
            group.put("additionalProperties", false);
            put(SettingsTree.below(group, "properties"), key.substring(dot + 1), schema);
        }
    }

    private static Map<String, Object> object(Map<String, Object> properties) {
        Map<String, Object> schema = new LinkedHashMap<>();
        schema.put("type", "object");
        schema.put("additionalProperties", false);
        schema.put("properties", properties);
        return schema;
    }

    private static Map<String, Object> schema(Setting setting) {
        Map<String, Object> schema = new LinkedHashMap<>();
        schema.put("description", description(setting).replace("`", ""));
        SettingType type = type(setting);
        switch (type.kind()) {
            case BOOLEAN -> schema.put("type", "boolean");
            case INTEGER -> {
                schema.put("type", type.acceptsAuto() ? List.of("integer", "string") : "integer");
                schema.put("minimum", type.min());
                schema.put("maximum", type.max());
            }
            case RATE -> {
                schema.put("type", List.of("integer", "number", "string"));
                schema.put("minimum", type.min());
                schema.put("maximum", type.max());
            }
            case TEXT -> schema.put("type", "string");
            case SECRET -> {
                schema.put("type", "string");
                schema.put("writeOnly", true);
            }
            case SIZE, DURATION -> schema.put("type", List.of("string", "integer"));
            case CHOICE -> schema.put("enum", choices(type));
            case LIST -> {
                schema.put("type", "array");
                schema.put("items", Map.of("type", "string"));
            }
            case TEXTS -> {
                schema.put("type", List.of("string", "array"));
                schema.put("items", Map.of("type", "string"));
            }
        }
        if (setting.byDefault().contains("<name>")) {
            schema.put("examples", List.of(setting.byDefault()));
        } else if (!setting.byDefault().isEmpty()) {
            schema.put("default", SettingType.asNumberOrBoolean(setting.byDefault()));
        }
        return schema;
    }

    /** The page leaves out what has this remark. */
    private static Map<String, Object> aliasSchema(String key, Setting setting) {
        Map<String, Object> schema = schema(setting);
        schema.put("$comment", "Another name of " + key);
        return schema;
    }

    /** Each choice as text and, where it looks like one, as a number or boolean. */
    private static List<Object> choices(SettingType type) {
        List<Object> choices = new ArrayList<>(type.choices());
        type.choices().stream()
                .map(SettingType::asNumberOrBoolean)
                .filter(choice -> !(choice instanceof String))
                .forEach(choices::add);
        return choices;
    }
}

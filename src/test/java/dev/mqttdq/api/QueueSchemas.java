package dev.mqttdq.api;

import dev.mqttdq.config.binding.Setting;
import dev.mqttdq.config.binding.SettingType;
import dev.mqttdq.config.binding.Settings;
import dev.mqttdq.config.settings.MessageQueuesSettings;
import dev.mqttdq.testkit.Javadoc;
import java.util.List;
import java.util.Objects;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Writes the settings into the OpenAPI schemas of queues and their options, from the records that declare them. */
final class QueueSchemas {

    private static final Settings<?> OPTIONS = new Settings<>(MessageQueuesSettings.Options.class);

    /** The fields of a queue's response that are no settings, and are described by hand. */
    private static final List<String> STATUS =
            List.of("declared", "former_names", "node", "stats", "free_bytes", "warnings", "paused", "pause", "losses");

    private QueueSchemas() {}

    static void describe(ObjectNode schemas) {
        queue(schemas, "QueueSettings", false);
        queue(schemas, "QueueToMake", false);
        JsonNode before = schemas.at("/Queue/properties").deepCopy();
        ObjectNode response = queue(schemas, "Queue", true);
        STATUS.forEach(field -> response.set(field, before.required(field)));
        for (String limit : List.of("message_count", "message_bytes")) {
            ObjectNode limits = response.withObject("/limits/properties");
            ObjectNode alias = limits.withObjectProperty("max_" + limit).deepCopy();
            limits.set("max_shard_" + limit, alias.put("description", "EMQX's name for `max_" + limit + "`"));
        }

        add(OPTIONS, schemas.withObjectProperty("QueueOptionsToSet").putObject("properties"), false);
        ObjectNode options = schemas.withObjectProperty("QueueOptions").putObject("properties");
        add(OPTIONS, options, true);
        options.putObject("source").putArray("enum").add("configuration").add("rest");
    }

    private static ObjectNode queue(ObjectNode schemas, String name, boolean response) {
        ObjectNode properties = schemas.withObjectProperty(name).putObject("properties");
        properties.putObject("name").put("type", "string").putArray("examples").add("orders");
        add(Settings.QUEUE, properties, response);
        properties.withObjectProperty("topic_filter").putArray("examples").add("orders/#");
        return properties;
    }

    private static void add(Settings<?> settings, ObjectNode properties, boolean response) {
        settings.byKey().forEach((key, setting) -> {
            ObjectNode parent = properties;
            String[] levels = key.split("[.]");
            for (int level = 0; level < levels.length - 1; level++) {
                parent = group(parent.withObjectProperty(levels[level]));
            }
            ObjectNode field = parent.putObject(levels[levels.length - 1]);
            if (setting.form() == Setting.Form.OPTION) {
                ArrayNode either = field.putArray("anyOf");
                either.addObject().put("type", "boolean");
                either.addObject();
            } else {
                value(setting, field, response);
            }
        });
    }

    /** The properties of a group. Those of an option are in its second alternative. */
    private static ObjectNode group(ObjectNode field) {
        ObjectNode group = field.has("anyOf") ? field.withObject("/anyOf/1") : field;
        return group.put("type", "object").put("additionalProperties", false).withObjectProperty("properties");
    }

    private static void value(Setting setting, ObjectNode field, boolean response) {
        SettingType type = Objects.requireNonNull(setting.type());
        String description = Javadoc.ofComponent(
                        setting.component().getDeclaringRecord(),
                        setting.component().getName())
                .replaceAll("\\{@code ((?:[^{}]|\\{\\w+})*)}", "`$1`");
        switch (type.kind()) {
            case BOOLEAN -> field.put("type", "boolean");
            case TEXT -> field.put("type", "string");
            case INTEGER ->
                field.put("type", "integer").put("minimum", type.min()).put("maximum", type.max());
            case SIZE -> field.putArray("type").add("string").add("integer");
            case DURATION -> {
                if (response) {
                    field.put("type", "integer");
                } else {
                    field.putArray("type").add("string").add("integer");
                }
                description += response ? " In milliseconds." : " Milliseconds, or a duration such as `1h30m`.";
            }
            case CHOICE -> choice(type.choices(), field);
            default -> throw new IllegalArgumentException("Add a schema for the type of " + setting.key());
        }
        field.put("description", description);
    }

    /** An enum of a generated client has one type, so booleans are an alternative of their own. */
    private static void choice(List<String> choices, ObjectNode field) {
        ObjectNode words = field;
        if (choices.contains("true")) {
            ArrayNode either = field.putArray("anyOf");
            either.addObject().put("type", "boolean").putArray("enum").add(true).add(false);
            words = either.addObject();
        }
        ArrayNode values = words.put("type", "string").putArray("enum");
        choices.stream().filter(choice -> !choice.matches("true|false")).forEach(values::add);
    }
}

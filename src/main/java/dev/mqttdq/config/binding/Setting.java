package dev.mqttdq.config.binding;

import dev.mqttdq.config.settings.BridgeSettings;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.Quiet;
import dev.mqttdq.config.value.Records;
import jakarta.validation.constraints.Pattern;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.Parameter;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;

/**
 * One setting, as a record component declares it; see {@link Settings}.
 *
 * @param way the path of components to it, ending with its own
 * @param key its name in the configuration, with dots if it is in a group
 * @param type the type of its value, or of each element
 * @param below the settings of each nested section
 * @param names the pattern for the names of its items
 * @param byDefault the default value, as it is written
 * @param onReload what a bridge must do when it changes
 * @param quiet whether it is shown only if it differs from its default
 */
public record Setting(
        List<RecordComponent> way,
        String key,
        Form form,
        @Nullable SettingType type,
        @Nullable Settings<?> below,
        @Nullable Pattern names,
        String byDefault,
        boolean required,
        boolean nullable,
        ReloadEffect onReload,
        boolean quiet) {

    /** The structure of a setting's value. */
    public enum Form {
        VALUE,
        /** A group of settings with no value of its own. */
        GROUP,
        /** A switch for the group of settings below it; setting any of them also turns it on. */
        OPTION,
        /** Any number of values or sections, by name. */
        ITEMS,
        /** Any number of sections, by position. */
        LIST
    }

    static Setting of(RecordComponent component, Parameter constructed) {
        Name name = constructed.getAnnotation(Name.class);
        String key =
                name == null ? component.getName().replaceAll("([A-Z])", "_$1").toLowerCase(Locale.ROOT) : name.value();
        DefaultValue written = constructed.getAnnotation(DefaultValue.class);
        String byDefault = written == null ? "" : String.join(",", written.value());
        AnnotatedType type = component.getAnnotatedType();
        boolean nullable = type.isAnnotationPresent(Nullable.class);
        SettingType value = SettingType.BROKER_NAME;
        if (!refersToBroker(component)) {
            value = SettingType.of(component.getGenericType(), constructed, key, byDefault);
        }
        Form form = Form.VALUE;
        Settings<?> below = null;
        Pattern names = null;
        if (value == null && type instanceof AnnotatedParameterizedType several) {
            AnnotatedType[] of = several.getAnnotatedActualTypeArguments();
            AnnotatedType item = of[of.length - 1];
            form = component.getType() == Map.class ? Form.ITEMS : Form.LIST;
            names = of[0].getAnnotation(Pattern.class);
            value = SettingType.of(item.getType(), item, key, "");
            below = value == null ? new Settings<>((Class<?>) item.getType()) : null;
        } else if (value == null && nullable) {
            form = Form.OPTION;
            value = SettingType.BOOLEAN;
            below = new Settings<>(component.getType(), "topicFilter", "lastValue", "renamedFrom");
        } else if (value == null) {
            form = Form.GROUP;
            below = new Settings<>(component.getType());
        }
        boolean required = written == null && !nullable;
        ReloadEffect onReload = ReloadEffect.declaredBy(constructed);
        boolean quiet = constructed.isAnnotationPresent(Quiet.class);
        return new Setting(
                List.of(component), key, form, value, below, names, byDefault, required, nullable, onReload, quiet);
    }

    /** This setting as a member of the enclosing record, which can supply a default for a required setting. */
    Setting in(Setting group) {
        List<RecordComponent> longer =
                Stream.concat(group.way.stream(), way.stream()).toList();
        String longerKey = SettingsTree.dotted(group.key, key);
        boolean inheritsDefault = required && !group.byDefault.isEmpty();
        return new Setting(
                longer,
                longerKey,
                form,
                type,
                below,
                names,
                inheritsDefault ? group.byDefault : byDefault,
                required && !inheritsDefault,
                nullable,
                onReload,
                quiet);
    }

    public RecordComponent component() {
        return way.get(way.size() - 1);
    }

    /** Whether it is written as the name of a broker, and bound to that broker's settings. */
    boolean refersToBroker() {
        return refersToBroker(component());
    }

    private static boolean refersToBroker(RecordComponent component) {
        return component.getDeclaringRecord() == BridgeSettings.class && component.getType() == BrokerSettings.class;
    }

    public boolean hasItems() {
        return form == Form.ITEMS || form == Form.LIST;
    }

    /** Whether it is a list, of values or of sections. */
    public boolean isList() {
        return form == Form.LIST
                || form == Form.VALUE && Objects.requireNonNull(type).isList();
    }

    /** Whether other settings or the site can replace the annotated default. */
    public boolean hasDerivedDefault() {
        return DerivedDefaults.isDerived(this);
    }

    /** Whether a record has a value for it other than the annotated default. */
    public boolean differsFromDefault(Object record) {
        Object value = value(record);
        if (value == null) {
            return false;
        }
        if (nullable && byDefault.isEmpty()) {
            return true;
        }
        String name = record instanceof BridgeSettings bridge ? bridge.name() : "";
        return !value.equals(Objects.requireNonNull(type).parse(byDefault.replace("<name>", name)));
    }

    /** Returns this setting's value in a record; null if it is unset or its group is absent. */
    @Nullable
    Object value(Object record) {
        return value(way, record);
    }

    static @Nullable Object value(List<RecordComponent> way, Object record) {
        Object value = record;
        for (RecordComponent component : way) {
            value = value == null ? null : Records.read(component, value);
        }
        return value;
    }
}

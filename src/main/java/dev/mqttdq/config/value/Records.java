package dev.mqttdq.config.value;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Creates and copies settings records by reflection, so that adding a component changes no other code. */
public final class Records {

    /**
     * Caches the components and the constructor of each record. The JDK looks them up again on each call, which would
     * take a third of the time to load a configuration.
     */
    private static final ClassValue<Shape> SHAPES = new ClassValue<>() {
        @Override
        protected Shape computeValue(Class<?> type) {
            List<RecordComponent> components = List.of(type.getRecordComponents());
            Set<String> names =
                    components.stream().map(RecordComponent::getName).collect(Collectors.toUnmodifiableSet());
            try {
                Constructor<?> constructor = type.getDeclaredConstructor(
                        components.stream().map(RecordComponent::getType).toArray(Class<?>[]::new));
                constructor.setAccessible(true);
                return new Shape(components, names, constructor);
            } catch (NoSuchMethodException e) {
                throw new IllegalStateException(e);
            }
        }
    };

    private record Shape(List<RecordComponent> components, Set<String> names, Constructor<?> constructor) {}

    private Records() {}

    /**
     * A copy with the named components replaced.
     *
     * @throws IllegalArgumentException if the record has no component with one of the names
     */
    public static <R> R copy(Class<R> type, R original, Map<String, ?> replaced) {
        for (String name : replaced.keySet()) {
            if (!SHAPES.get(type).names.contains(name)) {
                throw new IllegalArgumentException(type.getName() + " has no component " + name + "; this is a bug");
            }
        }
        return create(
                type,
                component -> replaced.containsKey(component.getName())
                        ? replaced.get(component.getName())
                        : read(component, original));
    }

    public static <R> R create(Class<R> type, Function<RecordComponent, @Nullable Object> values) {
        Shape shape = SHAPES.get(type);
        try {
            return type.cast(shape.constructor.newInstance(
                    shape.components.stream().map(values).toArray()));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The canonical constructor, whose parameters carry the annotations of the settings. */
    public static Constructor<?> constructor(Class<?> type) {
        return SHAPES.get(type).constructor;
    }

    public static @Nullable Object read(RecordComponent component, Object record) {
        try {
            Method accessor = component.getAccessor();
            accessor.setAccessible(true);
            return accessor.invoke(record);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}

package dev.mqttdq.config;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates and copies settings records by reflection, so that adding a component changes no other code. */
public final class Records {

    private Records() {}

    /** A copy with the named components replaced. */
    public static <R> R copy(Class<R> type, R original, Map<String, ?> replaced) {
        return create(
                type,
                component -> replaced.containsKey(component.getName())
                        ? replaced.get(component.getName())
                        : read(component, original));
    }

    public static <R> R create(Class<R> type, Function<RecordComponent, @Nullable Object> values) {
        try {
            return constructor(type)
                    .newInstance(
                            Stream.of(type.getRecordComponents()).map(values).toArray());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The canonical constructor, whose parameters carry the annotations of the settings. */
    public static <R> Constructor<R> constructor(Class<R> type) {
        try {
            Constructor<R> constructor = type.getDeclaredConstructor(Stream.of(type.getRecordComponents())
                    .map(RecordComponent::getType)
                    .toArray(Class<?>[]::new));
            constructor.setAccessible(true);
            return constructor;
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
        }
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

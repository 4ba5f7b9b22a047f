package dev.mqttdq;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Limits the size of each group of classes that all depend on each other. A nested class counts as its outer class. */
final class ClassCycles extends ArchCondition<JavaClass> {

    private final int maxClasses;
    private final Map<String, Set<String>> dependencies = new HashMap<>();

    private ClassCycles(int maxClasses) {
        super("be in no cycle of more than %d classes", maxClasses);
        this.maxClasses = maxClasses;
    }

    static ArchRule haveAtMost(int maxClasses, String packages) {
        return classes().that().resideInAPackage(packages).should(new ClassCycles(maxClasses));
    }

    @Override
    public void init(Collection<JavaClass> all) {
        for (JavaClass type : all) {
            Set<String> targets = dependencies.computeIfAbsent(outerName(type), any -> new HashSet<>());
            for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
                targets.add(outerName(dependency.getTargetClass()));
            }
        }
    }

    @Override
    public void check(JavaClass type, ConditionEvents events) {
        String name = type.getName();
        Set<String> cycle = reachableFrom(name);
        cycle.removeIf(other -> !reachableFrom(other).contains(name));
        if (cycle.size() > maxClasses) {
            events.add(SimpleConditionEvent.violated(type, name + " is in the cycle " + cycle));
        }
    }

    private Set<String> reachableFrom(String start) {
        Set<String> reached = new TreeSet<>();
        Deque<String> open = new ArrayDeque<>(List.of(start));
        while (!open.isEmpty()) {
            for (String target : dependencies.getOrDefault(open.remove(), Set.of())) {
                if (reached.add(target)) {
                    open.add(target);
                }
            }
        }
        return reached;
    }

    private static String outerName(JavaClass type) {
        return type.getBaseComponentType().getName().replaceFirst("[$].*", "");
    }
}

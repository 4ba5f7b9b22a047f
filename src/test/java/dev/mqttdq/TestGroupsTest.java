package dev.mqttdq;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** No test falls between {@code .ci/run} and {@code .ci/full}. */
@Tag("slow")
@Tag("ci")
class TestGroupsTest {

    @Test
    void everyTestIsInExactlyOneGroup() throws IOException {
        Map<String, PostDiscoveryFilter> groups = Files.readAllLines(Path.of(".ci/groups")).stream()
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.split(" +", 2))
                .collect(Collectors.toMap(fields -> fields[0], fields -> TagFilter.includeTags(fields[1])));
        Set<String> used = new HashSet<>();

        assertThat(testMethods()).allSatisfy(test -> {
            String name = className(test);
            List<String> its = groups.keySet().stream()
                    .filter(group -> groups.get(group).apply(test).included())
                    .toList();
            assertThat(its).as("the groups of %s", test.getUniqueId()).hasSize(1);
            used.addAll(its);
            // Maven finds tests by their names, and only Failsafe has an execution for system tests.
            boolean system = TagFilter.includeTags("system").apply(test).included();
            assertThat(name).matches(system ? ".*IT" : ".*(Test|IT)");
        });
        assertThat(used).isEqualTo(groups.keySet());
    }

    /** Without the benchmarks and the fixture recorder, which their own scripts run. */
    private static List<TestDescriptor> testMethods() {
        List<TestDescriptor> found = new ArrayList<>();
        PostDiscoveryFilter collector = test -> {
            if (test.getSource().orElse(null) instanceof MethodSource
                    && !className(test).matches(".*(Bench|ReleaseRecorder)")) {
                found.add(test);
            }
            return FilterResult.included(null);
        };
        LauncherFactory.create()
                .discover(LauncherDiscoveryRequestBuilder.request()
                        .selectors(DiscoverySelectors.selectClasspathRoots(Set.of(Path.of("target/test-classes"))))
                        .filters(collector)
                        .build());
        return found;
    }

    /** The top-level class that runs it. */
    private static String className(TestDescriptor test) {
        return test.getUniqueId().getSegments().get(1).getValue();
    }
}

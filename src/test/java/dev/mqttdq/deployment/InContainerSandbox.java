package dev.mqttdq.deployment;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;

/** Marks tests that use fixed ports, image names and mounts, and so run only in the namespaces of .ci/containers. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@Tag("system")
@Tag("containers")
@EnabledIfEnvironmentVariable(named = "SANDBOX_DEBIAN", matches = ".+", disabledReason = "runs below .ci/containers")
@interface InContainerSandbox {}

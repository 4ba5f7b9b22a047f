package dev.mqttdq.testkit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;

/** Skips a test or class, including its setup and teardown, if one of these {@link Programs} is missing. */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(RequiresPrograms.Condition.class)
public @interface RequiresPrograms {

    String[] value();

    final class Condition implements ExecutionCondition {

        @Override
        public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
            return AnnotationSupport.findAnnotation(context.getElement(), RequiresPrograms.class).stream()
                    .flatMap(required -> Stream.of(required.value()))
                    .filter(program -> Programs.find(program).isEmpty())
                    .findFirst()
                    .map(program -> ConditionEvaluationResult.disabled(Programs.skipReason(program)))
                    .orElse(ConditionEvaluationResult.enabled("all programs are installed"));
        }
    }
}

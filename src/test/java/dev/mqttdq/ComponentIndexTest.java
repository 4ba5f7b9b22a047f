package dev.mqttdq;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.core.type.classreading.SimpleMetadataReaderFactory;
import org.springframework.stereotype.Component;

/** The service ignores a component that {@code components.txt} does not list. */
class ComponentIndexTest {

    @Test
    void listsExactlyTheComponents() throws IOException {
        List<String> expected = new ArrayList<>();
        for (Resource file :
                new PathMatchingResourcePatternResolver().getResources("file:target/classes/dev/**/*.class")) {
            AnnotationMetadata type =
                    new SimpleMetadataReaderFactory().getMetadataReader(file).getAnnotationMetadata();
            if (type.isAnnotated(Component.class.getName())) {
                expected.add(type.getClassName().replace('.', '/') + ".class");
            }
        }

        assertThat(Files.readAllLines(Path.of("src/main/resources/components.txt")))
                .isSorted()
                .containsExactlyInAnyOrderElementsOf(expected);
    }
}

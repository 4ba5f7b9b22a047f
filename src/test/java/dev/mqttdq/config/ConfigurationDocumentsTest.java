package dev.mqttdq.config;

import static dev.mqttdq.testkit.Generated.expect;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/**
 * The documents about the fields say what the code does. {@code mvn test -Dtest=ConfigurationDocumentsTest
 * -Ddocuments.write=true} writes them anew.
 */
class ConfigurationDocumentsTest {

    private static final Path PAGE = Path.of("docs/reference/configuration.md");
    private static final Path SCHEMA = Path.of("src/main/resources/api/configuration.schema.json");
    private static final Path METADATA = Path.of("src/main/resources/META-INF/spring-configuration-metadata.json");

    @Test
    void referencePageHasEveryField() throws Exception {
        expect(PAGE, ConfigurationDocuments.reference(Files.readString(PAGE)));

        String page = Files.readString(PAGE);
        // Both kinds of queues that are made for subscriptions have the same fields.
        assertThat(ConfigurationDocuments.sections().keySet())
                .filteredOn(section -> !section.equals("queues.auto_create.regular"))
                .allSatisfy(section -> assertThat(page).contains("<!-- fields: " + section + " -->"));
        assertThat(ConfigurationDocuments.SUBTABLES.keySet())
                .allSatisfy(marker -> assertThat(page).contains("<!-- fields: " + marker + " -->"));
        assertThat(ConfigurationDocuments.WITHOUT_EFFECT)
                .allSatisfy(key -> assertThat(page).contains(key.substring(key.indexOf('.') + 1)));
    }

    @Test
    void everyDocumentedV2DefaultBelongsToASetting() {
        assertThat(ConfigurationDocuments.sections().values().stream()
                        .flatMap(section -> section.fields().keySet().stream().map(key -> section.name() + "." + key)))
                .containsAll(ConfigurationDocuments.DERIVED_DEFAULTS.keySet());
    }

    @Test
    void schemaHasEveryField() throws Exception {
        expect(SCHEMA, ConfigurationDocuments.schema());
    }

    @Test
    void metadataHasEveryProperty() throws Exception {
        expect(METADATA, ConfigurationDocuments.metadata());
    }

    @Test
    void describesEverySetting() {
        ConfigurationDocuments.sections().values().stream()
                .flatMap(section -> section.fields().entrySet().stream())
                .forEach(setting -> assertThat(ConfigurationDocuments.description(setting.getValue()))
                        .as(setting.getKey())
                        .endsWith("."));
    }
}

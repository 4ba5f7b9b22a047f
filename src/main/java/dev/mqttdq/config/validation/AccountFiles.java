package dev.mqttdq.config.validation;

import dev.mqttdq.config.PasswordFile;
import dev.mqttdq.config.source.ServiceProperties;
import dev.mqttdq.config.value.MemoryBudget;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * The password files with the personal accounts of the HTTP ports, and the rules for their names.
 *
 * @param isBuiltIn whether a name belongs to the operator or viewer of the Spring properties, which no file can
 *     redefine
 */
public record AccountFiles(Source operators, Source viewers, Predicate<String> isBuiltIn) {

    private static final String OPERATORS = "mqtt-dq.operator.password-file";
    private static final String VIEWERS = "mqtt-dq.viewer.password-file";

    /** @param written the value of the property; empty if it is not set */
    public record Source(String key, String written) {

        /** Null if the property is not set, or is not a valid path. */
        public @Nullable Path file() {
            try {
                return written.isEmpty() ? null : Path.of(written);
            } catch (InvalidPathException e) {
                return null;
            }
        }

        /** Names the file in messages. A value with a colon is omitted, because it may be the file's pasted content. */
        public String label() {
            return written.contains(":") ? key : key + " (" + written + ")";
        }

        private boolean isInvalid() {
            return !written.isEmpty() && file() == null;
        }
    }

    public static AccountFiles of(ConfigurableEnvironment environment) {
        ServiceProperties properties = ServiceProperties.of(environment);
        ServiceProperties.Viewer viewer = properties.viewer();
        String operator = ServiceProperties.operatorName(environment);
        // Spring Security ignores the case of the operator's name.
        Predicate<String> isBuiltIn = name ->
                name.equalsIgnoreCase(operator) || (!viewer.password().isEmpty() && name.equals(viewer.username()));
        return new AccountFiles(
                new Source(OPERATORS, properties.operator().passwordFile()),
                new Source(VIEWERS, viewer.passwordFile()),
                isBuiltIn);
    }

    /**
     * The files that the variables of a shell name, for the command {@code check}. No name counts as built in, because
     * the user name in that shell may be a personal account and not the service's operator.
     */
    public static AccountFiles ofVariables(Function<String, @Nullable String> variables) {
        String operators = variables.apply("MQTT_DQ_OPERATOR_PASSWORD_FILE");
        String viewers = variables.apply("MQTT_DQ_VIEWER_PASSWORD_FILE");
        return new AccountFiles(
                new Source(OPERATORS, operators == null ? "" : operators),
                new Source(VIEWERS, viewers == null ? "" : viewers),
                name -> false);
    }

    /** Reads both files once, and returns all warnings. */
    public List<String> check() {
        List<String> warnings = new ArrayList<>();
        Set<String> operatorNames = readNames(operators, warnings);
        Set<String> viewerNames = readNames(viewers, warnings);
        warnings.addAll(warnings(operatorNames, viewerNames));
        return warnings;
    }

    private static Set<String> readNames(Source source, List<String> warnings) {
        Path file = source.file();
        if (file == null) {
            return Set.of();
        }
        try {
            int maxUsers = MemoryBudget.OF_PROCESS.passwordFileUsers();
            PasswordFile content = PasswordFile.read(source.label(), file, Map.of(), maxUsers);
            warnings.addAll(content.warnings());
            return content.hashes().keySet();
        } catch (IOException e) {
            warnings.add(CredentialFiles.lockOutWarning(source.label(), file, e));
            return Set.of();
        }
    }

    /** The warnings that do not concern a single line: invalid paths, and names that are defined twice. */
    public List<String> warnings(Set<String> operatorNames, Set<String> viewerNames) {
        List<String> warnings = new ArrayList<>();
        Stream.of(operators, viewers)
                .filter(Source::isInvalid)
                .forEach(source -> warnings.add(source.key() + " is not a valid path, so its users are locked out"));
        warnOfBuiltIn(operators, operatorNames, warnings);
        warnOfBuiltIn(viewers, viewerNames, warnings);
        List<String> inBoth = operatorNames.stream()
                .filter(viewerNames::contains)
                .filter(isBuiltIn.negate())
                .toList();
        if (!inBoth.isEmpty()) {
            warnings.add(
                    OPERATORS + " and " + VIEWERS + " both list " + PasswordFile.listed(inBoth)
                            + ". That name is locked out; remove its operator line, or remove its viewer line and change the operator's password");
        }
        return warnings;
    }

    private void warnOfBuiltIn(Source source, Set<String> names, List<String> warnings) {
        List<String> ignored = names.stream().filter(isBuiltIn).toList();
        if (!ignored.isEmpty()) {
            warnings.add(source.label() + " cannot redefine the built-in account " + PasswordFile.listed(ignored)
                    + ", so that line is ignored; choose another name");
        }
    }
}

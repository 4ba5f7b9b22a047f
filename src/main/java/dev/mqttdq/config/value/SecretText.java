package dev.mqttdq.config.value;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes secrets by their content, in settings whose type does not declare one. A false positive only hides a
 * value.
 */
public final class SecretText {

    /** A mask that is also a valid URL path, so that a masked configuration can be written back. */
    public static final String PATH_MASK = "/" + Secret.MASK;

    /** Matches a key or certificate as PEM, as PEM in Base64, or as DER in Base64. */
    private static final Pattern KEY =
            Pattern.compile("-----BEGIN |PRIVATE KEY-----|LS0tLS1CRUdJT|^\\s*M[A-I][A-Za-z0-9+/=\\s]{62}");

    private static final Pattern JWT = Pattern.compile("eyJ[\\w-]{8,}\\.[\\w-]{8,}");

    /** Matches secrets in the user names of AWS IoT custom authorizers, and in shared access signatures. */
    private static final Pattern PARAMETER =
            Pattern.compile("(?i)[?&;][^?&;=]{0,64}(token|sig|key|pass|secret|credential)[^?&;=]{0,64}=");

    /**
     * Matches a path segment that is safe to show: a short word with at most one digit, as in {@code /mqtt},
     * {@code /v1/ws} and {@code /$iothub/websocket}.
     */
    private static final Pattern PLAIN_SEGMENT = Pattern.compile("[$a-z._-]{0,15}\\d?");

    private static final Pattern URL_PATH = Pattern.compile("(?s)(.*?://(?:[^@]*@)?[^/?]*)([/?].*)");

    private SecretText() {}

    public static boolean isKey(String text) {
        return KEY.matcher(text).find();
    }

    /** The text, or the mask if it contains a key or a token. */
    public static String masked(String text) {
        return isKey(text)
                        || JWT.matcher(text).find()
                        || PARAMETER.matcher(text).find()
                ? Secret.MASK
                : text;
    }

    /**
     * The URL path, or the mask unless it consists of plain words. A token in a path can have any form, so it cannot be
     * recognized directly.
     */
    public static String maskedPath(String path) {
        return Stream.of(path.split("/")).allMatch(PLAIN_SEGMENT.asMatchPredicate()) ? path : PATH_MASK;
    }

    /** Masks the secrets in the path and query of an invalid value, which may be a URL or a part of one. */
    public static String maskedUrl(String text) {
        Matcher url = URL_PATH.matcher(text);
        return url.matches()
                ? url.group(1) + maskedPath(url.group(2))
                : masked(text).replaceFirst("(?s)\\?\\S*=.*", "?" + Secret.MASK);
    }

    public static boolean isMask(@Nullable Object value) {
        return Secret.MASK.equals(value) || PATH_MASK.equals(value);
    }
}

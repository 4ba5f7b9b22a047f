package dev.mqttdq.config.value;

/** Java decodes arguments and environment variables by the locale, and silently replaces the bytes that do not fit. */
public final class ProcessText {

    private ProcessText() {}

    public static boolean isCorrupted(String text) {
        return text.indexOf('\uFFFD') >= 0;
    }

    public static boolean isUtf8Locale() {
        return System.getProperty("sun.jnu.encoding", "UTF-8").equals("UTF-8");
    }

    /** The cause and the remedy, as a phrase that follows the name of a corrupted value. */
    public static String problem() {
        if (isUtf8Locale()) {
            return "is corrupted, because it was not valid UTF-8; enter it again in UTF-8";
        }
        return "is corrupted, because the locale cannot represent its non-ASCII characters; set LC_ALL=C.UTF-8";
    }
}

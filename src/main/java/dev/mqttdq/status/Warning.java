package dev.mqttdq.status;

/**
 * A condition at the source broker that loses messages or weakens a guarantee.
 *
 * @param kind A stable identifier, such as session_lost
 * @param message What was observed
 * @param advice The remedy
 * @param degraded Whether it prevents the status ok
 * @param lost Whether messages were lost, certainly or probably
 */
public record Warning(String kind, String message, String advice, boolean degraded, boolean lost) {

    public Warning(String kind, String message, String advice, boolean degraded) {
        this(kind, message, advice, degraded, false);
    }

    public boolean reportsClientIdConflict() {
        return kind.equals(WarningKind.CLIENT_ID_CONFLICT.label());
    }

    /** @param section of the broker that has refused the credentials, such as {@code remotes.cloud} */
    public static String credentialsAdvice(String section) {
        return "Wrong user name or password: correct the credentials in " + section
                + ". If they are right, allow this client at the broker";
    }

    /** @param section of the broker whose certificate no trusted CA has signed */
    public static String certificateAdvice(String section) {
        return "The broker's certificate is not trusted: set " + section
                + ".ssl.cacertfile to the certificate of the CA that issued it, and have the broker send any intermediate certificates";
    }
}

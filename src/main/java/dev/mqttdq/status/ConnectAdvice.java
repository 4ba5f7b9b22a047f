package dev.mqttdq.status;

/** The advice for a failed connection, which is the same for a source and a remote. */
public final class ConnectAdvice {

    private ConnectAdvice() {}

    /**
     * The advice for credentials that a broker has refused.
     *
     * @param section the configuration section of that broker, such as {@code remotes.cloud}
     */
    public static String credentials(String section) {
        return "Wrong user name or password: correct the credentials in " + section
                + ". If they are right, allow this client ID at the broker, or set " + section
                + ".clientid_prefix to a prefix that it allows";
    }

    /**
     * The advice for a broker's certificate that no trusted CA has signed.
     *
     * @param section the configuration section of that broker
     */
    public static String certificate(String section) {
        return "The broker's certificate is not trusted: set " + section
                + ".ssl.cacertfile to the certificate of the CA that issued it, and have the broker send any intermediate certificates. To accept any server instead, set "
                + section + ".ssl.verify = verify_none";
    }
}

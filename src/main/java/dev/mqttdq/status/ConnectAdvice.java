package dev.mqttdq.status;

/** The advice for a failed connection, which is the same for a source and a remote. */
public final class ConnectAdvice {

    private ConnectAdvice() {}

    /** @param section of the broker that has refused the credentials, such as {@code remotes.cloud} */
    public static String credentials(String section) {
        return "Wrong user name or password: correct the credentials in " + section
                + ". If they are right, allow this client ID at the broker, or set " + section
                + ".clientid_prefix to a prefix that it allows";
    }

    /** @param section of the broker whose certificate no trusted CA has signed */
    public static String certificate(String section) {
        return "The broker's certificate is not trusted: set " + section
                + ".ssl.cacertfile to the certificate of the CA that issued it, and have the broker send any intermediate certificates. To accept any server instead, set "
                + section + ".ssl.verify = verify_none";
    }
}

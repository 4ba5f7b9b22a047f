package dev.mqttdq.message;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Loop prevention through user properties: {@value #PROPERTY} counts the forwards by bridges that count hops, and one {@value #SITE} names
 * each site that the message passed. With these, bridges in opposite directions recognize messages that they have already forwarded.
 * Requires MQTT 5 end to end.
 *
 * <p>Clients such as Node-RED copy a request's user properties into the reply. {@value #DIGEST} therefore ties the sites to one payload.
 * It does not cover the topic, because a broker may rewrite that, and an unrecognized echo would loop for ever.
 */
public final class Hops {

    /** The user property's key; its value is a decimal number. */
    public static final String PROPERTY = "mqtt-dq-hops";

    /** The user property's key; its value is the name of a site. */
    public static final String SITE = "mqtt-dq-site";

    /** The user property's key; its value is the CRC-32C of the payload that the sites have forwarded, in hexadecimal. */
    public static final String DIGEST = "mqtt-dq-digest";

    private Hops() {}

    /** The hop count of a message; 0 if it is missing or invalid. */
    public static int of(MessageProperties properties) {
        return properties.number(PROPERTY);
    }

    /** Whether this site has forwarded this very message. */
    public static boolean ledThrough(String site, MessageProperties properties, byte[] payload) {
        return properties.userProperties().contains(new UserProperty(SITE, site))
                && !areCopied(properties, digest(payload));
    }

    /** A copy with this site added, unless it is already present. Sites that were copied from another message are removed. */
    public static MessageProperties through(String site, MessageProperties properties, byte[] payload) {
        UserProperty digest = digest(payload);
        List<UserProperty> all = new ArrayList<>(properties.userProperties());
        if (areCopied(properties, digest)) {
            all.removeIf(
                    property -> property.key().equals(SITE) || property.key().equals(DIGEST));
        }
        for (UserProperty added : List.of(new UserProperty(SITE, site), digest)) {
            if (!all.contains(added)) {
                all.add(added);
            }
        }
        return properties.withUserProperties(all);
    }

    /** Releases before 0.5.0 add no digest, so without one the sites count as genuine. */
    private static boolean areCopied(MessageProperties properties, UserProperty digest) {
        return !properties.userProperties().contains(digest)
                && properties.userProperties().stream()
                        .anyMatch(property -> property.key().equals(DIGEST));
    }

    private static UserProperty digest(byte[] payload) {
        CRC32C crc = new CRC32C();
        crc.update(payload);
        return new UserProperty(DIGEST, HexFormat.of().toHexDigits((int) crc.getValue()));
    }

    /** A copy with the hop count incremented; the other properties keep their order. */
    public static MessageProperties counted(MessageProperties properties) {
        List<UserProperty> counted = new ArrayList<>(properties.userProperties());
        counted.removeIf(property -> property.key().equals(PROPERTY));
        counted.add(new UserProperty(PROPERTY, Integer.toString(of(properties) + 1)));
        return properties.withUserProperties(counted);
    }
}

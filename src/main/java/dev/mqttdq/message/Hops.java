package dev.mqttdq.message;

import java.util.ArrayList;
import java.util.List;

/**
 * How often a message was forwarded by a bridge that counts, in the user property {@value #PROPERTY}, and through which sites it
 * came, in as many {@value #SITE}. Bridges that face each other recognise by that what they have forwarded already; it needs MQTT 5
 * all the way.
 */
public final class Hops {

    /** The user property's key; its value is a decimal number. */
    public static final String PROPERTY = "mqtt-dq-hops";

    /** The user property's key; its value is the name of a site. */
    public static final String SITE = "mqtt-dq-site";

    private Hops() {}

    /** The count of a message; 0 where there is none, or none that can be read. */
    public static int of(MessageProperties properties) {
        return properties.number(PROPERTY);
    }

    /** Whether a message was forwarded by this site. */
    public static boolean ledThrough(String site, MessageProperties properties) {
        return properties.userProperties().contains(new UserProperty(SITE, site));
    }

    /** The same properties with this site, once. */
    public static MessageProperties through(String site, MessageProperties properties) {
        if (ledThrough(site, properties)) {
            return properties;
        }
        List<UserProperty> all = new ArrayList<>(properties.userProperties());
        all.add(new UserProperty(SITE, site));
        return properties.withUserProperties(all);
    }

    /** The same properties with the count one higher; all others in their order. */
    public static MessageProperties counted(MessageProperties properties) {
        List<UserProperty> counted = new ArrayList<>(properties.userProperties());
        counted.removeIf(property -> property.key().equals(PROPERTY));
        counted.add(new UserProperty(PROPERTY, Integer.toString(of(properties) + 1)));
        return properties.withUserProperties(counted);
    }
}

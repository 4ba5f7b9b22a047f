package dev.mqttdq.message;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Loop prevention through user properties: {@value #PROPERTY} counts the forwards by bridges that count hops, and one
 * {@value #SITE} names each site that the message passed. With these, bridges in opposite directions recognize messages
 * that they have already forwarded. Requires MQTT 5 end to end.
 *
 * <p>Clients such as Node-RED copy a request's user properties into the reply. The reply must not count as already
 * forwarded, so each site is followed by a {@value #DIGEST}, which ties it to the content of one message. MQTT keeps
 * the order of user properties.
 */
public final class Hops {

    /** The user property's key; its value is a decimal number. */
    public static final String PROPERTY = "mqtt-dq-hops";

    /** The user property's key; its value is the name of a site. */
    public static final String SITE = "mqtt-dq-site";

    /** The user property's key; its value is the {@link SiteTag} of the site in the preceding property. */
    public static final String DIGEST = "mqtt-dq-digest";

    private Hops() {}

    /** The hop count of a message; 0 if it is missing or invalid. */
    public static int of(MessageProperties properties) {
        return properties.number(PROPERTY);
    }

    /**
     * Whether this site has forwarded a message with this content. A site without a tag counts as having done so:
     * releases before 0.5.0 added no tag, and a backlog may still hold their messages.
     */
    public static boolean ledThrough(String site, MessageProperties properties, byte[] payload) {
        if (!properties.userProperties().contains(new UserProperty(SITE, site))) {
            return false;
        }
        SiteTag tag = tagOf(site, properties);
        return tag == null || tag.content() == SiteTag.contentOf(properties, payload);
    }

    /**
     * The tag that a site has added to a message; null if the message has not passed that site, or the site added no
     * tag.
     */
    public static @Nullable SiteTag tagOf(String site, MessageProperties properties) {
        int index = properties.userProperties().indexOf(new UserProperty(SITE, site));
        return index < 0 ? null : tagAfter(index, properties.userProperties());
    }

    private static @Nullable SiteTag tagAfter(int index, List<UserProperty> all) {
        return index + 1 < all.size() && all.get(index + 1).key().equals(DIGEST)
                ? SiteTag.parse(all.get(index + 1).value())
                : null;
    }

    /**
     * A copy with this site and its tag at the end. Sites whose tag belongs to other content are removed, because a
     * client has copied them from another message.
     *
     * @param topic the topic that the message is published to
     */
    public static MessageProperties through(
            String site, SiteTag.@Nullable Run run, String topic, MessageProperties properties, byte[] payload) {
        SiteTag own = SiteTag.of(topic, properties, payload, run);
        List<UserProperty> before = properties.userProperties();
        List<UserProperty> after = new ArrayList<>();
        int index = 0;
        while (index < before.size()) {
            UserProperty property = before.get(index);
            boolean isSite = property.key().equals(SITE);
            SiteTag tag = isSite ? tagAfter(index, before) : null;
            int next = index + (tag == null ? 1 : 2);
            boolean copied = tag != null && tag.content() != own.content();
            if (!copied && !(isSite && property.value().equals(site))) {
                after.addAll(before.subList(index, next));
            }
            index = next;
        }
        after.add(new UserProperty(SITE, site));
        after.add(new UserProperty(DIGEST, own.encode()));
        return properties.withUserProperties(after);
    }

    /**
     * A copy with another Response Topic. The checksum in the tags of earlier sites includes that topic, so those tags
     * are computed again. Otherwise those sites would not recognize the message if it came back, and it could loop.
     */
    public static MessageProperties withResponseTopic(String topic, MessageProperties properties, byte[] payload) {
        MessageProperties changed = properties.withResponseTopic(topic);
        List<UserProperty> renewed = new ArrayList<>();
        for (UserProperty property : properties.userProperties()) {
            SiteTag tag = property.key().equals(DIGEST) ? SiteTag.parse(property.value()) : null;
            if (tag != null && tag.content() == SiteTag.contentOf(properties, payload)) {
                SiteTag same = new SiteTag(SiteTag.contentOf(changed, payload), tag.topic(), tag.run());
                renewed.add(new UserProperty(DIGEST, same.encode()));
            } else {
                renewed.add(property);
            }
        }
        return changed.withUserProperties(renewed);
    }

    /** A copy with the hop count incremented; the other properties keep their order. */
    public static MessageProperties counted(MessageProperties properties) {
        List<UserProperty> counted = new ArrayList<>(properties.userProperties());
        counted.removeIf(property -> property.key().equals(PROPERTY));
        counted.add(new UserProperty(PROPERTY, Integer.toString(of(properties) + 1)));
        return properties.withUserProperties(counted);
    }
}

package dev.mqttdq.ingress.session.stored;

import dev.mqttdq.config.Configuration;
import dev.mqttdq.config.NameChange;
import dev.mqttdq.config.NameChange.Answer;
import dev.mqttdq.config.reload.ActiveConfiguration;
import dev.mqttdq.config.settings.BrokerSettings;
import dev.mqttdq.config.value.Records;
import dev.mqttdq.config.value.SitePlaceholders;
import dev.mqttdq.mqtt.ClientIdHash;
import dev.mqttdq.store.catalog.Catalog;
import dev.mqttdq.store.catalog.StoredProperties;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records which stored broker sessions were created under another node name, their <i>owner</i>. If this data directory
 * is a copy, those sessions belong to the original site (see {@link NameChange}). Nothing is written unless the name
 * changes. Thread-safe.
 */
public final class SessionOwners {

    private static final Logger log = LoggerFactory.getLogger(SessionOwners.class);
    private static final int VERSION = 1;

    /** The key of the entry that names the owner of all sessions that are not listed. No session has an empty key. */
    private static final String UNLISTED = "";

    /** The owner of a session that the operator has left to the original site. */
    private static final String ORIGINAL = "";

    private final StoredProperties owners;
    private volatile @Nullable ActiveConfiguration configurations;

    SessionOwners(Catalog catalog, String key) {
        owners = new StoredProperties(
                catalog, key, VERSION, reason -> log.warn("Cannot save the owners of the broker sessions: {}", reason));
    }

    /**
     * Records the former name as the owner of the existing sessions if the node name has changed. Call it before any
     * session is used.
     */
    void follow(ActiveConfiguration active, Set<String> sessions) {
        NameChange change = active.nameChange();
        if (change == null) {
            return;
        }
        configurations = active;
        String name = active.current().nodeName();
        String last = Objects.requireNonNullElse(owners.get(UNLISTED), change.formerName());
        if (!last.equals(name)) {
            for (String key : sessions) {
                String owner = Objects.requireNonNullElse(owners.get(key), last);
                owners.put(key, owner.equals(name) ? null : owner);
            }
            owners.put(UNLISTED, name);
        }
    }

    /** Null unless the node name has changed. */
    public @Nullable NameChange change() {
        ActiveConfiguration active = configurations;
        return active == null ? null : active.nameChange();
    }

    /** Returns the operator's decision about a session; null if it is this node's own. */
    public @Nullable Answer answer(String key) {
        NameChange change = change();
        if (change == null || owners.get(key) == null) {
            return null;
        }
        return ORIGINAL.equals(owners.get(key)) ? Answer.COPIED : change.answer();
    }

    /** Whether the session is known to be this site's, so that it may be drained and ended. */
    public boolean isOurs(String key) {
        Answer answer = answer(key);
        return answer == null || answer == Answer.RENAMED;
    }

    /**
     * Whether the stored text turns into the current one when this node's name replaces some occurrences of the name of
     * the session's owner.
     */
    public boolean differByName(String key, String stored, String current) {
        String former = formerName(key);
        if (former == null) {
            return false;
        }
        String either = "(?:" + Pattern.quote(former) + "|"
                + Pattern.quote(configuration().nodeName()) + ")";
        return current.matches(Stream.of(stored.split(Pattern.quote(former), -1))
                .map(Pattern::quote)
                .collect(Collectors.joining(either)));
    }

    /**
     * The source's settings with the user name that the session had under the former node name. The session must be
     * drained with that name, because mosquitto deletes the queued messages that a new user may not read.
     */
    public BrokerSettings formerLogin(String key, BrokerSettings source) {
        String former = formerName(key);
        if (former == null
                || !(configuration().templates().get(source.key() + ".username") instanceof String template)
                || template.contains(SitePlaceholders.SITE_ID)) {
            return source;
        }
        return Records.copy(
                BrokerSettings.class, source, Map.of("username", template.replace(SitePlaceholders.NODE, former)));
    }

    /**
     * Makes a client ID that differs from this one of the former name, by adding a hash of the present name. Call it
     * only after a name change.
     */
    public String besides(String key) {
        return key + "-" + ClientIdHash.of(configuration().nodeName());
    }

    /** Leaves a session to the original site for good. */
    public void disown(String key) {
        owners.put(key, ORIGINAL);
    }

    /**
     * Removes the record of a session's former owner, because the session has ended, or continues under this node's
     * name.
     */
    public void release(String key) {
        if (formerName(key) != null) {
            owners.put(key, null);
        }
    }

    private @Nullable String formerName(String key) {
        String owner = configurations == null ? null : owners.get(key);
        return ORIGINAL.equals(owner) ? null : owner;
    }

    private Configuration configuration() {
        return Objects.requireNonNull(configurations).current();
    }
}

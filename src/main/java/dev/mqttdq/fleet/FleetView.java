package dev.mqttdq.fleet;

import dev.mqttdq.message.Labelled;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All sites at one moment.
 *
 * @param problem why no reports are received; null while they are
 * @param staleBefore an online site whose last contact is earlier is stale
 * @param skipped the number of unusable messages, by reason
 * @param lastSkipped the topic of the latest unusable message, and why it was skipped; null if there was none
 */
public record FleetView(
        @Nullable String problem,
        List<Site> sites,
        Instant staleBefore,
        Map<Skipped, Long> skipped,
        @Nullable String lastSkipped) {

    /** Why a message was not used. */
    public enum Skipped implements Labelled {
        INVALID,
        TOO_LARGE,
        /** There are too many sites or bridges. */
        LIMIT
    }

    public Stream<Site> worstFirst() {
        return sites.stream().sorted(Site.worstFirst(staleBefore));
    }

    public Site.Status status(Site site) {
        return site.status(staleBefore);
    }
}

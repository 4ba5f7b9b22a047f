package dev.mqttdq.api.rest;

import static dev.mqttdq.api.ApiErrors.badRequest;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.fleet.Fleet;
import dev.mqttdq.fleet.FleetView;
import dev.mqttdq.fleet.Report;
import dev.mqttdq.fleet.Site;
import dev.mqttdq.fleet.SiteOrder;
import dev.mqttdq.response.FleetResponse;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** The monitored sites, worst first. Every instance of a cluster knows all of them. */
@RestController
class FleetController {

    private final Fleet fleet;

    FleetController(Fleet fleet) {
        this.fleet = fleet;
    }

    @GetMapping(PluginApi.BASE + "/fleet")
    ResponseEntity<FleetResponse> sites(
            @RequestParam(required = false) @Nullable List<String> status,
            @RequestParam(defaultValue = "") String search,
            @RequestParam(defaultValue = "") String sort,
            @RequestParam(required = false) @Nullable Integer limit) {
        List<String> statuses =
                Stream.of(Site.Status.values()).map(Site.Status::label).toList();
        List<String> wanted = status == null || status.isEmpty() ? statuses : status;
        if (!statuses.containsAll(wanted)) {
            throw badRequest("status must be one of " + String.join(", ", statuses));
        }
        if (limit != null && limit < 1) {
            throw badRequest("limit must be at least 1");
        }
        FleetView view = fleet.view()
                .orElseThrow(() -> new ResponseStatusException(
                        HttpStatus.NOT_FOUND,
                        "This instance monitors no sites; set fleet.source in its configuration"));
        String text = search.toLowerCase(Locale.ROOT);
        Stream<Site> sorted =
                sort.isEmpty() ? view.worstFirst() : view.worstFirst().sorted(order(sort));
        List<Site> matching = sorted.filter(
                        site -> wanted.contains(view.status(site).label()) && matches(site, text))
                .toList();

        Map<String, Long> counts = new LinkedHashMap<>();
        for (Site.Status one : Site.Status.values()) {
            counts.put(
                    one.label(),
                    view.sites().stream()
                            .filter(site -> view.status(site) == one)
                            .count());
        }
        Map<String, Long> skipped = new LinkedHashMap<>();
        view.skipped().forEach((reason, count) -> skipped.put(reason.label(), count));
        List<FleetResponse.SiteRow> rows = matching.stream()
                .limit(limit == null ? matching.size() : limit)
                .map(site -> row(site, view))
                .toList();
        return PluginApi.json(new FleetResponse(
                Instant.now().truncatedTo(ChronoUnit.SECONDS),
                view.problem(),
                counts,
                skipped,
                view.lastSkipped(),
                matching.size(),
                rows));
    }

    /** Removes a site from the list. Its name is a query parameter, because it can contain slashes. */
    @DeleteMapping(PluginApi.BASE + "/fleet")
    ResponseEntity<Void> remove(@RequestParam(defaultValue = "") String name) {
        try {
            if (!fleet.remove(name).join()) {
                throw new ResponseStatusException(HttpStatus.NOT_FOUND, "No site has this name");
            }
            return ResponseEntity.noContent().build();
        } catch (CompletionException e) {
            String cause =
                    e.getCause() instanceof IOException failure ? failure.getMessage() : "the broker does not respond";
            throw new ResponseStatusException(HttpStatus.SERVICE_UNAVAILABLE, "Cannot remove the site: " + cause, e);
        }
    }

    /**
     * Parses the {@code sort} parameter; a leading minus means descending. The caller's sort is stable, so sites with
     * equal values stay in their previous order, worst first.
     */
    private static Comparator<Site> order(String sort) {
        boolean descending = sort.startsWith("-");
        return Stream.of(SiteOrder.values())
                .filter(order -> order.label().equals(sort.substring(descending ? 1 : 0)))
                .findFirst()
                .orElseThrow(() -> badRequest(Stream.of(SiteOrder.values())
                        .map(SiteOrder::label)
                        .collect(Collectors.joining(", ", "sort must be one of ", ", optionally after '-'"))))
                .comparator(descending);
    }

    private static boolean matches(Site site, String text) {
        Report report = site.report();
        return site.name().toLowerCase(Locale.ROOT).contains(text)
                || text.equalsIgnoreCase(site.instance().configHash())
                || (report != null && report.version().toLowerCase(Locale.ROOT).contains(text));
    }

    /**
     * The text that explains the site's status. It also mentions a fallback server in use, although that does not make
     * the site degraded.
     */
    private static @Nullable String reason(Site site) {
        String cause = site.reason() == null ? site.behind() : site.reason();
        return Stream.of(cause, site.instance().fallback())
                .filter(Objects::nonNull)
                .reduce((problem, fallback) -> problem + "; " + fallback)
                .orElse(null);
    }

    private static FleetResponse.SiteRow row(Site site, FleetView view) {
        Report report = site.report();
        Instant contact = site.lastContact();
        return new FleetResponse.SiteRow(
                site.name(),
                view.status(site).label(),
                contact == null ? null : contact.truncatedTo(ChronoUnit.SECONDS),
                report == null ? null : report.version(),
                report == null ? null : site.waiting(),
                report == null ? null : site.oldestAgeMs(),
                report == null ? null : site.drop(),
                report == null ? null : site.deadLetters(),
                site.instance().configHash(),
                site.instance().freeBytes(),
                site.hasLowDisk(),
                site.instance().linkBytes(),
                site.instance().certificateExpiry(),
                reason(site),
                site.bridges());
    }
}

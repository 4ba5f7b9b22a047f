package dev.mqttdq.api.rest;

import static dev.mqttdq.api.ApiErrors.badRequest;

import dev.mqttdq.api.PluginApi;
import dev.mqttdq.fleet.Day;
import dev.mqttdq.fleet.Fleet;
import dev.mqttdq.fleet.FleetView;
import dev.mqttdq.fleet.Report;
import dev.mqttdq.fleet.Site;
import dev.mqttdq.fleet.SiteOrder;
import dev.mqttdq.response.FleetDayResponse;
import dev.mqttdq.response.FleetDayResponse.SiteDay;
import dev.mqttdq.response.FleetDayResponse.Verdict;
import dev.mqttdq.response.FleetResponse;
import dev.mqttdq.status.Completeness;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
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
            @RequestParam(defaultValue = "true") boolean bridges,
            @RequestParam(required = false) @Nullable Integer limit) {
        List<String> statuses =
                Stream.of(Site.Status.values()).map(Site.Status::label).toList();
        List<String> wanted = status == null || status.isEmpty() ? statuses : status;
        if (!statuses.containsAll(wanted)) {
            throw badRequest("status must be one of " + String.join(", ", statuses));
        }
        int maxRows = maxRows(limit);
        FleetView view = view();
        String text = search.toLowerCase(Locale.ROOT);
        Stream<Site> sorted = sort.isEmpty() ? view.worstFirst() : sorted(view.worstFirst(), sort);
        List<Site> matching = sorted.filter(
                        site -> wanted.contains(view.status(site).label()) && matches(site, text))
                .toList();

        Map<String, Long> counts = new LinkedHashMap<>();
        statuses.forEach(label -> counts.put(label, 0L));
        view.sites().forEach(site -> counts.merge(view.status(site).label(), 1L, Long::sum));
        Map<String, Long> skipped = new LinkedHashMap<>();
        view.skipped().forEach((reason, count) -> skipped.put(reason.label(), count));
        List<FleetResponse.SiteRow> rows = matching.stream()
                .limit(maxRows)
                .map(site -> row(site, view, bridges))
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

    /** Which sites have delivered all messages of one day. */
    @GetMapping(PluginApi.BASE + "/fleet/complete")
    ResponseEntity<FleetDayResponse> complete(
            @RequestParam(defaultValue = "yesterday") String date,
            @RequestParam(defaultValue = "UTC") String zone,
            @RequestParam(defaultValue = "") String bridge,
            @RequestParam(defaultValue = "false") boolean strict,
            @RequestParam(defaultValue = "") String search,
            @RequestParam(required = false) @Nullable Integer limit) {
        Day day = day(date, zone);
        int maxRows = maxRows(limit);
        FleetView view = view();
        String text = search.toLowerCase(Locale.ROOT);
        List<SiteDay> results = SiteOrder.NAME
                .sort(view.sites().stream().filter(site -> matches(site, text)), false)
                .map(site -> view.check(site, day, bridge))
                .toList();
        List<SiteDay> listed = results.stream()
                .filter(site ->
                        site.verdict() != Verdict.COMPLETE || !site.doubts().isEmpty())
                .sorted(Comparator.comparing(SiteDay::verdict))
                .toList();
        int doubtful = (int) listed.stream()
                .filter(site -> site.verdict() == Verdict.COMPLETE)
                .count();
        int failed = listed.size() - doubtful;
        String problem = whySitesMayBeMissing(view);
        boolean allPass = strict ? listed.isEmpty() : failed == 0;
        return PluginApi.json(new FleetDayResponse(
                day.date(),
                day.zone().getId(),
                allPass && problem == null && !results.isEmpty(),
                problem,
                results.size(),
                results.size() - failed,
                doubtful,
                listed.stream().limit(maxRows).toList()));
    }

    private static Day day(String date, String zone) {
        try {
            return Day.of(date, zone, Instant.now());
        } catch (IllegalArgumentException e) {
            throw badRequest(e.getMessage(), e);
        }
    }

    private static @Nullable String whySitesMayBeMissing(FleetView view) {
        if (view.problem() == null && view.skipped().getOrDefault(FleetView.Skipped.LIMIT, 0L) > 0) {
            return "reports were skipped at a limit; raise fleet.max_sites or the heap, as the log says";
        }
        return view.problem();
    }

    private static int maxRows(@Nullable Integer limit) {
        if (limit != null && limit < 1) {
            throw badRequest("limit must be at least 1");
        }
        return limit == null ? Integer.MAX_VALUE : limit;
    }

    private FleetView view() {
        return fleet.view()
                .orElseThrow(() -> new ResponseStatusException(
                        HttpStatus.NOT_FOUND,
                        "This instance monitors no sites; set fleet.source in its configuration"));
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
     * Applies the {@code sort} parameter; a leading minus means descending. The sort is stable, so sites with
     * equal values stay in their previous order, worst first.
     */
    private static Stream<Site> sorted(Stream<Site> sites, String sort) {
        boolean descending = sort.startsWith("-");
        return Stream.of(SiteOrder.values())
                .filter(order -> order.label().equals(sort.substring(descending ? 1 : 0)))
                .findFirst()
                .orElseThrow(() -> badRequest(Stream.of(SiteOrder.values())
                        .map(SiteOrder::label)
                        .collect(Collectors.joining(", ", "sort must be one of ", ", optionally after '-'"))))
                .sort(sites, descending);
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

    private static FleetResponse.SiteRow row(Site site, FleetView view, boolean withBridges) {
        Report report = site.report();
        Instant contact = site.lastContact();
        List<Report.Bridge> bridges = withBridges ? site.bridges() : List.of();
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
                bridges.stream().map(bridge -> row(bridge, site, view)).toList());
    }

    private static FleetResponse.BridgeRow row(Report.Bridge bridge, Site site, FleetView view) {
        Optional<Completeness> period = view.period(site, bridge.name());
        return new FleetResponse.BridgeRow(
                bridge.name(),
                bridge.status(),
                bridge.reason(),
                bridge.waiting(),
                bridge.diskBytes(),
                bridge.oldestAgeMs(),
                bridge.publish(),
                bridge.drop(),
                bridge.deadLetters(),
                bridge.complete() != null,
                period.map(Completeness::from).orElse(null),
                period.map(Completeness::until).orElse(null));
    }
}

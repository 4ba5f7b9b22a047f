package dev.mqttdq.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.mqttdq.config.settings.FleetSettings;
import dev.mqttdq.config.value.MemoryBudget;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.Qos;
import dev.mqttdq.message.TopicFilter;
import dev.mqttdq.mqtt.packet.InboundPublish;
import dev.mqttdq.response.FleetDayResponse.SiteDay;
import dev.mqttdq.response.FleetDayResponse.Verdict;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** From status messages to the result of a day. A time such as {@code 08 22:00} is in March 2027, in Berlin. */
class DayCheckTest {

    private static final ZoneId ZONE = ZoneId.of("Europe/Berlin");
    private static final String OLD = "01 12:00";

    private Instant now = at(OLD);
    private SiteTable table = table();
    private String fields = "";

    @Test
    void gapsThatTouchInWholeMinutesAreOneRange() {
        report("08 09:00", claim("up", OLD, "08 09:00"));
        report("08 09:06", claim("up", "08 09:05:10", "08 09:05:40", "dead"));
        report("09 08:00", claim("up", "08 09:20", "09 08:00", "dead"));

        assertThat(result("08")).startsWith("except 09:00-09:20 |");
    }

    @Test
    void aDayStaysOpenUntilAReportCoversItsEnd() {
        report("08 22:00", claim("up", OLD, "08 22:00"));
        receive("s/a", "{'state':'offline'}", false);
        now = at("09 05:00");
        assertThat(result("08")).isEqualTo("until 21:59 | offline since 22:00");

        String lagging = claim("up", OLD, "08 23:59");
        report("09 05:59", lagging.replace("'status'", "'waiting':1,'oldest_age_ms':20,'status'"));
        assertThat(result("08")).isEqualTo("until 23:58 | catching up with its source");

        report("09 06:00", lagging.replace("'status'", "'waiting':7,'oldest_age_ms':61000,'status'"));
        assertThat(result("08")).isEqualTo("until 23:58 | 7 messages are queued");

        report("09 06:01", claim("up", OLD, "09 00:00"));
        assertThat(result("08")).isEqualTo("yes");
    }

    @Test
    void todayIsNeverComplete() {
        report("08 14:00", claim("up", OLD, "08 14:00"));

        assertThat(result("08")).isEqualTo("until 13:59 | the day has not ended");
    }

    @Test
    void aLossSpoilsOnlyItsOwnDay() {
        report("09 09:00", claim("up", OLD, "09 09:00"), claim("down", OLD, "09 09:00"));
        report("11 08:00", claim("up", "09 09:05", "11 08:00", "dead"), claim("down", OLD, "11 08:00"));

        assertThat(List.of(result("08"), result("10"), result("09", "down"))).containsOnly("yes");
        assertThat(result("09")).isEqualTo("except 09:00-09:05 | up: a message became a dead letter");
    }

    @Test
    void anOverflowIsNamedWhileItsPeriodIsStillEmpty() {
        report("08 10:00", claim("up", OLD, "08 10:00"));
        report("09 08:00", claim("up", "09 03:00", "09 03:00", "dropped"));

        assertThat(result("08")).isEqualTo("until 09:59 | messages were dropped");
    }

    @Test
    void aReplacedBoxLeavesAGap() {
        report("08 09:12", claim("up", OLD, "08 09:12"));
        report("08 09:39", "{'name':'up','status':'ok','complete':{}}");
        report("09 08:00", claim("up", "08 09:40", "09 08:00"));

        assertThat(result("08")).isEqualTo("except 09:12-09:40 | new data directory or bridge");
    }

    @ParameterizedTest
    @ValueSource(strings = {"02 12:00", "08 10:00"})
    void theOlderClaimOfASpareBoxDoesNotCoverTheBacklogOfTheBrokenOne(String spareTested) {
        report("08 11:00", claim("up", OLD, "08 09:00"));
        report("08 15:00", claim("up", spareTested, "08 15:00"));
        report("10 08:00", claim("up", spareTested, "10 08:00"));

        assertThat(result("08")).isEqualTo("except 09:00-15:00 | new data directory or bridge");
        assertThat(result("09")).isEqualTo("yes");
    }

    @Test
    void aDoubtReachesBackToThePreviousClaim() {
        report("08 22:00", claim("up", OLD, "08 22:00"));
        report("09 06:03", doubting(claim("up", OLD, "09 06:03"), "session_lost", "09 06:02"));
        report("11 08:00", doubting(claim("up", OLD, "11 08:00"), "session_lost", "09 06:02"));

        assertThat(List.of(result("07"), result("10"))).containsOnly("yes");
        assertThat(result("08")).isEqualTo("yes | doubt at 2027-03-09 06:02: the source broker lost the session");
        assertThat(result("09")).isEqualTo("yes | doubt at 06:02: the source broker lost the session");
    }

    @Test
    void aDoubtInTheFirstReportMayHideEarlierOnes() {
        report("09 08:00", doubting(claim("up", OLD, "09 08:00"), "of_a_later_release", "09 06:02"));

        assertThat(check("05", "").doubts()).containsOnlyKeys("other");
    }

    @ParameterizedTest
    @ValueSource(strings = {"{'name':'other','status':'ok'}", "{'name':'up','status':'disabled'}"})
    void aVanishedBridgeLeavesAGapUpToTheReportThatLacksIt(String successor) {
        report("08 12:00", claim("up", OLD, "07 20:00"), claim("down", OLD, "08 12:00"));
        report("08 12:01", successor, claim("down", OLD, "08 12:01"));
        report("10 08:00", successor, claim("down", OLD, "10 08:00"));

        assertThat(result("07"))
                .isEqualTo("until 19:59 | up: removed, disabled or without a claim since 2027-03-08 12:01");
        assertThat(result("08")).startsWith("from 12:02 | up: removed");
        assertThat(List.of(result("06"), result("09"))).containsOnly("yes");
        assertThat(result("09", "up")).isEqualTo("unknown | the bridge made no claim");
    }

    @Test
    void aBridgeThatReturnsDoesNotSpoilTheDaysOfItsAbsence() {
        report("05 12:00", claim("up", OLD, "05 12:00"), claim("down", OLD, "05 12:00"));
        report("05 12:01", claim("down", OLD, "05 12:01"));
        report("08 12:00", claim("down", OLD, "08 12:00"));
        report("09 08:00", claim("up", "08 12:01", "09 08:00", "settings"), claim("down", OLD, "09 08:00"));

        assertThat(result("06")).isEqualTo("yes");
        assertThat(result("08")).isEqualTo("except 12:00-12:01 | up: the earlier settings allowed no claim");
    }

    @Test
    void aRenameAndItsReversalContinueTheClaim() {
        report("07 12:00", claim("up", OLD, "07 11:00"));
        report("08 12:00", claim("out", OLD, "08 11:00").replace("'status'", "'renamed_from':'up','status'"));
        assertThat(List.of(result("07"), result("07", "up"), result("07", "out")))
                .containsOnly("yes");

        report("09 12:00", claim("up", OLD, "09 12:00"));

        assertThat(result("08")).isEqualTo("yes");
    }

    @Test
    void aRenameWithoutTheFormerQueueLeavesAGap() {
        report("08 12:00", claim("up", OLD, "08 11:00"));
        report("09 12:00", claim("out", "08 12:01", "09 12:00").replace("'status'", "'renamed_from':'up','status'"));

        assertThat(result("08")).startsWith("except 11:00-12:01");
    }

    @Test
    void aNewBridgeCountsFromTheLastReportWithoutIt() {
        report("08 10:00", claim("up", OLD, "08 10:00"));
        report("09 08:00", claim("up", OLD, "09 08:00"), "{'name':'late','status':'ok','complete':{}}");

        assertThat(result("07")).isEqualTo("yes");
        assertThat(result("08")).isEqualTo("until 09:59 | late: the bridge has not subscribed yet");
        assertThat(check("07", "late").verdict()).isEqualTo(Verdict.UNKNOWN);
    }

    @Test
    void aBridgeThatIsOlderThanItsFirstReportCountsOnEarlierDays() {
        report("08 10:00", claim("up", OLD, "08 10:00"));
        report("09 08:00", claim("up", OLD, "09 08:00"), claim("late", "07 15:00", "09 08:00", "dropped"));

        assertThat(result("07")).isEqualTo("from 15:00 | late: no claim before 15:00: messages were dropped");
    }

    @Test
    void theTimeBeforeTheFirstClaimIsUnknown() {
        report("09 08:00", claim("up", "08 10:00", "09 08:00"));

        assertThat(result("07")).isEqualTo("unknown | no claim before 2027-03-08 10:00: new data directory or bridge");
        assertThat(check("08", "").verdict()).isEqualTo(Verdict.UNKNOWN);
    }

    @Test
    void aSiteWithoutAClaimIsUnknown() {
        now = at("09 08:00");
        receive("s/a", "{'state':'offline'}", false);
        assertThat(result("08")).isEqualTo("unknown | no report received");

        report("09 08:00", "{'name':'up','status':'ok'}");

        assertThat(result("08")).isEqualTo("unknown | no bridge makes a claim (version 1)");
        assertThat(result("08", "upp")).isEqualTo("unknown | no such bridge");
    }

    @Test
    void orphanedMessagesMakeEveryDayUnknownUnlessABridgeIsSelected() {
        fields = "'orphaned':3,";
        report("09 08:00", claim("up", OLD, "09 08:00"));

        assertThat(result("08")).isEqualTo("unknown | 3 messages in orphaned queues");
        assertThat(result("08", "up")).isEqualTo("yes");
    }

    @Test
    void twoBoxesUnderOneNameAreUnknown() {
        for (String instance : List.of("1", "2", "1")) {
            fields = "'instance':'" + instance + "',";
            report("09 08:00", claim("up", OLD, "09 08:00"));
        }

        assertThat(result("08")).isEqualTo("unknown | several sites report under this name");
    }

    @ParameterizedTest
    @CsvSource({"s/a,true", "s/a,false", "s/a/report,true"})
    void aFastClockCoversNothingAfterTheFirstArrival(String topic, boolean retained) {
        String fast = message("09 01:00", claim("up", OLD, "09 00:30"));
        now = at("08 23:00");
        receive("s/a", fast, false);

        now = at("09 08:00");
        table.resubscribing();
        receive(topic, fast, retained);

        assertThat(result("08")).startsWith("until 22:29");
    }

    @Test
    void anOlderReportChangesNothing() {
        report("09 08:00", claim("up", OLD, "09 08:00"));
        SiteHistory before = table.histories().of("a");

        receive("s/a", message("07 08:00", claim("gone", OLD, "07 08:00")), false);

        assertThat(table.histories().of("a")).isEqualTo(before);
    }

    @Test
    void theKeptReportOfAnOfflineSiteCounts() {
        now = at("09 08:00");
        receive("s/a", "{'state':'offline'}", true);
        receive("s/a/report", message("09 01:00", claim("up", OLD, "09 01:00")), true);

        assertThat(result("08")).isEqualTo("yes");
    }

    @Test
    void anOutdatedHistoryIsContinuedWithTheStoredReport() {
        report("07 09:00", claim("up", OLD, "07 09:00"));
        SiteHistory saved = table.histories().of("a");
        report("09 08:00", claim("up", "07 09:05", "09 08:00", "dead"));
        Site site = table.sites().get(0);

        table = table();
        table.restore(site, saved);

        assertThat(List.of(result("06"), result("08"))).containsOnly("yes");
        assertThat(result("07")).startsWith("except 09:00-09:05");
    }

    @Test
    void aRemovedSiteStartsAgain() {
        report("07 09:00", claim("up", OLD, "07 09:00"));
        receive("s/a", "", false);
        report("09 08:00", claim("up", "07 09:05", "09 08:00"));

        assertThat(check("06", "").verdict()).isEqualTo(Verdict.UNKNOWN);
    }

    @Test
    void manyLossesOnOneDayDoNotPushOutACompleteDay() {
        report("09 00:00", claim("up", OLD, "09 00:00"));
        for (int minute = 0; minute < 59; minute++) {
            String until = "09 10:%02d:30".formatted(minute);
            report(until, claim("up", "09 10:%02d".formatted(minute), until, "dead"));
        }

        assertThat(table.histories().of("a").bridges().get(0).periods().size()).isEqualTo(BridgeHistory.MAX_SPANS);
        assertThat(result("08")).isEqualTo("yes");
    }

    @Test
    void forgettingAVanishedBridgeDoesNotMakeItsDayComplete() {
        report("07 12:00", claim("up", OLD, "07 12:00"), claim("lossy", OLD, "07 11:00"));
        IntStream.rangeClosed(0, SiteHistory.MAX_VANISHED)
                .mapToObj("08 10:%02d"::formatted)
                .forEach(time -> report(time, claim("up", OLD, time), claim("b" + time.substring(6), time, time)));
        report("08 11:00", claim("up", OLD, "08 11:00"));
        report("10 08:00", claim("up", OLD, "10 08:00"));

        assertThat(table.histories().of("a").bridges()).hasSizeLessThanOrEqualTo(1 + SiteHistory.MAX_VANISHED);
        assertThat(result("07")).startsWith("unknown | the history before 2027-03-08 10:0");
        assertThat(result("09")).isEqualTo("yes");
    }

    @Test
    void withoutMemoryTheOldestDaysAreForgottenFirst() {
        Histories small = new Histories(350);
        for (int day = 2; day < 28; day++) {
            String time = "%02d 08:00".formatted(day);
            report(time, doubting(claim("up", OLD, time), "qos0", time));
            small.addLive("a", table.sites().get(0).report(), now);
            report("%02d 20:00".formatted(day), claim("up", OLD, "%02d 20:00".formatted(day)));
            small.addLive("a", table.sites().get(0).report(), now);
        }
        FleetView view = new FleetView(null, table.sites(), small, now, Map.of(), null);

        assertThat(small.of("a").bytes()).isLessThanOrEqualTo(350);
        assertThat(view.check(table.sites().get(0), day("05"), "").verdict()).isEqualTo(Verdict.UNKNOWN);
        assertThat(view.check(table.sites().get(0), day("26"), "").verdict()).isEqualTo(Verdict.COMPLETE);
    }

    @ParameterizedTest
    @CsvSource({"2027-03-28,23", "2027-10-31,25", "2027-03-27,24"})
    void aDayFollowsDaylightSavingTime(String date, int hours) {
        Day day = Day.of(date, ZONE.getId(), Instant.parse(date + "T12:00:00Z"));

        assertThat(day.span().length()).isEqualTo(hours * 3_600L);
    }

    @Test
    void yesterdayDependsOnTheZone() {
        Instant time = Instant.parse("2027-03-09T23:30:00Z");

        assertThat(Day.of("yesterday", "UTC", time).date()).hasToString("2027-03-08");
        assertThat(Day.of("yesterday", ZONE.getId(), time).date()).hasToString("2027-03-09");
    }

    @Test
    void theOldestDayIsStillKnownAtTheEndOfToday() {
        now = Instant.parse("2027-11-10T22:59:59Z");
        receive(
                "s/a",
                "{'state':'online','version':'1','time':'%s','bridges':[{'name':'up','status':'ok','complete':{'from':0,'until':%d,'reason':'new'}}]}"
                        .formatted(now, now.getEpochSecond()),
                false);

        SiteDay oldest = table.view(null).check(table.sites().get(0), Day.of("2027-10-06", ZONE.getId(), now), "");

        assertThat(oldest.verdict()).isEqualTo(Verdict.COMPLETE);
    }

    @ParameterizedTest
    @CsvSource({
        "2027-01-24,UTC,date",
        "2027-03-02,UTC,date",
        "2027-02-30,UTC,date",
        "monday,UTC,date",
        "today,Mars,zone"
    })
    void refusesADayThatItCannotKnow(String date, String zone, String parameter) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Day.of(date, zone, now))
                .withMessageStartingWith(parameter);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "7",
                "{'from':1}",
                "{'from':1,'until':2}",
                "{'from':-1,'until':2,'reason':'new'}",
                "{'from':1,'until':1e30,'reason':'new'}",
                "{'from':1,'until':2,'reason':'new','doubts':[]}",
                "{'from':1,'until':2,'reason':'new','doubts':{'qos0':'now'}}"
            })
    void skipsAReportWithAnInvalidClaim(String claim) {
        report("09 08:00", "{'name':'up','status':'ok','complete':" + claim + "}");

        assertThat(table.sites()).isEmpty();
        assertThat(table.view(null).skipped()).containsEntry(FleetView.Skipped.INVALID, 1L);
    }

    @Test
    void aClaimInTheFarFutureProvesNothing() {
        report("08 08:00", claim("up", OLD, "08 08:00"));
        report(
                "09 08:00",
                "{'name':'up','status':'ok','complete':{'from':999999999999998,'until':999999999999999,'reason':'x','doubts':{'qos0':999999999999999}}}");

        assertThat(result("08")).startsWith("until 07:59 | the earlier period is unknown; doubt at 2027-03-09 08:00");
    }

    private SiteTable table() {
        return new SiteTable(
                new FleetSettings("cloud", new TopicFilter("s/+"), Duration.ofMinutes(5), 6),
                new MemoryBudget(64 << 20),
                () -> now,
                () -> 0);
    }

    private static Instant at(String time) {
        return LocalDateTime.parse("2027-03-" + time.replace(' ', 'T'))
                .atZone(ZONE)
                .toInstant();
    }

    private static String claim(String bridge, String from, String until) {
        return claim(bridge, from, until, "new");
    }

    private static String claim(String bridge, String from, String until, String reason) {
        return "{'name':'%s','status':'ok','complete':{'from':%d,'until':%d,'reason':'%s'}}"
                .formatted(bridge, at(from).getEpochSecond(), at(until).getEpochSecond(), reason);
    }

    private static String doubting(String bridge, String kind, String time) {
        return bridge.replace("}}", ",'doubts':{'%s':%d}}}".formatted(kind, at(time).getEpochSecond()));
    }

    private String message(String time, String... bridges) {
        return "{'state':'online','version':'1',%s'time':'%s','bridges':[%s]}"
                .formatted(fields, at(time), String.join(",", bridges));
    }

    private void report(String time, String... bridges) {
        now = at(time);
        receive("s/a", message(time, bridges), false);
    }

    private void receive(String topic, String json, boolean retained) {
        byte[] payload = json.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
        table.accept(new InboundPublish(
                0, topic, payload, Qos.AT_MOST_ONCE, retained, false, MessageProperties.NONE, List.of(), null));
    }

    private Day day(String day) {
        return Day.of("2027-03-" + day, ZONE.getId(), now);
    }

    private SiteDay check(String day, String bridge) {
        return table.view(null).check(table.sites().get(0), day(day), bridge);
    }

    private String result(String day) {
        return result(day, "");
    }

    private String result(String day, String bridge) {
        SiteDay result = check(day, bridge);
        assertThat(result.verdict() == Verdict.COMPLETE)
                .isEqualTo(result.extent().equals("yes"));
        return result.reason() == null ? result.extent() : result.extent() + " | " + result.reason();
    }
}

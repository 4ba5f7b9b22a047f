package dev.mqttdq.config.site;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mqttdq.config.NameChange;
import dev.mqttdq.config.NameChange.Answer;
import dev.mqttdq.config.binding.ValidationReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SiteIdentityTest {

    @TempDir
    private Path data;

    private boolean inContainer = true;

    private SiteIdentity start(@Nullable String configured, String host, boolean resolves) {
        SiteIdentity site = new SiteIdentity(
                data, configured, () -> new HostName(host, resolves, inContainer), SiteIdentity.Use.SERVICE);
        site.save();
        return site;
    }

    private SiteIdentity start(String name) {
        return start(name, "host", true);
    }

    private static String id(SiteIdentity site) {
        return site.siteId(new ValidationReport());
    }

    @ParameterizedTest
    @CsvSource({"3f2a9c1d04e7, 77b0aa41c9de", "dq-5d8f7b9c64-x7k2p, dq-6c9d48f5b7-m2q4z", "ship-4, localhost"})
    void aGeneratedHostNameReplacesNoName(String first, String second) {
        String id = id(start(null, first, false));

        SiteIdentity later = start(null, second, true);

        assertThat(later.name()).isEqualTo(first);
        assertThat(later.change()).isNull();
        assertThat(id(later)).isEqualTo(id);
    }

    @Test
    void theFirstLocalPrefixOutlastsARestartAndARename() {
        SiteIdentity first = start("ship-4");
        id(first);
        assertThat(first.localPrefix("dq-1-")).isEqualTo("dq-1-");
        first.save();

        assertThat(start("ship-4").localPrefix("mqtt-dq-")).isEqualTo("dq-1-");
        assertThat(start("ship-5").localPrefix("dq-2-")).isEqualTo("dq-1-");
    }

    @ParameterizedTest
    @CsvSource({"site-1.json, mqtt-dq-", "site-2.json, dq-0a1b2c3d-"})
    void everyVersionOfTheSiteFileKeepsItsSessions(String fixture, String prefix) throws IOException {
        Files.copy(Path.of("src/test/upgrade", fixture), data.resolve("site.json"));

        assertThat(start(null, "gateway", true).name()).isEqualTo("ship-4");
        assertThat(start(null, "gateway", true).localPrefix("dq-2-")).isEqualTo(prefix);
    }

    @ParameterizedTest
    @CsvSource({"mqttdq.mark", "local-sessions.properties"})
    void dataWithoutASiteFileKeepsTheCommonPrefix(String file) throws IOException {
        Files.createFile(data.resolve(file));

        assertThat(start("ship-4").localPrefix("dq-1-")).isEqualTo("mqtt-dq-");
    }

    @Test
    void aCloneThatIsNamedAfterItsMacAddressIsAnotherSite() {
        inContainer = false;
        String id = id(start(null, "b827eb000001", true));

        SiteIdentity clone = start(null, "b827eb000002", true);

        assertThat(clone.name()).isEqualTo("b827eb000002");
        assertThat(clone.change()).isEqualTo(new NameChange("b827eb000001", Answer.PENDING, false));
        assertThat(id(clone)).isNotEqualTo(id);
    }

    @Test
    void aCloneThatWasTakenForAContainerKeepsItsSessions() {
        String id = id(start(null, "b827eb000001", true));
        start(null, "b827eb000002", true);
        inContainer = false;

        SiteIdentity upgraded = start(null, "b827eb000002", true);

        assertThat(upgraded.name()).isEqualTo("b827eb000001");
        assertThat(upgraded.change()).isNull();
        assertThat(id(upgraded)).isEqualTo(id);
    }

    @Test
    void anUpgradeKeepsTheNameOfAHostThatDidNotResolve() throws IOException {
        Files.createFile(data.resolve("mqttdq.mark"));

        assertThat(start(null, "ship-4", false).name()).isEqualTo("localhost");
        assertThat(start(null, "ship-4", true).name()).isEqualTo("localhost");
        assertThat(start("ship-4").name()).isEqualTo("ship-4");
    }

    @Test
    void anUpgradeKeepsTheNameOfARecreatedContainer() throws IOException {
        Files.writeString(data.resolve("site-id"), "#version=1\n0a1b2c3d\n");
        Files.writeString(data.resolve("site-id.node"), "#version=1\n3f2a9c1d04e7\n");

        SiteIdentity upgraded = start(null, "77b0aa41c9de", true);

        assertThat(upgraded.name()).isEqualTo("3f2a9c1d04e7");
        assertThat(upgraded.change()).isNull();
        assertThat(id(upgraded)).isEqualTo("0a1b2c3d");
    }

    @Test
    void anUpgradeKeepsTheSiteIdOfAnEarlierRename() throws IOException {
        Files.writeString(data.resolve("site-id"), "#version=1\n0a1b2c3d\n");
        Files.writeString(data.resolve("site-id.node"), "#version=1\nplant-7\n");

        assertThat(start("plant-8").change()).isEqualTo(new NameChange("plant-7", Answer.PENDING, true));
        assertThat(id(start("plant-8"))).isEqualTo("0a1b2c3d");
        start("plant-8").answer(Answer.COPIED);
        assertThat(id(start("plant-8"))).isNotEqualTo("0a1b2c3d");
    }

    @Test
    void namingAnUnusedSiteIsNoChange() {
        start(null, "raspberrypi", true);

        assertThat(start("plant-7").change()).isNull();
    }

    @Test
    void readsFormatOne() throws IOException {
        Files.writeString(data.resolve("site-id"), "#version=1\n0a1b2c3d\n");
        Files.writeString(data.resolve("site.json"), """
                {"version":1,"name":"b","host":null,"idOwner":"a",
                 "change":{"formerName":"a","answer":"PENDING","mayPredateUpgrade":false}}""");

        assertThat(start("b").change()).isEqualTo(new NameChange("a", Answer.PENDING, false));
        assertThat(id(start("b"))).isEqualTo("5e44be88");
    }

    @Test
    void onlyARenameCarriesASiteIdToAnotherName() throws IOException {
        Random random = new Random(69);
        String owner = "0";
        String owned = id(start(owner));
        for (int step = 0; step < 60; step++) {
            String name = Integer.toString(random.nextInt(3));
            SiteIdentity site = start(name);
            String inUse = id(site);
            assertThat(inUse.equals(owned)).isEqualTo(name.equals(owner));
            Answer answer = List.of(Answer.values()).get(random.nextInt(3));
            if (site.change() != null && answer != Answer.PENDING) {
                site.answer(answer);
                owner = name;
                if (answer == Answer.COPIED) {
                    owned = inUse;
                }
                assertThat(id(start(name))).isEqualTo(owned);
            }
        }
    }
}

package dev.mqttdq.message;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HopsTest {

    @Test
    void sitesBelongToOnePayload() {
        byte[] request = {1};
        byte[] reply = {2};
        MessageProperties tagged = through("south", through("north", MessageProperties.NONE, request), request);
        assertThat(Hops.ledThrough("north", tagged, request)).isTrue();
        assertThat(Hops.ledThrough("north", tagged, reply)).isFalse();
        assertThat(through("south", tagged, request)).isEqualTo(tagged);

        MessageProperties retagged = through("south", tagged, reply);
        assertThat(retagged).isEqualTo(through("south", MessageProperties.NONE, reply));
        assertThat(Hops.ledThrough("south", retagged, reply)).isTrue();
    }

    @Test
    void aReplyWithoutTheResponseTopicIsAnotherMessage() {
        byte[] payload = {1};
        MessageProperties request =
                through("north", new MessageProperties(null, null, null, "replies", null, List.of()), payload);

        assertThat(Hops.ledThrough("north", request, payload)).isTrue();
        assertThat(Hops.ledThrough(
                        "north", MessageProperties.NONE.withUserProperties(request.userProperties()), payload))
                .isFalse();
    }

    @Test
    void anEarlierSiteRecognizesARequestWhoseResponseTopicWasRewritten() {
        byte[] payload = {1};
        MessageProperties request = through("north", MessageProperties.NONE.withResponseTopic("replies"), payload);

        MessageProperties forwarded = through("south", Hops.withResponseTopic("a/replies", request, payload), payload);

        assertThat(forwarded.responseTopic()).isEqualTo("a/replies");
        assertThat(Hops.ledThrough("north", forwarded, payload)).isTrue();
    }

    @Test
    void eachSiteKeepsItsOwnTag() {
        SiteTag.Run run = new SiteTag.Run(-7, 4_000_000_000L);
        MessageProperties tagged = through(
                "south",
                Hops.through("north", run, "first", with(new UserProperty("a", "1")), new byte[0]),
                new byte[0]);

        assertThat(Hops.tagOf("north", tagged).run()).isEqualTo(run);
        assertThat(Hops.tagOf("north", tagged).isForTopic("first")).isTrue();
        assertThat(Hops.tagOf("south", tagged).run()).isNull();
        assertThat(Hops.tagOf("south", tagged).isForTopic("first")).isFalse();
        assertThat(tagged.userProperties()).hasSize(5).startsWith(new UserProperty("a", "1"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "not Base64", "AAAA", "AAAAAAAAAAAAAAAAAAAAAAAAAAAA"})
    void aSiteWithoutAValidTagCountsAsPassed(String digest) {
        MessageProperties old = with(new UserProperty(Hops.SITE, "north"), new UserProperty(Hops.DIGEST, digest));

        assertThat(Hops.ledThrough("north", through("south", old, new byte[1]), new byte[1]))
                .isTrue();
    }

    private static MessageProperties through(String site, MessageProperties properties, byte[] payload) {
        return Hops.through(site, null, "t", properties, payload);
    }

    @Test
    void aMessageThatWasNeverForwardedHasZeroHops() {
        assertThat(Hops.of(MessageProperties.NONE)).isZero();
    }

    @Test
    void incrementsTheCountAndKeepsAllOtherProperties() {
        MessageProperties once = Hops.counted(with(new UserProperty("a", "1"), new UserProperty("a", "2")));
        MessageProperties twice = Hops.counted(once);

        assertThat(Hops.of(twice)).isEqualTo(2);
        assertThat(twice.userProperties())
                .containsExactly(
                        new UserProperty("a", "1"), new UserProperty("a", "2"), new UserProperty("mqtt-dq-hops", "2"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "-1", "many", "99999999999", "1 "})
    void anInvalidCountIsZero(String value) {
        assertThat(Hops.of(with(new UserProperty(Hops.PROPERTY, value)))).isZero();
    }

    @SuppressWarnings("NullAway") // does not see the annotation of an array in a class file
    private static MessageProperties with(UserProperty... properties) {
        return new MessageProperties(null, null, null, null, null, List.of(properties));
    }
}

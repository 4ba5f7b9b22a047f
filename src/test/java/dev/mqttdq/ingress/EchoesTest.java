package dev.mqttdq.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.mqttdq.ingress.session.monitor.SourceMonitor;
import dev.mqttdq.message.Hops;
import dev.mqttdq.message.MessageProperties;
import dev.mqttdq.message.SiteTag;
import dev.mqttdq.mqtt.client.ClientRuntime;
import dev.mqttdq.simulation.SimulatedRemote;
import dev.mqttdq.status.Warning;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

class EchoesTest {

    private final SimulatedRemote time = new SimulatedRemote();
    private final ClientRuntime runtime = time.runtime();
    private final SourceMonitor monitor = new SourceMonitor("b", runtime.loop()::nanoTime);
    private final Echoes echoes = new Echoes(runtime, monitor);
    private final int ownRun = runtime.network().runId();

    @AfterEach
    void close() {
        time.close();
    }

    @Test
    void anotherTopicIsAnEchoUnlessTheMessageHasComeBackOnItsOwnTopic() {
        MessageProperties tagged = tagged(ownRun, 0, MessageProperties.NONE);

        assertThat(echoes.skips("here", "rewritten", tagged)).isTrue();
        assertThat(echoes.skips("here", "request", tagged)).isTrue();
        assertThat(echoes.skips("here", "reply", tagged)).isFalse();
        assertThat(echoes.skips("here", "request", tagged)).isTrue();
        assertThat(monitor.echoes()).isEqualTo(3);
    }

    @Test
    void warnsOfASkippedMessageThatMayBeAReply() {
        ListAppender<ILoggingEvent> events = new ListAppender<>();
        events.start();
        Logger logger = (Logger) LoggerFactory.getLogger(SourceMonitor.class);
        logger.addAppender(events);

        try {
            // The simulation diverts the log of this thread.
            CompletableFuture.runAsync(
                            () -> echoes.skips("here", "answer", tagged(ownRun, 0, MessageProperties.NONE)),
                            task -> new Thread(task).start())
                    .join();
        } finally {
            logger.detachAppender(events);
        }

        assertThat(events.list)
                .anyMatch(event -> event.getFormattedMessage().contains("answer was skipped as an echo"));
    }

    @Test
    void aMessageOnTheResponseTopicIsAReply() {
        MessageProperties tagged = tagged(ownRun, 0, new MessageProperties(null, null, null, "reply", null, List.of()));

        assertThat(echoes.skips("here", "reply", tagged)).isFalse();
        assertThat(echoes.skips("here", "rewritten", tagged)).isTrue();
    }

    @Test
    void aFreshTagOfAnotherProcessShowsASharedSiteForFiveMinutes() {
        time.runFor(Duration.ofSeconds(10));
        echoes.skips("here", "request", tagged(ownRun, 0, MessageProperties.NONE));
        assertThat(monitor.warnings()).isEmpty();

        assertThat(echoes.skips("here", "request", tagged(ownRun + 1, 0, MessageProperties.NONE)))
                .isTrue();
        assertThat(monitor.warnings())
                .singleElement()
                .matches(Warning::degraded)
                .extracting(Warning::kind)
                .isEqualTo("site_conflict");
        assertThat(monitor.echoes()).isEqualTo(2);

        time.runFor(Duration.ofMinutes(5));
        assertThat(monitor.warnings()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {-86_400, -10, 86_400})
    void aTagThatAnEarlierRunMayHaveAddedIsNoEvidence(int secondsFromNow) {
        time.runFor(Duration.ofSeconds(10));

        assertThat(echoes.skips("here", "request", tagged(ownRun + 1, secondsFromNow, MessageProperties.NONE)))
                .isTrue();
        assertThat(monitor.warnings()).isEmpty();
    }

    private MessageProperties tagged(int run, int secondsFromNow, MessageProperties properties) {
        long second = runtime.systemClock().instant().getEpochSecond() + secondsFromNow;
        return Hops.through("here", new SiteTag.Run(run, second), "request", properties, new byte[1]);
    }
}

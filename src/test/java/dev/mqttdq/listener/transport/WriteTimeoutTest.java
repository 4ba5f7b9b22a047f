package dev.mqttdq.listener.transport;

import static io.netty.handler.timeout.IdleStateEvent.FIRST_WRITER_IDLE_STATE_EVENT;
import static io.netty.handler.timeout.IdleStateEvent.WRITER_IDLE_STATE_EVENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WriteTimeoutTest {

    private final EmbeddedChannel channel = new EmbeddedChannel() {
        @Override
        protected void doWrite(ChannelOutboundBuffer unsent) {
            // The socket is full until the client reads.
        }
    };
    private final WriteTimeout timeout = new WriteTimeout(channel);

    @AfterEach
    void close() {
        channel.close();
    }

    @Test
    void theFirstMessageAfterAnIdlePeriodGetsAWholeTimeout() {
        assertThat(checks(10, () -> {})).containsOnly(false);

        write(1_000);

        assertThat(checks(4, () -> {})).containsExactly(false, false, false, true);
    }

    @Test
    void aClientMayReadALargeMessageSlowly() {
        write(1_000);

        assertThat(checks(10, () -> clientReads(10))).containsOnly(false);
        assertThat(checks(3, () -> {})).containsExactly(false, false, true);
    }

    @Test
    void wholeTlsRecordsAreProgress() {
        for (int i = 0; i < 20; i++) {
            write(100);
        }

        assertThat(checks(10, () -> clientReads(100))).containsOnly(false);
    }

    @Test
    void furtherWritesAreNoProgress() {
        assertThat(checks(4, () -> write(2))).containsExactly(false, false, false, true);
    }

    @Test
    void aCompletedWriteRestartsTheTimeoutEvenIfItsBufferIsUsedAgain() {
        write(1_000);
        assertThat(checks(3, () -> {})).containsOnly(false);

        assertThat(timeout.hasExpired(FIRST_WRITER_IDLE_STATE_EVENT)).isFalse();
        assertThat(checks(3, () -> {})).containsExactly(false, false, true);
    }

    private void write(int bytes) {
        channel.writeAndFlush(Unpooled.wrappedBuffer(new byte[bytes]));
    }

    private void clientReads(int bytes) {
        channel.unsafe().outboundBuffer().removeBytes(bytes);
    }

    private List<Boolean> checks(int count, Runnable beforeEach) {
        List<Boolean> expired = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            beforeEach.run();
            expired.add(timeout.hasExpired(WRITER_IDLE_STATE_EVENT));
        }
        return expired;
    }
}

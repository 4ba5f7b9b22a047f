package dev.mqttdq.egress.flow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import org.junit.jupiter.api.Test;

class WindowControllerTest {

    private static final long MILLI = 1_000_000;

    @Test
    void aFastLinkGetsTwiceItsBandwidthDelayProductAndAtMost512KbMore() {
        assertThat(steadyWindow(100_000, 2)).isCloseTo(2 * 200_000L + (512 << 10), withinPercentage(1));
    }

    @Test
    void aRemoteThatAcknowledgesLateStillGetsTwiceTheProduct() {
        assertThat(steadyWindow(100_000, 20)).isGreaterThan(2 * 2_000_000L);
    }

    @Test
    void aSlowLinkKeepsAHeadroomOf100Milliseconds() {
        assertThat(steadyWindow(1_000, 20)).isCloseTo(2 * 20_000L + 100_000, withinPercentage(1));
    }

    /** The second acknowledgement shows a queue, which ends the growth. */
    private static long steadyWindow(long bytesPerMilli, long rttMillis) {
        WindowController controller = new WindowController();
        long rtt = rttMillis * MILLI;
        controller.acknowledged(bytesPerMilli * rttMillis, 0, rtt, rtt);
        controller.acknowledged(1, 0, 200 * MILLI, 200 * MILLI);
        return controller.windowBytes();
    }
}

package dev.mqttdq.api.actuator;

import dev.mqttdq.cluster.kubernetes.Membership;
import dev.mqttdq.cluster.kubernetes.Membership.Outlook;
import dev.mqttdq.lifecycle.DrainReport;
import dev.mqttdq.lifecycle.DrainReport.Progress;
import dev.mqttdq.lifecycle.ScaleDown;
import dev.mqttdq.response.DrainResponse;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.stereotype.Component;

/**
 * {@code /actuator/drain}: drains this instance before it is removed. Responds immediately; a read reports the
 * progress.
 */
@Component
@Endpoint(id = "drain")
class DrainEndpoint {

    private static final int DEFAULT_DEADLINE_S = 60;
    private static final int MAX_DEADLINE_S = 86_400;

    private final ScaleDown scaleDown;
    private final Membership membership;
    private volatile @Nullable Outlook outlook;

    DrainEndpoint(ScaleDown scaleDown, Membership membership) {
        this.scaleDown = scaleDown;
        this.membership = membership;
    }

    @ReadOperation
    DrainResponse report() {
        return answer(scaleDown.report());
    }

    /**
     * Starts the drain. The parameters are in snake case because Spring uses their names as the JSON fields.
     *
     * @param deadline_s seconds until the remaining backlog is reported
     * @param if_leaving if true, drains only if this instance is being removed permanently
     */
    @WriteOperation
    @SuppressWarnings("MemberName")
    DrainResponse drain(@Nullable Integer deadline_s, @Nullable Boolean if_leaving) {
        int seconds = deadline_s == null ? DEFAULT_DEADLINE_S : deadline_s;
        if (seconds < 1 || seconds > MAX_DEADLINE_S) {
            throw new InvalidEndpointRequestException(
                    "deadline_s out of range", "deadline_s must be 1 to " + MAX_DEADLINE_S);
        }
        Outlook asked = Boolean.TRUE.equals(if_leaving) ? membership.outlook() : null;
        outlook = asked;
        return asked != null && !asked.leaving() ? report() : answer(scaleDown.drain(Duration.ofSeconds(seconds)));
    }

    private DrainResponse answer(DrainReport report) {
        Outlook asked = outlook;
        return new DrainResponse(
                report.state().label(),
                asked == null ? null : asked.leaving(),
                asked == null ? null : asked.reason(),
                report.bridges().stream()
                        .map(bridge -> backlog(bridge.name(), null, bridge))
                        .toList(),
                report.queues().stream()
                        .map(queue -> backlog(null, queue.name(), queue))
                        .toList());
    }

    private static DrainResponse.Backlog backlog(@Nullable String bridge, @Nullable String queue, Progress progress) {
        return new DrainResponse.Backlog(
                bridge,
                queue,
                progress.drained(),
                progress.remaining(),
                progress.sessionEnded(),
                progress.reason(),
                progress.directory().toString());
    }
}

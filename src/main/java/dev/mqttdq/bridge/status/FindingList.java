package dev.mqttdq.bridge.status;

import dev.mqttdq.bridge.status.LossRules.Loss;
import dev.mqttdq.egress.feed.DeliveryProblem;
import dev.mqttdq.status.Warning;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Lists every problem of a bridge once: its losses, then the finding that decides its status, then the others. */
final class FindingList {

    private final BridgeSnapshot bridge;
    private final List<Loss> losses;
    private final List<BridgeFinding> listed = new ArrayList<>();

    private FindingList(BridgeSnapshot bridge) {
        this.bridge = bridge;
        losses = LossRules.all(bridge);
    }

    static List<BridgeFinding> of(BridgeSnapshot bridge) {
        FindingList list = new FindingList(bridge);
        list.losses.forEach(list::addLoss);
        List<Finding> earlier = new ArrayList<>();
        for (Finding finding : StatusRules.applicable(bridge)) {
            if (earlier.stream().noneMatch(finding::isCoveredBy)) {
                earlier.add(finding);
                list.addFinding(finding);
            }
        }
        return List.copyOf(list.listed);
    }

    private void addLoss(Loss loss) {
        add(new BridgeFinding(
                loss.kind(),
                BridgeStatus.PARTIAL,
                true,
                loss.title(),
                loss.detail(),
                loss.advice(),
                since(loss.kind())));
    }

    private void addFinding(Finding finding) {
        if (finding == Finding.OK || finding == Finding.LOSING) {
            return;
        }
        if (finding == Finding.SOURCE_WARNING) {
            StatusRules.sourceWarnings(bridge).forEach(warning -> addWarning(finding, warning));
            return;
        }
        Warning warning = finding.error == null ? StatusRules.warningBehind(finding, bridge) : null;
        if (warning != null) {
            addWarning(finding, warning);
            return;
        }
        DeliveryProblem error = StatusRules.error(finding, bridge);
        String advice = StatusRules.advice(finding, bridge, !losses.isEmpty());
        add(finding, finding.label(), error == null ? null : error.text(), advice);
    }

    /**
     * Adds a warning, unless the detail of an earlier entry, such as a loss or a disconnected source, already contains
     * it.
     */
    private void addWarning(Finding finding, Warning warning) {
        boolean reported = listed.stream()
                .map(BridgeFinding::detail)
                .anyMatch(detail -> detail != null && detail.contains(warning.message()));
        if (!reported) {
            add(finding, warning.kind(), warning.message(), warning.advice());
        }
    }

    private void add(Finding finding, String kind, @Nullable String detail, @Nullable String advice) {
        String title = Objects.requireNonNull(StatusRules.withSource(bridge.source(), finding.title()));
        add(new BridgeFinding(kind, finding.status, false, title, detail, advice, since(kind)));
    }

    /**
     * Adds a finding unless its kind is listed already, because several nodes can report one kind in different words.
     */
    private void add(BridgeFinding finding) {
        if (listed.stream().noneMatch(other -> other.kind().equals(finding.kind()))) {
            listed.add(finding);
        }
    }

    private @Nullable Instant since(String kind) {
        return bridge.outlook().findingStarts().get(kind);
    }
}

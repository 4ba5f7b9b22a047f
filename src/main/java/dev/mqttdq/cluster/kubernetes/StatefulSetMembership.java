package dev.mqttdq.cluster.kubernetes;

import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetOrdinals;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.NamespacedKubernetesClient;
import io.fabric8.kubernetes.client.RequestConfig;
import io.fabric8.kubernetes.client.RequestConfigBuilder;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/**
 * Reads the desired replica count of this pod's StatefulSet from the Kubernetes API. The pod is leaving if its ordinal
 * is beyond that count and at least one replica remains. It is not leaving on a restart, or if the StatefulSet is
 * deleted or scaled to zero: then no peer takes over, the volumes remain, and so must the sessions at the local broker.
 *
 * <p>Needs permission to {@code get} this one StatefulSet. If the API does not respond within seconds, the pod stays,
 * which loses nothing.
 */
public final class StatefulSetMembership implements Membership {

    private static final Logger log = LoggerFactory.getLogger(StatefulSetMembership.class);
    private static final Pattern POD = Pattern.compile("(.+)-(\\d{1,9})");
    private static final RequestConfig IMPATIENT = new RequestConfigBuilder()
            .withRequestTimeout(5_000)
            .withRequestRetryBackoffLimit(0)
            .build();

    private final KubernetesClient client;
    private final String pod;

    /** @param pod the name of this pod */
    public StatefulSetMembership(KubernetesClient client, String pod) {
        this.client = client;
        this.pod = pod;
    }

    @Override
    public Outlook outlook() {
        Matcher name = POD.matcher(pod);
        if (!name.matches()) {
            return Outlook.stays("the pod's name %s has no ordinal".formatted(pod));
        }
        try {
            StatefulSet set = client.adapt(NamespacedKubernetesClient.class)
                    .withRequestConfig(IMPATIENT)
                    .call(impatient -> impatient
                            .apps()
                            .statefulSets()
                            .withName(name.group(1))
                            .get());
            return outlook(name.group(1), Integer.parseInt(name.group(2)), set);
        } catch (KubernetesClientException e) {
            String reason = "cannot read StatefulSet %s from the Kubernetes API: %s".formatted(name.group(1), cause(e));
            log.warn("{}: not draining; the backlog stays on the volume", reason);
            return Outlook.stays(reason);
        }
    }

    private static String cause(KubernetesClientException failure) {
        if (failure.getCode() > 0) {
            return "HTTP " + failure.getCode();
        }
        return NestedExceptionUtils.getMostSpecificCause(failure).toString();
    }

    private static Outlook outlook(String name, int ordinal, @Nullable StatefulSet set) {
        if (set == null || set.getMetadata().getDeletionTimestamp() != null) {
            return Outlook.stays("StatefulSet %s is deleted: no replica takes over".formatted(name));
        }
        Integer replicas = set.getSpec().getReplicas();
        int wanted = replicas == null ? 1 : replicas;
        StatefulSetOrdinals ordinals = set.getSpec().getOrdinals();
        int first = ordinals == null || ordinals.getStart() == null ? 0 : ordinals.getStart();
        if (wanted == 0) {
            return Outlook.stays("StatefulSet %s is scaled to 0: no replica takes over".formatted(name));
        }
        if (ordinal < first || ordinal >= first + wanted) {
            return Outlook.leaves(String.format(
                    Locale.ROOT, "StatefulSet %s is scaled to %d replicas, which removes this pod", name, wanted));
        }
        return Outlook.stays("StatefulSet %s keeps this pod".formatted(name));
    }
}

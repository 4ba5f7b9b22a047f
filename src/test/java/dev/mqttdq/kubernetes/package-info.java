/** The Helm chart and the packaged jar on a real Kubernetes control plane, with pods run as processes. */
@NullMarked
package dev.mqttdq.kubernetes;

import org.jspecify.annotations.NullMarked;

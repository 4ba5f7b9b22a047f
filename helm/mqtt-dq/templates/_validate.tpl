{{/* Fails the rendering, before Helm changes any object. */}}
{{- define "mqtt-dq.validate" -}}
{{- /* Offline rendering lists no kinds, and must not look anything up. Argo CD lists them, but its lookups find nothing. */}}
{{- $connected := .Capabilities.APIVersions.Has "apps/v1/StatefulSet" }}
{{- $login := include "mqtt-dq.loginSecret" . }}
{{- $kafka := include "mqtt-dq.kafka" . }}
{{- if and (or $kafka (include "mqtt-dq.clustered" .)) (not (or .Values.secrets.generateLogin .Values.secrets.login)) }}
{{- $subject := ternary "A cluster" "The Kafka engine" (empty $kafka) }}
{{- $found := false }}
{{- if $connected }}
{{- $found = lookup "v1" "Secret" .Release.Namespace $login }}
{{- end }}
{{- if not $found }}
{{- fail (printf "%s requires shared credentials. Set secrets.login to the name of their Secret, such as %s, and create that Secret if it is missing. Tools that only render the chart, such as Argo CD, cannot look it up." $subject $login) }}
{{- end }}
{{- end }}
{{- with .Values.queues.listener }}
{{- if and (.passwordFile).secretName (.passwordFile).existingClaim }}
{{- fail "queues.listener.passwordFile takes secretName or existingClaim, but not both." }}
{{- end }}
{{- if and .tls.port (or (not .tls.secretName) (eq (int .tls.port) (int .port))) }}
{{- fail "queues.listener.tls.port requires queues.listener.tls.secretName, and must differ from queues.listener.port." }}
{{- end }}
{{- end }}
{{- if and .Values.defaults (ne .Values.defaults "v2") }}
{{- fail "Remove the value defaults: there is one set of default settings. Write the single settings that you need into config; docs/migration/from-emqx.md lists those of v1." }}
{{- end }}
{{- if and (not $kafka) (gt (int .Values.replicaCount) 1) (not .Values.cluster.order) }}
{{- fail "With several replicas on the disk engine, the messages of a topic can arrive out of order, and an older retained value can stay at the remote. Set engine.type to kafka to keep the order. Otherwise set cluster.order to unordered to accept that, or to byBroker if the local broker assigns each topic to one subscriber of a group." }}
{{- end }}
{{- $settings := regexReplaceAll `"[^"\n]*"|(#|//).*` (.Values.config | default "") "" }}
{{- $declared := or (regexMatch `\bqueues\b[\s\S]*\bdeclare\s*[.{=:]` $settings) (regexMatch `(?i)queues\b.*\bdeclare\b` (toJson .Values.application)) }}
{{- if and (include "mqtt-dq.clustered" .) $declared }}
{{- fail "A disk cluster does not support message queues. Declare them in a separate release with one replica, or set engine.type to kafka. Move stored messages with 'messages export --remove' and 'messages import': see docs/operations/clustering.md#message-queues" }}
{{- end }}
{{- if and .Values.persistence.existingClaim (not $kafka) (gt (int .Values.replicaCount) 1) }}
{{- fail "persistence.existingClaim requires replicaCount 1, because replicas cannot share a volume." }}
{{- end }}
{{- include "mqtt-dq.validateHttps" . }}
{{- include "mqtt-dq.validateServices" . }}
{{- if $kafka }}{{ include "mqtt-dq.validateKafka" . }}{{ end }}
{{- with and $connected (not $kafka) (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "mqtt-dq.fullname" .)) }}
{{- $existing := "" }}
{{- $current := dict }}
{{- range .spec.volumeClaimTemplates }}
{{- $current = dict "size" .spec.resources.requests.storage "storageClassName" .spec.storageClassName "accessModes" .spec.accessModes "annotations" .metadata.annotations }}
{{- else }}
{{- range .spec.template.spec.volumes }}{{ if eq .name "data" }}{{ $existing = .persistentVolumeClaim.claimName }}{{ end }}{{ end }}
{{- end }}
{{- if ne $existing ($.Values.persistence.existingClaim | default "") }}
{{- fail (printf "persistence.existingClaim cannot change from %q: the backlog would stay on the former volume. Let it drain, then delete the StatefulSet and upgrade again." $existing) }}
{{- end }}
{{- range $key, $old := $current }}
{{- $new := get $.Values.persistence $key }}
{{- $same := eq (toJson ($old | default "")) (toJson ($new | default "")) }}
{{- if eq $key "size" }}{{ $same = eq (include "mqtt-dq.bytes" $old) (include "mqtt-dq.bytes" $new) }}{{ end }}
{{- if not $same }}
{{- fail (printf "persistence.%s cannot change from %s to %s: the volume claim template of a StatefulSet is immutable. See docs/install/kubernetes-recipes.md#resize-the-volumes" $key (toJson $old) (toJson $new)) }}
{{- end }}
{{- end }}
{{- else }}
{{- if and $connected (not $kafka) .Release.IsUpgrade (lookup "apps/v1" "Deployment" .Release.Namespace (include "mqtt-dq.fullname" .)) }}
{{- fail "engine.type cannot change to disk: the backlog would stay in Kafka. Let it drain, then delete the Deployment and upgrade again." }}
{{- end }}
{{- end }}
{{- end }}

{{- define "mqtt-dq.validateHttps" -}}
{{- $https := .Values.https | default dict }}
{{- if not $https.secretName }}
{{- if $https.caKey }}{{ fail "https.caKey requires https.secretName." }}{{ end }}
{{- else if include "mqtt-dq.kafka" . }}
{{- fail "https.secretName must be empty if engine.type is kafka, whose pods call each other by IP address. Terminate TLS at an ingress." }}
{{- else if and (include "mqtt-dq.clustered" .) (not $https.caKey) }}
{{- fail "https.caKey is required in a cluster, because the replicas verify each other's certificate." }}
{{- end }}
{{- end }}

{{- define "mqtt-dq.validateServices" -}}
{{- $listener := .Values.queues.listener }}
{{- range $name, $service := dict "service" .Values.service "queues.listener.service" $listener.service }}
{{- if and (or $service.nodePort $service.tlsNodePort) (eq $service.type "ClusterIP") }}
{{- fail (printf "A node port in %s requires the type NodePort or LoadBalancer." $name) }}
{{- else if and $service.loadBalancerSourceRanges (ne $service.type "LoadBalancer") }}
{{- fail (printf "%s.loadBalancerSourceRanges requires the type LoadBalancer." $name) }}
{{- end }}
{{- end }}
{{- if and $listener.service.tlsNodePort (not $listener.tls.port) }}
{{- fail "queues.listener.service.tlsNodePort requires queues.listener.tls.port." }}
{{- else if and (.Values.ingress).enabled (not .Values.ingress.hosts) }}
{{- fail "ingress.hosts is required if ingress.enabled is true." }}
{{- end }}
{{- end }}

{{- define "mqtt-dq.validateKafka" -}}
{{- $name := include "mqtt-dq.fullname" . }}
{{- $backlog := .Values.engine.diskBacklog }}
{{- $see := "See docs/install/kubernetes-recipes.md#migrate-to-kafka" }}
{{- if not (.Values.engine.kafka).bootstrapServers }}
{{- fail "engine.kafka.bootstrapServers is required if engine.type is kafka." }}
{{- else if .Values.cluster.enabled }}
{{- fail "cluster.enabled must be false if engine.type is kafka, which uses no shared subscriptions." }}
{{- else if not $backlog }}
{{- /* Always required, because tools that only render the chart cannot see an existing volume. */}}
{{- fail (print "engine.diskBacklog is required if engine.type is kafka: none for a new release, otherwise migrate or abandon. " $see) }}
{{- else if .Capabilities.APIVersions.Has "apps/v1/Deployment" }}
{{- with lookup "apps/v1" "Deployment" .Release.Namespace $name }}
{{- range (first .spec.template.spec.containers).env }}
{{- if and (eq .name "MQTT_DQ_ENGINE_NAME") (ne .value (include "mqtt-dq.engineName" $)) }}
{{- fail (printf "engine.name cannot change from %s: the backlog would stay in its topics. Let it drain, then delete the Deployment and upgrade again." .value) }}
{{- end }}
{{- end }}
{{- else }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (include "mqtt-dq.firstClaim" .) }}
{{- if and $claim (eq $backlog "none") }}
{{- fail (printf "The volume %s may hold messages. Set engine.diskBacklog to migrate or abandon. %s" (include "mqtt-dq.firstClaim" .) $see) }}
{{- else if eq $backlog "migrate" }}
{{- if ((lookup "apps/v1" "StatefulSet" .Release.Namespace $name).spec).replicas }}
{{- fail (print "Cannot migrate while the StatefulSet runs. Upgrade to replicaCount=0 first. " $see) }}
{{- else if lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-1" $name) }}
{{- fail (print "Only the volume of pod 0 is migrated. Drain the other replicas and delete their claims first. " $see) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* A quantity in bytes. The API server normalizes quantities: it returns 1.5Gi as 1536Mi. */}}
{{- define "mqtt-dq.bytes" -}}
{{- $units := dict "m" 0.001 "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- mulf (regexFind "^[0-9.]+" .) (get $units (regexFind "[A-Za-z]+$" .)) | int64 }}
{{- end }}

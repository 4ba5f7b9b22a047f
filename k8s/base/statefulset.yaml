apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mqtt-dq
  labels:
    app.kubernetes.io/name: mqtt-dq
    app.kubernetes.io/instance: mqtt-dq
    app.kubernetes.io/version: 0.18.0
spec:
  replicas: 1
  serviceName: mqtt-dq-headless
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: mqtt-dq
      app.kubernetes.io/instance: mqtt-dq
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: mqtt-dq
        app.kubernetes.io/name: mqtt-dq
    spec:
      serviceAccountName: mqtt-dq
      # Service link variables would collide with MQTT_DQ_* settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 120
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: mqtt-dq
          image: "mqtt-dq:0.18.0"
          imagePullPolicy: IfNotPresent
          args:
            - --mqtt-dq.config-file=/config/bridges.conf
            - --mqtt-dq.data-dir=/data
            - --spring.cloud.kubernetes.config.name=mqtt-dq
          env:
            - name: JAVA_TOOL_OPTIONS
              value: "-XX:+ExitOnOutOfMemoryError -XX:MaxRAMPercentage=60 -Xms96m -XX:+UseSerialGC -XX:MinHeapFreeRatio=10 -XX:MaxHeapFreeRatio=20 -XX:-ShrinkHeapInSteps -Dlauncher.elastic-heap=true -XX:+IgnoreUnrecognizedVMOptions -XX:TrimNativeHeapInterval=10000"
            - name: MQTT_DQ_NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: MANAGEMENT_SERVER_PORT
              value: "8081"
            - name: SPRING_SECURITY_USER_NAME
              valueFrom:
                secretKeyRef:
                  name: mqtt-dq-login
                  key: username
                  optional: true
            - name: SPRING_SECURITY_USER_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: mqtt-dq-login
                  key: password
                  optional: true
            - name: MQTT_DQ_CLUSTER_SECRET
              valueFrom:
                secretKeyRef:
                  name: mqtt-dq-login
                  key: cluster
                  optional: true
            - name: MQTT_DQ_CLUSTER_SHARE_GROUP
              value: "mqtt-dq"
            - name: MQTT_DQ_KUBERNETES_CONFIG_MAP
              value: mqtt-dq
            - name: MQTT_DQ_KUBERNETES_STATEFUL_SET
              value: "true"
            - name: MQTT_DQ_KUBERNETES_DRAIN_TIMEOUT
              value: 60s
            # Always set: by default the port opens as soon as a queue exists.
            - name: MQTT_DQ_QUEUES_LISTENER_ENABLED
              value: "false"
          envFrom:
            - secretRef:
                name: mqtt-dq-environment
                optional: true
          ports:
            - name: http
              containerPort: 8080
            - name: management
              containerPort: 8081
          # Recovering a large backlog after a crash can take minutes.
          startupProbe:
            httpGet:
              path: /actuator/health/liveness
              port: management
            periodSeconds: 5
            failureThreshold: 360
          livenessProbe:
            httpGet:
              path: /actuator/health/liveness
              port: management
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /actuator/health/readiness
              port: management
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          resources:
            limits:
              memory: 768Mi
            requests:
              cpu: 250m
              memory: 512Mi
          volumeMounts:
            - name: data
              mountPath: /data
            # The whole directory: the kubelet does not update subPath mounts.
            - name: config
              mountPath: /config
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: mqtt-dq
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/instance: mqtt-dq
                  app.kubernetes.io/name: mqtt-dq
              topologyKey: kubernetes.io/hostname
            weight: 100
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 10Gi

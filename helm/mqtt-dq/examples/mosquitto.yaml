# A local broker that keeps new messages while mqtt-dq restarts; see docs/install/kubernetes.md.
# These are objects for "kubectl apply", not values for the chart.
# Each key of the Secret mosquitto-accounts is a user name, and its value is the password. Restart the pod after a change.
# There is no TLS and no ACL: add both before you expose the Service outside the cluster.
apiVersion: v1
kind: ConfigMap
metadata:
  name: mosquitto
data:
  mosquitto.conf: |
    listener 1883
    password_file /tmp/passwords
    max_queued_messages 100000
    persistent_client_expiration 30d
    autosave_interval 300
    persistence true
    persistence_location /mosquitto/data/
    # No limit bounds queued QoS 0 messages. Remove this line if your devices use only QoS 1 and 2.
    queue_qos0_messages true
---
apiVersion: v1
kind: Service
metadata:
  name: mosquitto
spec:
  selector:
    app.kubernetes.io/name: mosquitto
  ports:
    - name: mqtt
      port: 1883
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mosquitto
spec:
  serviceName: mosquitto
  # mosquitto does not form a cluster.
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: mosquitto
  template:
    metadata:
      labels:
        app.kubernetes.io/name: mosquitto
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1883
        runAsGroup: 1883
        fsGroup: 1883
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: mosquitto
          image: docker.io/library/eclipse-mosquitto:2.0.22
          command:
            - sh
            - -euc
            - |
              umask 077
              for account in /accounts/*; do
                password=$(cat "$account")
                printf '%s:%s\n' "${account##*/}" "$password"
              done > /tmp/passwords
              mosquitto_passwd -U /tmp/passwords
              exec /usr/sbin/mosquitto -c /mosquitto/config/mosquitto.conf
          ports:
            - name: mqtt
              containerPort: 1883
          readinessProbe:
            tcpSocket: {port: mqtt}
          # mosquitto holds its backlog in memory. Raise the limit if the traffic of your longest downtime exceeds it.
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /mosquitto/config, readOnly: true}
            - {name: accounts, mountPath: /accounts, readOnly: true}
            - {name: data, mountPath: /mosquitto/data}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: config, configMap: {name: mosquitto}}
        - {name: accounts, secret: {secretName: mosquitto-accounts}}
        - {name: tmp, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 2Gi}

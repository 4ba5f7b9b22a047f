apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mqtt-dq
spec:
  template:
    spec:
      containers:
        - name: mqtt-dq
          resources:
            requests:
              memory: 1Gi
            limits:
              memory: 1Gi
          volumeMounts:
            # The whole directory, so that a renewed certificate arrives.
            - name: tls
              mountPath: /tls
              readOnly: true
      volumes:
        - name: tls
          secret:
            secretName: cloud-tls
            # Until the Secret exists, the bridge stores messages and reports the missing CA certificate.
            optional: true
  # This list replaces the one in the base.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes:
          - ReadWriteOnce
        # storageClassName: fast
        resources:
          requests:
            storage: 20Gi

apiVersion: v2
name: mqtt-dq
description: MQTT bridges and message queues on disk, beside any MQTT broker
type: application
version: 0.18.0
appVersion: 0.18.0
kubeVersion: ">=1.27.0-0"

# mqtt-dq beside a local broker: docs/install/container.md#docker-compose
services:
  mosquitto:
    image: docker.io/library/eclipse-mosquitto:2.0.22
    restart: unless-stopped
    ports: ["127.0.0.1:1883:1883"]
    volumes:
      - mosquitto-data:/mosquitto/data
      - ./packaging/compose/mosquitto.conf:/mosquitto/config/mosquitto.conf:ro,z
  mqtt-dq:
    build: .
    image: mqtt-dq:0.18.0
    depends_on: [mosquitto]
    restart: unless-stopped
    stop_grace_period: 60s
    read_only: true
    tmpfs: ["/tmp:exec"]
    ports: ["127.0.0.1:8080:8080", "127.0.0.1:8081:8081"]
    environment:
      MQTT_DQ_LOCAL_SERVER: mosquitto:1883
      # These come from your shell, if they are set there.
      MQTT_DQ_NODE_NAME:
      SPRING_SECURITY_USER_PASSWORD:
      EMQXDQ_CLOUD_PASSWORD:
    volumes: ["mqtt-dq-data:/data"]
volumes:
  mosquitto-data:
  mqtt-dq-data:

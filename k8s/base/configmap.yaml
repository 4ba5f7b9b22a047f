apiVersion: v1
kind: ConfigMap
metadata:
  name: mqtt-dq
  labels:
    app.kubernetes.io/name: mqtt-dq
    app.kubernetes.io/instance: mqtt-dq
    app.kubernetes.io/version: 0.15.0
data:
  bridges.conf: |
    # For a new installation, add: defaults = v2
    local {
      server = "mosquitto:1883"
    }
    remotes {
      # cloud {
      #   server = "broker.example.com:8883"
      #   username = "site-1"
      #   password = "${EMQXDQ_CLOUD_PASSWORD}"
      #   ssl.enable = true
      # }
    }
    bridges {
      # to-cloud {
      #   remote = cloud
      #   filter_topic = "devices/#"
      #   remote_topic = "site-1/${topic}"
      # }
    }
    # queues {
    #   declare {
    #     orders { topic_filter = "orders/#" }
    #   }
    #   listener {
    #     users { worker = "${EMQXDQ_WORKER_HASH}" }
    #     rules = [{ allow = true, username = worker, topics = ["$queue/orders"] }]
    #   }
    # }

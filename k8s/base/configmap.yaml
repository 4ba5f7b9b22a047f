apiVersion: v1
kind: ConfigMap
metadata:
  name: mqtt-dq
  labels:
    app.kubernetes.io/name: mqtt-dq
    app.kubernetes.io/instance: mqtt-dq
    app.kubernetes.io/version: 0.18.0
data:
  bridges.conf: |
    local {
      server = "mosquitto:1883"
    }
    remotes {
      # cloud {
      #   server = "mqtts://broker.example.com"
      #   username = "site-1"
      #   password = "${EMQXDQ_CLOUD_PASSWORD}"
      # }
    }
    bridges {
      # to-cloud {
      #   remote = cloud
      #   filter_topic = "devices/#"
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
  application.yaml: ""

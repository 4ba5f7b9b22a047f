apiVersion: v1
kind: ConfigMap
metadata:
  name: mqtt-dq
  labels:
    app.kubernetes.io/name: mqtt-dq
    app.kubernetes.io/instance: mqtt-dq
    app.kubernetes.io/version: 0.4.0
data:
  bridges.conf: |
    local {
      server = "mosquitto:1883"
    }
    remotes {
      # cloud {
      #   server = "broker.example.com:8883"
      #   username = "site-1"
      #   password = "${EMQXDQ_CLOUD_PASSWORD}"
      #   ssl { enable = true, verify = verify_peer }
      # }
    }
    bridges {
      # to-cloud {
      #   remote = cloud
      #   proto_ver = v5
      #   filter_topic = "devices/#"
      #   remote_topic = "site-1/${topic}"
      # }
    }
    # queues {
    #   declare {
    #     orders { topic_filter = "orders/#", is_lastvalue = false }
    #   }
    #   listener {
    #     users { worker = "${EMQXDQ_WORKER_HASH}" }
    #     rules = [{ allow = true, username = worker, topics = ["$queue/orders"] }]
    #   }
    # }

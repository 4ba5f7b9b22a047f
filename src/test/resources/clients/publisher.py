"""Publishes numbered messages in bursts, and prints each number that is acknowledged. Arguments: port, topic."""
import sys

import paho.mqtt.client as mqtt

client = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2)
client.connect("127.0.0.1", int(sys.argv[1]))
client.loop_start()
for first in range(0, 60_000, 20):
    burst = [(number, client.publish(sys.argv[2], f"{number} ", qos=2)) for number in range(first, first + 20)]
    for number, message in burst:
        message.wait_for_publish()
        print(f"acknowledged {number}.", flush=True)

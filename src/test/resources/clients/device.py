"""A device with the stock Paho client. It takes instructions on standard input, and prints what happens to it.

usage: device.py PORT NAME VERSION SESSION FILTER...
SESSION is "clean", "random" (clean, with a new client ID at each wake), "persistent" (subscribes if the server has
no session) or "once" (persistent, and subscribes only on its first connection).
A FILTER is relative to devices/NAME, unless it starts with $.
"""
import contextlib
import os
import select
import socket
import sys
import uuid

import paho.mqtt.client as mqtt
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

port, name, version, session, *filters = sys.argv[1:]
clients = []
greetings = []
announces = False


def say(line):
    os.write(1, f"{line}\n".encode())


def on_connect(client, data, flags, reason, properties):
    has_subscribed = data is not None
    if flags.session_present or (session == "once" and has_subscribed and not reason.is_failure):
        say("listening")
    elif not reason.is_failure:
        topics = [end if end.startswith("$") else f"devices/{name}/{end}" for end in filters]
        client.user_data_set([client.subscribe(topic, 1)[1] for topic in topics])
    if announces:
        client.publish(f"devices/{name}/state", "online", 1, retain=True)
    while greetings:
        publish(*greetings.pop())


def on_subscribe(client, packet_ids, packet_id, reasons, properties):
    if reasons[0].is_failure:
        say("refused")
    if packet_id == packet_ids[-1]:
        say("listening")


def on_message(client, data, message):
    command = message.payload.decode().strip()
    say(f"ran {command}")
    if command == "crash":
        # A second such command may have been read before the first closed the connection.
        with contextlib.suppress(OSError):
            client.socket().shutdown(socket.SHUT_RDWR)


def new_client():
    client_id = f"{name}-{uuid.uuid4()}" if session == "random" else name
    clean = session in ("clean", "random")
    options = {}
    if version == "5":
        client = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2, client_id, protocol=mqtt.MQTTv5)
        options = {"clean_start": clean, "properties": Properties(PacketTypes.CONNECT)}
        options["properties"].SessionExpiryInterval = 0 if clean else 3600
    else:
        client = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2, client_id, clean_session=clean)
    client.username_pw_set(name, "secret")
    if announces:
        client.will_set(f"devices/{name}/state", "offline", 1, retain=True)
    else:
        client.will_set(f"devices/{name}/status", "offline", 1)
    client.reconnect_delay_set(1, 1)
    client.connect_async("127.0.0.1", int(port), 600, **options)
    clients.append(client)
    return client


def wake():
    client = new_client()
    client.on_connect = on_connect
    client.on_subscribe = on_subscribe
    client.on_message = on_message
    client.loop_start()


def publish(end, payload, qos=1):
    clients[-1].publish(f"devices/{name}/{end}", payload, qos)


def expiring(seconds, end, payload):
    properties = Properties(PacketTypes.PUBLISH)
    properties.MessageExpiryInterval = int(seconds)
    clients[-1].publish(f"devices/{name}/{end}", payload, 1, properties=properties)


def announce():
    """From the next connect on, it retains "online" at each connect, and "offline" as its will."""
    global announces
    announces = True


def restart():
    """Closes the connection without DISCONNECT, and returns as a new client."""
    old = clients[-1]
    # loop_stop would wait for the acknowledgement of its last message.
    old.on_connect = None
    old.reconnect_delay_set(3600, 3600)
    if old.is_connected():
        old.socket().shutdown(socket.SHUT_RDWR)
    wake()


def greet(end, payload):
    """Publishes at the next connect, right behind the subscriptions."""
    greetings.append((end, payload))


def visit(payload):
    """Reports and disconnects, without reading the command that has arrived."""
    client = new_client()
    client.reconnect()
    while not client.is_connected():
        client.loop()
    publish("data", payload, 0)
    select.select([client.socket()], [], [], 1)
    # Closing with unread input would reset the connection, and any server can then miss the DISCONNECT.
    with client.socket().dup() as link:
        client.disconnect()
        link.setblocking(True)
        while link.recv(4096):
            pass


def dash(commands, payload):
    """Like visit, but it reads nothing at all. The reset then discards its DISCONNECT."""
    client = new_client()
    client.reconnect()
    link = client.socket()
    # A server that is still sending its commands would fail at the reset, and miss the report.
    while select.select([link], [], [], 10)[0]:
        unread = link.recv(4096, socket.MSG_PEEK)
        if not unread or unread.count(b"/cmd/") >= int(commands):
            break
        link.setsockopt(socket.SOL_SOCKET, socket.SO_RCVLOWAT, len(unread) + 1)
    publish("data", payload, 0)
    client.disconnect()


def sleep():
    """Leaves the connection half-open."""
    clients[-1].loop_stop()


def disconnect():
    clients[-1].disconnect()
    clients[-1].loop_stop()


actions = {
    action.__name__: action
    for action in (wake, publish, expiring, announce, restart, greet, visit, dash, sleep, disconnect)
}
for instruction in sys.stdin:
    action, *arguments = instruction.split()
    actions[action](*arguments)
    say("done")

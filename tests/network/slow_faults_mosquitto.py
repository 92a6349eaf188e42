"""Brokers with the plugin of contrib/mosquitto lose in each fault only what its README says."""

import collections
import contextlib
import os
import shutil
import socket
import struct
import unittest

import _faults
import _network
from _agents import until

PLUGIN = _faults.BUILD / "contrib" / "mosquitto" / "mosquitto_selkie.so"
BROKER = shutil.which("mosquitto", path=os.environ["PATH"] + ":/usr/sbin")
WORKER_DELAY = 3  # seconds after the start of its broker

# Of MQTT 3.1.1.
CONNECT, PUBLISH_WITH_QOS_1, PUBACK, DISCONNECT = 0x10, 0x32, 0x40, 0xE0


def packet(kind, body=b""):
    return bytes([kind, len(body)]) + body


def string(text):
    return struct.pack(">H", len(text)) + text.encode()


class Brokers(_faults.Application):
    """Each broker has a publisher, and a subscriber to all topics that is also its worker."""

    interval = 0.1

    def __init__(self, site):
        super().__init__(site)
        self.worked = collections.Counter()
        self.seen = collections.defaultdict(set)

    def launch(self, machine, seeds):
        settings = self.folder / f"{machine.name}.conf"
        settings.write_text(
            f"user root\nlistener 1883\nallow_anonymous true\nconnection_messages false\nplugin {PLUGIN}\n"
            f"plugin_opt_bind {self.address(machine)}\nplugin_opt_seeds {self.address(*seeds)}\n"
            f"plugin_opt_key_file {self.key}\n"
        )

        def on_message(line):
            topic, number = line.split()
            if topic.startswith("mine/"):
                self.worked[int(number)] += 1
            else:
                self.seen[machine].add(int(number))

        worker = f"sleep {WORKER_DELAY}; until mosquitto_sub -h 127.0.0.1 -v -t '#'; do sleep 1; done"
        machine.spawn("sh", "-c", worker, on_line=on_message)
        return machine.spawn(BROKER, "-c", settings)

    def publish(self, machine):
        """Returns the number of a new message if the broker has acknowledged it. mosquitto_pub costs much more."""
        number = next(self.numbers)
        hello = packet(CONNECT, string("MQTT") + b"\4\2\0\0" + string(f"client{number}"))
        message = packet(PUBLISH_WITH_QOS_1, string(f"job/{number % 23}") + b"\0\1" + b"%d" % number)
        with contextlib.suppress(OSError), socket.create_connection((machine.address, 1883), 60) as client:
            client.sendall(hello + message)
            with client.makefile("rb") as replies:
                if replies.read(8).endswith(packet(PUBACK, b"\0\1")):
                    client.sendall(packet(DISCONNECT))
                    return number
        return None

    def is_ready(self, machine):
        return self.publish(machine) is not None

    def prepare(self):
        self.acknowledged = []

    def use(self, machine):
        crashes = machine.crashes
        if number := self.publish(machine):
            self.acknowledged.append((number, machine, crashes))

    def check(self, fault):
        due = [number for number, machine, crashes in self.acknowledged if machine.crashes == crashes]
        self.test.assertGreater(len(due), 0)
        self.test.assertEqual([number for number in due if not self.worked[number]], [], "at no worker")

        later = {self.publish(machine) for machine in self.machines}
        until(lambda: all(later <= self.seen[machine] for machine in self.machines))
        return f"{len(due)} messages at a worker, {sum(self.worked[number] > 1 for number in due)} of them twice"


@unittest.skipUnless(PLUGIN.exists(), "the plugin is not built: Mosquitto's headers are missing")
@unittest.skipUnless(BROKER and shutil.which("mosquitto_sub"), "mosquitto or mosquitto-clients is missing")
class Mosquitto(unittest.TestCase):
    def test_workers_get_all_messages_of_brokers_that_do_not_crash(self):
        _faults.Site(self, Brokers).go_through_all_faults()


if __name__ == "__main__":
    _network.main()

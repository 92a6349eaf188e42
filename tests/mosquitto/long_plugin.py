"""Three brokers with the plugin of contrib/mosquitto share their messages, also while one of them crashes or stops."""

import collections
import itertools
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest

import _failures
import _manual
from _loopback import HOST, free_port

PLUGIN = pathlib.Path(os.environ["SELKIE_BUILD_DIR"], "contrib", "mosquitto", "mosquitto_selkie.so")
BROKER = shutil.which("mosquitto", path=os.environ["PATH"] + ":/usr/sbin")
SECONDS = 120  # far more than anything here takes
SETUP = _manual.block("contrib/mosquitto/README.md", "plugin /").commands


def why_not():
    """What is missing here, or None."""
    if not PLUGIN.exists():
        return "the plugin is not built: Mosquitto's headers are missing"
    if not BROKER or not shutil.which("mosquitto_pub") or not shutil.which("mosquitto_sub"):
        return "mosquitto or mosquitto-clients is missing"
    if subprocess.run([BROKER, "-h"], capture_output=True).returncode == 127:
        return "a library that mosquitto needs is missing"
    return None


class Broker:
    """A broker, and a worker that subscribes to everything there. Their output is in files."""

    def __init__(self, folder, name, seeds, *settings):
        self.port, self.address = free_port(), f"{HOST}:{free_port()}"
        self.log, self.messages = folder / f"{name}.log", folder / f"{name}.messages"
        lines = [
            f"listener {self.port} {HOST}",
            "allow_anonymous true",
            "user root",  # if root starts it: others may not read the folder
            "log_dest stderr",
            f"plugin {PLUGIN}",
            f"plugin_opt_bind {self.address}",
            f"plugin_opt_seeds {seeds or self.address}",
            f"plugin_opt_key_file {folder}/key",
            *(line for line in SETUP if not line.startswith("plugin")),
            *settings,
        ]
        config = folder / f"{name}.conf"
        config.write_text("\n".join(lines) + "\n")
        with self.log.open("w") as log:
            self.process = subprocess.Popen([BROKER, "-c", config], stdout=log, stderr=log)
        self.worker = None

    def client(self, program, *arguments):
        return [program, "-h", HOST, "-p", str(self.port), *arguments]

    def publish(self, topic, *arguments):
        return subprocess.run(
            self.client("mosquitto_pub", "-q", "1", "-t", topic, *(arguments or ["-m", "text"])),
            capture_output=True,
            timeout=SECONDS,
        ).returncode

    def subscribe(self, *arguments):
        with self.messages.open("w") as messages:
            command = self.client("mosquitto_sub", "-t", "#", "-F", "%t %l", *arguments)
            self.worker = subprocess.Popen(command, stdout=messages, stderr=subprocess.DEVNULL)

    def topics(self):
        """How often each came."""
        return collections.Counter(line.split()[0] for line in self.messages.read_text().splitlines())

    def end(self):
        for process in (self.worker, self.process):
            if process is not None:
                process.kill()
                process.wait()


@unittest.skipIf(why_not(), why_not())
class Plugin(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "key").write_text("1" * 64 + "\n")
        self.brokers = []
        _failures.explanations.append(self.explain)
        self.addCleanup(_failures.explanations.remove, self.explain)

    def explain(self):
        for broker in self.brokers:
            print(broker.log.read_text())

    def until(self, condition, what):
        end = time.monotonic() + SECONDS
        while not condition():
            self.assertIsNone(self.brokers[0].process.poll(), "the first broker ended")
            self.assertLess(time.monotonic(), end, what)
            time.sleep(0.05)

    def start_without_worker(self, name):
        broker = Broker(self.folder, name, self.brokers[0].address if self.brokers else None)
        self.addCleanup(broker.end)
        self.brokers.append(broker)
        self.until(lambda: broker.publish("start") == 0, f"{name} accepts no clients")
        return broker

    def start(self, name):
        broker = self.start_without_worker(name)
        broker.subscribe()
        return broker

    def until_it_owns_topics(self, broker):
        topics = (f"probe/{number}" for number in itertools.count())

        def has_work():
            self.brokers[0].publish(next(topics))
            time.sleep(0.2)
            return any(topic.startswith("mine/probe/") for topic in broker.topics())

        self.until(has_work, "a broker gets no work")

    def start_three(self):
        """Ready when a message of each came to all, and each owns topics."""
        for name in ("first", "second", "third"):
            self.start(name)
        for sender in self.brokers:
            topic = f"hello/{sender.port}"

            def came_to_all(sender=sender, topic=topic):
                sender.publish(topic)
                return all(topic in broker.topics() for broker in self.brokers)

            self.until(came_to_all, f"{topic} does not come to all brokers")
        for broker in self.brokers:
            self.until_it_owns_topics(broker)
        return self.brokers

    def mine(self):
        """How often each topic of mine/work came to any worker."""
        topics = sum((broker.topics() for broker in self.brokers if broker.worker), collections.Counter())
        return {topic: count for topic, count in topics.items() if topic.startswith("mine/job/")}

    def test_a_message_reaches_the_subscribers_of_all_brokers_and_one_worker(self):
        first, *_ = self.start_three()
        topics = {f"job/{number}" for number in range(60)}
        for topic in topics:
            self.assertEqual(first.publish(topic), 0)
        self.until(lambda: len(self.mine()) == len(topics), "some messages come to no worker")
        self.until(lambda: all(topics <= set(broker.topics()) for broker in self.brokers), "some come not to all")
        # A slow broker may count as failed, and then another one repeats its last messages.
        self.assertLess(sum(self.mine().values()), 2 * len(topics), "workers do not share the messages")
        for broker in self.brokers:
            self.assertTrue(any(topic.startswith("mine/job/") for topic in broker.topics()), "one gets no work")

    def test_retained_and_large_messages_arrive_and_too_large_ones_are_logged(self):
        first, second, _ = self.start_three()
        text = self.folder / "text"
        for size, topic in ((65000, "large"), (70000, "too-large")):
            text.write_text("x" * size)
            self.assertEqual(first.publish(topic, "-r", "-f", str(text)), 0)
        self.until(lambda: "large" in second.topics(), "the large message does not come")
        self.assertIn("large 65000\n", second.messages.read_text())
        self.assertIn("too-large", first.log.read_text())
        self.assertNotIn("too-large", second.topics())
        command = second.client("mosquitto_sub", "-t", "large", "-C", "1", "--retained-only", "-F", "%r %l")
        done = subprocess.run(command, capture_output=True, text=True, timeout=SECONDS)
        self.assertEqual(done.stdout, "1 65000\n")

    def assert_none_is_lost(self, number):
        """One of three brokers gets this signal while 200 messages are published."""
        first, _, third = self.start_three()
        for message in range(200):
            self.assertEqual(first.publish(f"job/{message}"), 0)
            if message == 50:
                third.process.send_signal(number)
        self.until(lambda: len(self.mine()) == 200, "some messages come to no worker")

    def test_workers_get_all_messages_although_a_broker_crashes(self):
        self.assert_none_is_lost(signal.SIGKILL)

    def test_workers_get_all_messages_although_a_broker_stops(self):
        self.assert_none_is_lost(signal.SIGTERM)

    def test_no_message_is_lost_before_the_worker_of_a_new_broker_connects(self):
        first = self.start("first")
        self.until_it_owns_topics(first)
        second = self.start_without_worker("second")
        self.until(lambda: f"{second.address} joined" in first.log.read_text(), "the second broker does not join")
        for message in range(30):
            self.assertEqual(first.publish(f"job/{message}"), 0)
        time.sleep(1)  # the worker is late
        second.subscribe()
        self.until(lambda: len(self.mine()) == 30, "some messages come to no worker")

    def test_the_only_broker_keeps_the_messages_until_its_worker_can_have_connected(self):
        only = self.start_without_worker("only")
        count = 3000  # more than the plugin takes from its queue, and than Mosquitto queues for a client by default
        lines = "text\n" * count
        subprocess.run(only.client("mosquitto_pub", "-q", "1", "-t", "job/0", "-l"), input=lines.encode(), check=True)
        time.sleep(1)  # the worker is late
        only.subscribe("-q", "1")
        self.until(lambda: self.mine() == {"mine/job/0": count}, "some messages come to no worker")

    def test_it_needs_only_functions_that_all_brokers_export(self):
        """Brokers that are built with make export fewer functions to plugins than Debian's broker does."""
        exported = {"broker_publish_copy", "callback_register", "log_printf", "pub_topic_check"}
        symbols = subprocess.check_output(["nm", "--dynamic", "--undefined-only", PLUGIN], text=True)
        self.assertEqual(set(re.findall(r"mosquitto_(\w+)", symbols)), exported)

    def test_a_wrong_setting_is_named(self):
        for setting, complaint in (
            ("plugin_opt_seed x", "plugin_opt_seed: bind, advertise, seeds, key_file, credential_file or revocations"),
            ("plugin_opt_credential_file /dev/null", "credential_file: /dev/null: there is no authority line"),
            ("plugin_opt_revocations_file /", "revocations /: "),
            ("plugin_opt_key_file /nowhere", "key_file: /nowhere"),
        ):
            with self.subTest(setting=setting):
                broker = Broker(self.folder, "wrong", None, setting)
                self.addCleanup(broker.end)
                self.assertNotEqual(broker.process.wait(SECONDS), 0)
                self.assertIn(complaint, broker.log.read_text())


if __name__ == "__main__":
    unittest.main()

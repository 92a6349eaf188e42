"""No answer of the Consul-compatible API lacks an instance, while its agent restarts or the catalog changes."""

import concurrent.futures
import contextlib
import http.client
import signal
import threading
import time
import unittest

import _consul_api
from _agents import until
from _consul_api import ask

TAGS = ["rule=Host(`a`)", "middlewares=auth"]


class Completeness(_consul_api.Case):
    @contextlib.contextmanager
    def repeating(self, work):
        """Repeats `work` in a thread, until the block ends."""
        is_over = threading.Event()

        def repeat():
            while not is_over.is_set():
                work()

        with concurrent.futures.ThreadPoolExecutor() as pool:
            future = pool.submit(repeat)
            try:
                yield
            finally:
                is_over.set()
            future.result()

    def test_a_restarting_agent_never_serves_a_partial_catalog(self):
        owners = self.cluster(["--service", "web:81"], [], [])
        for owner in owners:
            self.put(owner, "agent/service/register", {"Name": "web", "Port": 80, "Tags": TAGS})
        expected = self.until(owners[1], "health/service/web", lambda got: len(got) == 4).json
        flags, bind = ["--join", owners[1].address], "127.0.0.1:0"
        for number in range(50):
            snapshot = ["--snapshot", self.agents.folder / "snapshot"] if number % 4 >= 2 else []
            agent = self.start("reader", *flags, *snapshot, bind=bind)
            bind, answers = agent.address, []

            def poll():
                with contextlib.suppress(OSError, http.client.HTTPException):
                    if (answer := ask(agent, "health/service/web")).status != 503:
                        answers.append(answer)
                time.sleep(0.01)

            with self.repeating(poll):
                until(lambda: len(answers) >= 3, agent)
                agent.signal(signal.SIGKILL if number % 2 else signal.SIGTERM)
                agent.exit_code()
            for answer in answers:
                self.assertEqual([entry["Service"] for entry in answer.json], [entry["Service"] for entry in expected])

    def test_a_long_list_has_each_lasting_instance_once_while_others_come_and_go(self):
        agent, _ = self.cluster([], [])
        names = [f"web-{number:03}" for number in range(200)]
        for name in names:
            self.put(agent, "agent/service/register", {"ID": name, "Name": "web", "Tags": 30 * [200 * "x"]})

        def churn():
            self.put(agent, "agent/service/register", {"ID": "a", "Name": "web"})
            self.put(agent, "agent/service/deregister/a")

        with self.repeating(churn):
            for _ in range(40):
                listed = [entry["ServiceID"] for entry in ask(agent, "catalog/service/web").json]
                self.assertEqual([name for name in listed if name != "a"], names)


if __name__ == "__main__":
    unittest.main()

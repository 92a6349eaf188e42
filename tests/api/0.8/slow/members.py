"""What an agent of version 0.8 says about other members. The variable SELKIE names the program."""

import pathlib
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "agent"))
from agent import KEYED, Agent, until  # noqa: E402


class Members(unittest.TestCase):
    def test_a_crashed_worker_is_forgotten_and_leaves_its_job_behind(self):
        first = Agent(self, f"{KEYED} --name first")
        Agent(self, f"{KEYED} --name second --join {first.address}")  # an agent that is alone forgets nobody
        worker = Agent(self, f"{KEYED} --name worker --tag role=worker --forget-after 1s --join {first.address}")
        worker.selkie("wait --members 3 --synced --timeout 100s")
        first.selkie("wait --members 3 --synced --timeout 100s")
        worker.selkie("run --one build --tag role=worker -- true")
        until(lambda: "succeeded" in first.selkie("jobs --json"), "the record of the job")

        worker.process.kill()
        until(lambda: first.members().get("worker") == "left", "the forgotten worker")
        until(lambda: first.api("jobs")["jobs"][0]["left_behind"], "the job that is left behind")
        self.assertEqual(first.api("jobs?brief=true")["jobs"], [])

    def test_a_member_has_its_local_problem(self):
        agent = Agent(self, "--config agent.conf")
        self.assertIsNone(agent.members("problem")["db-1"])
        (agent.folder / "agent.conf").write_text("no-such-setting 1\n")
        agent.selkie("reload", code=1)
        until(lambda: agent.members("problem")["db-1"] == "reload-failed", "the problem")


if __name__ == "__main__":
    unittest.main()

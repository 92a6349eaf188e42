"""Runs the commands that the web UI offers, as a user would: copied in Chromium, and pasted into a shell."""

import os
import shutil
import signal
import subprocess
import unittest

import _jobs
import _page
from _agents import _selkie, until

COPY_ALL = """[...document.querySelectorAll('%s .command code')].map((code) => {
    getSelection().selectAllChildren(code);
    return String(getSelection());
})"""
ODD_NAMES = "-x", "a  b;touch injected", "it's `touch injected` $(touch injected)"


class Commands(_page.Case):
    def copy(self, selector):
        return until(lambda: self.browser.value(COPY_ALL % selector))

    def paste(self, agent, command):
        path = f"{_selkie.SELKIE.parent}:{os.environ['PATH']}"
        environment = {**os.environ, "PATH": path, "SELKIE_SOCKET": str(agent.socket)}
        folder = self.agents.folder
        done = subprocess.run(["bash", "-c", command], env=environment, cwd=folder, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, f"{command}: {done.stderr}")
        self.assertFalse((folder / "injected").exists(), command)
        return done.stdout

    def test_undrain_ends_the_drain_of_its_own_row(self):
        agent = self.start("web-1", "--service", "api:1")
        ids = "api", "shop", "shop-canary", "back\\'slash", "hidden\u202e", *ODD_NAMES
        for port, given in enumerate(ids, 10):
            agent.run("register", f"shop:{port}", f"--id={given}")
        for instance in "shop:[::1]:20", "shop:21":
            agent.run("register", instance)
        agent.run("drain", "shop", "api")

        def list_drained():
            return {each["port"] for each in agent.json("services")["services"] if each["state"] == "draining"}

        self.view("service=shop", "10 instances", selector="#omitted")
        ports = [int(text.rpartition(":")[2]) for text in self.browser.texts("#omitted .endpoint")]
        for port, command in zip(ports, self.copy("#omitted"), strict=True):
            before = list_drained()
            self.paste(agent, command)
            self.assertEqual(before - list_drained(), {port}, command)

    def test_undrain_works_if_the_serving_agent_knows_no_ids(self):
        self.start("web-1", "--kv", "off")
        second = self.start("web-2", "--service", "shop:1 id=main")
        second.run("drain", "shop")
        self.view("service=shop", "draining", selector="#omitted")
        self.paste(second, *self.copy("#omitted"))
        self.view("service=shop", "1 passing")

    def test_a_job_with_any_name_can_be_forgotten(self):
        agent = self.start("web-1")
        for name in ODD_NAMES:
            _jobs.import_record(agent, name, interval_s=3600, started_ago_s=2 * 3600)
            self.view(f"job={name}", " ".join(name.split()), "overdue 10 minutes after", "selkie jobs forget")
            self.paste(agent, *self.copy("#view"))
            self.assertNotIn(name, _jobs.jobs(agent))

    def test_force_leave_selects_only_its_member(self):
        first = self.start("first", is_patient=False)
        names = first.address.partition(":")[0], "it's $(touch injected)"  # an IP address selects a whole machine
        others = [self.start(name, is_patient=False) for name in names]
        addresses = [agent.address for agent in others]
        first.run("wait", "--members", "3")
        for agent in others:
            agent.signal(signal.SIGKILL)

        def list_failed():
            return {each["address"] for each in first.json("members")["members"] if each["status"] == "failed"}

        until(lambda: len(list_failed()) == 2, first)
        for address in addresses:
            self.view(f"member={address}", "force-leave", address)
            before = list_failed()
            self.paste(first, *self.copy("#subject-banner"))
            self.assertEqual(before - list_failed(), {address})

    def test_an_election_hands_over_and_drops_its_missing_voters(self):
        flags = "--election", "cron quorum=2"
        first, *others = (self.start(name, *flags, is_patient=False) for name in "abc")
        self.view("view=elections", "1 leader, 2 candidates")
        self.view("election=cron", "--transfer")
        before = first.leader_of("cron")["name"]
        self.paste(first, *self.copy("#details"))
        self.assertNotEqual(first.leader_of("cron")["name"], before)
        for agent in others:
            agent.signal(signal.SIGKILL)
        self.view("election=cron", "--drop-missing", "2 missing")
        self.start("d", *flags, is_patient=False)
        self.view("election=cron", "--drop-missing", "2 candidates")
        self.paste(first, self.copy("#subject-banner")[-1])  # the warning about a cut comes first
        until(lambda: first.leader_of("cron"), first)

    def test_no_command_to_copy_has_a_placeholder(self):
        agent = self.start("web-1", "--service", "web:1", "--service", "web:2")
        agent.run("drain", "web:1")
        for fragment, text in ("view=services", "web is draining"), ("view=jobs", "No job has run"):
            self.view(fragment, text)
            self.assertEqual(self.browser.texts("#view .command"), [])

    @unittest.skipUnless(shutil.which("dig"), "dig is missing")
    def test_the_query_returns_the_instances(self):
        agent = self.start("web-1", "--dns", "127.0.0.1:0")
        answers = {"web:80": r"\tSRV\t.* 80 ", "mailer:none": r"\tA\t127\.", "six:[2001:db8::1]:none": r"\t2001:db8::1"}
        for instance, answer in answers.items():
            agent.run("register", instance)
            self.view(f"service={instance.partition(':')[0]}", f"ID {instance}")
            self.assertRegex(self.paste(agent, *self.copy("#details")), answer)


if __name__ == "__main__":
    unittest.main()

"""`selkie run --one`: a job in the crontab of all machines runs on one of them."""

import concurrent.futures
import gzip
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest

import _agents
import _manual
import _jobs
from _agents import _selkie, until

MEMBERS = 5


class Run(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.agents = cls.enterClassContext(_agents.Agents())
        cls.all = []
        for number in range(MEMBERS):
            flags = ("--tag", f"zone={'a' if number < 2 else 'b'}", "--profile", "local")
            cls.all.append(cls.agents.start("--name", f"m{number}", *flags, join=cls.all[0] if cls.all else None))
        until(lambda: all(cls.knows_all(agent) for agent in cls.all), *cls.all)

    @staticmethod
    def knows_all(agent):
        members = agent.json("members")["members"]
        return len(members) == MEMBERS and all("zone" in one["tags"] for one in members if one["status"] == "alive")

    def on_all(self, *words):
        """Which machines run the job when all call it at once, and what all of them say."""
        with concurrent.futures.ThreadPoolExecutor(MEMBERS) as pool:
            done = list(pool.map(lambda agent: agent.run("run", *words), self.all))
        return [number for number, (_, out, _) in enumerate(done) if out], done

    def test_exactly_one_machine_runs_a_job(self):
        machines = set()
        for job in range(12):
            self.owner(f"job {job}").run("run", "--one", f"job {job}", "true")  # or the others would wait for it
            ran, done = self.on_all("--one", f"job {job}", "--", "echo", "done")
            self.assertEqual((len(ran), len(set(done))), (1, 2), done)
            self.assertIn((0, "done\n", ""), done)
            self.assertIn((0, "", ""), done)
            self.assertEqual(self.on_all("--one", f"job {job}", "--", "echo", "done")[0], ran)
            owner = self.all[0].json("owner", "--job", f"job {job}")["owners"][0]
            self.assertEqual(owner["name"], f"m{ran[0]}")
            machines.update(ran)
        self.assertGreater(len(machines), 1)

    def test_machines_can_be_chosen(self):
        for job in range(6):
            ran, _ = self.on_all("--one", f"job {job}", "--tag", "zone=a", "--", "echo", "done")
            self.assertEqual(len(ran), 1)
            self.assertLess(ran[0], 2)
        manual = _manual.block("docs/jobs.md", "selkie run: backup")
        for agent in self.all:
            code, out, err = agent.run("run", "--one", "backup", "--service", "nosuch", "--", "echo", "done")
            self.assertEqual((code, out, err.count("\n")), (1, "", 2))
            self.assertEqual(err.replace("nosuch", "web").splitlines(), manual.splitlines())

    def test_a_quorum_counts_the_machines_that_can_run_it(self):
        self.assertEqual(len(self.on_all("--one", "backup", "--quorum", "5", "--", "echo", "done")[0]), 1)
        for flags, alive in ((("--quorum", "6"), 5), (("--quorum", "3", "--tag", "zone=a"), 2)):
            ran, done = self.on_all("--one", "backup", *flags, "--", "echo", "done")
            complaints = [err for code, _, err in done if code != 0]
            self.assertEqual((ran, len(complaints)), ([], 1), done)  # one machine says it
            self.assertIn(f"--quorum is {flags[1]}, and {alive} eligible machines are alive", complaints[0])

    def test_verbose_names_the_machine(self):
        ran, done = self.on_all("--one", "backup", "--verbose", "echo", "done")
        address = self.all[ran[0]].address
        message = f"selkie run: backup is owned by m{ran[0]} {address}\n"
        self.assertEqual(set(done), {(0, "done\n", ""), (0, "", message)})

    def owner(self, job):
        return self.all[int(self.all[0].json("owner", "--job", job)["owners"][0]["name"][1:])]

    def test_the_words_after_the_program_are_its_arguments(self):
        owner = self.owner("backup")
        for before in ((), ("--",)):
            done = owner.run("run", "--one", "backup", *before, "printf", "%s,", "--one", "--", "--json", "-h")
            self.assertEqual(done, (0, "--one,--,--json,-h,", ""))

    def cron(self, line):
        """Run a crontab line on each machine, in a directory of its own. Returns the results and the directories."""

        def run_line(agent):
            folder = pathlib.Path(tempfile.mkdtemp(dir=self.agents.folder))
            path = f"{_selkie.BUILD}:{os.environ['PATH']}"
            environment = {**os.environ, "SELKIE_SOCKET": str(agent.socket), "PATH": path}
            (folder / "dump").symlink_to("/bin/date")
            done = subprocess.run(line, shell=True, cwd=folder, env=environment, capture_output=True, text=True)
            return done, folder

        with concurrent.futures.ThreadPoolExecutor(MEMBERS) as pool:
            return list(pool.map(run_line, self.all))

    def test_the_documented_crontab_line_runs_on_one_machine(self):
        line = re.search("selkie run --one dump .*", (_selkie.SOURCE / "docs/jobs.md").read_text()).group()
        results = self.cron(line.replace("/srv", "."))
        self.assertEqual({(done.returncode, done.stderr) for done, _ in results}, {(0, "")})
        (archive,) = [path for _, folder in results for path in folder.glob("dump.sql.gz")]
        self.assertIn(b"UTC", gzip.decompress(archive.read_bytes()))

    def test_errors_for_shell_syntax_point_to_sh(self):
        for line, machines in (
            ("cd / && echo ran", MEMBERS),
            ("TOKEN=secret true && echo ran", MEMBERS),
            ("'true && echo ran'", 1),
            ("umask 077", 1),
        ):
            results = [done for done, _ in self.cron(f"selkie run --one shell -- {line}")]
            self.assertEqual([done.stdout for done in results], [""] * MEMBERS)
            self.assertEqual(sum(done.returncode == 127 and "sh -c '...'" in done.stderr for done in results), machines)
            self.assertNotIn("secret", "".join(done.stderr for done in results))
            self.assertEqual(_jobs.until_state(self.all[0], "shell", "failed")["last"]["exit_status"], 127)

    def test_wrong_arguments_run_nothing(self):
        owner = self.owner("backup")
        for words, complaint in (
            (("echo", "--one", "backup"), "--one JOB is expected"),
            (("--leader", "db", "--quorum", "2", "echo"), "--leader takes none of the flags for jobs"),
            (("--one", "backup"), "COMMAND... is expected"),
            (("--one", "backup", "--tag", "a", "--service", "b", "echo"), "cannot be used together"),
            (("--one", "backup", "--json", "echo"), "unknown flag"),
            (("--one", "", "echo"), "not an empty string"),
            (("--one=", "echo", "true"), "--one needs a value: JOB, not an empty string"),
            (("--one", "backup", "--tag=", "echo", "true"), "not an empty string"),
            (("--one", "backup", "--quorum", "0", "echo"), "--quorum 0: "),
        ):
            code, out, err = owner.run("run", *words)
            self.assertEqual((code, out, err.count("\n")), (2, "", 1), err)
            self.assertIn(complaint, err)
        code, out, err = _selkie.run("run", "--socket", self.agents.folder / "nosuch", "--one", "backup", "echo")
        self.assertEqual((code, out), (4, ""))


class Takeover(unittest.TestCase):
    def test_another_machine_runs_the_job_of_one_that_is_gone(self):
        with _agents.Agents() as agents:
            first = agents.start("--profile", "local")
            others = [agents.start("--profile", "local", join=first) for _ in range(2)]
            left = [first, *others]
            for gone in ("leave", "crash"):
                until(lambda: all(self.alive(agent) == len(left) for agent in left), *left)
                ran = _jobs.call(left, "backup")
                self.assertEqual(len(ran), 1)
                left.remove(ran[0])
                if gone == "leave":
                    ran[0].run("leave")
                else:
                    ran[0].signal(signal.SIGKILL)
            until(lambda: left[0].run("run", "--one", "backup", "echo", "done")[1] != "")

    @staticmethod
    def alive(agent):
        return agent.json("info")["members"]["alive"]


class Weights(unittest.TestCase):
    def test_a_weight_that_does_not_count_as_written_is_warned_about(self):
        agent = self.enterContext(_agents.Agents()).start("--tag", "weight=1024")
        self.assertIn("the tag weight=1024 counts as weight=1 ", agent.text())
        for value, counted in (("101", 100), ("heavy", 1), ("-1", 1), ("0.5", 1)):
            code, _, err = agent.run("tags", "set", f"weight={value}")
            self.assertEqual(code, 0)
            for text in (err, agent.text()):
                self.assertIn(f"the tag weight={value} counts as weight={counted} ", text)
        self.assertEqual(agent.run("tags", "set", "weight=100", "weights=x"), (0, "", ""))


class Joining(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.seed = self.agents.start("--profile", "local", bind="127.0.0.2:0")  # another machine

    def test_a_machine_whose_seeds_are_silent_waits_until_it_stops_joining_and_warns(self):
        self.assertEqual(self.seed.run("run", "--one", "backup", "echo", "done"), (0, "done\n", ""))
        other = self.agents.start("--profile", "local", "--cluster", "other", join=self.seed)
        code, out, err = other.run("run", "--one", "backup", "echo", "done")
        self.assertEqual((code, out), (0, "done\n"))
        self.assertRegex(err, "warning: no seed answers this agent.*--quorum 2 would prevent that")
        self.assertIs(other.json("owner", "backup")["joining"], False)
        self.assertEqual(other.run("run", "--one", "backup", "--quorum", "2", "echo", "done")[:2], (1, ""))


PROGRAM = os.path.join(os.environ["SELKIE_BUILD_DIR"], "examples", "member")


@unittest.skipUnless(os.path.exists(PROGRAM), "built without the examples")
class WithProgram(unittest.TestCase):
    def test_a_program_in_the_cluster_owns_no_job(self):
        agents = self.enterContext(_agents.Agents())
        key = agents.folder / "key"
        key.write_text(_selkie.run("keygen")[1])
        key.chmod(0o600)
        agent = agents.start("--key", key, "--cluster", "demo")
        program = subprocess.Popen([PROGRAM, key, "127.0.0.1:0", agent.address], stdout=subprocess.DEVNULL)
        self.addCleanup(program.wait)
        self.addCleanup(program.kill)
        agent.until_prints("2 members are alive", "wait", "--members", "2")  # and they agree, also on their data
        for job in range(20):
            self.assertEqual(agent.run("run", "--one", f"job {job}", "--", "echo", "done"), (0, "done\n", ""))


if __name__ == "__main__":
    unittest.main()

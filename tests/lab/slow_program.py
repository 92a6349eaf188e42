"""The program as a user meets it: what it prints, what it returns, and what it does when something is in its way."""

import os
import pathlib
import resource
import signal
import subprocess
import tempfile
import unittest

import _selkie
from test_json import VIOLATES

QUICKLY = "--members 6 --duration 20s --crash 1@5s"


def with_output(path, *arguments):
    """Its exit code and standard error, if its standard output goes there."""
    with open(path, "w", encoding="utf-8") as out:
        done = subprocess.run(
            [str(_selkie.SELKIE), *arguments], stdout=out, stderr=subprocess.PIPE, text=True, check=False
        )
    return done.returncode, done.stderr


class Outcome(unittest.TestCase):
    def test_the_report_says_what_was_asked_for_and_how_to_have_it_again(self):
        code, out, err = _selkie.sim("--members 1000 --duration 5s --seed 9 --loss 2% --crash 10@2s")
        self.assertEqual((code, err), (0, ""))
        self.assertTrue(out.startswith("10 of 10 crashes were not noticed by all others by the end.\n"), out)
        self.assertIn("\n1,000 members for 5s, lan, a probe each 1s; a packet takes 1ms to 3ms, 2% are lost\n", out)
        again = out.splitlines()[-1]
        self.assertEqual(again, "Again: selkie sim --members 1000 --duration 5s --loss 2% --crash 10@2s --seed 9")
        self.assertEqual(_selkie.run(*again.split()[2:]), (0, out, ""))

    def test_the_report_tells_what_happened_apart(self):
        out = _selkie.sim("--members 10 --duration 30s --crash 2@5s --slow 1@5s,by=1ms")[1]
        self.assertRegex(out, r"\nAfter the event \(crash\), 2 members were .*\n(.*\n){6}  ... by all .* -\n")
        self.assertRegex(out, r"\nAfter the event \(slow\), 1 member was\n(.*\n){3}  declared down +never\n\n")
        out = _selkie.sim("--members 10 --duration 30s --crash 2@5s --slow 1@5s,by=1ms --seeds 1..2")[1]
        self.assertIn("\nTimes are those of all events together: crash, slow.\n", out)
        self.assertNotIn("all events", _selkie.sim(QUICKLY + " --seeds 1..2")[1])

    def test_where_nobody_could_notice_nothing_was_missed(self):
        out = _selkie.sim("--members 5 --duration 9s --crash all@5s")[1]
        self.assertIn("\nSomething happened to 5 members when no other could notice\n", out)
        self.assertNotIn("never", out)
        run = _selkie.result("--members 5 --duration 9s --crash all@5s")
        self.assertEqual((run["subjects"], run["distributions"]["first_down_s"]["count"]), (5, 0))

    def test_one_member_is_not_several(self):
        out = _selkie.sim("--members 1 --duration 9s")[1]
        self.assertIn("\n1 member for 9s, ", out)
        self.assertIn("\nAt the end, after 9.00 s, 1 member runs. ", out)

    def test_the_same_seed_gives_the_same_bytes(self):
        for flags in (QUICKLY, QUICKLY + " --json", QUICKLY + " --seeds 1..4 --sweep loss=0,10% --json"):
            self.assertEqual(_selkie.sim(flags), _selkie.sim(flags))
        self.assertNotEqual(_selkie.sim(QUICKLY + " --json"), _selkie.sim(QUICKLY + " --json --seed 2"))

    def test_how_many_run_at_once_changes_nothing(self):
        for form in ("", " --json"):
            flags = QUICKLY + " --seeds 1..6 --sweep loss=0,10%,30%" + form
            one = _selkie.sim(flags + " --jobs 1")
            self.assertEqual(one[0], 0)
            self.assertEqual(_selkie.sim(flags + " --jobs 5"), one)

    def test_a_sweep_prints_a_line_for_each_point(self):
        code, out, _ = _selkie.sim(QUICKLY + " --seeds 1..3 --sweep loss=0,10% --sweep crash.who=1,2")
        self.assertEqual(code, 0)
        lines = [line.split() for line in out.splitlines() if line.endswith("/3")]
        self.assertEqual([line[:2] for line in lines], [["0", "1"], ["0", "2"], ["10%", "1"], ["10%", "2"]])

    def test_a_check_that_fails_is_told_and_the_result_is_there(self):
        code, out, err = _selkie.sim(VIOLATES)
        self.assertEqual((code, err), (3, ""))
        self.assertRegex(out, r"A check failed \d+ times?, first at \d+\.\d{6} s: BACKLOG: sent the same updates")
        self.assertIn("Load of each member", out)
        code, out, _ = _selkie.sim(VIOLATES.replace("--seed 1291", "--seeds 1291,1292"))
        self.assertEqual(code, 3)
        self.assertRegex(out, r"\d+ of the simulator's checks failed")

    def test_checks_that_cannot_come_due_are_named(self):
        out = _selkie.sim("--members 5 --duration 30s --checks")[1]
        self.assertRegex(out, r"No check failed\.\n  DETECTION .* not in this run\n  CONVERGENCE .* not in this run\n")
        out = _selkie.sim("--members 5 --duration 10m --checks --preset simple")[1]
        self.assertRegex(out, r"DETECTION .* without faults\n  CONVERGENCE is not checked with these settings\n")

    def test_a_sweep_is_headed_by_its_first_point(self):
        out = _selkie.sim("--duration 5s --sweep members=5,10")[1]
        self.assertIn("\nThe first point, members=5:\n5 members for 5s, ", out)


class Scenarios(unittest.TestCase):
    def test_flags_change_what_a_file_says(self):
        with tempfile.NamedTemporaryFile("w", suffix=".sim") as file:
            file.write("members 6\nduration 20s\ncrash 1@5s\nseed 4\n")
            file.flush()
            wanted = _selkie.sim(QUICKLY + " --seed 5 --json")
            self.assertEqual(_selkie.run("sim", "--seed", "5", "--json", file.name), wanted)
            self.assertEqual(_selkie.run("sim", file.name, "--seed", "5", "--json"), wanted)


class Trouble(unittest.TestCase):
    def test_what_makes_no_sense_is_refused_before_anything_runs(self):
        for flags in (
            "--crsh 1@2s",
            "--members many",
            "--crash 10@2s --members 10",
            "--duration 0",
            "--sweep loss=1%,200% --members 65535",
            "--html",
            "nowhere.sim",
            "--slow 1@1s,by=2h",
            "--seeds 9..1",
        ):
            code, out, err = _selkie.sim(flags)
            self.assertEqual((code, out), (2, ""), flags)
            self.assertTrue(err.startswith("selkie sim: ") and err.count("\n") == 1, err)

    @unittest.skipUnless(os.path.exists("/dev/full"), "no /dev/full here")
    def test_a_full_disk_is_an_error(self):
        for form in (
            [],
            ["--json"],
            ["--print-scenario"],
            ["--help"],
            ["--seeds", "1..2"],
            ["--seeds", "1..2", "--json"],
        ):
            code, err = with_output("/dev/full", "sim", *QUICKLY.split(), *form)
            self.assertEqual(code, 1, form)
            self.assertIn("No space left on device", err)
        self.assertEqual(with_output("/dev/full", "help", "sim")[0], 1)
        self.assertEqual(with_output("/dev/full", "--version")[0], 1)

    def test_closed_output_is_an_error(self):
        done = subprocess.run(
            [str(_selkie.SELKIE), "sim", *QUICKLY.split()],
            stderr=subprocess.PIPE,
            text=True,
            check=False,
            preexec_fn=lambda: os.close(1),
        )
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("standard output", done.stderr)

    def test_a_page_takes_no_place_of_a_stream_that_is_closed(self):
        def without(*streams):
            with tempfile.TemporaryDirectory() as folder:
                page = pathlib.Path(folder, "page.html")
                done = subprocess.run(
                    [str(_selkie.SELKIE), "sim", *QUICKLY.split(), "--html", page],
                    stdout=subprocess.PIPE,
                    stderr=subprocess.PIPE,
                    check=False,
                    preexec_fn=lambda: [os.close(stream) for stream in streams],
                )
                return done.returncode, page.read_bytes()

        code, page = without()
        self.assertEqual((code, page[:9]), (0, b"<!DOCTYPE"))
        self.assertTrue(without(1) == (1, page))
        self.assertTrue(without(0, 1, 2) == (1, page))
        self.assertTrue(without(2) == (0, page))

    @unittest.skipUnless(
        os.path.exists(f"/proc/self/task/{os.getpid()}/children"), "nobody says who the children are here"
    )
    def test_no_run_outlives_the_program(self):
        program = subprocess.Popen(
            [str(_selkie.SELKIE), "sim", "--members", "100", "--duration", "100h", "--seeds", "1..2", "--jobs", "2"],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
        )
        children = pathlib.Path(f"/proc/{program.pid}/task/{program.pid}/children")
        while len(children.read_text(encoding="ascii").split()) < 2:
            self.assertIsNone(program.poll())
        runs = [int(run) for run in children.read_text(encoding="ascii").split()]
        program.kill()
        try:
            program.communicate(timeout=30)  # until nobody holds its standard error any more
        except subprocess.TimeoutExpired:
            for run in runs:
                os.kill(run, signal.SIGKILL)
            self.fail("its runs go on")

    def test_a_signal_ends_the_simulation(self):
        command = [_selkie.SELKIE, "sim", "--members", "100", "--duration", "100h", "--progress"]
        simulation = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        self.addCleanup(simulation.wait)
        self.addCleanup(simulation.kill)
        self.assertIn(b"to go", simulation.stderr.readline())  # it runs
        simulation.terminate()
        self.assertEqual(simulation.wait(60), -signal.SIGTERM)
        simulation.stderr.close()

    def test_a_reader_that_goes_away_is_an_error(self):
        reading, writing = os.pipe()
        os.close(reading)
        done = subprocess.run(
            [str(_selkie.SELKIE), "sim", *QUICKLY.split()],
            stdout=writing,
            stderr=subprocess.PIPE,
            text=True,
            check=False,
        )
        os.close(writing)
        self.assertEqual(done.returncode, 1)
        self.assertIn("Broken pipe", done.stderr)

    def test_a_run_that_dies_is_named(self):
        def one_second():
            resource.setrlimit(resource.RLIMIT_CPU, (1, 1))

        code, out, err = _selkie.sim(
            "--members 2000 --duration 1h --sweep loss=50% --seeds 7..8", preexec_fn=one_second
        )
        self.assertEqual((code, out), (1, ""))
        self.assertRegex(err, r"^selkie sim: the run of loss=50%, seed [78] died of signal \d+ \(.*\)\n$")


class Progress(unittest.TestCase):
    LONG = "--members 60 --duration 30m --loss 20%"  # some seconds, on any machine

    def test_it_is_told_on_standard_error_if_asked_for(self):
        code, out, err = _selkie.sim("--members 2 --duration 1s --seeds 1..3 --progress")
        self.assertEqual((code, err), (0, ""))  # that takes far less than a second
        self.assertIn("Load", out)

    @unittest.skipUnless(_selkie.QUICK, "takes too long here")
    def test_a_long_run_says_how_far_it_is(self):
        code, _, err = _selkie.sim(self.LONG + " --progress")
        self.assertEqual(code, 0)
        self.assertRegex(err, r"^\d+(\.\d+)? (s|min) of (1800 s|30(\.0)? min), \d+ %, about .* to go\n")
        self.assertEqual(_selkie.sim(self.LONG)[2], "")  # no terminal


class Deeper(unittest.TestCase):
    """Numbers that are known otherwise."""

    def test_the_first_ping_comes_after_a_period_on_average(self):
        point = _selkie.result("--members 100 --crash 5@10s --duration 20s --seeds 1..10")["points"][0]
        of = point["distributions"]["first_ping_s"]
        self.assertEqual(of["count"], 50)
        self.assertAlmostEqual(of["mean"], 1, delta=0.45)  # of an exponential time: three standard deviations
        self.assertAlmostEqual(point["distributions"]["first_suspect_s"]["mean"], of["mean"] + 1, delta=0.05)

    def test_loss_is_as_large_as_asked_for(self):
        run = _selkie.result("--members 50 --duration 60s --loss 10%")
        self.assertAlmostEqual(run["undelivered"]["lost"] / run["traffic"]["packets"], 0.1, delta=0.01)


if __name__ == "__main__":
    unittest.main()

"""Programs that agents run when something happens, and queries that they answer."""

import json
import os
import pathlib
import resource
import signal
import subprocess
import unittest

import _agents
from _agents import _selkie, until
from _loopback import member_address
from _status import until_finding

NAMELESS_NODE = _selkie.BUILD / "examples" / "node"
STRANGE = "a \"b\" 'c' $(touch x) `d` \\ \x1b[31m %s\n\u202e"
KEEP = """#!/bin/sh
cat >"$0.$SELKIE_EVENT$SERF_EVENT.input"
printf %s "$SELKIE_EVENT_PAYLOAD" >"$0.payload"
env >"$0.env"
echo "$@" >>"$0.runs"
"""


class Case(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def program(self, name, text=KEEP):
        path = self.agents.folder / name
        path.write_text(text)
        path.chmod(0o755)
        return path

    def form(self, *agents):
        def names(agent):
            return [member["name"] for member in agent.json("members")["members"] if member["name"]]

        until(lambda: all(len(names(agent)) == len(agents) for agent in agents), *agents)


def read(path):
    """What a program wrote; "" until it is there."""
    return path.read_text() if path.exists() else ""


class Handlers(Case):
    def test_a_filter_that_cannot_match_is_refused(self):
        mistakes = {
            "service-failing:web*": "not a pattern",
            "member-join,event:deploy*": "event:deploy\\*: .*not a pattern",
            "query:*": "not a pattern",
            "member-failed:role=db*": "not a pattern",
            "user:": "leave out the colon",
            "service:web:http": "matches no instance",
            "member-join:role=db,member-left": "after the last event",
        }
        good = ["*", "leader:*", "kv:", "event:deploy-web,event:deploy-db", "service:web:80", "member-join:zones=a,b"]
        config = self.agents.folder / "agent.conf"
        agent = self.agents.start()
        for events, advice in mistakes.items():
            config.write_text(f"# the handler\non {events}=/bin/true secret\n")
            for command in ("validate", "agent"):
                code, _, err = _selkie.run(command, "--socket", self.agents.folder / "socket", "--config", config)
                self.assertEqual((code, "secret" in err), (2, False), err)
                self.assertRegex(err, f"agent.conf:2: .*{advice}")
        self.assertIn("not a pattern", agent.run("monitor", "event:deploy*")[2])
        config.write_text("".join(f"on {events}=/bin/true\n" for events in good))
        self.assertEqual(_selkie.run("validate", "--socket", self.agents.folder / "socket", config)[0], 0)

    def test_a_handler_gets_what_happened_as_text(self):
        keep = self.program("keep")
        agent = self.agents.start("--name", "one", "--tag", "my-role=web", "--on", f"event:deploy={keep} a b")
        self.assertEqual(agent.run("event", "other", "x"), (0, "", ""))
        self.assertEqual(agent.run("event", "deploy", STRANGE), (0, "", ""))
        until(lambda: read(pathlib.Path(f"{keep}.runs")) == "a b\n", agent)
        line = json.loads(read(pathlib.Path(f"{keep}.event.input")))
        self.assertEqual((line["kind"], line["name"], line["payload"]), ("event", "deploy", STRANGE))
        self.assertEqual(line["member"]["name"], "one")
        self.assertEqual(read(pathlib.Path(f"{keep}.payload")), STRANGE)
        self.assertIn("SELKIE_MEMBER_TAG_MY_ROLE=web", read(pathlib.Path(f"{keep}.env")).splitlines())
        self.assertFalse(pathlib.Path("x").exists())

    def test_a_stop_says_how_many_queued_events_it_drops(self):
        slow = self.program("slow", '#!/bin/sh\necho >"$0.runs"\nexec sleep 600\n')
        agent = self.agents.start("--on", f"event:deploy={slow} secret", "--on", "event:other=true")
        for version in "v1", "v2", "v3":
            agent.run("event", "deploy", version)
        until(lambda: read(pathlib.Path(f"{slow}.runs")), agent)
        agent.signal(signal.SIGTERM)
        agent.exit_code()
        (warning,) = (line for line in agent.text().splitlines() if "dropped" in line)
        self.assertIn(f" warning dropped 2 queued events for the handler {slow}: ", warning)

    def test_members_can_be_filtered_by_tag(self):
        keep = self.program("keep")
        first = self.agents.start("--profile", "local", "--on", f"member-failed,member-join:role=web={keep}")
        web = self.agents.start("--profile", "local", "--name", "web", "--tag", "role=web", join=first)
        db = self.agents.start("--profile", "local", "--name", "db", "--tag", "role=db", join=first)
        self.form(first, web, db)
        until(lambda: read(pathlib.Path(f"{keep}.member-join.input")), first)
        db.signal(signal.SIGKILL)
        web.signal(signal.SIGKILL)
        until(lambda: read(pathlib.Path(f"{keep}.member-failed.input")), first)
        until(lambda: sorted(first.members().values()) == ["alive", "failed", "failed"], first)
        until(lambda: read(pathlib.Path(f"{keep}.runs")) == "\n\n", first)
        self.assertEqual(json.loads(read(pathlib.Path(f"{keep}.member-failed.input")))["member"]["name"], "web")

    def test_every_member_is_reported_in_order_with_its_name(self):
        """The handlers are slower than the members that come."""
        log = {name: self.agents.folder / f"log.{name}" for name in ("one", "two", "three")}
        flags = []
        for name, file in log.items():
            slow = self.program(name, f'#!/bin/sh\necho "$SELKIE_MEMBER_NAME" >>{file}\nsleep 0.1\n')
            flags += ["--on", f"member-join={slow}"]
        others = [self.agents.start("--name", "web-0")]
        others += [self.agents.start("--name", f"web-{i}", join=others[0]) for i in range(1, 8)]
        self.form(*others)
        agent = self.agents.start(*flags, join=others[0])
        until(lambda: all(read(file).count("\n") == len(others) for file in log.values()), agent)
        self.assertEqual(sorted(read(log["one"]).split()), [f"web-{i}" for i in range(8)])
        self.assertEqual(read(log["two"]), read(log["one"]))
        self.assertEqual(read(log["three"]), read(log["one"]))

    def test_two_handlers_that_add_and_remove_members_take_turns(self):
        live = self.agents.folder / "live"
        live.mkdir()
        add = self.program("add", f'#!/bin/sh\ntouch $0.start\nsleep 1\ntouch {live}/"$SELKIE_MEMBER_NAME" $0.end\n')
        remove = self.program("remove", f'#!/bin/sh\nrm -f {live}/"$SELKIE_MEMBER_NAME"\ntouch $0.end\n')
        agent = self.agents.start("--on", f"member-join={add}", "--on", f"member-left={remove}")
        web = self.agents.start("--name", "web", join=agent)
        until(pathlib.Path(f"{add}.start").exists, agent)
        web.run("leave")
        until(lambda: pathlib.Path(f"{remove}.end").exists(), agent)
        self.assertTrue(pathlib.Path(f"{add}.end").exists())
        self.assertEqual(os.listdir(live), [])

    def test_a_job_in_the_background_lives_and_can_print(self):
        result = self.agents.folder / "result"
        job = self.program(
            "job", f"#!/bin/sh\n(for i in 1 2 3 4; do sleep 1; echo $i; done; echo done >{result}) &\necho started\n"
        )
        agent = self.agents.start("--name", "one", "--on", f"query:backup={job}")
        self.assertEqual(agent.run("query", "backup", "--timeout", "30s"), (0, "one: started\n", ""))
        until(lambda: read(result), agent)

    def test_events_that_are_dropped_are_counted_in_the_log(self):
        wait = self.program("wait", '#!/bin/sh\n[ -e "$0.go" ] || sleep 1000\n')
        agent = self.agents.start("--on", f"event={wait}")
        agent.run("event", "first")
        connection = _agents.Connection(agent)
        for _ in range(1100):
            status = None
            while status != 200:  # there can be too many events at the moment
                connection.request("POST", "/v1/event", json.dumps({"name": "more", "payload": 1000 * "x"}))
                with connection.getresponse() as response:
                    response.read()
                    status = response.status
        until(lambda: f"events for the handler {wait}: its queue exceeded 1 MiB" in agent.text(), agent)
        agent.run("leave")  # which ends the program
        agent.exit_code()

    def test_many_queries_keep_no_event_waiting_and_end_in_time(self):
        wait = self.program("wait", '#!/bin/sh\necho >>"$0.runs"\nuntil [ -e "$0.go" ]; do sleep 0.05; done\n')
        keep = self.program("keep")
        agent = self.agents.start("--on", f"query={wait}", "--on", f"event={keep}")
        connections = [_agents.Connection(agent) for _ in range(17)]  # one more than run at once
        for connection in connections[:-1]:
            connection.request("POST", "/v1/query", json.dumps({"name": "a", "timeout_s": 600}))
        until(lambda: read(pathlib.Path(f"{wait}.runs")).count("\n") == 16, agent)
        connections[-1].request("POST", "/v1/query", json.dumps({"name": "a", "timeout_s": 0.1}))
        self.assertIn(b"silent", connections[-1].getresponse().read())
        agent.run("event", "deploy")
        until(lambda: read(pathlib.Path(f"{keep}.runs")), agent)
        pathlib.Path(f"{wait}.go").touch()
        for connection in connections[:-1]:
            self.assertIn(b"answer", connection.getresponse().read())
        until(lambda: "\nselkie_handler_events_dropped_total 1\n" in agent.run("stats", "--prometheus")[1], agent)
        until_finding(agent, "SelkieHandlersTooSlow", "1 event")
        self.assertEqual(len(read(pathlib.Path(f"{wait}.runs"))), 16)

    def test_one_event_is_handled_after_the_other(self):
        log = self.agents.folder / "log"
        slow = self.program("slow", f'#!/bin/sh\necho "$SELKIE_EVENT_PAYLOAD" >>{log}\nsleep 0.05\necho end >>{log}\n')
        agent = self.agents.start("--on", f"event={slow}")
        for number in range(5):
            agent.run("event", "count", number)
        until(lambda: read(log).count("end") == 5, agent)
        self.assertEqual(read(log), "".join(f"{number}\nend\n" for number in range(5)))

    def test_failing_and_hanging_programs_are_logged(self):
        bad = self.program("bad", "#!/bin/sh\ncat /dev/stdin\nseq 20\necho '\x1b[31mwhy' >/dev/stderr\nexit 3\n")
        hang = self.program("hang", "#!/bin/sh\necho waiting\nsleep 1000 & sleep 1000\n")
        agent = self.agents.start(
            *("--on", f"event:bad={bad}", "--on", f"event:hang={hang}", "--on", "event:none=/nosuch"),
            *("--handler-timeout", "3s"),  # time enough to print something
        )
        for name in ("bad", "hang", "none"):
            agent.run("event", name)
        until(lambda: "it timed out" in agent.text() and "waiting" in agent.text(), agent)
        text = agent.text()
        self.assertIn(f"the handler {bad} failed with exit code 3\n", text)
        self.assertIn("  20\n", text)
        self.assertIn("\\x1b[31mwhy\n", text)
        self.assertNotIn("  12\n", text)
        self.assertIn("cannot run the handler /nosuch: no such file or directory", text)

    def test_a_handler_that_ends_during_a_pause_of_the_agent_has_not_timed_out(self):
        """The pause begins while the agent sleeps, so its timers come first afterwards."""
        freeze = "until grep -q ') S ' /proc/$PPID/stat; do :; done; kill -STOP $PPID"
        pause = self.program("pause", f'#!/bin/sh\n{freeze}\n(sleep 3.1; kill -CONT $PPID; touch "$0.done") &\n')
        agent = self.agents.start("--on", f"event={pause}", "--handler-timeout", "3s")
        agent.run("event", "any")
        until(lambda: pathlib.Path(f"{pause}.done").exists() and agent.is_listening(), agent)
        self.assertNotIn("timed out", agent.text())

    def test_an_agent_does_not_wait_for_its_handlers(self):
        hang = self.program("hang", "#!/bin/sh\necho $$ >$0.pid\nexec sleep 1000\n")
        agent = self.agents.start("--on", f"event={hang}")
        agent.run("event", "any")
        until(lambda: read(pathlib.Path(f"{hang}.pid")), agent)
        self.assertEqual(agent.run("leave")[0], 0)
        self.assertEqual(agent.exit_code(), 0)
        until(lambda: not pathlib.Path("/proc", read(pathlib.Path(f"{hang}.pid")).strip()).exists())

    def test_no_free_descriptors(self):
        """Handlers need some. The agent goes on without them."""
        agent = self.agents.start("--on", "event=/bin/true", "--on", "query:a=/bin/echo")
        _, most = resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE)
        used = len(os.listdir(f"/proc/{agent.process.pid}/fd"))
        resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE, (used + 3, most))
        for _ in range(5):
            agent.run("event", "any")
        until(lambda: "cannot run the handler /bin/true: too many open files" in agent.text(), agent)
        self.assertEqual(agent.run("query", "a")[0], 1)
        resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE, (most, most))
        self.assertEqual(agent.run("query", "a")[0], 0)

    def test_handlers_change_without_a_restart(self):
        keep, config = self.program("keep"), self.agents.folder / "agent.conf"
        config.write_text("on event:one=/nosuch\n")
        agent = self.agents.start("--config", config)
        config.write_text(f"on event:two={keep}\n")
        agent.signal(signal.SIGHUP)
        until(lambda: "reloaded the settings" in agent.text(), agent)
        agent.run("event", "one")
        agent.run("event", "two")
        until(lambda: read(pathlib.Path(f"{keep}.runs")), agent)
        self.assertNotIn("cannot run", agent.text())

    def test_a_new_handler_receives_the_present_members(self):
        keep, config = self.program("keep"), self.agents.folder / "agent.conf"
        missing = "on member-left=/nosuch\non member-failed=/nosuch\n"
        config.write_text(f"on event=/bin/true\n{missing}")
        agent = self.agents.start("--config", config)
        other = self.agents.start("--name", "other", join=agent)
        until(lambda: other.address in agent.text(), agent)
        self.assertEqual(agent.text().count("the handler /nosuch will fail: no such file or directory"), 1)
        config.write_text(f"on event=/bin/true\non member-join={keep}\n{missing}")
        agent.signal(signal.SIGHUP)
        until(lambda: read(pathlib.Path(f"{keep}.runs")), agent)
        self.assertIn("SELKIE_MEMBER_NAME=other", read(pathlib.Path(f"{keep}.env")).splitlines())

    def test_handlers_receive_changes_of_the_local_tags_once(self):
        keep = self.program("keep")
        agent = self.agents.start("--name", "own", "--tag", "a=b", "--on", f"member-update={keep}")
        for value in ("c", "c", "d"):
            self.assertEqual(agent.run("tags", "set", f"a={value}")[0], 0)
            until(lambda value=value: f"TAG_A={value}\n" in read(pathlib.Path(f"{keep}.env")), agent)
        self.assertEqual(agent.run("event", "end")[0], 0)
        until(lambda: "event end" in agent.text(), agent)
        self.assertEqual(read(pathlib.Path(f"{keep}.runs")), "\n\n")

    def test_selkie_tags_set_publishes_all_its_tags_as_one_change(self):
        seen = self.program("keep").with_name("seen")
        handler = seen.with_name("record")
        handler.write_text(f'#!/bin/sh\necho "$SELKIE_MEMBER_TAG_A $SELKIE_MEMBER_TAG_B" >>{seen}\n')
        handler.chmod(0o755)
        agent = self.agents.start("--on", f"member-update={handler}")
        other = self.agents.start("--name", "other", join=agent)
        until(lambda: other.address in agent.text(), agent)
        for value in range(10):
            self.assertEqual(other.run("tags", "set", f"a=v{value}", f"b=v{value}")[0], 0)
            until(lambda value=value: f" v{value}\n" in read(seen), agent)
        self.assertEqual(read(seen).splitlines(), [f"v{value} v{value}" for value in range(10)])

    def test_invalid_handlers_are_refused(self):
        for text, complaint in (
            ("./program", "EVENT=PROGRAM is expected"),
            ("event=", "EVENT=PROGRAM is expected"),
            ("member-joined=./program", "did you mean member-join?"),
            ("event,membr-left=./program", "did you mean member-left?"),
            ("member-join:role=web", "EVENT=PROGRAM is expected"),
            ("event=./program" + 64 * " x", "the program has 64 arguments, and the limit is 63"),
        ):
            code, _, err = _selkie.run("agent", "--on", text)
            self.assertEqual((code, err.count("\n")), (2, 1), err)
            self.assertIn(complaint, err)

    def test_handlers_of_serf_work_unchanged(self):
        keep = self.program("keep")
        first = self.agents.start(
            *("--name", "first", "--tag", "role=lb", "--serf-handlers"),
            *("--on", f"member-join,member-leave,user:deploy={keep} a; echo shell >>{keep}.runs"),
        )
        until(lambda: "first\t127.0.0.1\tlb\trole=lb\n" == read(pathlib.Path(f"{keep}.member-join.input")), first)
        second = self.agents.start("--name", "second", "--tag", "role=web", "--tag", "a=b", join=first)
        line = "second\t127.0.0.1\tweb\trole=web,a=b\n"
        until(lambda: read(pathlib.Path(f"{keep}.member-join.input")) == line, first)
        second.run("event", "deploy", "v42")
        until(lambda: read(pathlib.Path(f"{keep}.user.input")) == "v42\n", first)
        until(lambda: read(pathlib.Path(f"{keep}.runs")) == 3 * "a\nshell\n", first)
        environment = read(pathlib.Path(f"{keep}.env"))
        for variable in ("SERF_SELF_NAME=first", "SERF_SELF_ROLE=lb", "SERF_TAG_ROLE=lb", "SERF_USER_EVENT=deploy"):
            self.assertIn(f"{variable}\n", environment)
        second.run("leave")
        until(lambda: read(pathlib.Path(f"{keep}.runs")) == 4 * "a\nshell\n", first)
        self.assertEqual(read(pathlib.Path(f"{keep}.member-leave.input")), line)


class HandlersOfSerf(Case):
    """What they rely on besides, without which lists of members go wrong."""

    def test_one_runs_after_the_other_in_the_order_of_events(self):
        log = self.agents.folder / "log"
        flags = []
        for kind in ("member-join", "member-leave", "user"):
            handler = self.program(kind, f"#!/bin/sh\necho begin $SERF_EVENT >>{log}\nsleep 0.2\necho end >>{log}\n")
            flags += ["--on", f"{kind}={handler}"]
        agent = self.agents.start("--serf-handlers", *flags)
        other = self.agents.start("--name", "other", join=agent)
        until(lambda: "other" in agent.text(), agent)
        agent.run("event", "now")
        until(lambda: "event now" in agent.text(), agent)  # it waits for the clock of the new member
        other.run("leave")
        until(lambda: "begin member-leave\nend\n" in read(log), agent)
        events = ["member-join", "member-join", "user", "member-leave"]
        self.assertEqual(read(log), "".join(f"begin {event}\nend\n" for event in events))

    def test_members_of_one_moment_come_in_one_run(self):
        """One a line, and another run for what happens then."""
        log = self.agents.folder / "log"
        text = f'#!/bin/sh\nuntil [ -e "$0.go" ]; do sleep 0.1; done\necho $SERF_EVENT $(cut -f 1 | sort) >>{log}\n'
        wait = self.program("wait", text)
        agent = self.agents.start("--name", "own", "--serf-handlers", "--on", f"member-join,member-leave={wait}")
        others = [self.agents.start("--name", f"web-{number}", join=agent) for number in range(4)]
        for other in others:
            until(lambda other=other: other.address in agent.text(), agent)
        others[3].run("leave")
        until(lambda: " left\n" in agent.text(), agent)
        (self.agents.folder / "wait.go").touch()
        until(lambda: "member-leave" in read(log), agent)
        runs = ["member-join own", "member-join web-0 web-1 web-2 web-3", "member-leave web-3"]
        self.assertEqual(read(log).splitlines(), runs)

    def start_observer(self, *flags):
        """Its handler logs a line for each member."""
        self.log = self.agents.folder / "log"
        note = self.program("note", f'#!/bin/sh\ncut -f 1,4 | sed "s/^/$SERF_EVENT /" >>{self.log}\n')
        return self.agents.start("--name", "own", "--serf-handlers", "--on", f"*={note}", *flags)

    def until_logged(self, text, count=1):
        until(lambda: read(self.log).count(text) >= count)

    def test_a_forced_leave_follows_the_failure_unless_the_name_has_a_successor(self):
        agent = self.start_observer("--profile", "local")
        others = [self.agents.start("--name", name, "--profile", "local", join=agent) for name in ("replaced", "gone")]
        self.form(agent, *others)
        addresses = [other.address for other in others]
        for other in others:
            other.signal(signal.SIGKILL)
        self.until_logged("member-failed", 2)
        self.agents.start("--name", "replaced", "--profile", "local", join=agent)
        self.until_logged("member-join replaced", 2)
        for address in addresses:
            agent.run("force-leave", address)
        self.until_logged("member-leave gone")
        self.assertNotIn("member-leave replaced", read(self.log))

    def test_a_restart_with_other_tags_is_only_an_update(self):
        agent, address = self.start_observer("--failed-after", "1m"), member_address()
        for first, second in ("a=1", "b=1"), ("b=1", "a=1"), ("a=2", "b=1"):
            other = self.agents.start("--name", "other", "--tag", first, "--tag", second, join=agent, bind=address)
            agent.until_prints(first, "members")
            until(lambda: agent.text().count(" restarted\n") == len(self.agents.all) - 2, agent)
            other.signal(signal.SIGKILL)
            other.exit_code()
        self.until_logged("member-update other\ta=2")
        self.assertEqual(read(self.log).count("member-update"), 1, "another order is no update")
        self.assertEqual(read(self.log).count("member-join other"), 1)

    @unittest.skipUnless(NAMELESS_NODE.exists(), "the examples are not built")
    def test_a_member_without_a_name_goes_by_its_address(self):
        agent, address = self.start_observer("--profile", "local"), member_address()
        name = "member-" + address.replace(".", "-").replace(":", "-")
        node = self.enterContext(subprocess.Popen([NAMELESS_NODE, address, agent.address], stdout=subprocess.DEVNULL))
        self.addCleanup(node.kill)
        self.until_logged(f"member-join {name}\t")
        node.kill()
        self.until_logged(f"member-failed {name}\t")
        agent.run("force-leave", address)
        self.until_logged(f"member-leave {name}\t")

    def test_both_outputs_are_the_answer_and_none_is_none(self):
        both = self.program("both", "#!/bin/sh\necho one\necho two >&2\necho three\n")
        agent = self.agents.start(
            *("--name", "a", "--serf-handlers"), *("--on", f"query:both={both}", "--on", "query:quiet=:")
        )
        self.assertEqual(agent.run("query", "both"), (0, "a:\n  one\n  two\n  three\n", ""))
        self.assertEqual(agent.run("query", "quiet")[1], f"no answer from:\n  a {agent.address}: it has none\n")

    def test_a_queued_event_keeps_its_form_in_a_reload(self):
        log, config = self.agents.folder / "log", self.agents.folder / "agent.conf"
        wait = 'until [ -e "$0.go" ]; do sleep 0.05; done'
        note = self.program("note", f'#!/bin/sh\n{wait}\necho "$SELKIE_EVENT/$SERF_EVENT" >>{log}\n')
        native = f"on service,event={note}\nservice web:80\nservice db:5432\n"
        config.write_text(native)
        agent = self.agents.start("--config", config)
        for text in native, f"{native}serf-handlers\n", native:
            config.write_text(text)
            self.assertEqual(agent.run("reload")[0], 0)
            agent.run("event", "deploy")
        config.write_text(f"{native}serf-handlers\nservice api:81\n")
        self.assertEqual(agent.run("reload")[0], 0)
        pathlib.Path(f"{note}.go").touch()
        runs = ["service-passing/", "service-passing/", "event/", "/user", "event/", "service-passing/"]
        until(lambda: read(log).split() == runs, agent)

    def test_only_handlers_that_name_it_get_a_member_event_that_serf_lacks(self):
        named, every = self.program("named"), self.program("every")
        flags = ("--profile", "local", "--serf-handlers", "--on", f"member-suspect={named}", "--on", f"*={every}")
        agent = self.agents.start(*flags)
        other = self.agents.start("--profile", "local", join=agent)
        self.form(agent, other)
        other.signal(signal.SIGKILL)
        until(pathlib.Path(f"{every}.member-failed.input").exists, agent)
        until(pathlib.Path(f"{named}.member-suspect.input").exists, agent)
        self.assertFalse(pathlib.Path(f"{every}.member-suspect.input").exists())

    def test_the_log_names_the_script(self):
        agent = self.agents.start("--serf-handlers", "--on", "user=/no/such script", "--on", "user=exit 7")
        self.assertIn("the handler /no/such will fail: no such file or directory", agent.text())
        agent.run("event", "any")
        until(lambda: "the handler exit failed with exit code 7" in agent.text(), agent)


class Queries(Case):
    def test_answers_come_from_programs(self):
        who = self.program("who", '#!/bin/sh\necho "$SELKIE_SELF_NAME: $SELKIE_EVENT_PAYLOAD"\n')
        lines = self.program("lines", "#!/bin/sh\nseq 3\n")
        on = ("--on", f"query:who={who}", "--on", f"query:lines={lines}")
        first = self.agents.start("--name", "first", "--tag", "role=web", *on)
        second = self.agents.start("--name", "second", "--tag", "role=db", *on, join=first)
        third = self.agents.start("--name", "third", "--tag", "role=db", join=first)
        self.form(first, second, third)
        code, out, err = first.run("query", "who", "are you?")
        self.assertEqual((code, err), (1, ""))
        answers, _, missing = out.partition("no answer from:\n")
        self.assertEqual(sorted(answers.splitlines()), ["first: first: are you?", "second: second: are you?"])
        self.assertEqual(missing, f"  third {third.address}: it has none\n")
        self.assertEqual(third.run("query", "who", "--tag", "role=web"), (0, "first: first: \n", ""))
        self.assertEqual(third.run("query", "lines", "--name", "second"), (0, "second:\n  1\n  2\n  3\n", ""))
        code, out, _ = first.run("query", "--json", "who", STRANGE, "--name", "second")
        replies = [json.loads(line) for line in out.splitlines()]
        self.assertEqual([reply["reply"] for reply in replies], ["answer", "end"])
        self.assertEqual(replies[0]["answer"], f"second: {STRANGE}\n")

    def test_the_program_that_prints_something_answers(self):
        quiet = self.program("quiet", "#!/bin/sh\n")
        slow = self.program("slow", "#!/bin/sh\nsleep 0.1\necho slow\n")
        agent = self.agents.start("--name", "one", "--on", f"*={quiet}", "--on", f"query:a={slow}", "--on", "*=/nosuch")
        self.assertEqual(agent.run("query", "a"), (0, "one: slow\n", ""))

    def test_long_answers_arrive_whole(self):
        long = self.program("long", "#!/bin/sh\nseq 10000\n")
        first = self.agents.start("--name", "first")
        second = self.agents.start("--name", "second", "--on", f"query:long={long}", join=first)
        until(lambda: first.run("wait", "--members", "2")[0] == 0, first, second)
        code, out, _ = first.run("query", "long", "--json", "--name", "second")
        reply = json.loads(out.splitlines()[0])
        self.assertEqual((code, reply["answer"].split()), (0, [str(number) for number in range(1, 10001)]))

    def test_members_that_do_not_answer_are_named(self):
        hang = self.program("hang", "#!/bin/sh\nsleep 1000\n")
        large = self.program("large", "#!/bin/sh\nseq 20000\n")
        agent = self.agents.start("--name", "one", "--on", f"query:hang={hang}", "--on", f"query:large={large}")
        code, out, err = agent.run("query", "hang", "--timeout", "300ms")
        self.assertEqual((code, out, err), (1, f"no answer from:\n  one {agent.address}: silent\n", ""))
        code, out, err = agent.run("query", "large", "--json")
        self.assertEqual(len(json.loads(out.splitlines()[0])["answer"]), 65536)
        self.assertTrue(json.loads(out.splitlines()[0])["cut"])
        self.assertIn("was truncated to 65536 bytes", agent.text())

    def test_invalid_queries_are_refused(self):
        agent = self.agents.start()
        for arguments, code, complaint in (
            ((), 2, "NAME [PAYLOAD] is expected"),
            (("",), 1, '"name" is expected'),
            (("a\nb",), 1, "without control characters"),
            (("a", 1019 * "x"), 1, "a query more than 1,000"),  # an event may be that large
            (("a", 100_000 * "x"), 1, "more than 1,000 bytes"),  # above the limit of a request, too
            (("a", "--timeout", "2h"), 2, "--timeout"),
            (("a", "--tag", "no=such"), 1, "no member matches"),
        ):
            result, out, err = agent.run("query", *arguments)
            self.assertEqual((result, out, err.count("\n")), (code, "", 1), err)
            self.assertIn(complaint, err)


if __name__ == "__main__":
    unittest.main()

"""Shells complete commands, flags, and the names that the agent knows. timed/slow_completions has 1,000 members."""

import contextlib
import os
import re
import signal
import time
import unittest

import _agents
from _agents import _selkie, request, until
from _shells import Shell

FILES = "a file name"
MEMBER = "it's $(touch ran)"
AWKWARD = [
    "two words",
    "it's",
    'say "yes"',
    "'';touch ran;'",
    "$(touch ran)",
    "`touch ran`",
    "; touch ran",
    ">ran",
    "$HOME",
    "~",
    "*",
    "!!",
    "{a,b}",
    "back\\slash",
    "a:b=c@d",
    "#größe",
]
KEYS = ["flags/checkout", "flags/search/on", "motd", "-dash", *(f"{i:02}{key}" for i, key in enumerate(AWKWARD))]
KEYS += [f"only{i:02}/{key}" for i, key in enumerate(AWKWARD)] + ["$(touch ran)"]
KEYS += ["unassigned/\u0378$(touch ran)"]  # for such a character, bash quotes with $'...'


def setUpModule():
    global agents, agent
    agents = unittest.enterModuleContext(_agents.Agents())
    flags = "--profile", "local", "--election", "db quorum=1", "--election", "cron quorum=1"
    agent = agents.start(*flags, "--name", "web-1", "--service", "web:80", "--service", "web:81")
    agents.start("--profile", "local", "--name", MEMBER, "--service", "cache:6379", join=agent)
    gone = agents.start("--profile", "local", "--name", "gone", join=agent)
    until(lambda: {member["name"] for member in agent.json("members")["members"]} == {"web-1", MEMBER, "gone"}, agent)
    gone.signal(signal.SIGKILL)
    until(lambda: sorted(agent.members().values()) == ["alive", "alive", "failed"], agent)
    for key in KEYS:
        assert request(agent, "POST", "kv/set", {"key": key, "value": "secret"})[0] == 200, key
    agent.run("run", "--one", "backup", "--service", "web", "true")
    until(lambda: request(agent, "GET", "jobs")[1]["jobs"], agent)


def choices(line, socket=None):
    """For a line without quotes."""
    environment = {**os.environ, "SELKIE_SOCKET": str(socket or agent.socket)}
    code, out, err = _selkie.run("--complete", *line.split(" "), env=environment)
    assert code in (0, 1) and not err, (line, code, err)
    return FILES if code == 1 else {choice.split("\t")[0] for choice in out.splitlines()}


class Choices(unittest.TestCase):
    def check(self, cases):
        """Waits for choices that are expected, because a busy machine can exceed the half second."""
        for line, wanted in cases:
            found = until(lambda line=line: choices(line), agent) if wanted else choices(line)
            self.assertEqual(found, wanted or set(), line)

    def test_commands_and_their_flags_are_those_of_the_help(self):
        commands, _, topics = _selkie.run("help")[1].partition("\nTopics")
        commands, topics = (set(re.findall(r"(?m)^  ([a-z-]+)", text)) for text in (commands, topics))
        self.assertEqual(choices(""), commands)
        commands -= {"help", "version"}
        self.assertEqual(choices("help "), commands | topics)
        for command in commands:
            flags = set(re.findall(r"(?m)^  (--[a-z-]+)", _selkie.run("help", command)[1]))
            self.assertEqual(choices(f"{command} --"), flags, command)

    def test_actions_and_fixed_values(self):
        self.check([
            ("tags ", {"list", "get", "set", "delete"}),
            ("keys --force ", {"list", "install", "use", "remove"}),
            ("kv e", {"export", "endorse"}),
            ("authority ", {"new", "public"}),
            ("credential ", {"new", "install"}),
            ("jobs ", {"forget"}),
            ("agent --profile ", {"lan", "wan", "local"}),
            ("validate --log-format=", {"--log-format=text", "--log-format=json"}),
            ("members --stat f", {"failed"}),
            ("register web:80 --check-verify-tls ", {"yes", "no"}),
            ("report web ", {"passing", "warning", "failing"}),
            ("sim --preset wa", {"wan", "wan-plain"}),
            ("monitor log member-f", {"member-failed", "member-forgotten"}),
        ])

    def test_fixed_values_are_accepted_by_their_commands(self):
        for line in ("members --status", "services --state", "monitor --last 1", "validate --kv"):
            self.assertTrue(choices(f"{line} "), line)
            for choice in choices(f"{line} "):
                code, _, err = agent.run(*line.split(), choice)
                self.assertEqual(code, 0, err)

    def test_names_come_from_the_agent(self):
        live, services = {"web-1", MEMBER}, {"web", "cache"}
        self.check([
            *((line, live | {"gone"}) for line in ("why ", "members --name ", "services --member ", "wait --name ")),
            *((line, live) for line in ("rtt web-1 ", "rtt --from ", "leader db --transfer ", "query --name ")),
            ("revoke g", {"gone"}),
            ("force-leave g", {"gone"}),
            ("force-leave w", None),
            *((line, services) for line in ("services --name ", "deregister ", "wait --service ")),
            *((line, services) for line in ("run --service ", "owner --service ")),
            *((line, {"web"}) for line in ("drain ", "undrain --timeout 1s ", "report ")),
            *((line, {"db", "cron"}) for line in ("leader ", "run --leader ")),
            *((line, {"backup"}) for line in ("jobs forget ", "run --one ", "owner --job ")),
            ("why web-1 ", None),
            ("why --nonsense ", None),
            ("nonsense ", None),
        ])

    def test_keys_are_completed_up_to_a_slash_and_values_never(self):
        self.check([
            *((f"kv {action} f", {"flags/"}) for action in ("set", "get", "delete", "list", "watch", "export")),
            ("kv get flags/", {"flags/checkout", "flags/search/"}),
            ("kv set motd ", None),
            ("kv set motd s", None),
            ("kv get motd ", None),
        ])

    def test_a_name_that_would_be_a_flag_is_offered_only_after_two_dashes(self):
        self.assertNotIn("-dash", until(lambda: choices("kv get "), agent))
        self.check([("kv get -- -", {"-dash"})])

    def test_a_name_with_control_characters_is_not_offered(self):
        self.assertEqual(request(agent, "POST", "kv/set", {"key": "mo\u202ereversed", "value": ""})[0], 200)
        self.check([("kv get mo", {"motd"})])

    def test_paths_are_left_to_the_shell(self):
        lines = "agent --key ", "validate ", "keys install ", "kv import --replace p ", "revoke --import ", "sim "
        self.check([(line, FILES) for line in (*lines, "why --socket ", "run --one backup ./program --", "register ")])

    def test_the_socket_of_the_command_line_comes_before_that_of_the_environment(self):
        line = f"why --socket {agent.socket} w"
        self.assertEqual(until(lambda: choices(line, socket="/nowhere"), agent), {"web-1"})


class InBash(unittest.TestCase):
    SHELL = "bash"

    def start(self, socket):
        self.folder = agents.folder / self.id()
        self.folder.mkdir()
        (self.folder / "web.key").touch()
        self.shell = self.enterContext(contextlib.closing(Shell(self.SHELL, self.folder, socket)))

    def check(self, keys, *wanted):
        """Tries again, because a busy machine can exceed the half second."""
        deadline = time.monotonic() + _agents.DEADLINE
        found = self.shell.arguments_after(keys)
        while found != list(wanted) and time.monotonic() < deadline:
            found = self.shell.arguments_after(keys)
        self.assertEqual(found, list(wanted), self.shell.output)

    def test_tab_completes_commands_flags_names_and_files(self):
        self.start(agent.socket)
        self.check("memb\t--stat\tfa\t", "members", "--status", "failed")
        self.check("members --status=fa\t", "members", "--status=failed")
        self.check("why we\t", "why", "web-1")
        self.check("kv ge\tfl\tse\t\t", "kv", "get", "flags/search/on")
        self.check("kv set motd we\t", "kv", "set", "motd", "we")
        self.check("agent --key we\t", "agent", "--key", "web.key")
        self.check("agent --key=we\t", "agent", "--key=web.key")
        self.check("kv set motd - <we\t", "kv", "set", "motd", "-")

    def test_awkward_names_stay_text(self):
        self.start(agent.socket)
        self.check("why it\t", "why", MEMBER)
        self.check("members --name=it\t", "members", f"--name={MEMBER}")
        self.check("kv get \\$\t", "kv", "get", "$(touch ran)")
        for i, key in enumerate(AWKWARD):
            self.check(f"kv get {i:02}\t", "kv", "get", f"{i:02}{key}")
            self.check(f"kv get only{i:02}/\t", "kv", "get", f"only{i:02}/{key}")
        self.assertFalse((self.folder / "ran").exists())

    def test_what_was_typed_may_have_quotes(self):
        self.start(agent.socket)
        self.check("kv get 00two\\ w\t", "kv", "get", "00two words")
        self.check("kv get '00two w\t", "kv", "get", "00two words")
        self.check('kv get "01it\t', "kv", "get", "01it's")
        self.check("kv 'get' '04$(t\t", "kv", "get", "04$(touch ran)")
        self.check("kv get 14a:b=\t", "kv", "get", "14a:b=c@d")
        self.check("kv get 14a:b=c@\t", "kv", "get", "14a:b=c@d")
        self.assertFalse((self.folder / "ran").exists())

    def test_a_name_cannot_end_the_quote_that_was_typed(self):
        self.start(agent.socket)
        for quote, key in (("'", "'';touch ran;'"), ('"', "$(touch ran)"), ('"', "`touch ran`"), ('"', 'say "yes"')):
            prefix = f"only{AWKWARD.index(key):02}/"
            if self.SHELL == "bash":  # it offers no such name, and so leaves the quote open
                self.check(f"kv get {quote}{prefix}\t{quote}", "kv", "get", prefix)
            else:
                self.check(f"kv get {quote}{prefix}\t", "kv", "get", prefix + key)
        self.assertFalse((self.folder / "ran").exists())

    def test_without_an_agent_nothing_is_completed_or_printed(self):
        self.start(agents.folder / "none.sock")
        self.check("why we\t", "why", "we")
        self.assertNotIn("agent", self.shell.output)
        self.check("members --status fa\t", "members", "--status", "failed")

    def test_a_stopped_agent_does_not_block_the_shell(self):
        stopped = self.enterContext(_agents.Agents()).start()
        stopped.signal(signal.SIGSTOP)
        self.start(stopped.socket)
        began = time.monotonic()
        self.check("why we\t", "why", "we")
        self.assertLess(time.monotonic() - began, 10)  # a command waits for 15 s
        self.assertNotRegex(self.shell.output, "(?i)alarm|respond")


class AfterSudo(InBash):
    """bash-completion completes the command after `sudo` with the whole last word as $2, quotes included."""

    def start(self, socket):
        super().start(socket)
        self.shell.enter('after_sudo() { _selkie selkie "${COMP_WORDS[COMP_CWORD]}"; }; record')
        self.shell.enter("complete -F after_sudo selkie; record")

    def test_a_name_that_cannot_be_printed_stays_text(self):
        self.start(agent.socket)
        self.check('kv get "unassigned/\t"', "kv", "get", "unassigned/")
        self.assertFalse((self.folder / "ran").exists())


class InZsh(InBash):
    SHELL = "zsh"


class InFish(InBash):
    SHELL = "fish"


if __name__ == "__main__":
    unittest.main()

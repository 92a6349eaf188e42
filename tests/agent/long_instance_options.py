"""Takes every option of an instance through the settings, the API, a reload and a restart. The options come from
`selkie help register`, which the table in agent/instances/instance_options.c generates."""

import dataclasses
import json
import pathlib
import re
import unittest

import _registration
from _agents import _selkie, request
from _registration import instances, stop

HERE = pathlib.Path(__file__).parent

# A value as a word and as JSON, by the flag's placeholder. Add the placeholder of a new text option here.
SAMPLES = {
    "": (None, True),
    "N": ("7", 7),
    "PORT": ("7", 7),
    "TIME": ("90s", 90),
    "yes|no": ("no", False),
    "ID": ("one", "one"),
    "TAG": ("canary", ["canary"]),
    "KEY=VALUE": ("zone=a", {"zone": "a"}),
    "KIND": ("grpc/a", "grpc/a"),
    "PATH": ("/health", "/health"),
    "NAME": ("example.com", "example.com"),
    "LIST": ("200,404", "200,404"),
    "TEXT": ("probe/1", "probe/1"),
}
# What other options need: a check that can use them.
NEEDS = {
    "check": [],
    "check-path": [],
    "check-verify-tls": ["check-path", "check-https"],
}


@dataclasses.dataclass
class Option:
    flag: str
    placeholder: str

    @property
    def word(self):
        return self.flag.removeprefix("service-")

    @property
    def field(self):
        return {"tag": "tags"}.get(self.word, self.word.replace("-", "_") + ("_s" * (self.placeholder == "TIME")))

    @property
    def needs(self):
        return [OPTIONS[word] for word in NEEDS.get(self.word, ["check-path"])]


def list_options():
    section = _selkie.run("help", "register")[1].partition("\nThe instance\n")[2].partition("\n\n")[0]
    options = [Option(*found) for found in re.findall(r"^  --([\w-]+) ?(\S*)", section, re.M)]
    return {option.word: option for option in options if option.flag not in ("ttl", "drain-delay")}


OPTIONS = list_options()


def as_words(options):
    values = {option.word: SAMPLES[option.placeholder][0] for option in options}
    return " ".join(word if value is None else f"{word}={value}" for word, value in values.items())


def as_json(options):
    return {option.field: SAMPLES[option.placeholder][1] for option in options}


def as_flags(options):
    values = {option.flag: SAMPLES[option.placeholder][0] for option in options}
    return [f"--{flag}" if value is None else f"--{flag}={value}" for flag, value in values.items()]


class EveryOption(_registration.Case):
    def setUp(self):
        super().setUp()
        self.assertGreaterEqual(len(OPTIONS), 20)

    def is_renewal(self, agent, option, options):
        """Registers the option's own instance, and returns whether the agent had exactly this definition."""
        return self.register(agent, f"{option.word}:1", **as_json(options))["renewed"]

    def assert_all_are_registered(self, agent):
        for option in OPTIONS.values():
            self.assertTrue(self.is_renewal(agent, option, [*option.needs, option]), option.word)

    def test_a_registration_keeps_it_across_a_reload_and_a_restart(self):
        agent = self.start()
        for option in OPTIONS.values():
            # If the comparison ignored the option, the renewals below would prove nothing.
            self.is_renewal(agent, option, option.needs)
            self.assertFalse(self.is_renewal(agent, option, [*option.needs, option]), option.word)
        self.assertEqual(request(agent, "POST", "reload", {})[0], 200)
        self.assert_all_are_registered(agent)
        stop(agent)
        self.assert_all_are_registered(self.start())

    def test_its_flag_and_its_word_mean_the_same_as_its_field(self):
        agent = self.start()
        for option in OPTIONS.values():
            options = [*option.needs, option]
            self.is_renewal(agent, option, options)
            for arguments in as_flags(options), as_words(options).split():
                self.assertTrue(agent.json("register", f"{option.word}:1", *arguments)["renewed"], arguments)

    def test_the_description_of_the_api_has_its_field(self):
        described = (_selkie.SOURCE / "docs/openapi.yaml").read_text()
        for option in OPTIONS.values():
            self.assertTrue(f" {option.field}:" in described, f"docs/openapi.yaml lacks {option.field}")

    def test_a_setting_has_it_at_the_start_and_after_a_reload(self):
        """The settings may repeat an instance only with the same options, which shows what the agent has read."""

        def line(option, options):
            return f"service {option.word}:1 id={option.word} {as_words(options)}\n"

        # Each line has an ID already, and only registrations can be removed.
        options = [option for option in OPTIONS.values() if option.word not in ("id", "remove-after")]
        settings = "".join(2 * line(option, [*option.needs, option]) for option in options)
        config = self.agents.folder / "agent.conf"
        config.write_text(settings)
        agent = self.start("--config", config)
        for option in options:
            config.write_text(settings + line(option, option.needs))
            status, answer = request(agent, "POST", "reload", {})
            self.assertEqual(status, 400, option.word)
            self.assertIn(f"{option.word} is given twice", answer["error"])
        config.write_text(settings)
        self.assertEqual(request(agent, "POST", "reload", {})[0], 200)
        self.assertEqual(set(instances(agent)), {option.word for option in options})


class StoredByVersion06(_registration.Case):
    """Version 0.6 wrote the file for these registrations."""

    BASIC = (
        "tag=a,B weight=3 strict check-path=/health?a=1 check-port=2 check-host=example.com check-status=200-204,404 "
        "check-every=90500ms check-timeout=250ms check-failures=4 check-grace=2m"
    )
    OTHERS = (
        "meta=z=1 meta=a=2 tag=any.text check-successes=2 check-https check-verify-tls=no check-warning-status=429 "
        "check-ttl=1h remove-after=2h"
    )
    INSTANCES = (
        "plain:1",
        f"basic:1 {BASIC} --ttl=1h",
        "tcp:127.0.0.2:1 check=TCP",
        "grpc:1 check=grpc/a.B",
        "successes:1 check=tcp check-successes=2",
        "verified:1 check=grpc check-https check-verify-tls=yes",
        f"all:1 {OTHERS} {BASIC} id=all/1 --ttl=1h",
    )
    NAMED = {
        "http": "https://:2/",
        "every_s": 90.5,
        "timeout_s": 0.25,
        "failures": 4,
        "successes": 2,
        "method": "HEAD",
        "verify_tls": False,
        "status": "200",
        "warning_status": "429",
        "remove_after_s": 7200,
    }
    DETAILS = {
        "warning_weight": 0,
        "tag_override": True,
        "tagged_addresses": {"lan": {"address": "127.0.0.2", "port": 2}},
        "checks": [NAMED],
        "meta": {"a": "1"},
        "tags": ["a b"],
        "strict": "implied",
    }
    FILE = HERE / "registrations-0.6.json"

    def register_all(self, agent):
        for words in self.INSTANCES:
            self.assertEqual(agent.run("register", *words.split())[0], 0, words)
        self.register(agent, "details:localhost:1", **self.DETAILS)

    def assert_file_is_that_of_06(self):
        """That version had two lists."""
        sample, written = (json.loads(path.read_text()) for path in (self.FILE, self.file))
        self.assertCountEqual(written["registrations"], sample["registrations"] + sample["definitions"])

    def test_the_same_registrations_give_the_same_entries(self):
        self.register_all(self.start())
        self.assert_file_is_that_of_06()

    def test_the_file_is_read_and_written_again_with_the_same_entries(self):
        self.file.write_text(self.FILE.read_text())
        agent = self.start()
        self.register(agent, "another:1")
        self.assertIn("another:1", self.stored())
        self.assertEqual(request(agent, "POST", "deregister", {"service": "another"})[0], 200)
        self.assert_file_is_that_of_06()
        self.assertEqual(len(instances(agent)), len(self.INSTANCES) + 1)


if __name__ == "__main__":
    unittest.main()

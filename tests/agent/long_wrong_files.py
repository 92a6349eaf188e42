"""A large file of the wrong kind gets one short message, and takes little memory."""

import resource
import unittest

from _agents import _selkie
from _certified import CertifiedCase, import_text, revoked_names

DENSE = "[" + "{}," * 2_500_000 + "{}]"
TOO_DENSE = "too many small JSON values"


def limit_memory():
    if _selkie.QUICK:  # sanitizers reserve terabytes
        resource.setrlimit(resource.RLIMIT_AS, (300 << 20, 300 << 20))


class WrongFiles(CertifiedCase):
    def test_commands_refuse_dense_json_before_they_parse_it(self):
        for command, text, complaint in (
            ("register -", DENSE, TOO_DENSE),
            ("kv import -", DENSE, 'entry 1: "key" is expected'),
            ("kv import -", f"[{DENSE}]", "an entry takes more than 1 MiB"),
        ):
            self.assertIn(complaint, _selkie.run(*command.split(), input=text, preexec_fn=limit_memory)[2])
        self.assertIn("at most 8 MiB", _selkie.run("register", "-", input=2 * DENSE, preexec_fn=limit_memory)[2])

    def test_the_densest_export_and_json_in_a_value_are_accepted(self):
        entries = [f'{{"key":"{number:x}","value":""}}' for number in range(100_000)]
        entries += [f'{{"key":"json/{number}","value":"\\"{"{}," * 5000}"}}' for number in range(200)]
        self.refuse(_selkie.run("kv", "import", "-", input=f"[{','.join(entries)}]"), "no agent", 4)

    def test_an_agent_starts_without_its_files_if_they_are_dense_json(self):
        for suffix in ("registrations", "catalog"):
            (self.folder / f"snapshot.{suffix}").write_text(DENSE)
        agent = self.agents.start("--snapshot", self.folder / "snapshot")
        self.assertEqual(agent.text().count(TOO_DENSE), 2, agent.text())

    def test_revoke_names_only_the_first_bad_lines(self):
        count = 200_000 if _selkie.QUICK else 2_000  # sanitizers check the whole rest of the text for each line
        agent, junk = self.start("ops-1"), "junk\n" * count
        status, _, errors = import_text(agent, junk)
        self.assertEqual((status, errors.count("\n"), "has no revocation" in errors), (1, 1, True))
        status, _, errors = import_text(agent, junk + self.authority.revocation("db-1"))
        self.assertEqual((status, errors.count("damaged"), f"not imported: {count}" in errors), (1, 10, True))
        self.assertEqual(revoked_names(agent), ["db-1"])


if __name__ == "__main__":
    unittest.main()

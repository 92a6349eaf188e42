"""Each `service`, `check` and `election` line that the previous release shows means the same to this version."""

import pathlib
import re
import tempfile
import unittest

import _earlier
import _network
from _network import _agents, _selkie

import _consul_api  # isort: skip (_network extends the path)

LINE = re.compile(r"^(?: {4,}|#)(service [\w-]+:\S.*|check [\w:.-]+=.*|election [\w-]+ quorum=.*)$", re.M)
PLACES = "README.md", "docs/*.md", "contrib/*/README.md", "packaging/systemd/*.conf"
PROGRAM = re.compile(r"(?<=[= ])(/\S+|sh)(?= |$)")
# These follow from the time, or from the results of the checks.
VARYING = re.compile(r"since|_at$|term|Index$|^(state|health|passing|reason|Status|Output|leader|lease_left.*)$")
OF_ONE_VERSION = {"peak_voters", "missing_voters", "voter_list", "dns_returned", "dns_reason"}


def lines_of_previous_release():
    with tempfile.TemporaryDirectory() as name:
        tree = _earlier.source(pathlib.Path(name), _earlier.PREVIOUS)
        texts = [path.read_text() for place in PLACES for path in tree.glob(place)]
        samples = [path.read_text() for path in tree.glob("tests/**/*.conf")]
    texts += [re.sub(r"(?m)^", "    ", text) for text in samples]
    return sorted({line for text in texts for line in LINE.findall(text)})


def constant_part(value):
    if isinstance(value, dict):
        keys = (key for key in value if not VARYING.search(key) and key not in OF_ONE_VERSION)
        return {key: constant_part(value[key]) for key in keys}
    return [constant_part(each) for each in value] if isinstance(value, list) else value


class Lines(unittest.TestCase):
    maxDiff = None

    def meaning(self, line, program):
        with _agents.Agents() as agents:
            config, recorder, arguments = (agents.folder / name for name in ("agent.conf", "record", "arguments"))
            recorder.write_text(f"#!/bin/sh\nprintf '[%s]' \"$@\" >{arguments}.new && mv {arguments}.new {arguments}\n")
            recorder.chmod(0o755)
            runs_program = False
            if line.startswith("check "):
                line, runs_program = PROGRAM.subn(str(recorder), line, count=1)
                name = re.match(r"check ([^=]+)", line)[1]
                line += f"\nservice {name if ':' in name else name + ':1'}"
            config.write_text(line + "\n")
            flags = "--config", config, "--name", "one", "--consul-api", "127.0.0.1:0"
            agent = agents.start(*flags, bind="127.0.0.1:7946", program=program)
            if runs_program:
                _agents.until(arguments.exists, agent)
            return constant_part(
                {
                    "instances": _agents.request(agent, "GET", "services?self=true")[1]["services"],
                    "checks": _consul_api.ask(agent, "agent/checks").json,
                    "elections": _agents.request(agent, "GET", "elections")[1],
                    "arguments": arguments.read_text() if runs_program else None,
                }
            )

    def test_both_versions_read_each_line_alike(self):
        _network.run("ip", "link", "set", "lo", "up")
        lines = lines_of_previous_release()
        self.assertGreater(len(lines), 40)
        for line in lines:
            with self.subTest(line):
                expected = self.meaning(line, _earlier.previous() / "bin/selkie")
                self.assertEqual(self.meaning(line, _selkie.SELKIE), expected)


if __name__ == "__main__":
    _network.main()

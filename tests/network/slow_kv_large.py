"""A full store of 32 MiB goes through import, export, list, watch and a handler, while readers that do not read cost
the agent little memory. A read of an agent that cannot become synced fails after 20 s."""

import base64
import json
import pathlib
import random
import re
import sys
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "agent"))

import _agents  # noqa: E402
import _kv  # noqa: E402
from _agents import until  # noqa: E402

LIMIT = 32 << 20
SMALL = 32768


def resident_bytes(agent):
    return 1024 * int(re.search(r"VmRSS:\s*(\d+)", pathlib.Path(f"/proc/{agent.process.pid}/status").read_text())[1])


def make_entries():
    """An eighth of the store in entries of 128 bytes, and the rest in entries of 16 KiB."""
    binary = base64.b64encode(random.Random(1).randbytes(16384 - 106)).decode()
    small = [{"key": f"small/{number:06}", "value": f"{number:20}"} for number in range(SMALL)]
    large = [{"key": f"large/{number:04}", "value": "v" * (16384 - 106)} for number in range(1536)]
    large += [{"key": f"large/{number:04}", "value_base64": binary} for number in range(1536, 1792)]
    return large + small


class Large(unittest.TestCase):
    def test_a_full_store(self):
        agents = self.enterContext(_agents.Agents())
        count = agents.folder / "count"
        agent = agents.start("--kv-file", agents.folder / "kv", "--on", f"kv=sh -c 'wc -l >>{count}'")
        entries = make_entries()
        until(count.exists, agent)
        stuck = self.enterContext(_kv.open_stream(agent, "/v1/kv/watch"))
        self.assertEqual(stuck.readline(), b'{"kind":"synced"}\n')
        data = json.dumps(entries).encode().ljust(65 << 20)  # escapes can make an export larger than other text files
        self.assertEqual(_kv.run(agent, "import", "-", data=data)[0], 0)
        self.assertEqual(_kv.status(agent)["size"], LIMIT)
        until(lambda: sum(map(int, count.read_text().split())) == len(entries), agent)

        before = resident_bytes(agent)
        paused = [self.enterContext(_kv.open_stream(agent, path)) for path in 30 * ["/v1/kv", "/v1/kv/watch"]]
        pause_ends = time.monotonic() + 12  # other streams are closed after 10 s
        code, export, _ = _kv.run(agent, "export")
        self.assertEqual(code, 0)
        self.assertTrue(json.loads(export)["entries"] == entries)
        self.assertLess(resident_bytes(agent) - before, LIMIT // 2)
        self.assertEqual(len(_kv.run(agent, "list", "small/")[1].splitlines()), 1 + SMALL)
        time.sleep(max(0, pause_ends - time.monotonic()))
        self.assertEqual(len(json.load(paused[0])["entries"]), len(entries))
        for stream in (stuck, paused[1]):
            self.assertTrue(all(json.loads(stream.readline())["key"] == entry["key"] for entry in entries))

    def test_an_agent_whose_limit_is_too_small_fails_reads_and_says_why(self):
        agents = self.enterContext(_agents.Agents())
        first = agents.start()
        _kv.put(first, "a", "v" * 10000)
        small = agents.start("--kv-size", "1024", join=first)
        small.until_prints("not synced.*\n +stalled", "info")
        began = time.monotonic()
        code, _, err = _kv.run(small, "get", "a")
        self.assertGreater(time.monotonic() - began, 19)
        self.assertEqual(code, 5)
        self.assertIn("not synced after 20 s", err)


if __name__ == "__main__":
    unittest.main()

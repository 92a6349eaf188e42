"""Random files in HCL give the same services and checks as their twins in JSON. SELKIE_SEED selects other files."""

import json
import os
import random
import socket
import unittest

import _consul_api
import _hcl
from _consul_api import ask

SEED = int(os.environ.get("SELKIE_SEED") or os.environ.get("TEST_SEED_SHIFT") or 0)
FILES = 100


class Twins(_consul_api.Case):
    maxDiff = None

    def listing_of(self, suffix, texts):
        directory = self.agents.folder / f"{suffix}.d"
        directory.mkdir()
        for number, (name, text) in enumerate(texts.items()):
            (directory / f"{name}.{suffix}").write_bytes(text.encode("utf-8" if number % 5 else "utf-8-sig"))
        agent = self.start("m0", "--consul-files", directory, "--bind", "127.0.0.1:0")
        return ask(agent, "agent/services").json | ask(agent, "agent/checks").json

    def test_each_file_equals_its_twin(self):
        print(f"SELKIE_SEED={SEED}", flush=True)
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        url = f"http://127.0.0.1:{silent.getsockname()[1]}/"
        files = list(_hcl.random_files(random.Random(SEED), url, (f"s{number}" for number in range(FILES))))
        expected = self.listing_of("json", {name: json.dumps(definition) for name, definition, _ in files})
        found = self.listing_of("hcl", {name: text for name, _, text in files})
        self.assertGreater(len(expected), 2 * FILES)
        self.assertEqual(set(found), set(expected))
        for name in expected:
            self.assertEqual(found[name], expected[name])


if __name__ == "__main__":
    unittest.main()

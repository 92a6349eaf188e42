"""What users keep goes on working: settings, keys, and programs that use the API. Do not change what stands here; new
settings and fields may follow."""

import json
import unittest

import _agents
from _agents import until

SETTINGS = """# all settings of the first version
name = web-1
tag role=web
tag zone=a
bind 127.0.0.1:0
advertise 127.0.0.1
join 127.0.0.1
join localhost
key {folder}/cluster.key
cluster production
profile local
trusted-network no
snapshot {folder}/snapshot
socket {folder}/other.sock
log-level info
log-format json
"""
KEYS = """# the first one encrypts
000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f

  F0F1F2F3F4F5F6F7F8F9FAFBFCFDFEFFF0F1F2F3F4F5F6F7F8F9FAFBFCFDFEFF
"""
NUMBER, TEXT = (int, float), str
MEMBER = {"name": TEXT, "address": TEXT, "status": TEXT, "tags": dict, "self": bool, "generation": NUMBER}
AGENT = {
    "name": TEXT,
    "address": TEXT,
    "bound": TEXT,
    "tags": dict,
    "cluster": TEXT,
    "encrypted": bool,
    "members": dict,
    "view": TEXT,
    "impairment": NUMBER,
    "uptime_s": NUMBER,
    "version": TEXT,
}


class Formats(unittest.TestCase):
    def check_fields(self, fields, value):
        for name, kind in fields.items():
            self.assertIsInstance(value[name], kind, name)

    def test_settings_keys_and_api_of_the_first_version_work(self):
        with _agents.Agents() as agents:
            (agents.folder / "cluster.key").write_text(KEYS)
            config = agents.folder / "agent.conf"
            config.write_text(SETTINGS.format(folder=agents.folder))
            first = agents.start("--config", config)
            info = first.json("info")
            self.check_fields(AGENT, info)
            self.assertEqual((info["name"], info["cluster"], info["encrypted"]), ("web-1", "production", True))
            self.assertEqual(info["tags"], {"role": "web", "zone": "a"})
            (agents.folder / "second.key").write_text(KEYS.splitlines()[1].upper())
            flags = ("--cluster", "production", "--key", agents.folder / "second.key")
            second = agents.start(*flags, join=first)
            until(lambda: len(first.members()) == 2 == len(second.members()), first, second)
            for member in first.json("members")["members"]:
                self.check_fields(MEMBER, member)
                self.assertIn("rtt_s", member)
                self.assertIn("suspected_by", member)
            self.assertEqual(set(info["members"]), {"alive", "suspect", "left", "failed"})

    def test_handlers_get_the_same_input(self):
        with _agents.Agents() as agents:
            handler = agents.folder / "handler"
            handler.write_text('#!/bin/sh\n{ env | grep ^SELKIE_; cat; } >"$0.part"; mv "$0.part" "$0.out"; echo ok\n')
            handler.chmod(0o755)
            out = agents.folder / "handler.out"
            agent = agents.start(
                *("--name", "one", "--tag", "role=web", "--handler-timeout", "1m"),
                *("--on", f"member-left,event:deploy={handler}", "--on", f"query:ask={handler}"),
            )
            agent.run("event", "deploy", "v42")
            until(out.exists, agent)
            *variables, line = out.read_text().splitlines()
            for variable in (
                "SELKIE_EVENT=event",
                "SELKIE_EVENT_NAME=deploy",
                "SELKIE_EVENT_PAYLOAD=v42",
                f"SELKIE_MEMBER_ADDRESS={agent.address}",
                "SELKIE_MEMBER_NAME=one",
                "SELKIE_MEMBER_TAG_ROLE=web",
                f"SELKIE_SELF_ADDRESS={agent.address}",
                "SELKIE_SELF_NAME=one",
                f"SELKIE_SOCKET={agent.socket}",
            ):
                self.assertIn(variable, variables)
            event = json.loads(line)
            self.check_fields({"time": TEXT, "kind": TEXT, "name": TEXT, "payload": TEXT, "member": dict}, event)
            self.check_fields(MEMBER, event["member"])
            answer, end = map(json.loads, agent.run("query", "--json", "ask")[1].splitlines())
            self.assertEqual(answer, {"reply": "answer", "name": "one", "address": agent.address, "answer": "ok\n"})
            self.assertEqual(end, {"reply": "end"})


if __name__ == "__main__":
    unittest.main()

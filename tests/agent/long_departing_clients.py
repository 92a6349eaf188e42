"""Clients that close, half-close or stall. slow_departing_clients.py has the rest of the table."""

import json
import unittest

import _consul_api
import _departing_clients
import _kv
from _agents import request, until
from _departing_clients import LEAVE, ROWS, Row, close, half_close, read_all, reset

WATCH = Row("GET /v1/kv/watch", "?prefix=flags/")


def importing(**values):
    return Row("POST /v1/kv/import", body={"entries": [{"key": key, "value": text} for key, text in values.items()]})


class Table(_departing_clients.Case):
    def test_each_route_has_a_row(self):
        self.assertEqual({row.route for row in (*ROWS, LEAVE)}, _departing_clients.routes_in_source())

    def test_clients_of_a_joining_agent_close(self):
        self.check_table(self.start_joining, close)

    def test_clients_of_a_running_agent_half_close(self):
        self.check_table(self.start_running, half_close)

    def test_clients_of_a_leaving_agent_half_close(self):
        self.check_table_while_leaving(half_close)

    def test_a_leaving_agent_asks_the_client_of_a_change_to_retry(self):
        agent = self.start_leaving().agent
        self.assertEqual(request(agent, "POST", "join", {"seeds": ["127.0.0.1:1"]})[0], 503)
        self.assertEqual(request(agent, "PATCH", "tags", {"role": "web"})[0], 503)


class Slots(_departing_clients.Case):
    def test_abandoned_reads_that_wait_for_a_member_lock_nobody_out(self):
        server = self.start_beside_frozen_member()
        for row in ROWS:
            if row.route in ("GET /v1/views", "GET /v1/reachability"):
                self.check_row(server, row, 0, close)

    def test_a_half_closed_watch_stays_until_its_slot_is_needed(self):
        server = self.start_running()

        def watch(depart):
            client = server.send("http", WATCH)
            lines = self.enterContext(client.makefile("rb"))
            self.assertIn(b" 200 ", lines.readline())
            next(line for line in lines if b"synced" in line)
            depart(client)
            return lines

        connected = [watch(_departing_clients.stall) for _ in range(62)]
        older, newer = watch(half_close), watch(half_close)
        _kv.put(server.agent, "flags/a")
        self.assertIn(b"flags/a", older.readline())
        connected.append(watch(_departing_clients.stall))
        _kv.put(server.agent, "flags/b")
        self.assertEqual(older.read(), b"")
        for lines in (newer, *connected):
            self.assertTrue(any(b"flags/b" in line for line in lines))
        watch(_departing_clients.stall)
        self.assertTrue(server.is_locked_out("control", WATCH), "connected clients keep their slots")


class Writes(_departing_clients.Case):
    def test_writes_take_effect_in_the_order_of_their_arrival(self):
        server = self.start_rejoining()
        keys = ("kept", "imported", "set", "deleted", "stale", "put", "removed", "ephemeral")
        server.abandon("control", importing(**dict.fromkeys(keys, "cancelled"), again="cancelled"), 1)
        _kv.put(server.agent, "set", "later")
        _kv.put(server.agent, "again", "later")
        _kv.put(server.agent, "ephemeral", ephemeral=True)
        _kv.post(server.agent, "delete", key="ephemeral", ephemeral=True)
        _kv.post(server.agent, "delete", key="deleted")
        _kv.post(server.agent, "import", entries=[{"key": "stale", "value": "later"}], stale=True)
        _consul_api.ask(server.agent, "kv/put", "PUT", "later")
        _consul_api.ask(server.agent, "kv/removed", "DELETE")
        last = server.send("control", importing(imported="last", again="last"))
        server.catch_up("control")
        self.end_joining(server)
        self.assertIn(b'"imported": 2', read_all(last))
        expected = {"first": "", "kept": "cancelled", "ephemeral": "cancelled", "imported": "last", "again": "last"}
        self.assertEqual(_kv.values(server.agent), expected | dict.fromkeys(("set", "stale", "put"), "later"))

    def test_a_recursive_delete_goes_on_after_a_reset_and_spares_a_later_write(self):
        server = self.start_running()
        for first in range(0, 10240, 256):
            entries = [{"key": f"old/{number}", "value": ""} for number in range(first, first + 256)]
            _kv.post(server.agent, "import", entries=entries)
        until(lambda: _consul_api.ask(server.agent, "kv/first").status == 200, server.agent)
        client = server.send("consul", Row("DELETE kv/", "old/?recurse"))
        until(lambda: request(server.agent, "GET", "kv/get?key=old/0")[0] == 404, server.agent)
        reset(client)
        _kv.post(server.agent, "set", key="old/later", value="kept")  # the delete comes to this key last
        until(lambda: request(server.agent, "GET", "kv/get?key=old/9999")[0] == 404, server.agent)
        until(lambda: _kv.status(server.agent)["entries"] <= 2, server.agent)
        self.assertEqual(request(server.agent, "GET", "kv/get?key=old/later")[0], 200)


class Resuming(_departing_clients.Case):
    def first_event(self, server, query, last_id=""):
        """Returns its ID and its JSON."""
        row = Row("GET /v1/events", f"?{query}")
        with server.send("control", row, fields=f"Last-Event-ID: {last_id}\r\n") as client:
            with client.makefile("r") as lines:
                event_id = None
                while not (line := lines.readline()).startswith("data: "):
                    self.assertNotEqual(line, "")
                    event_id = line[4:].strip() if line.startswith("id: ") else event_id
                return event_id, json.loads(line[6:])

    def test_a_client_learns_if_the_history_lacks_what_it_has_missed(self):
        server = self.start()
        for name in ("seen", "missed"):
            request(server.agent, "POST", "event", {"name": name})
        seen, _ = self.first_event(server, "event=event:seen&last=1")
        self.assertEqual(self.first_event(server, "event=event", seen)[1]["name"], "missed")
        self.assertEqual(self.first_event(server, "event=event", "1-1")[1]["kind"], "lost", "an earlier run")

        for _ in range(1001):
            request(server.agent, "POST", "kv/merge", {"path": "/dev/null/none"})  # logs a warning
        self.assertEqual(self.first_event(server, "event=event", seen)[1]["name"], "missed", "it wants no log lines")
        self.assertEqual(self.first_event(server, "event=event&event=log", seen)[1]["kind"], "lost")

        for _ in range(1001):
            until(lambda: request(server.agent, "POST", "event", {"name": "filler"})[0] == 200, server.agent)
        event_id, event = self.first_event(server, "event=event", seen)
        self.assertEqual((event_id, event["kind"]), ("", "lost"))


if __name__ == "__main__":
    unittest.main()

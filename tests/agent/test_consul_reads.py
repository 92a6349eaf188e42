"""The reads of the Consul-compatible API: their answers, blocking, and status 503."""

import resource
import signal
import socket
import unittest
import urllib.parse
import uuid

import _consul_api
from _agents import request, until
from _consul_api import ask, metric, receive, send, until_waiting
from _credentials import Authority

WEB = {"ID": "web/1", "Name": "Web", "Port": 80, "Tags": ["rule=Host(`a`)", 'q"\\\u00e4'], "Meta": {"v": "1"}}
INDEXES = {"CreateIndex": 1, "ModifyIndex": 1}


def statuses(checks):
    return {check["CheckID"]: check["Status"] for check in checks}


class Answers(_consul_api.Case):
    def test_an_instance_is_described_alike_on_all_agents(self):
        owner, other = self.cluster(["--tag", "rack=a:1"], [])
        self.put(owner, "agent/service/register", {**WEB, "Check": {"TTL": "1h", "Notes": "note"}})
        self.put(owner, "agent/check/warn/service:web/1?note=slow")
        remote = self.until(other, "health/service/wEB", lambda got: got and got[0]["Checks"][1]["Status"] == "warning")
        (entry,) = remote.json
        node = {"ID": str(uuid.UUID(entry["Node"]["ID"])), "Node": "m0", "Address": "127.0.0.1", "Datacenter": "dc1"}
        node |= {"TaggedAddresses": {"lan": "127.0.0.1", "wan": "127.0.0.1"}, **INDEXES}
        service = {"ID": "web/1", "Service": "Web", "Tags": WEB["Tags"], "Address": "127.0.0.1", "Port": 80}
        service |= {"Meta": {"v": "1"}, "Weights": {"Passing": 1, "Warning": 1}, "EnableTagOverride": False}
        prefixed = {f"Service{'Name' if name == 'Service' else name}": value for name, value in service.items()}
        service |= {"Datacenter": "dc1", **INDEXES}
        self.assertEqual((entry["Node"], entry["Service"]), ({**node, "Meta": {"rack": "a:1"}}, service))
        self.assertEqual(statuses(entry["Checks"]), {"serfHealth": "passing", "service:web/1": "warning"})
        check = entry["Checks"][1]
        self.assertEqual((check["Output"], check["Type"], check["ServiceTags"]), ("", "ttl", WEB["Tags"]))
        self.assertLessEqual(INDEXES.items(), check.items())

        local = self.until(owner, "health/service/wEB", lambda got: got[0]["Checks"][1]["Output"] == "slow")
        self.assertEqual(local.index, remote.index)
        self.assertEqual(ask(owner, "agent/services").json, {"web/1": {**service, "Address": ""}})
        own_check = {**check, "Output": "slow", "Notes": "note", "Interval": "", "Timeout": ""}
        self.assertEqual(ask(owner, "agent/checks").json, {"service:web/1": own_check})
        for path, expected in {
            "catalog/services": {"Web": sorted(WEB["Tags"])},
            "catalog/service/web": [{**node, "NodeMeta": {"rack": "a:1"}, **prefixed}],
            "catalog/node/m0": {"Node": entry["Node"], "Services": {"web/1": service}},
            "catalog/node/absent": None,
            "catalog/nodes?node-meta=rack:a:1": [entry["Node"]],
            "catalog/services?node-meta=rack:a": {},
            "catalog/datacenters": ["dc1"],
            "health/service/web?tag=rule%3Dhost(`a`)&tag=&stale&near=_agent&passing=false": [entry],
            "health/service/web?tag=rule%3Dhost(`a`)&tag=other": [],
            "health/service/web?passing": [],
            "health/service/absent": [],
            "health/checks/web": [check],
            "health/node/m0": entry["Checks"],
            "health/state/warning": [check],
            "health/state/critical": [],
            "status/leader": other.address,
            "status/peers": [other.address],
        }.items():
            self.assertEqual(ask(other, path).json, expected, path)
        self.assertEqual(ask(owner, "agent/self").json["Config"]["NodeID"], node["ID"])

    def test_drains_maintenance_failures_and_departures(self):
        reader, owner, leaver = self.cluster([], ["--service", "db:5432"], ["--service", "cache:1"])

        def until_checks(expected):
            return self.until(reader, "health/service/db", lambda got: got and statuses(got[0]["Checks"]) == expected)

        usual = {"serfHealth": "passing", "service:db:5432": "passing"}
        until_checks(usual)
        self.put(owner, "agent/service/maintenance/db:5432?enable=true&reason=upgrade")
        until_checks({**usual, "_service_maintenance:db:5432": "critical"})
        self.assertEqual(ask(reader, "health/service/db?passing").json, [])
        self.assertEqual(ask(owner, "agent/checks").json["_service_maintenance:db:5432"]["Notes"], "upgrade")
        self.put(owner, "agent/service/maintenance/db:5432?enable=false")
        self.put(owner, "agent/maintenance?enable=true&reason=kernel")
        self.until(reader, "health/state/critical", lambda got: "kernel" in [check["Notes"] for check in got])
        self.assertEqual(ask(reader, "health/service/db?passing").json, [])
        self.put(owner, "agent/maintenance?enable=false")
        until_checks(usual)
        owner.signal(signal.SIGKILL)
        until_checks({**usual, "serfHealth": "critical"})
        self.assertEqual(ask(reader, "health/service/db?passing").json, [])
        leaver.signal(signal.SIGTERM)
        self.until(reader, "catalog/services", lambda got: list(got) == ["db"])
        members = {member["Name"]: member["Status"] for member in ask(reader, "agent/members").json}
        self.assertEqual(members, {"m0": 1, "m1": 4, "m2": 3})

    def test_members_with_the_same_name_are_distinct_nodes(self):
        reader = self.start("lb")
        clones = [self.start("ubuntu", "--service", "web:80", join=reader) for _ in range(2)]
        names = ["ubuntu_" + clone.address.replace(".", "-").replace(":", "-") for clone in clones]
        entries = self.until(reader, "health/service/web", lambda got: len(got) == 2).json
        ids = {entry["Node"]["Node"]: entry["Node"]["ID"] for entry in entries}
        self.assertEqual((set(ids), len(set(ids.values()))), (set(names), 2))
        self.assertEqual({member["Name"] for member in ask(reader, "agent/members").json}, {"lb", *names})
        for clone, name in zip(clones, names):
            self.assertEqual([check["Node"] for check in ask(reader, f"health/node/{name}").json], [name, name])
            self.until(clone, "agent/self", lambda got: ids.get(got["Config"]["NodeName"]) == got["Config"]["NodeID"])
        self.assertIn(ask(reader, "catalog/node/ubuntu").json["Node"]["Node"], names)
        waiter = send(reader, f"catalog/nodes?index={ask(reader, 'catalog/nodes').index}")
        clones[0].signal(signal.SIGKILL)
        self.assertEqual({node["Node"] for node in receive(waiter).json} - {names[0]}, {"lb", "ubuntu"})

    def test_members_have_protocol_numbers_and_none_is_in_the_wan_pool(self):
        agent = self.start("m0")
        (member,) = ask(agent, "agent/members?wan=0").json
        numbers = [member[kind + limit] for kind in ("Protocol", "Delegate") for limit in ("Min", "Max", "Cur")]
        self.assertEqual((numbers, ask(agent, "agent/self").json["Member"]), ([1, 5, 2, 2, 5, 4], member))
        self.assertEqual(ask(agent, "agent/members?wan=1").json, [])

    def test_the_status_of_a_response_is_the_health_of_own_instances(self):
        agent = self.start("m0", *_consul_api.EVERYTHING)
        self.put(agent, "agent/service/register", {**WEB, "Check": {"TTL": "1h"}})
        self.put(agent, "agent/service/register", {**WEB, "ID": "web/2"})
        service = ask(agent, "agent/services").json["web/1"]
        self.assertEqual(ask(agent, "agent/service/web/1").json, service)
        for change, status, word in (
            ("check/fail/service:web/1", 503, "critical"),
            ("check/warn/service:web/1", 429, "warning"),
            ("check/pass/service:web/1", 200, "passing"),
            ("maintenance?enable=true", 503, "maintenance"),
            ("maintenance?enable=false", 200, "passing"),
            ("service/maintenance/web/1?enable=true", 503, "maintenance"),
        ):
            self.put(agent, f"agent/{change}")
            checks = list(ask(agent, "agent/checks").json.values())
            one, both = (ask(agent, f"agent/health/service/{rest}") for rest in ("id/web/1", "name/Web"))
            self.assertEqual(one.json, {"AggregatedStatus": word, "Service": service, "Checks": checks})
            self.assertEqual((one.status, both.status, len(both.json), both.json[0]), (status, status, 2, one.json))
            self.assertEqual(ask(agent, "agent/health/service/name/wEB?format=text")[::2], (status, word))
        self.assertEqual(ask(agent, "agent/health/service/id/web/2").status, 200)
        for path in ("service/a", "health/service/id/Web", "health/service/name/a", "health/service/id/a?format=text"):
            self.assertEqual(ask(agent, f"agent/{path}").status, 404, path)

    def test_repeated_slashes_count_only_in_keys_and_ids(self):
        agent, _ = self.cluster([], [])
        self.put(agent, "/agent//service///register", {**WEB, "ID": "/a//b"})
        self.assertEqual(len(ask(agent, "health//service//web").json), 1)
        self.put(agent, "agent//service/deregister//a//b")
        self.put(agent, "/kv/a//b", "value")
        self.assertEqual(self.until(agent, "kv/?keys", len).json, ["a//b"])
        self.assertIn("service mesh", ask(agent, "/agent//connect/ca").text)
        with socket.create_connection(("127.0.0.1", _consul_api.port_of(agent))) as client:
            client.sendall(b"GET //v1/agent/self HTTP/1.1\r\nHost: localhost\r\n\r\n")
            self.assertEqual(client.recv(12, socket.MSG_WAITALL), b"HTTP/1.1 200")

    def test_the_log_names_a_limited_number_of_unknown_routes(self):
        agent = self.start("m0")
        for path in ("agent/token/secret?token=secret", "agent/token/b", *(f"new/{n}" for n in range(100)), "txn"):
            self.assertEqual(ask(agent, path).status, 501)
        until(lambda: "(txn," in agent.text(), agent)
        counts = [agent.text().count(text) for text in ("unknown route agent/token,", "unknown route ", "secret")]
        self.assertEqual(counts, [1, 64, 0])

    def test_a_character_is_escaped_at_any_position(self):
        agent = self.start("m0", *_consul_api.EVERYTHING)
        tags = ["a" * count + character + "b" * 8 for character in '"\\\u00e4 #]' for count in range(9)]
        self.put(agent, "agent/service/register", {"Name": "web", "Tags": tags})
        self.assertEqual(ask(agent, "agent/service/web").json["Tags"], tags)

    def test_long_lists_are_complete_and_sorted(self):
        owner, other = self.cluster([], [])
        names = [f"web-{number:03}" for number in range(150)]
        for name in reversed(names):
            self.put(owner, "agent/service/register", {**WEB, "ID": name, "Check": {"TTL": "1h"}})
        answer = self.until(other, "health/service/web", lambda got: len(got) == len(names))
        self.assertGreater(len(answer.text), 64000)
        self.assertEqual([entry["Service"]["ID"] for entry in answer.json], names)
        paths = ("catalog/node/m0", "health/state/any", "catalog/service/web", "health/node/m0")
        node, checks, entries, node_checks = [receive(sent).json for sent in [send(other, path) for path in paths]]
        self.assertEqual([len(node["Services"]), len(checks), len(entries), len(node_checks)], [150, 152, 150, 151])


class Blocking(_consul_api.Case):
    def test_an_index_blocks_on_another_agent_until_its_answer_changes(self):
        one, other = self.cluster([], [])
        self.put(one, "agent/service/register", {**WEB, "Check": {"TTL": "1h", "Status": "passing"}})
        index = self.until(other, "health/service/web?passing", len).index
        self.assertEqual(index >> 26, 1)
        path = f"health/service/web?passing&index={index}"
        self.assertEqual(ask(one, path + "&wait=50ms").index, index)
        waiters = [send(one, path) for _ in range(150)]
        until_waiting(one, 150)
        self.put(one, "agent/check/pass/service:web/1?note=other")
        self.put(one, "agent/service/register", {"Name": "db"})
        self.put(one, "kv/a", "b")
        self.assertEqual(ask(one, path + "&wait=200ms").index, index)
        self.assertEqual(metric(one, "waiting_reads"), 150)
        self.put(one, "agent/check/fail/service:web/1")
        ((text, next_index),) = {(answer.text, answer.index) for answer in map(receive, waiters)}
        self.assertEqual((text, next_index >> 26), ("[]", 2))
        self.assertEqual(ask(other, path).index, next_index)
        self.assertEqual(ask(other, f"health/service/web?passing&index={(2**20 - 1) << 26}").index >> 26, 1)

    def test_any_new_definition_ends_the_waits_for_all_services_and_all_checks(self):
        one, other = self.cluster([], [])
        paths, definition = ("catalog/services", "health/state/any"), {**WEB, "Check": {"TTL": "1h"}}

        def agreed_index(path):
            index = ask(one, path).index
            until(lambda: ask(other, f"{path}?index={index}&wait=1ms").index == index, other)
            return index

        def expect_wakeup(*request):
            indexes = [agreed_index(path) for path in paths]
            waiters = [send(other, f"{path}?index={index}") for path, index in zip(paths, indexes)]
            until_waiting(other, len(paths))
            self.put(one, *request)
            for waiter, index in zip(waiters, indexes):
                self.assertGreater(receive(waiter).index, index, request)

        weights = ({"Weights": {"Passing": 2, "Warning": warning}} for warning in (1, 2))
        for change in ({}, {"Port": 81}, {"Address": "127.0.0.9"}, {"Meta": {"v": "2"}}, *weights):
            definition |= change
            expect_wakeup("agent/service/register", definition)
        expect_wakeup("agent/service/register", {**WEB, "ID": "unchecked"})
        expect_wakeup("agent/service/deregister/unchecked")
        index = ask(one, "catalog/services").index
        self.put(one, "agent/check/pass/service:web/1")
        self.assertEqual(ask(one, "catalog/services").index, index)

    def test_all_checks_have_a_new_index_after_a_change_that_was_undone(self):
        agent, _ = self.cluster([], [])
        self.put(agent, "agent/service/register", WEB)
        before = ask(agent, "health/state/any")
        self.put(agent, "agent/service/deregister/web/1")
        self.put(agent, "agent/service/register", WEB)
        self.assertNotEqual(ask(agent, "health/state/any").index, before.index)

    def test_a_missing_key_has_an_index_and_other_keys_end_no_wait(self):
        one, other = self.cluster([], [])
        missing = ask(one, "kv/a?wait=1h")
        self.assertEqual((missing.status, missing.headers["X-Consul-KnownLeader"]), (404, "true"))
        waiter = send(other, f"kv/a?raw&index={missing.index}")
        until_waiting(other, 1)
        self.put(other, "kv/ab", "unrelated")
        self.put(one, "kv/a", "")
        self.assertEqual(receive(waiter)[::2], (200, ""))
        self.assertEqual(ask(other, "kv/a?raw").index, ask(one, "kv/a").index)

    def test_writing_the_same_value_again_ends_no_wait(self):
        one, other = self.cluster([], [])
        self.put(one, "kv/a", "1")
        written = self.until(other, "kv/a", len).json[0]["ModifyIndex"]
        paths = ("kv/a?stale", "kv/a?raw", "kv/?recurse")
        waiters = [send(other, f"{path}&index={ask(other, path).index}") for path in paths]
        until_waiting(other, len(paths))
        self.put(one, "kv/a", "1")
        self.until(other, "kv/a", lambda got: got[0]["ModifyIndex"] > written)
        self.put(one, "kv/a", "2")
        self.assertEqual([receive(waiter).text for waiter in waiters], [ask(other, path).text for path in paths])

    def test_waiters_are_limited_and_closed_connections_free_their_slots(self):
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        if hard != resource.RLIM_INFINITY and hard < 4096:
            self.skipTest("needs 4,096 open files")
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, (soft, hard))
        resource.setrlimit(resource.RLIMIT_NOFILE, (1024, hard))  # the agent has to raise it
        agent, _ = self.cluster([], [])
        resource.setrlimit(resource.RLIMIT_NOFILE, (4096, hard))
        path = f"catalog/nodes?index={ask(agent, 'catalog/nodes').index}"
        waiters = [send(agent, path) for _ in range(1024)]
        until_waiting(agent, 1024)
        self.assertEqual([ask(agent, path).status, ask(agent, "catalog/nodes").status], [429, 200])
        outdated = ask(agent, "kv/a").index
        self.assertEqual(ask(agent, f"kv/a?index={outdated}").status, 429)
        self.put(agent, "kv/a", "new")
        changed = ask(agent, f"kv/a?raw&index={outdated}")
        self.assertEqual((changed.status, changed.text), (200, "new"))
        self.assertEqual(ask(agent, f"kv/a?raw&index={changed.index}").status, 429)
        self.assertEqual(metric(agent, "waiting_reads"), 1024)
        for waiter in waiters[1:]:
            waiter.close()
        until_waiting(agent, 1)
        agent.signal(signal.SIGTERM)
        self.assertIn(receive(waiters[0]).status, (200, 503))
        self.assertEqual(agent.exit_code(), 0)

    def test_agent_services_has_one_filter_expression(self):
        longest = 63 * "x"
        agent = self.start("m0", "--service", f"web:80,web:81,Web:82,web2:80,{longest}:80")

        def query(*expressions):
            return urllib.parse.urlencode([("filter", expression) for expression in expressions])

        selections = {
            'Service == "web"': ["web:80", "web:81"],
            ' Service=="Web" ': ["Web:82"],
            'Service == ""': [],
            f'Service == "{longest}"': [f"{longest}:80"],
            f'Service == "{longest}xx"': [],
            "": ["Web:82", "web2:80", "web:80", "web:81", f"{longest}:80"],
        }
        connections = [send(agent, f"agent/services?{query(expression)}") for expression in selections]
        self.assertEqual([sorted(receive(each).json) for each in connections], list(selections.values()))
        for expressions in (
            *([text] for text in ('Service != "web"', 'ID == "web"', "Service == web", 'Service == "web', "Service")),
            *([text] for text in ('Service == "web" or Port == 80', r'Service == "w\x65b"', r'Service == "web\"')),
            ['Service == "web"', 'Service == "web2"'],
            ["", 'Service == "web"'],
        ):
            self.assertEqual(ask(agent, f"agent/services?{query(*expressions)}").status, 400, expressions)
        for path in ("agent/checks", "agent/service/web:80", "catalog/services", "health/service/web"):
            self.assertEqual(ask(agent, f"{path}?" + query('Service == "web"')).status, 400, path)

    def test_absurd_parameters_get_status_400(self):
        agent, _ = self.cluster([], [])
        for query in (
            *(f"index={index}" for index in (-1, "1e3", "x", 2**46, 2**64 + 1, "%201")),
            *(f"index=1&wait={wait}" for wait in ("-1s", "5", "s", "1x", "1e3s", "0x1s", "nans", "9" * 400 + "h")),
            "tag=a%00b",
        ):
            self.assertEqual(ask(agent, f"health/service/web?{query}").status, 400, query)
        for path in ("health/service/", "health/service/a%00", "health/state/failing"):
            self.assertEqual(ask(agent, path).status, 400, path)
        self.assertEqual(ask(agent, "health/service/a%2500?index=1&wait=1h0m0.5s").status, 200)


class Unavailable(_consul_api.Case):
    def test_an_agent_that_has_not_joined_serves_no_catalog(self):
        silent = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        silent.bind(("127.0.0.1", 0))
        agent = self.start("m0", *_consul_api.EVERYTHING, "--join", f"127.0.0.1:{silent.getsockname()[1]}")
        for path in ("catalog/services?stale", "health/service/web?index=5", "kv/a?raw", "kv/?keys"):
            self.assertEqual(ask(agent, f"{path}&wait=1ms").status, 503, path)
        for path in ("agent/self", "agent/services", "agent/checks", "agent/members", "status/leader"):
            self.assertEqual(ask(agent, path).status, 200, path)
        self.assertEqual(metric(agent, "unavailable_total"), 4)

    def test_a_store_that_stalls_ends_only_the_waits_for_keys(self):
        writer, small = self.cluster([], ["--kv-size", "2048"])
        self.until(small, "kv/?keys", lambda keys: keys == [])
        waiter = send(small, f"kv/a?index={ask(small, 'kv/a').index}")
        until_waiting(small, 1)
        for number in range(10):
            self.put(writer, f"kv/large/{number}", "v" * 1000)
        self.assertEqual([receive(waiter).status, ask(small, "catalog/nodes").status], [503, 200])

    def test_a_revocation_ends_waits_immediately(self):
        authority = Authority(self.agents.folder)
        other, revoked = self.cluster(*(["--credential", authority.issue(name)] for name in ("m0", "m1")))
        path = f"health/service/web?index={ask(revoked, 'health/service/web').index}"
        waiter = send(revoked, path)
        until_waiting(revoked, 1)
        request(other, "POST", "revoke", {"text": authority.revocation("m1")})
        until(lambda: "revoked" in ask(revoked, "catalog/nodes").text, revoked)
        waiter.sock.settimeout(20)  # in a cut, it would wait for 30 s
        self.assertEqual([receive(waiter).status, ask(revoked, path).status], [503, 503])
        self.assertEqual(ask(revoked, "catalog/services").status, 503)

    def test_losing_all_other_members_makes_waits_end_with_an_error(self):
        agent, *others = self.cluster([], [], [])
        index = ask(agent, "health/service/web").index
        for other in others:
            other.signal(signal.SIGSTOP)
        until(lambda: ask(agent, f"health/service/web?index={index}&wait=100ms").status == 503, agent)
        self.assertEqual([ask(agent, path).status for path in ("catalog/nodes", "kv/a")], [503, 404])
        self.assertEqual([ask(agent, path).status for path in ("catalog/services", "health/state/any")], [200, 503])
        for other in others:
            other.signal(signal.SIGCONT)
        until(lambda: ask(agent, "catalog/nodes").status == 200, agent)


if __name__ == "__main__":
    unittest.main()

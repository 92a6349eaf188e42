"""The settings of the Consul-compatible API, who may use it, and what it refuses."""

import socket
import unittest

import _consul_api
from _agents import _selkie, until
from _consul_api import ask, metric, receive, send, until_waiting

TOKEN = "0123456789abcdef+XYZ"


class Access(_consul_api.Case):
    def write(self, name, text):
        path = self.agents.folder / name
        path.write_text(text)
        return path

    def start_with_store(self, *flags):
        agent = self.start("m0", "--consul-token", self.write("token", TOKEN), *flags)
        self.start("m1", join=agent)
        until(lambda: ask(agent, "kv/a", X_Consul_Token=TOKEN).status == 404, agent)
        self.assertEqual(agent.run("kv", "set", "secret/key", "hidden")[0], 0)
        self.assertEqual(agent.run("kv", "set", "app/key", "shown")[0], 0)
        return agent

    def test_by_default_loopback_clients_read_only_the_catalog(self):
        agent = self.start("m0")
        self.assertEqual(ask(agent, "agent/self", X_Consul_Token="of-consul").status, 200)
        for method, path in (("GET", "kv/a?token="), ("PUT", "kv/a"), ("DELETE", "kv/a"), ("PUT", "agent/maintenance")):
            self.assertEqual(ask(agent, path, method).status, 403, path)
        for fields in ({"Host": "evil.example"}, {"Origin": "http://evil.example"}, {"Sec_Fetch_Site": "cross-site"}):
            self.assertEqual(ask(agent, "agent/self", **fields).status, 403, fields)
        self.assertEqual(metric(agent, "denied_total"), 7)

    def test_the_first_denial_is_logged_with_the_setting_that_allows_it(self):
        agent = self.start("m0")
        self.assertEqual(ask(agent, "kv/settings").status, 403)  # clients read these before they register
        self.assertEqual(ask(agent, "kv/settings", "PUT").status, 403)
        for _ in range(2):
            self.assertEqual(ask(agent, f"agent/service/register?token={TOKEN}", "PUT", {"Name": "web"}).status, 403)
        agent.process.terminate()  # so that the log is complete
        self.assertEqual(agent.exit_code(), 0)
        self.assertEqual(agent.text().count("--consul-anonymous register"), 1)
        self.assertIn("--consul-anonymous kv-write:", agent.text())
        self.assertNotIn(TOKEN[:16], agent.text())

    def test_a_wildcard_address_needs_the_token_in_any_form(self):
        token = self.write("token", TOKEN)
        agent = self.agents.start("--consul-api", "0.0.0.0:0", "--consul-token", token)
        self.assertEqual(ask(agent, "agent/self").status, 403)
        self.assertEqual(ask(agent, "agent/self", X_Consul_Token=TOKEN[:-1]).status, 403)
        self.assertEqual(ask(agent, "agent/self", X_Consul_Token=TOKEN, Host="consul.example").status, 200)
        self.assertEqual(ask(agent, "agent/self", Authorization=f"Bearer {TOKEN}").status, 200)
        self.assertEqual(ask(agent, f"agent/self?token={TOKEN.replace('+', '%2B')}").status, 200)
        self.assertEqual(ask(agent, f"absent?token={TOKEN}").status, 501)
        self.assertNotIn(TOKEN[:16], agent.text())

    def test_a_request_without_a_host_is_allowed_unless_it_is_cross_site(self):
        address = ("127.0.0.1", _consul_api.port_of(self.start("m0")))
        for field, status in ((b"", b"200"), (b"Origin: http://evil.example\r\n", b"403")):
            with socket.create_connection(address) as client:
                client.sendall(b"GET /v1/agent/self HTTP/1.0\r\n%s\r\n" % field)
                self.assertEqual(client.recv(12).split()[1], status)

    def test_a_name_without_a_dot_is_allowed_except_on_loopback(self):
        agent = self.agents.start("--consul-api", "0.0.0.0:0", "--consul-anonymous", "catalog")
        for host, status in (("consul:8500", 200), ("consul", 200), ("consul.", 403), ("evil.example:8500", 403)):
            self.assertEqual(ask(agent, "agent/self", Host=host).status, status, host)
        self.assertEqual(ask(agent, "agent/self", Host="consul", Origin="http://evil.example").status, 403)
        self.assertEqual(ask(self.start("m0"), "agent/self", Host="consul:8500").status, 403)

    def test_the_name_of_the_service_consul_is_refused_on_loopback(self):
        for address in ("127.0.0.1:0", "0.0.0.0:0"):
            agent = self.agents.start("--consul-api", address, "--consul-anonymous", "catalog")
            self.assertEqual(ask(agent, "agent/self", Host="consul.service.selkie:8500").status, 403, address)

    def test_nothing_outside_the_anonymous_prefix_is_revealed(self):
        agent = self.start_with_store("--consul-anonymous", "kv:app/", "--consul-anonymous", "kv-write:inbox/")
        self.assertEqual(ask(agent, "kv/app%2Fkey?raw").text, "shown")
        for path in ("?recurse", "?keys", "app?recurse", "secret/key", "/secret/key", "%2e%2e/secret/key", "inbox/a"):
            self.assertEqual(ask(agent, f"kv/{path}").status, 403, path)
        for path in ("app/../secret/key", "app%2F..%2Fsecret%2Fkey", "app/%2e%2e/?recurse", "app/..?keys&separator=/"):
            self.assertEqual(ask(agent, f"kv/{path}")[::2], (404, ""), path)
        self.assertEqual([ask(agent, f"kv/{key}", "PUT", "x").status for key in ("app/key", "inbox/a")], [403, 200])
        self.assertEqual([ask(agent, "kv/?recurse", "DELETE").status, ask(agent, "agent/self").status], [403, 403])

    def test_a_reload_that_changes_access_ends_waiting_requests(self):
        config = self.write("conf", "consul-anonymous kv:app/\n")
        agent = self.start_with_store("--config", config)

        def wait_for(path, **fields):
            waiter = send(agent, f"{path}?index={ask(agent, path, **fields).index}", **fields)
            until_waiting(agent, 1)
            return waiter

        def reload(name, text):
            self.write(name, text)
            self.assertEqual(agent.run("reload")[0], 0)

        waiter = wait_for("kv/secret/key", X_Consul_Token=TOKEN)
        reload("token", TOKEN)
        self.assertEqual(metric(agent, "waiting_reads"), 1)
        reload("token", TOKEN[::-1])
        self.assertRaises(ConnectionError, receive, waiter)
        self.assertEqual(ask(agent, "kv/secret/key", X_Consul_Token=TOKEN).status, 403)
        waiter = wait_for("kv/app/key")
        reload("conf", "consul-anonymous catalog\n")
        self.assertRaises(ConnectionError, receive, waiter)
        self.until(agent, "catalog/nodes", lambda nodes: len(nodes) == 2)
        waiter = wait_for("catalog/nodes")
        reload("conf", "consul-anonymous catalog\nconsul-datacenter east\n")
        self.assertEqual(receive(waiter).json[0]["Datacenter"], "east")
        self.write("conf", "consul-anonymous none\n")
        self.assertEqual((agent.run("reload")[0], ask(agent, "agent/self").status), (0, 403))

    def test_refusals_name_the_alternative_and_are_logged_once(self):
        agent, _ = self.cluster([], [])
        for method, path, status, text in 2 * (
            ("PUT", "session/create", 501, "selkie run --leader"),
            ("PUT", "txn", 501, "selkie run --leader"),
            *(("PUT", f"kv/a?{rest}", 501, "selkie run --leader") for rest in ("cas=0", "acquire", "flags=0&flags=1")),
            ("PUT", "catalog/register", 501, "agent/service/register"),
            ("GET", "acl/tokens", 501, "--consul-token"),
            ("GET", "agent/metrics", 501, "docs/consul-api.md"),
            ("GET", "catalog/services?filter=&filter=a", 400, "node-meta"),
            *(("GET", f"health/service/a?{name}=b", 400, "namespaces") for name in ("ns", "partition", "peer")),
            ("GET", "kv/a?dc=dc2", 500, "No path to datacenter"),
            ("GET", "agent/service/deregister/a", 405, "use PUT"),
            ("GET", "kv/" + "a" * 9000, 414, "too long"),
        ):
            answer = ask(agent, path, method)
            self.assertEqual((answer.status, answer.headers.get_content_type()), (status, "text/plain"), path)
            self.assertIn(text, answer.text)
        self.assertEqual(ask(agent, "kv/a?dc=dc1&ns=default&filter=&consistent").status, 404)
        self.assertEqual((agent.text().count("refused a request"), metric(agent, "refused_total")), (13, 26))
        self.assertEqual(metric(agent, "consistent_reads_total"), 1)

    def test_an_error_that_quotes_a_refusal_is_not_a_refusal(self):
        agent = self.start("m0", *_consul_api.EVERYTHING)
        refusal = ask(agent, "agent/service/register", "PUT", {"Name": "a", "Check": {"UDP": "x"}}).text.strip()
        self.assertIn("no alias, UDP", refusal)
        self.assertIn("unknown field", ask(agent, "agent/service/register", "PUT", {"Name": "a", refusal: 1}).text)
        self.assertEqual(metric(agent, "refused_total"), 1)

    def test_validate_reports_wrong_and_risky_settings(self):
        token = self.write("token", TOKEN)
        for flags, code, text in (
            (["--kv", "off"], 2, "needs the key-value store"),
            (["--consul-anonymous", "kv"], 2, "kv:PREFIX"),
            (["--consul-anonymous", "none,catalog"], 2, "none cannot be combined"),
            (["--consul-datacenter", "East"], 2, "lower-case"),
            (["--http", "127.0.0.1:8500"], 1, "--http already uses this port"),
            (["--consul-token", token, "--http-view-token", token], 1, "read-only"),
            (["--consul-token", TOKEN], 1, "not the token itself"),
            (["--consul-api", ":8500"], 0, "refuses all requests"),
            (["--consul-api", ":8500", "--consul-anonymous", "register"], 0, "lets everyone"),
        ):
            got, _, error = _selkie.run("validate", "--consul-api", "127.0.0.1", *flags)
            self.assertEqual(got, code, error)
            self.assertIn(text, error)
            self.assertNotIn(TOKEN, error)


if __name__ == "__main__":
    unittest.main()

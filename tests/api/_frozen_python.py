"""The frozen examples in Python run unchanged. tests/python/long_package.py installs the package for this."""

import contextlib
import os
import subprocess
import time
import types

import _agents
import _frozen
from _loopback import free_address

OWN_NETWORK = ["unshare", "--net", *(["--map-root-user"] if os.geteuid() != 0 else [])]
OWN_NETWORK += ["sh", "-ec", 'PATH=$PATH:/usr/sbin:/sbin; ip link set lo up; exec "$@"', "sh"]


class Examples(_frozen.Case):
    python = None  # an interpreter that has the package

    def command(self, name):
        return self.python, _frozen.examples() / f"python/{name}.py"

    def start_server(self, module, *arguments):
        """Returns a function that gets a path. The member of a server listens on all addresses, so the server gets a
        network of its own, and serves HTTP on a Unix socket."""
        probe = [*OWN_NETWORK, self.python, "-c", f"import aiohttp, {module}"]
        if subprocess.run(probe, capture_output=True).returncode != 0:
            self.skipTest(f"network namespaces, aiohttp or {module} are missing")
        path = self.make_directory() / "http"
        server = self.start(
            *(*OWN_NETWORK, self.python, "-m", module, *(word.format(path) for word in arguments)),
            cwd=_frozen.examples() / "python",
            env={**os.environ, "SEEDS": "", "KEY_FILE": str(self.make_key())},
        )

        def get(key):
            end = time.monotonic() + _frozen.SECONDS
            while True:
                self.read_output(server)
                self.assertTrue(server.poll() is None and time.monotonic() < end, server.printed)
                with contextlib.closing(_agents.Connection(types.SimpleNamespace(socket=path))) as connection:
                    with contextlib.suppress(FileNotFoundError, ConnectionRefusedError):
                        connection.request("GET", f"/{key}")
                        response = connection.getresponse()
                        if response.status == 200:
                            return response.read().decode()

        return get

    def test_each_example_has_a_test(self):
        names = [path.stem for path in _frozen.examples().glob("python/*.py")]
        self.assertEqual([name for name in names if not hasattr(self, f"test_{name}")], [])

    def test_cache(self):
        self.check_cache(*self.start_pair(*self.command("cache"))[:2])

    def test_read_through(self):
        self.check_cache(*self.start_pair(*self.command("read_through"), cwd=self.make_directory())[:2])

    def test_presence(self):
        key, seed = self.make_key(), free_address()
        alice = self.start(*self.command("presence"), "alice", key, seed)
        bob = self.start(*self.command("presence"), "bob", key, free_address(), seed)
        self.until_printed(alice, "^lobby/bob is here")
        bob.terminate()
        self.until_printed(alice, "^lobby/bob has gone")

    def test_asgi(self):
        get = self.start_server("uvicorn", "--uds", "{}", "asgi:app")
        self.assertRegex(get("key"), r"^\d+\n$")

    def test_wsgi(self):
        get = self.start_server("gunicorn", "-b", "unix:{}", "wsgi:app")
        self.assertRegex(get("key"), r"^\d+\n$")

    def test_rate_limiter(self):
        get = self.start_server("gunicorn", "-k", "aiohttp.GunicornWebWorker", "-b", "unix:{}", "rate_limiter:app")
        self.assertEqual([get("alice"), get("alice"), get("bob")], ["1\n", "2\n", "1\n"])

"""A whole site, set up as the manual says: haproxy, three web machines, three Redis machines, an application that
writes to Redis, cron jobs on every machine, and Prometheus.

The durations of the shipped alert rules are divided by 6 or 12, except for cuts of gossip. A thread replaces cron, and
the test starts the services instead of systemd. The tests are slow_site_*.py."""

import concurrent.futures
import contextlib
import shutil
import subprocess
import sys
import threading
import time

import _manual
import _redis
from _network import _agents, _selkie
from _site_prometheus import Prometheus

sys.path += [str(_selkie.SOURCE / "tests" / name) for name in ("discovery", "upgrade")]
import _browser  # noqa: E402
import _machines  # noqa: E402
import _recipes  # noqa: E402
from _containers import WebServers  # noqa: E402

CRON_S = 5  # stands for a day
PER_SECOND = 20  # HTTP requests
WARM_UP_S = 1  # for which a new web server answers 500

# Logs each run, and fails while the file `broken` exists.
JOB = """#!/bin/sh
echo "$SELKIE_SOCKET" >>"$0.runs"
[ ! -e "$0.broken" ]
"""


class Machine(_machines.Machine):
    """Its agent has a settings file, a key file, a snapshot and a file for the store."""

    def __init__(self, test, number, name, settings):
        super().__init__(test.network, number)
        self.test, self.name, self.address, self.version = test, name, f"10.0.0.{number}", test.VERSION
        self.settings, self.key = self.state / "agent.conf", self.state / "cluster.key"
        self.settings.write_text(f"http 0.0.0.0:9746\n{settings}\n")
        shutil.copy(test.network.agents.folder / "cluster.key", self.key)
        self.is_on = False

    def start(self):
        self.network.key = self.key
        super().start("--config", self.settings)
        self.started_at = time.monotonic()

    def start_service(self):
        pass

    def stop_service(self):
        pass

    def boot(self):
        for file in self.network.agents.folder.glob(f"{self.name}.sock*"):  # as in /run
            file.unlink()
        self.start()  # first, because the agent has to cope with a service that starts slowly
        self.start_service()
        self.is_on = True

    def crash(self):
        self.is_on = False
        self.network.kill(self.agent)
        self.agent = None
        self.stop_service()

    def run(self, *lines):
        output = ""
        for line in lines:
            if line == "sudo systemctl restart web":
                self.stop_service()
                self.start_service()
            elif line == "sudo selkie validate":
                continue  # it checks the unit, which only the machines of tests/systemd have
            elif line == "sudo systemctl reboot":
                self.is_on = False
                self.stop_service()
                self.stop()
                self.test.write_for(2)  # the rest of the site works without it
                self.boot()
            else:
                output = super().run(line)
        return output


class WebMachine(Machine):
    def __init__(self, test, number, name):
        service = _manual.block("docs/health-checks.md", "service web:8080 check-path").commands[0]
        super().__init__(test, number, name, f"{service} check-every=2s")

    def start_service(self):
        self.test.servers.start(self.host, self.address, 8080, WARM_UP_S)

    def stop_service(self):
        self.test.servers.stop(self.address, 8080)


class RedisMachine(Machine, _redis.Server):
    def __init__(self, test, number, name):
        super().__init__(test, number, name, (test.network.agents.folder / "agent.conf").read_text() + "tag role=db")
        self.install_redis(self.state / "redis")

    def start_service(self):
        self.start_redis()

    def stop_service(self):
        self.redis.terminate()
        self.redis.wait()


class Case(_redis.Case):
    """`machines` are those with Redis, and `site` are all. Each test starts with a healthy site without alerts."""

    VERSION = _machines.NEW
    SPEEDUP = 6  # of the alert rules: two minutes become 20 seconds

    def setUp(self):
        for program in ("haproxy", "prometheus"):
            if shutil.which(program) is None:
                self.skipTest(f"there is no {program}")
        super().setUp()
        self.folder = self.network.agents.folder
        self.start_haproxy()
        self.install_jobs()
        self.until_all_serve()
        host = self.network.add_host("10.0.0.100/24")
        self.prometheus = Prometheus(self, host, self.folder / "prometheus", self.targets(), self.SPEEDUP)
        self.prometheus.until_quiet()

    def start_machines(self):
        self.servers = self.enterContext(WebServers())
        self.machines = [RedisMachine(self, number, f"db-{number}") for number in (1, 2, 3)]
        self.webs = [WebMachine(self, 3 + number, f"web-{number}") for number in (1, 2, 3)]
        self.balancer = Machine(self, 7, "lb", "dns 127.0.0.1:8600")
        self.app = Machine(self, 8, "app", "dns 127.0.0.1:53")
        self.site = [*self.machines, *self.webs, self.balancer, self.app]
        for machine in self.site:
            machine.boot()

    @property
    def observer(self):
        return self.app.agent

    def targets(self):
        return [f"{machine.address}:9746" for machine in self.site]

    def start_haproxy(self):
        self.admin_socket, config = self.folder / "haproxy.sock", self.folder / "haproxy.cfg"
        recipe = _manual.file("docs/discovery.md", "/etc/haproxy/haproxy.cfg")
        config.write_text(_recipes.HAPROXY_BASE.format(socket=self.admin_socket) + recipe)
        self.spawn(self.balancer, "haproxy", "-db", "-q", "-f", config)

    def spawn(self, machine, *command):
        process = subprocess.Popen(["nsenter", f"--net=/run/netns/{machine.host}", *command])
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def until_all_serve(self):
        def haproxy_uses_all():
            with contextlib.suppress(FileNotFoundError, ConnectionRefusedError):  # it is still starting
                return _recipes.haproxy_uses(self.admin_socket) == self.instances()

        _agents.until(haproxy_uses_all)
        return self.until_healthy()

    def instances(self):
        return {f"{web.address}:8080" for web in self.webs}

    def open_web_ui(self):
        """On the application's machine, with the second `http` setting of the manual."""
        self.app.settings.write_text(self.app.settings.read_text() + "http 127.0.0.1:9746\n")
        self.app.stop()
        self.app.start()
        browser = self.enterContext(_browser.Browser(self.app.host))
        browser.open("http://127.0.0.1:9746/")
        browser.wait_for_text("Healthy")
        return browser

    # ---- Jobs ----

    def install_jobs(self):
        """The crontab has the jobs `backup` and `reports`."""
        self.crontab = {}
        for line in _manual.block("docs/jobs.md", "PATH=").commands[1:]:
            name = line.rpartition("/")[2]
            (self.folder / name).write_text(JOB)
            (self.folder / name).chmod(0o755)
            (self.folder / f"{name}.runs").touch()
            self.crontab[name] = line.split(maxsplit=5)[5].replace("/usr/local/bin", str(self.folder))

    def run_job(self, name):
        """On all machines at once, as cron does. Calls in sequence would each wait for a stand-in, and could not be
        told from those of the next period."""
        machines = [machine for machine in self.site if machine.is_on]
        with concurrent.futures.ThreadPoolExecutor(len(machines)) as pool:
            list(pool.map(lambda machine: machine.shell(self.crontab[name]), machines))

    def count_runs(self, name):
        return len((self.folder / f"{name}.runs").read_text().splitlines())

    @contextlib.contextmanager
    def cron(self, name="backup"):
        """Run a job regularly. The block ends after a run that began after its last statement."""
        stopped = threading.Event()

        def tick():
            while not stopped.wait(CRON_S):
                self.run_job(name)

        thread = threading.Thread(target=tick)
        thread.start()
        try:
            yield
        finally:
            stopped.set()
            thread.join()
        runs = self.count_runs(name)
        self.run_job(name)
        self.assertEqual(self.count_runs(name), runs + 1)

    # ---- Load ----

    def count_requests(self):
        return sum(int(server["stot"]) for server in _recipes.haproxy_servers(self.admin_socket))

    @contextlib.contextmanager
    def no_failed_request(self, what):
        before = self.count_requests()
        with _recipes.Load(f"/run/netns/{self.balancer.host}", "127.0.0.1", PER_SECOND) as load:
            _agents.until(lambda: self.count_requests() > before)
            yield
        failed = sum(count for answer, count in load.answers.items() if answer not in self.instances())
        print(f"{what}: {failed} of {sum(load.answers.values())} requests failed", flush=True)
        self.assertEqual(set(load.answers), self.instances())

    @contextlib.contextmanager
    def no_outage(self, what):
        """What every planned operation has to meet."""
        began = time.monotonic()
        with self.no_failed_request(what):
            yield
            self.until_all_serve()
        self.check_writes(what, began)
        self.prometheus.until_evaluated()
        self.prometheus.until_alerts("no critical alert", lambda alerts: not any(" critical " in a for a in alerts))
        print(f"{what}: {time.monotonic() - began:.0f} s, warnings: {self.prometheus.fired('warning') or 'none'}")
        self.assertEqual(self.prometheus.fired("critical"), set())

    def check_writes(self, what, began):
        """Only writes of the last second before a handover may be missing."""
        _, primary = self.next_write(time.monotonic())
        writes = [write for write in self.writes() if write[0] > began]
        keys = set(primary.ask("keys", "key*").split())
        pairs = list(zip(writes, writes[1:]))
        handovers = [last[0] for last, first in pairs if last[2] != first[2]]
        lost = [at for at, number, _ in writes if f"key{number}" not in keys]
        pause = max(second[0] - first[0] for first, second in pairs)
        print(f"{what}: {len(lost)} of {len(writes)} writes lost, {len(handovers)} handovers, paused {pause:.1f} s")
        self.assertEqual([at for at in lost if not any(0 <= handover - at <= 1 for handover in handovers)], [])

"""Prometheus reports a site's partition, its election without a leader, and its failed and overdue jobs."""

import _network
import _site
from _agents import until

import _jobs  # noqa: I100  _network adds its directory to the path

DAY_S = 86400


class Alerts(_site.Case):
    def partition(self):
        """Prometheus reaches both halves, and Redis keeps its quorum."""
        halves = [*self.machines, self.app], [*self.webs, self.balancer]
        agents = [[machine.agent for machine in half] for half in halves]
        self.network.divide(*agents)
        self.network.agree("the halves have separated", *agents)
        self.prometheus.until_firing("critical SelkieMembersDisagree")
        until(lambda: len(self.prometheus.query('max_over_time(selkie_members{status="alive"}[35s]) == 4')) == 8)
        self.prometheus.until_evaluated()
        self.assertIn("firing critical SelkieMembersDisagree", str(self.prometheus.alerts()))  # despite equal counts
        self.network.filter()
        self.prometheus.until_alerts("no critical alert", lambda alerts: " critical " not in str(alerts))

    def lose_leader(self):
        for machine in self.machines[:2]:
            machine.crash()
        self.prometheus.until_firing("critical SelkieNoLeader: the election db has no leader")
        self.browser.wait_for_text("The election db has no leader")
        for machine in self.machines[:2]:
            machine.boot()
        self.until_all_serve()
        self.prometheus.until_alerts("no critical alert", lambda alerts: " critical " not in str(alerts))

    def test_faults_of_the_cluster_are_critical(self):
        self.browser = self.open_web_ui()
        self.lose_leader()
        self.partition()


class Jobs(_site.Case):
    SPEEDUP = 12  # ten minutes become 50 seconds

    def test_a_failed_and_an_overdue_job_are_named_until_they_succeed(self):
        browser = self.open_web_ui()
        # The agent's grace period of ten minutes cannot be scaled, so the last run comes from a backup of the store.
        _jobs.import_record(self.app.agent, "reports", interval_s=DAY_S, started_ago_s=DAY_S + 700)
        with self.cron():
            (self.folder / "backup.broken").touch()
            self.prometheus.until_firing("warning SelkieJobMissed: the job reports is overdue")
            self.prometheus.until_firing("warning SelkieJobFailed: the last run of the job backup did not succeed")
            browser.wait_for_text("The job backup has failed.", "The job reports is overdue.")
            (self.folder / "backup.broken").unlink()
        self.run_job("reports")
        self.prometheus.until_quiet()
        browser.wait_for_text("Healthy")


if __name__ == "__main__":
    _network.main()

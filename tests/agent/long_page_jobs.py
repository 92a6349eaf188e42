"""The web UI's views of jobs, in Chromium, compared with `selkie jobs` and `selkie owner`."""

import unittest

import _jobs
import _page
from _agents import until


class Jobs(_page.Case):
    def test_a_job_has_its_owner_its_runs_and_the_machine_with_the_output(self):
        browser = self.browser
        agents = {name: self.start(name, "--tag", f"host={name}") for name in ("web-1", "web-2")}
        self.first.run("wait", "--members", "2", "--synced")
        owner = self.first.run("owner", "--job", "backup")[1].split()[0]
        agents[owner].run("run", "--one", "backup", "--", "true")
        agents[owner].run("run", "--one", "backup", "--", "sh", "-c", "no-such-program")
        _jobs.until_state(self.first, "backup", "failed")
        self.view("view=jobs", "backup", "failed", f"on {owner}", selector="#jobs")
        browser.activate("#jobs a", "backup")
        browser.wait_for_text(f"Owner\n{owner}", selector="#facts")
        browser.wait_for_text("status 127: the command was not found", "status 0", "Output on", selector="#runs")
        browser.wait_for_text(f"Read the output on {owner}", selector="#subject-banner")
        browser.check_widths("job")

        # The name alone would select the other member.
        (other,) = set(agents) - {self.first.run("owner", "--job", "dump")[1].split()[0]}
        agents[other].run("run", "--one", "dump", "--tag", f"host={other}", "--", "sh", "-c", "kill -9 $$")
        _jobs.until_state(self.first, "dump", "failed")
        self.view("job=dump", f"it depends on the calls, and was {other}", "killed by signal 9")

    def test_of_many_jobs_those_with_problems_come_first(self):
        agent, long_name = self.start("web-1"), "nightly-backup-of-the-customer-database-in-eu-west-1"
        for number in range(21):
            _jobs.import_record(agent, f"job-{number:02}", interval_s=3600, started_ago_s=60)
        _jobs.import_record(agent, "reports", interval_s=3600, started_ago_s=2 * 3600)
        _jobs.import_record(agent, long_name, interval_s=3600, started_ago_s=60, state="failed")
        self.view("", "Members")
        self.wait_for_badge("jobs", "2")
        self.view("view=jobs", "succeeded, overdue", "every 60 min", selector="#jobs")
        until(lambda: len(self.browser.texts("#jobs tbody th")) == len(_jobs.jobs(agent)))
        self.assertEqual(self.browser.texts("#jobs tbody th")[:3], [long_name, "reports", "job-00"])
        self.browser.check_widths("jobs")
        self.view("job=reports", "has not succeeded as expected", "selkie jobs forget reports")


if __name__ == "__main__":
    unittest.main()

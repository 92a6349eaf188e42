"""Which histories of a service fire which alerts, in the simulated time of promtool.

A history is a function from the time in seconds to a list, which has the state of each agent's instance, or None."""

import json
import pathlib
import tempfile
import unittest

import _manual
import _prometheus
import _selkie

RULES = (_selkie.SOURCE / "packaging/prometheus/selkie.rules.yml").read_text()
FLAPS = "SelkieServiceFlaps"


def cycle(time, up_s, down_s, state="failing", outages=1000):
    """The state of an instance that passes, and then has this state, over and over."""
    count, phase = divmod(time, up_s + down_s)
    return state if phase >= up_s and count < outages else "passing"


def timeline(time, changes):
    """The state of an instance. `changes` maps each time of a change to the new state."""
    return changes[max(start for start in changes if start <= time)]


def scrape(states, agent, service):
    """The samples of one agent, by the name and the labels of their series."""
    samples = {}
    if any(states):
        samples["selkie_service_passing_instances", f'service="{service.lower()}"'] = states.count("passing")
    if states[agent] not in (None, "lost"):
        samples["selkie_instance_state", f'service="{service}", state="{states[agent]}"'] = 1
    return samples


def input_series(job, history, times, service):
    agent_count = len(history(0))
    for agent in range(agent_count):
        lag = agent * times.step // agent_count  # Prometheus spreads its scrapes across the interval
        scrapes = [scrape(history(max(0, time - lag)), agent, service) for time in times]
        for name, labels in set().union(*scrapes):
            values = " ".join(str(samples.get((name, labels), "stale")) for samples in scrapes)
            yield {"series": f'{name}{{{labels}, job="{job}", instance="{agent}"}}', "values": values}


class ServiceAlerts(unittest.TestCase):
    def expect(self, histories, alerts_by_minute, interval_s=60, service="db", rules=RULES):
        """Each history is a cluster of its own. At each given minute, all of them fire exactly the given alerts."""
        times = range(0, 60 * max(alerts_by_minute) + 1, interval_s)
        test = {"interval": f"{interval_s}s", "input_series": [], "promql_expr_test": []}
        for job, history in histories.items():
            test["input_series"] += input_series(job, history, times, service)
        firing = 'group by (job, alertname) (ALERTS{alertstate="firing"})'
        for minute, alerts in alerts_by_minute.items():
            labels = [f'{{job="{job}", alertname="{alert}"}}' for job in histories for alert in alerts]
            samples = [{"labels": each, "value": 1} for each in labels]
            test["promql_expr_test"].append({"expr": firing, "eval_time": f"{minute}m", "exp_samples": samples})

        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "rules.yml").write_text(rules)
        tests = {"rule_files": ["rules.yml"], "evaluation_interval": f"{interval_s}s", "tests": [test]}
        (directory / "tests.json").write_text(json.dumps(tests))
        self.assertEqual(_prometheus.promtool("test", "rules", directory / "tests.json"), "")

    def test_a_crash_loop_fires_after_about_20_minutes_and_then_without_a_break(self):
        histories = {
            "the only instance": lambda time: [cycle(time, up_s=40, down_s=100), None, None],
            "one of two instances": lambda time: [cycle(time, up_s=40, down_s=100), "passing"],
            "a registered command": lambda time: [cycle(time, up_s=40, down_s=100, state="lost"), None],
        }
        self.expect(histories, {19: []} | dict.fromkeys(range(21, 40), [FLAPS]), interval_s=15)

    def test_a_name_with_capital_letters_fires_too(self):
        histories = {"one of two instances": lambda time: [cycle(time, up_s=60, down_s=120), "passing"]}
        self.expect(histories, {25: [FLAPS]}, service="Web")

    def test_an_outage_every_five_minutes_is_enough(self):
        histories = {"restarts": lambda time: [cycle(time, up_s=240, down_s=60)]}
        self.expect(histories, dict.fromkeys(range(30, 40), [FLAPS]))

    def test_the_alert_ends_within_15_minutes_of_the_last_crash(self):
        histories = {"27 minutes": lambda time: [cycle(time, up_s=60, down_s=120, outages=9)]}
        self.expect(histories, {27: [FLAPS], 42: []})

    def test_one_long_outage_fires_only_while_it_lasts(self):
        histories = {
            "repaired": lambda time: [timeline(time, {0: "failing", 1800: "passing"})],
            "deregistered": lambda time: [timeline(time, {0: "failing", 1800: None})],
        }
        self.expect(histories, dict.fromkeys(range(2, 30), ["SelkieServiceDown", "SelkieServiceFails"]) | {30: []})

    def test_planned_work_fires_no_alert(self):
        histories = {
            "retired": lambda time: [timeline(time, {0: "passing", 600: "draining", 660: None}), None],
            "a batch job": lambda time: [timeline(time % 300, {0: "failing", 60: "passing", 150: None}), None],
            "a reboot": lambda time: [timeline(time, {0: "passing", 600: None, 1080: "failing", 1140: "passing"})],
            "a rolling restart": lambda time: [cycle(time, up_s=150 * n, down_s=90, outages=1) for n in range(12)],
            "drained restarts": lambda time: [cycle(time, up_s=120, down_s=60, state="draining"), "passing"],
            "four restarts in a row": lambda time: [cycle(time, up_s=90, down_s=60, outages=4), None],
            "a restart every ten minutes": lambda time: [cycle(time, up_s=540, down_s=60), None],
        }
        self.expect(histories, dict.fromkeys(range(45), []))

    def test_the_rule_of_the_manual_fires_for_a_vanished_service_but_not_for_a_reboot(self):
        changes = {0: "passing", 60: None, 540: "passing", 900: None}
        expected = dict.fromkeys(range(25), []) | {25: ["ServiceAbsent"]}
        rules = _manual.block("docs/monitoring.md", "groups:")
        self.expect({"selkie": lambda time: [timeline(time, changes)]}, expected, rules=rules)


if __name__ == "__main__":
    unittest.main()

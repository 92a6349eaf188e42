"""The findings of `selkie status`, and the alerts that go with them."""

import contextlib
import json
import select

from _agents import Connection, until

# The finding for each alert that one agent can judge.
FINDING_OF = {
    "SelkieActionsRefused": "actions-refused",
    "SelkieAgentImpaired": "member-impaired",
    "SelkieAgentRevoked": "agent-revoked",
    "SelkieDuplicateAddress": "duplicate-address",
    "SelkieDuplicateNames": "duplicate-names",
    "SelkieEventsSlow": "events-slow",
    "SelkieForeignPackets": "foreign-packets",
    "SelkieHandlersFail": "handlers-fail",
    "SelkieHandlersTooSlow": "handlers-too-slow",
    "SelkieHeldForFailed": "agent-failed",
    "SelkieJobFailed": "job-failed",
    "SelkieJobMissed": "job-overdue",
    "SelkieKeyStillTrusted": "key-trusted",
    "SelkieLeaderFails": "leader-fails",
    "SelkieMemberFailed": "member-failed",
    "SelkieMemberProblem": "member-problem",
    "SelkieMembersFlap": "members-flap",
    "SelkieNoFailover": "no-failover",
    "SelkieNoLeader": "no-leader",
    "SelkiePeersRefused": "peers-refused",
    "SelkieRevocationsNotStored": "revocations-not-stored",
    "SelkieSeedSilent": "seed-silent",
    "SelkieServiceDown": "service-down",
    "SelkieServiceFails": "instances-failing",
    "SelkieSnapshotFails": "snapshot-fails",
    "SelkieStoreDeletesForgotten": "store-deletes-forgotten",
    "SelkieStoreFileAside": "store-file-aside",
    "SelkieStoreFileFails": "store-file-fails",
    "SelkieStoreIncomplete": "store-incomplete",
    "SelkieStoreLimitsDiffer": "store-limits-differ",
    "SelkieStoreLinkTimeouts": "store-link",
    "SelkieStoreNearlyFull": "store-full",
    "SelkieStoreNotSynced": "store-not-synced",
    "SelkieStoreOrphans": "store-orphans",
    "SelkieStoreRefusesRecords": "store-refuses-records",
    "SelkieStoreStalled": "store-stalled",
}
WITHOUT_FINDING = {
    "SelkieAgentDown": "the command exits with status 4",
    "SelkieMembersDisagree": "it compares agents, as the web UI does with its polls",
    "SelkieServiceFlaps": "it counts outages, each of which is a finding while it lasts",
    "SelkieTwoLeaders": "it compares agents",
}

# The local problems for which SelkieMemberProblem fires.
MEMBER_PROBLEMS = {
    "catalog-incomplete",
    "checks-cannot-run",
    "checks-flap",
    "disk-full",
    "indirect-probes",
    "quorum-too-small",
    "reload-failed",
    "store-file-damaged",
    "unsupervised",
}
NOTICE = "it is only a notice"
EXPLAINS_ABSENCE = "it is a problem only while members are missing: SelkieMemberFailed or SelkieAgentDown"
WITHOUT_ALERT = {
    "address": "it is a problem only while members cannot reach the agent: SelkieMembersDisagree or its effects",
    "agent-leaving": "it lasts for seconds; SelkieAgentDown fires if the agent does not return",
    "agent-starting": "it lasts for seconds",
    "clock-skew": "it is a problem only beside job-overdue, and Prometheus judges that with its own clock",
    "definitions-skipped": NOTICE,
    "draining": NOTICE,
    "errors-logged": NOTICE,
    "healthy": "it is no problem",
    "instances-lost": "the service still works, and a loss lasts for a day; SelkieServiceDown fires for the last one",
    "instances-starting": NOTICE,
    "job-missed": "`selkie run` fails in cron, and a job with an interval fires SelkieJobMissed",
    "job-not-allowed": "`selkie run` fails in cron, and a job with an interval fires SelkieJobMissed",
    "job-refused": "`selkie run` fails in cron, and the job may have no record",
    "join-fails": EXPLAINS_ABSENCE,
    "key-file-differs": "only a request for the status reads the file; a rejected reload fires SelkieMemberProblem",
    "maintenance": NOTICE,
    "member-revoked": NOTICE,
    "member-suspect": NOTICE,
    "missing-acks": NOTICE,
    "no-instances": "the series have left with the agent, for which SelkieAgentDown fires",
    "no-voters": "the series have left with the agents, for which SelkieAgentDown fires",
    "not-joined": "Prometheus sees more: SelkieMembersDisagree, and SelkieSeedSilent",
    "other-cluster": EXPLAINS_ABSENCE,
    "partition": "one agent can only guess it, while SelkieMembersDisagree compares the agents",
    "plaintext-packets": EXPLAINS_ABSENCE,
    "sends-fail": EXPLAINS_ABSENCE,
    "store-writes-refused": NOTICE,
}


def findings(agent):
    """By kind, in their order."""
    with contextlib.closing(Connection(agent)) as connection:
        connection.request("GET", "/v1/status")
        # An agent may wait for the answer of an older agent, so virtual time has to pass.
        while hasattr(agent, "clock") and not select.select([connection.sock], [], [], 0.05)[0]:
            agent.clock.run(0.01)
        reply = connection.getresponse()
        response = json.loads(reply.read())
    assert reply.status == 200, response
    return {finding["kind"]: finding for finding in response["findings"]}


def problems(agent):
    return {kind: one for kind, one in findings(agent).items() if one["severity"] in ("warning", "critical")}


def until_finding(agent, name, *parts, among=problems):
    """Waits for the finding of an alert, or of a kind, whose text or advice has these parts. Returns the text."""

    def find():
        finding = among(agent).get(FINDING_OF.get(name, name), {})
        text = finding.get("text", "")
        return all(part in f"{text} {finding.get('advice')}" for part in parts) and text

    try:
        return until(find, agent)
    except AssertionError:
        raise AssertionError(f"no {name} with {parts}: {agent.run('status')[1]}") from None


def until_notice(agent, name, *parts):
    def notices(agent):
        return {kind: one for kind, one in findings(agent).items() if one["severity"] == "notice"}

    return until_finding(agent, name, *parts, among=notices)


def until_healthy(*agents):
    """A lone agent has a notice instead of "Healthy" for its first 15 seconds, and this does not wait for them."""

    def is_healthy(agent):
        found = findings(agent)
        return "healthy" in found or found.get("agent-starting", {}).get("severity") == "notice"

    for agent in agents:
        try:
            until(lambda: is_healthy(agent), agent)
        except AssertionError:
            raise AssertionError(f"not healthy: {agent.run('status')[1]}") from None

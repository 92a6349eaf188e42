"""The findings of `selkie status`, and the alerts that go with them."""

from _agents import request, until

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
    "SelkieMembersFlap": "members-flap",
    "SelkieNoFailover": "no-failover",
    "SelkieNoLeader": "no-leader",
    "SelkiePeersRefused": "peers-refused",
    "SelkieQuorumTooSmall": "quorum-too-small",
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
    "SelkieStoreMixedVersions": "only agents of version 0.4 report it",
    "SelkieTwoLeaders": "it compares agents",
}


def findings(agent):
    """By kind, in their order."""
    status, response = request(agent, "GET", "status")
    assert status == 200, response
    return {finding["kind"]: finding for finding in response["findings"]}


def problems(agent):
    return {kind: one for kind, one in findings(agent).items() if one["severity"] in ("warning", "critical")}


def until_finding(agent, name, *parts, among=problems):
    """Waits for the finding of an alert, or of a kind, whose text has these parts. Returns the text."""

    def find():
        text = among(agent).get(FINDING_OF.get(name, name), {}).get("text", "")
        return all(part in text for part in parts) and text

    try:
        return until(find, agent)
    except AssertionError:
        raise AssertionError(f"no {name} with {parts}: {agent.run('status')[1]}") from None


def until_notice(agent, name, *parts):
    def notices(agent):
        return {kind: one for kind, one in findings(agent).items() if one["severity"] == "notice"}

    return until_finding(agent, name, *parts, among=notices)


def until_healthy(*agents):
    for agent in agents:
        until_finding(agent, "healthy", among=findings)

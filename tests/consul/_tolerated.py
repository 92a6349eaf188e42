"""The differences that the comparisons of histories with Consul tolerate.

docs/protocol/consul.md has the same table.
SELKIE_STRICT=NAME,NAME withdraws rows, which shows whether they are still needed."""

import os

# name: (Consul, selkie)
TABLE = {
    "first run": (
        "at a random time within the first `Interval`",
        "immediately, with [early retries](#registration)",
    ),
    "interval": ("begins when a run ends", "begins when a run starts"),
    "initial status": (
        "a check that is registered as passing becomes critical if its first run fails",
        "it becomes critical after `FailuresBeforeCritical` failures",
    ),
    "registering again": (
        "resets the counts of successes and failures, and extends a TTL. So does a reload",
        "keeps the counts, and only [renews a passing TTL](#registration). If an instance has just one TTL check with"
        " a default ID, that check keeps its status when it is renumbered, as from `service:web` to `service:web:1`",
    ),
    "another type": ("a check keeps its status if its ID stays", "it starts anew if its type changes"),
    "default IDs": ("checks with former default IDs stay", "a registration with checks replaces them"),
    "replaced checks": ("`replace-existing-checks` ends the maintenance of a service", "the maintenance stays"),
    "end of maintenance": (
        "checks keep their status",
        "checks run again, and need `SuccessBeforePassing` new successes. TTL checks keep their status",
    ),
    "TTL after a restart": (
        "the status is lost if the TTL ended while the agent was down",
        "the status stays for one TTL, [unless a reboot ends it](../registration.md#health-checks)",
    ),
    "removal": (
        "an instance is removed up to 30 seconds after `DeregisterCriticalServiceAfter` has passed, "
        "if the last result of its check was critical",
        "it is removed on time, and [only if the check fails then](../registration.md#health-checks)",
    ),
    "moved check": (
        "a check keeps its status if a reload gives it to another service ID",
        "it starts anew. A TTL check with its own ID keeps its status if its service only gets a new ID",
    ),
    "maintenance of a new ID": (
        "if a reload changes the ID of a service in maintenance, the maintenance ends",
        "the instance with the new ID [stays in maintenance](../health-checks.md#drains)",
    ),
    "warning weight": ("SRV records have `Weights.Warning` during a warning", "they always have `Weights.Passing`"),
    "instances of files": ("the API can change them until the next reload", "only their files can"),
    "unconfirmed write": (
        "fails without a quorum",
        "[succeeds](#key-value-store), unless the store's file is failing and the agent reaches no other member with "
        "a store. Until the write has spread, a crash can lose it, and a recursive delete can miss it",
    ),
    "recursive delete after a start": ("works once a leader is known", "gets status 503 until the store is synced"),
    "restart beside failed machines": (
        "the catalog answers",
        "reads [wait](../catalog.md#when-the-catalog-is-unavailable), and can get status 503 if several have failed",
    ),
    "machines that failed before a start": (
        "are listed as critical, with their instances",
        "the agent may lack them or their instances, or list them by their address",
    ),
    "last instances on failed machines": (
        "are critical",
        "[keep passing](../catalog.md#when-gossip-is-cut) if several machines failed together, until another instance"
        " of the service takes over",
    ),
}


def tolerated(name):
    """Guards each excuse of a comparison. Pass a literal: shape/long_tolerated matches the calls with the table."""
    assert name in TABLE, name
    return name not in os.environ.get("SELKIE_STRICT", "").split(",")

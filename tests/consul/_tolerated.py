"""The differences that the comparisons of histories with Consul tolerate. docs/consul-api.md has the same table.

SELKIE_STRICT=NAME,NAME withdraws rows, which shows whether they are still needed."""

import os

# name: (Consul, selkie)
TABLE = {}


def tolerated(name):
    """Guards each excuse of a comparison. Pass a literal: tests/shape/tolerated.py matches the calls with the table."""
    return name not in os.environ.get("SELKIE_STRICT", "").split(",")

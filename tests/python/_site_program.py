"""A program of _ordinary_site.py. Its argument is JSON: the options of its member, the port at which it offers the
service `app`, and an election. It answers the query `where`, prints each event, and leaves when its input ends.
With the store, it has the ephemeral entry `online`."""

import json
import sys

import selkie

options = json.loads(sys.argv[1])
port, election = options.pop("port"), options.pop("election")
cluster = selkie.BlockingCluster(**options)
cluster.on_query("where")(lambda query: options["bind"])
cluster.on_event()(lambda event: print("event", event.name, flush=True))
with cluster:
    if port is not None:
        cluster.set_instance("app", port)
    if election is not None:
        cluster.join_election(election, quorum=2)
    if options.get("kv"):
        cluster.kv.set("online", options["bind"], ephemeral=True)
    sys.stdin.read()

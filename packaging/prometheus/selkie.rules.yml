# Alarms for clusters of `selkie agent`. docs/monitoring.md says how Prometheus reaches the agents, and what to do.
# Each cluster is a job of its own, whose name begins with "selkie". Scrape it at least once a minute.
# A rolling restart causes no alarm, if each agent leaves (SIGTERM) and is back within ten minutes.
#
# Each agent has a line selkie_member_status for each member. In a large cluster, let Prometheus keep those of a few:
#
#     metric_relabel_configs:
#       - {source_labels: [__name__, instance], regex: 'selkie_member_status;host[3-9].*', action: drop}
groups:
  - name: selkie
    rules:
      - alert: SelkieMemberFailed
        expr: max by (job, name, address) (selkie_member_status{status="failed"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.name }} ({{ $labels.address }}) failed'
          description: >-
            It does not answer the other members. Start it again. If its machine is gone for good, run
            `selkie force-leave {{ $labels.address }}`.

      - alert: SelkieServiceFails
        expr: selkie_service_state{state="failing"} == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'the service {{ $labels.service }} fails at {{ $labels.instance }}'
          description: '`selkie services --state failing` says why.'

      - alert: SelkieAgentDown
        expr: up{job=~"selkie.*"} == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'the agent at {{ $labels.instance }} gives no metrics'
          description: Look at `systemctl status selkie` there, and whether Prometheus reaches the port of --http.

      # Agents are scraped at different moments. So one has to know fewer members than another for minutes on end.
      - alert: SelkieMembersDisagree
        expr: >-
          max by (job) (min_over_time(selkie_members{status="alive"}[3m]))
          > min by (job) (max_over_time(selkie_members{status="alive"}[3m]))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: agents see different numbers of live members
          description: >-
            The cluster is split: a network is down, or some agents have another key or cluster name. Compare
            `selkie info` and `selkie reachability` on machines of both sides.

      - alert: SelkieHeldForFailed
        expr: selkie_failures == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'the other members hold the agent at {{ $labels.instance }} for failed'
          description: It cannot come back by itself. Restart it.

      - alert: SelkieSeedSilent
        expr: max by (job, seed) (selkie_seed_silent_seconds) > 600
        labels: {severity: warning}
        annotations:
          summary: 'the seed {{ $labels.seed }} does not answer'
          description: >-
            No member runs there, or it has another key or cluster name. Start it, or take it out of the settings `join`
            and reload the agents.

      - alert: SelkieNoLeader
        expr: max by (job) (selkie_leader_term) == 0 and max by (job) (selkie_leader_candidates) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: no member leads the cluster
          description: '`selkie leader` says whether a quorum is missing: then start the members that failed.'

      # When the leader changes, the last scrapes can show both.
      - alert: SelkieTwoLeaders
        expr: count by (job) (selkie_leader == 1 and selkie_leader offset 1m == 1) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'the cluster has {{ $value }} leaders'
          description: >-
            There is a network partition, or some agents have another key or cluster name. Set `quorum` to more than half of
            the agents with `lead`, so that only one side has a leader.

      # A voter that restarts at another address counts twice for some seconds.
      - alert: SelkieQuorumTooSmall
        expr: >-
          count by (job) (selkie_leader_voter == 1 and 2 * selkie_leader_quorum <= selkie_leader_voters)
          and max by (job) (selkie_leader_quorum) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'the quorum of {{ $value }} agents is not a majority, so a network partition can cause two leaders'
          description: >-
            Set `quorum` to more than half of `selkie_leader_voters` on all agents with `lead`. If a failed voter is gone for
            good, run `selkie force-leave` for it.

      - alert: SelkieMembersFlap
        expr: max by (job) (increase(selkie_members_flapped_total[1h])) > 3
        labels: {severity: warning}
        annotations:
          summary: members fail and come back
          description: >-
            Their programs crash, or healthy members are taken for failed. The log names them: `selkie monitor --last 100
            member-failed member-join`. For slow networks there is `profile wan`.

      - alert: SelkieEventsSlow
        expr: >-
          sum by (job) (rate(selkie_propagation_seconds_bucket{le="2.5"}[15m]))
          / sum by (job) (rate(selkie_propagation_seconds_count[15m])) < 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: events take more than 2.5 seconds to reach many members
          description: Their machines or the network are overloaded. Look at `selkie rtt`, and at the load.

      - alert: SelkieAgentImpaired
        expr: selkie_awareness > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'the agent at {{ $labels.instance }} misses answers of several members'
          description: Its machine or its network is overloaded.

      - alert: SelkieHandlersFail
        expr: increase(selkie_handlers_failed_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'handlers fail at {{ $labels.instance }}'
          description: The log of the agent has their last lines.

      - alert: SelkieHandlersTooSlow
        expr: increase(selkie_handler_events_dropped_total[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: 'events were dropped at {{ $labels.instance }}'
          description: A handler takes longer than the time between events. Make it quicker, or let it choose events.

      - alert: SelkieSnapshotFails
        expr: increase(selkie_snapshot_errors_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot write its snapshot'
          description: >-
            The disk may be full, or the directory may belong to another user. Without its snapshot the agent needs a seed
            after a restart, and the terms of leaders depend on the wall clocks.

      - alert: SelkieForeignPackets
        expr: increase(selkie_ignored_no_key_total[15m]) > 50
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} gets packets that none of its keys decrypts'
          description: >-
            A member has another key, or somebody attacks. The log names the address; `selkie keys` lists the keys of all
            members.

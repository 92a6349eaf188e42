#include "node/leader/leader.h"

#include "node/core/state.h"
#include "node/leader/voters.h"
#include "node/snapshot/stored_terms.h"

enum { RESTORED_ELECTIONS_MAX = SELKIE_NODE_CLUSTER_ELECTIONS_MAX + SELKIE_NODE_ELECTIONS_MAX };

static void restore_terms(selkie_node *node, const struct terms_record *record) {
    struct election *election = table_find(node, record->name);
    if (election == NULL && entry_is_name(record->name) && node->leader.named_count < RESTORED_ELECTIONS_MAX) {
        election = table_add_election(node, record->name);
    }
    if (election == NULL) {
        terms_forget(node, record->floor);
        return;
    }
    election->terms.floor = record->floor;
    election->terms.highest = record->highest;
}

void leader_init(selkie_node *node) {
    node->leader.joined_at = node->leader.rescan_at = NEVER;
    table_init(node);
    terms_init(node);
    for (struct terms_record record; stored_terms_next(&node->snapshot.terms, &record);) {
        restore_terms(node, &record);
    }
}

void leader_free(selkie_node *node) {
    table_free(node);
}

/* ---- Payloads. Those about an election that this node does not know are ignored (P36.3) ---- */

void leader_receive_request(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                            size_t size) {
    struct leader_request request;
    char name[ELECTION_NAME_SIZE];
    if (!voters_is_member(node) || !leader_wire_read_request(node, name, &request, payload, size)) {
        return;
    }
    struct election *election = table_find(node, name);
    if (election != NULL) {
        replies_answer(node, election, from, &request);
    }
}

void leader_receive_reply(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                          size_t size) {
    struct leader_reply reply;
    char name[ELECTION_NAME_SIZE];
    struct election *election = leader_wire_read_reply(name, &reply, payload, size) ? table_find(node, name) : NULL;
    (void)from;
    if (election != NULL) {
        election_receive_reply(node, election, reply);
    }
}

/* ---- What happens to the node ---- */

void leader_notify(selkie_node *node, const struct selkie_notification *notification) {
    bool is_data = notification->kind == SELKIE_NOTIFY_MEMBER_DATA;
    turn_notify(node, notification);
    if (is_data) {
        known_add_elections_of(node, &notification->member);
        voters_check_version(node, &notification->member);
    }
    FOR_EACH_ELECTION(node, election) {
        known_notify(node, election, notification);
        round_notify(&election->round, notification);
        if (is_data || notification->kind == SELKIE_NOTIFY_MEMBER_DOWN) {
            voters_changed(node, election);
        }
        election_review(node, election);
    }
}

/* P36.25: a leader without a quorum has no lease that would tell it that the others have moved on. */
void leader_paused(selkie_node *node, uint64_t duration_us) {
    struct selkie_config config = {.struct_size = sizeof config};
    selkie_get_config(node->engine, &config);
    uint64_t failed_after_us =
        config.confirmed_down_after_us != 0 ? config.confirmed_down_after_us : config.suspect_to_down_after_us;
    FOR_EACH_ELECTION(node, election) {
        if (election->quorum == 0 && election->campaign.role != ROLE_FOLLOWER && duration_us >= failed_after_us) {
            election_step_down(node, election);
        }
        election_review(node, election);
    }
}

/* P36.4, P36.23 */
void leader_moved(selkie_node *node) {
    FOR_EACH_ELECTION(node, election) {
        election_step_down(node, election);
        vote_quarantine(node, election);
        turn_restart(node, election);
    }
}

void leader_run(selkie_node *node) {
    static void (*const handlers[ELECTION_TIMER_COUNT])(selkie_node *, struct election *) = {
        [ELECTION_TIMER_ROLE] = election_run,
        [ELECTION_TIMER_STALE] = known_depose_stale,
        [ELECTION_TIMER_QUORUM] = voters_check_quorum,
        [ELECTION_TIMER_HANDOVER] = handover_repeat};
    known_add_missing_elections(node);
    FOR_EACH_ELECTION(node, election) {
        for (unsigned timer = 0; timer < ELECTION_TIMER_COUNT; timer++) {
            if (election->timers[timer] <= node->now) {
                election->timers[timer] = NEVER;
                handlers[timer](node, election);
            }
            node_lower_deadline(node, DEADLINE_LEADER, election->timers[timer]);
        }
    }
}

/* ---- The end of a call ---- */

static void follow_own_instances(selkie_node *node) {
    if (node->leader.data_revision != node->tags.revision) {
        node->leader.data_revision = node->tags.revision;
        FOR_EACH_ELECTION(node, election) {
            eligibility_read_instances(node, election);
        }
    }
}

bool leader_deliver(selkie_node *node) {
    follow_own_instances(node);
    FOR_EACH_ELECTION(node, election) {
        election_review(node, election);
        if (view_deliver(node, election)) {
            return true;
        }
    }
    publish_changes(node);
    FOR_EACH_ELECTION(node, election) {
        election_release_votes(node, election);
        replies_send_deferred(node, election);
        known_check_stale(node, election);
    }
    return false;
}

#include "node/leader/settings.h"

#include "base/versioned.h"
#include "node/core/state.h"
#include "node/leader/voters.h"
#include "node/members/service_list.h"

/* ---- Joining and leaving ---- */

static void replace_settings(selkie_node *node, struct election *election, const struct election_settings *settings) {
    election->settings = *settings;
    eligibility_read_instances(node, election);
}

/* The entry is written at once, so that the call can fail if it does not fit. Later changes keep its size. */
static int become_voter(selkie_node *node, struct election *election, struct election_settings settings) {
    const struct election_settings before = election->settings;
    settings.is_voter = true;
    settings.is_suspended = before.is_voter && before.is_suspended;
    replace_settings(node, election, &settings);
    int error = publish_entries(node);
    if (error != 0) {
        replace_settings(node, election, &before);
        return error;
    }
    election_review(node, election);
    return 0;
}

static uint32_t count_joined_elections(selkie_node *node) {
    uint32_t count = 0;
    FOR_EACH_ELECTION(node, election) {
        count += election->settings.is_voter && election->name[0] != '\0';
    }
    return count;
}

static bool read_election_options(const struct selkie_node_election_options *given, char name[ELECTION_NAME_SIZE],
                                  struct election_settings *settings) {
    struct selkie_node_election_options options;
    if (given == NULL || !versioned_take(&options, sizeof options, given, sizeof options) ||
        !table_copy_name(name, options.name) || options.priority > SELKIE_NODE_PRIORITY_MAX) {
        return false;
    }
    *settings = (struct election_settings){
        .priority = (uint8_t)options.priority, .quorum = options.quorum, .stop_timeout_us = options.stop_timeout_us};
    if (options.service == NULL || options.service[0] == '\0') {
        return true;
    }
    if (!service_is_name(options.service)) {
        return false;
    }
    memcpy(settings->service, options.service, strlen(options.service));
    return true;
}

int leader_join_election(selkie_node *node, const struct selkie_node_election_options *given) {
    char name[ELECTION_NAME_SIZE];
    struct election_settings settings;
    if (!read_election_options(given, name, &settings)) {
        return SELKIE_NODE_E_INVALID;
    }
    if (node_is_leaving(node)) {
        return SELKIE_NODE_E_LEAVING;
    }
    struct election *election = table_find(node, name);
    bool is_new = name[0] != '\0' && (election == NULL || !election->settings.is_voter);
    if (is_new && count_joined_elections(node) >= SELKIE_NODE_ELECTIONS_MAX) {
        return SELKIE_NODE_E_TOO_MANY;
    }
    if (election == NULL) {
        (void)table_make_room(node); /* the elections of others do not crowd out our own */
        election = known_add_election(node, name);
    }
    return election != NULL ? become_voter(node, election, settings) : SELKIE_NODE_E_NO_MEMORY;
}

static struct election *find_joined_election(selkie_node *node, const char *name) {
    struct election *election = table_find(node, name);
    return election != NULL && election->settings.is_voter ? election : NULL;
}

int leader_leave_election(selkie_node *node, const char *name) {
    struct election *election = find_joined_election(node, name);
    if (election == NULL) {
        return SELKIE_NODE_E_UNKNOWN_ELECTION;
    }
    election->settings.is_voter = false;
    election_review(node, election);
    return 0;
}

int leader_set(selkie_node *node, bool can_lead, uint32_t quorum) {
    struct election *unnamed = &node->leader.unnamed;
    if (node_is_leaving(node)) {
        return SELKIE_NODE_E_LEAVING;
    }
    if (!can_lead) {
        return unnamed->settings.is_voter ? leader_leave_election(node, "") : 0;
    }
    struct election_settings settings = {.is_implicit = true};
    if (unnamed->settings.is_voter) {
        settings = unnamed->settings;
    }
    settings.quorum = quorum;
    return become_voter(node, unnamed, settings);
}

/* ---- Ending a term ---- */

int leader_set_candidate(selkie_node *node, const char *name, bool is_candidate) {
    struct election *election = find_joined_election(node, name);
    if (election == NULL) {
        return SELKIE_NODE_E_UNKNOWN_ELECTION;
    }
    election->settings.is_suspended = !is_candidate;
    election_review(node, election);
    return 0;
}

int leader_step_down(selkie_node *node, const char *name, uint64_t term) {
    struct election *election = find_joined_election(node, name);
    if (election == NULL) {
        return SELKIE_NODE_E_UNKNOWN_ELECTION;
    }
    if (term == election->campaign.led_term) {
        eligibility_note_failure(node, election);
        election_review(node, election);
    }
    return 0;
}

int leader_confirm_stop(selkie_node *node, const char *name, uint64_t term) {
    struct election *election = table_find(node, name);
    if (election != NULL) {
        election_confirm_stop(node, election, term);
    }
    return 0;
}

/* ---- Calls on any member ---- */

static struct election *find_visible_election(selkie_node *node, const char *name) {
    struct election *election = table_find(node, name);
    bool is_visible = election != NULL && (election->name[0] == '\0' || voters_count(node, election).voters != 0);
    return is_visible ? election : NULL;
}

int leader_transfer(selkie_node *node, const char *name, const struct selkie_inet *to) {
    if (node_is_leaving(node)) {
        return SELKIE_NODE_E_LEAVING;
    }
    struct election *election = find_visible_election(node, name);
    if (election == NULL) {
        return SELKIE_NODE_E_UNKNOWN_ELECTION;
    }
    int error = handover_request(node, election, to);
    election_review(node, election);
    return error;
}

int leader_raise_term(selkie_node *node, const char *name, uint64_t term) {
    if (term > SELKIE_NODE_RAISED_TERM_MAX) {
        return SELKIE_NODE_E_INVALID;
    }
    if (node_is_leaving(node)) {
        return SELKIE_NODE_E_LEAVING;
    }
    struct election *election = find_visible_election(node, name);
    if (election == NULL) {
        return SELKIE_NODE_E_UNKNOWN_ELECTION;
    }
    if (view_leadership(node, election, node->now).term <= term) { /* P36.15 */
        terms_note_leader(node, election, term + 1);               /* so that a leader in this very term is stale too */
        snapshot_change(node, true);
    }
    return 0;
}

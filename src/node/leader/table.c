#include "node/leader/table.h"

#include "base/panic.h"
#include "node/core/state.h"
#include "node/leader/voters.h"

static void init_election(struct election *election, const char *name) {
    SELKIE_ASSERT(entry_is_name(name));
    memset(election, 0, sizeof *election);
    memcpy(election->name, name, strlen(name));
    for (unsigned timer = 0; timer < ELECTION_TIMER_COUNT; timer++) {
        election->timers[timer] = NEVER;
    }
    turn_init(election);
}

void table_init(selkie_node *node) {
    init_election(&node->leader.unnamed, "");
    list_append(&node->leader.elections, &node->leader.unnamed.link);
}

static void remove_election(selkie_node *node, struct election *election) {
    list_remove(&node->leader.elections, &election->link);
    round_free(node, &election->round);
    if (election != &node->leader.unnamed) {
        node->leader.named_count--;
        node_release(node, election, sizeof *election);
    }
}

void table_free(selkie_node *node) {
    LIST_EACH_SAFE (election, &node->leader.elections, struct election, link) {
        remove_election(node, election);
    }
}

bool table_copy_name(char name[ELECTION_NAME_SIZE], const char *given) {
    size_t size = given != NULL ? strlen(given) : 0;
    if (size >= ELECTION_NAME_SIZE) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        name[i] = (char)(given[i] >= 'A' && given[i] <= 'Z' ? given[i] - 'A' + 'a' : given[i]);
    }
    name[size] = '\0';
    return entry_is_name(name);
}

struct election *table_find(const selkie_node *node, const char *given) {
    char name[ELECTION_NAME_SIZE];
    if (!table_copy_name(name, given)) {
        return NULL;
    }
    FOR_EACH_ELECTION(node, election) {
        if (strcmp(election->name, name) == 0) { /* P36.29 */
            return election;
        }
    }
    return NULL;
}

static bool is_election_in_use(const selkie_node *node, const struct election *election) {
    return election->is_voter || election->settings.is_voter || election->published.is_voter ||
           election->campaign.must_release || election->told.term != 0 || voters_count(node, election).voters != 0;
}

bool table_make_room(selkie_node *node) {
    struct leader *leader = &node->leader;
    LIST_EACH_SAFE (election, &leader->elections, struct election, link) {
        bool is_full = leader->named_count >= SELKIE_NODE_CLUSTER_ELECTIONS_MAX;
        if (is_full && election != &leader->unnamed && !is_election_in_use(node, election)) { /* P36.30 */
            terms_forget(node, election->terms.floor);
            remove_election(node, election);
        }
    }
    return leader->named_count < SELKIE_NODE_CLUSTER_ELECTIONS_MAX;
}

struct election *table_add_election(selkie_node *node, const char *name) {
    struct election *election = node_allocate(node, sizeof *election);
    if (election == NULL) {
        return NULL;
    }
    init_election(election, name);
    election->terms.floor = node->leader.forgotten_floor;
    struct election *previous = LIST_BACK(&node->leader.elections, struct election, link);
    while (strcmp(previous->name, name) > 0) { /* ends at the unnamed election at the latest */
        previous = LIST_BEFORE(previous, struct election, link);
    }
    list_insert_after(&node->leader.elections, &previous->link, &election->link);
    node->leader.named_count++;
    return election;
}

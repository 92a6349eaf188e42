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
}

static void remove_next_election(selkie_node *node, struct election *previous) {
    struct election *election = previous->next;
    previous->next = election->next;
    node->leader.named_count--;
    round_free(node, &election->round);
    node_release(node, election, sizeof *election);
}

void table_free(selkie_node *node) {
    while (node->leader.unnamed.next != NULL) {
        remove_next_election(node, &node->leader.unnamed);
    }
    round_free(node, &node->leader.unnamed.round);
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

static struct election *find_named_election(const selkie_node *node, const char *given) {
    char name[ELECTION_NAME_SIZE];
    struct election *election = table_copy_name(name, given) ? node->leader.unnamed.next : NULL;
    while (election != NULL && strcmp(election->name, name) != 0) {
        election = election->next;
    }
    return election;
}

struct election *table_find(selkie_node *node, const char *name) {
    return name == NULL || name[0] == '\0' ? &node->leader.unnamed : find_named_election(node, name);
}

const struct election *table_look_up(const selkie_node *node, const char *name) {
    return name == NULL || name[0] == '\0' ? &node->leader.unnamed : find_named_election(node, name);
}

static bool is_election_in_use(const selkie_node *node, const struct election *election) {
    return election->is_voter || election->settings.is_voter || election->published.is_voter ||
           election->campaign.must_release || election->told.term != 0 || voters_count(node, election).voters != 0;
}

bool table_make_room(selkie_node *node) {
    struct leader *leader = &node->leader;
    struct election *previous = &leader->unnamed;
    while (leader->named_count >= SELKIE_NODE_CLUSTER_ELECTIONS_MAX && previous->next != NULL) {
        if (is_election_in_use(node, previous->next)) {
            previous = previous->next;
        } else {
            terms_forget(node, previous->next->terms.floor);
            remove_next_election(node, previous);
        }
    }
    return leader->named_count < SELKIE_NODE_CLUSTER_ELECTIONS_MAX;
}

struct election *table_add_election(selkie_node *node, const char *name) {
    struct election *election = node_allocate(node, sizeof *election), *previous = &node->leader.unnamed;
    if (election == NULL) {
        return NULL;
    }
    init_election(election, name);
    election->terms.floor = node->leader.forgotten_floor;
    while (previous->next != NULL && strcmp(previous->next->name, name) < 0) {
        previous = previous->next;
    }
    election->next = previous->next;
    previous->next = election;
    node->leader.named_count++;
    return election;
}

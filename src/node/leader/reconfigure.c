#include "node/leader/reconfigure.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/core/state.h"

#define ROLLOUT_US SELKIE_S(15) /* for so long, a rollout may have more voters than usual */
#define URGENT_US SELKIE_S(1)   /* voters with slower disks get the normal rounds */

/* ---- The choice of seats (P36.55). Safety does not depend on it ---- */

static void add_seat(struct seat_list *list, struct seat seat) {
    if (list->count < SEATS_MAX && seat_list_find(list, seat.id) == NULL) {
        list->seats[list->count++] = seat;
    }
}

/* With 2N - 1 seats, the same N voters are enough as without a voter set. */
static void add_stopped_seat(const struct election *election, struct seat_list *list, const struct seat *seat) {
    if (list->count + 1 < 2 * (uint64_t)election->quorum) {
        add_seat(list, seat_is_held(seat) ? (struct seat){.name = seat->name} : *seat);
    }
}

static void add_granting_voters(const selkie_node *node, const struct election *election, struct seat_list *wanted,
                                bool are_seated) {
    FOR_EACH_GRANT (&election->grants, grant) {
        const bool is_seated = seat_list_find(&election->own.record.set.current, grant->voter.id) != NULL;
        if (is_seated == are_seated && grant_is_recent(node, election, grant)) {
            add_seat(wanted, (struct seat){grant->voter.name, grant->voter.id, NEVER});
        }
    }
}

/* Returns the names of the voters that are alive, but have not granted a round lately, as stopped seats. They are new,
 * have restarted, or run version 0.15. */
static struct seat_list find_voters_without_grants(const selkie_node *node, const struct election *election) {
    struct seat_list others = {};
    struct selkie_cursor cursor = {};
    for (struct voter voter; others.count < SEATS_MAX && voters_next(node, election, &cursor, &voter);) {
        if (voter.member.state == SELKIE_ALIVE && grants_find_recent(node, election, voter.member.slot) == NULL) {
            add_seat(&others, (struct seat){.name = voters_seat_name(node, election, &voter.member)});
        }
    }
    return others;
}

/* Returns true if the voter of a current seat holds one of the wanted seats, with the same ID or with a new one. */
static bool has_wanted_seat(const struct seat *seat, const struct seat_list *current, const struct seat_list *wanted) {
    FOR_EACH_SEAT (wanted, other) {
        const bool has_new_id = other->name.hash == seat->name.hash && seat_list_find(current, other->id) == NULL;
        if (seat_is_held(other) && (other->id == seat->id || has_new_id)) {
            return true;
        }
    }
    return false;
}

static void add_voters_without_grants(const struct election *election, const struct seat_list *others,
                                      struct seat_list *wanted) {
    const struct seat_list *current = &election->own.record.set.current;
    FOR_EACH_SEAT (current, seat) {
        if (has_wanted_seat(seat, current, wanted) || !seat_list_has_name(others, seat->name)) {
            continue;
        }
        if (seat_is_held(seat)) {
            add_seat(wanted, *seat);
        } else {
            add_stopped_seat(election, wanted, seat);
        }
    }
    FOR_EACH_SEAT (others, seat) {
        if (!seat_list_has_name(wanted, seat->name)) {
            add_stopped_seat(election, wanted, seat);
        }
    }
}

static struct seat_list choose_seats(const selkie_node *node, const struct election *election) {
    const struct seat_list *current = &election->own.record.set.current;
    const struct seat_list others = find_voters_without_grants(node, election);
    const struct supporter self = own_record_supporter(node, election);
    struct seat_list wanted = {1, {{self.name, self.id, NEVER}}};
    add_granting_voters(node, election, &wanted, true);
    add_granting_voters(node, election, &wanted, false);
    add_voters_without_grants(election, &others, &wanted);
    FOR_EACH_SEAT (current, seat) {
        if (!has_wanted_seat(seat, current, &wanted) && !seat_list_has_name(&others, seat->name)) {
            add_stopped_seat(election, &wanted, seat);
        }
    }
    return wanted;
}

static uint32_t count_equal_seats(const struct seat_list *list, const struct seat *wanted) {
    uint32_t count = 0;
    FOR_EACH_SEAT (list, seat) {
        const bool has_same_name =
            seat->name.hash == wanted->name.hash && seat->name.is_stateless == wanted->name.is_stateless;
        if (has_same_name && seat->id == wanted->id) {
            count++;
        }
    }
    return count;
}

/* The order matters only if a tie is possible. */
static bool are_equivalent(const struct seat_list *one, const struct seat_list *other) {
    if (one->count != other->count || (one->count % 2 == 0 && one->seats[0].id != other->seats[0].id)) {
        return false;
    }
    FOR_EACH_SEAT (one, seat) {
        if (count_equal_seats(one, seat) != count_equal_seats(other, seat)) {
            return false;
        }
    }
    return true;
}

/* ---- The steps (P36.54) ---- */

static void begin_version(selkie_node *node, struct election *election, uint32_t number) {
    election->own.record.set.term = election->campaign.term;
    election->own.record.set.number = number;
    election->reconfiguration = (struct reconfiguration){.began_at = node->now};
    FOR_EACH_GRANT (&election->grants, grant) {
        grant->commits = false;
    }
    own_record_store(node, election);
}

void reconfigure_take_over(selkie_node *node, struct election *election) {
    begin_version(node, election, 0);
}

/* Without snapshots, voters that all restart in a network partition have only their quorum. */
static void check_quorum_of_stateless_voters(const selkie_node *node, struct election *election) {
    struct reconfiguration *version = &election->reconfiguration;
    if (version->has_checked_quorum || node->now - version->began_at < ROLLOUT_US) {
        return;
    }
    version->has_checked_quorum = true;
    const uint32_t voters = voters_count_active(node, election).listed;
    if (own_record_is_stateless(node) && voters / 2 >= election->quorum && node->host.log != NULL) {
        char line[300];
        snprintf(line, sizeof line,
                 "in the election %s, a network partition can cause two leaders: give the %" PRIu32
                 " voters snapshots, or the quorum %" PRIu32,
                 election->name, voters, voters / 2 + 1);
        node->host.log(node->host.ctx, SELKIE_LOG_WARNING, line);
    }
}

void reconfigure_step(selkie_node *node, struct election *election) {
    struct voter_set *set = &election->own.record.set;
    if (!election->reconfiguration.is_committed && !grants_commit_version(node, election)) {
        return;
    }
    election->reconfiguration.is_committed = true;
    if (set->next.count > 0) {
        set->current = set->next;
        set->next.count = 0;
        begin_version(node, election, set->number + 1);
        return;
    }
    check_quorum_of_stateless_voters(node, election);
    if (set->current.count == 0 && !voters_all_keep_set(node, election)) {
        return; /* P36.57 */
    }
    const struct seat_list wanted = choose_seats(node, election);
    if (!are_equivalent(&wanted, &set->current)) {
        set->next = wanted;
        begin_version(node, election, set->number + 1);
    }
}

bool reconfigure_is_urgent(const selkie_node *node, const struct election *election) {
    return !election->reconfiguration.is_committed && node->now - election->reconfiguration.began_at < URGENT_US;
}

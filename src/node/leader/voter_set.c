#include "node/leader/voter_set.h"

#include <sodium.h>
#include <string.h>

#include "base/minmax.h"
#include "node/core/state.h"

struct seat_name seat_name_of(const void *data, size_t size, const struct selkie_inet *address, bool is_stateless) {
    static const unsigned char key[crypto_shorthash_KEYBYTES] = {};
    unsigned char hash[crypto_shorthash_BYTES];
    const char *name = tags_read(data, size).name;
    if (name[0] != '\0') {
        crypto_shorthash(hash, (const unsigned char *)name, strlen(name), key);
    } else {
        crypto_shorthash(hash, (const unsigned char *)address, SELKIE_INET_ADDR_SIZE, key);
    }
    uint32_t number = 0;
    (void)selkie_get_u32(&(struct selkie_reader){hash, sizeof hash, false}, &number);
    return (struct seat_name){number & ~UINT32_C(1), is_stateless};
}

bool seat_is_held(const struct seat *seat) {
    return seat->free_at == NEVER;
}

const struct seat *seat_list_find(const struct seat_list *list, uint32_t id) {
    FOR_EACH_SEAT (list, seat) {
        if (id != 0 && seat->id == id) {
            return seat;
        }
    }
    return NULL;
}

const struct seat *voter_set_find(const struct voter_set *set, uint32_t id) {
    const struct seat *seat = seat_list_find(&set->current, id);
    return seat != NULL ? seat : seat_list_find(&set->next, id);
}

bool seat_list_has_name(const struct seat_list *list, struct seat_name name) {
    FOR_EACH_SEAT (list, seat) {
        if (seat->name.hash == name.hash) {
            return true;
        }
    }
    return false;
}

uint32_t seat_list_count_held(const struct seat_list *list) {
    uint32_t count = 0;
    FOR_EACH_SEAT (list, seat) {
        if (seat_is_held(seat)) {
            count++;
        }
    }
    return count;
}

bool voter_set_has_held_seat(const struct voter_set *set) {
    return seat_list_count_held(&set->current) > 0 || seat_list_count_held(&set->next) > 0;
}

bool voter_set_is_newer(const struct voter_set *one, const struct voter_set *other) {
    return one->term != other->term ? one->term > other->term : one->number > other->number;
}

/* ---- Stops ---- */

static bool mark_in_list(struct seat_list *list, uint32_t id, uint64_t free_at) {
    bool was_held = false;
    FOR_EACH_SEAT (list, seat) {
        if (seat->id == id) {
            was_held |= seat_is_held(seat);
            seat->free_at = min_u64(seat->free_at, free_at);
        }
    }
    return was_held;
}

bool voter_set_mark_stopped(struct voter_set *set, uint32_t id, uint64_t free_at) {
    if (id == 0 || free_at == NEVER) {
        return false;
    }
    const bool was_current = mark_in_list(&set->current, id, free_at);
    const bool was_next = mark_in_list(&set->next, id, free_at);
    return was_current || was_next;
}

static bool copy_stops(struct voter_set *to, const struct seat_list *from) {
    bool has_new_stop = false;
    FOR_EACH_SEAT (from, seat) {
        has_new_stop |= voter_set_mark_stopped(to, seat->id, seat->free_at);
    }
    return has_new_stop;
}

bool voter_set_merge(struct voter_set *own, const struct voter_set *other) {
    const bool is_newer = voter_set_is_newer(other, own);
    const struct voter_set older = is_newer ? *own : *other;
    if (is_newer) {
        *own = *other;
    }
    const bool has_current_stop = copy_stops(own, &older.current);
    const bool has_next_stop = copy_stops(own, &older.next);
    return is_newer || has_current_stop || has_next_stop;
}

/* ---- Who takes which seat (P36.51) ---- */

/* By seat; NULL: nobody has taken it. */
struct takers {
    const struct supporter *of[SEATS_MAX];
};

enum claim { CLAIM_BY_ID, CLAIM_AFTER_RESTART, CLAIM_AS_STATELESS, CLAIM_COUNT };

static bool may_take(const struct supporter *supporter, const struct seat *seat, enum claim claim) {
    switch (claim) {
    case CLAIM_BY_ID:
        return seat->id != 0 && seat->id == supporter->id;
    case CLAIM_AFTER_RESTART:
        return seat->name.hash == supporter->name.hash || (seat->id != 0 && seat->id == supporter->stopped_id);
    case CLAIM_AS_STATELESS:
        return seat->name.is_stateless && supporter->name.is_stateless;
    case CLAIM_COUNT:
        break;
    }
    return false;
}

/* Searches from the end, so that a stranger takes the seat that breaks a tie only if no other is left. */
static bool take_seat(const struct seat_list *list, struct takers *takers, const struct supporter *supporter,
                      enum claim claim) {
    for (uint32_t i = list->count; i-- > 0;) {
        if (takers->of[i] == NULL && may_take(supporter, &list->seats[i], claim)) {
            takers->of[i] = supporter;
            return true;
        }
    }
    return false;
}

/* All supporters try the stronger claim before any tries a weaker one. A supporter whose ID has a seat tries no other,
 * or a voter that has moved could take two. */
static struct takers find_takers(const struct seat_list *list, const struct support *support) {
    struct takers takers = {};
    bool is_done[SUPPORTERS_MAX] = {};
    for (enum claim claim = CLAIM_BY_ID; claim < CLAIM_COUNT; claim++) {
        for (uint32_t i = 0; i < support->count; i++) {
            const struct supporter *supporter = &support->supporters[i];
            if (!is_done[i] && !supporter->stopped_while_bound) {
                is_done[i] = take_seat(list, &takers, supporter, claim) || seat_list_find(list, supporter->id) != NULL;
            }
        }
    }
    return takers;
}

/* A stateless stranger is no holder. When a partition heals, the strangers of one side would otherwise elect a leader
 * with the list of the other side. */
static bool is_holder(const struct supporter *taker, const struct seat *seat) {
    if (taker == NULL || !seat_is_held(seat)) {
        return false;
    }
    return taker->id == seat->id || (taker->name.hash == seat->name.hash && taker->stopped_id == 0);
}

/* ---- Satisfying a list (P36.52) ---- */

static bool is_quorum_a_majority(const struct seat_list *list, const struct support *support) {
    return support->quorum > list->count / 2;
}

/* If the quorum is no majority, the holders alone could be a quorum elsewhere. So one of them must be here. */
static bool has_most_seats(const struct seat_list *list, const struct takers *takers, const struct support *support) {
    uint32_t taken = 0;
    bool has_holder = false;
    for (uint32_t i = 0; i < list->count; i++) {
        if (takers->of[i] != NULL) {
            taken++;
        }
        has_holder |= is_holder(takers->of[i], &list->seats[i]);
    }
    const bool is_most = 2 * taken > list->count || (2 * taken == list->count && takers->of[0] != NULL);
    return is_most && (has_holder || is_quorum_a_majority(list, support) || seat_list_count_held(list) == 0);
}

static bool may_still_bind(const struct seat *seat, const struct support *support) {
    for (uint32_t i = 0; i < support->count; i++) {
        if (support->supporters[i].stopped_while_bound && support->supporters[i].id == seat->id) {
            return false;
        }
    }
    return support->now < seat->free_at;
}

/* Returns true if all voters have stopped and we are back, so that the others may be back too, out of reach. */
static bool may_return_into_partition(const struct seat_list *list, const struct support *support) {
    return support->has_returned && list->count > 1 && seat_list_count_held(list) == 0;
}

static bool has_all_holders(const struct seat_list *list, const struct takers *takers, const struct support *support) {
    for (uint32_t i = 0; i < list->count; i++) {
        const struct seat *seat = &list->seats[i];
        if (seat_is_held(seat) ? !is_holder(takers->of[i], seat) : may_still_bind(seat, support)) {
            return false;
        }
    }
    return !may_return_into_partition(list, support);
}

static bool is_list_satisfied(const struct seat_list *list, const struct support *support) {
    const struct takers takers = find_takers(list, support);
    return has_most_seats(list, &takers, support) || has_all_holders(list, &takers, support);
}

bool voter_set_is_satisfied(const struct voter_set *set, const struct support *support) {
    return is_list_satisfied(&set->current, support) && is_list_satisfied(&set->next, support);
}

static void add_lacking(struct seat_list *lacking, const struct seat_list *list, const struct support *support) {
    if (is_list_satisfied(list, support)) {
        return;
    }
    const struct takers takers = find_takers(list, support);
    const bool have_all_stopped = seat_list_count_held(list) == 0;
    for (uint32_t i = 0; i < list->count && lacking->count < SEATS_MAX; i++) {
        const struct seat *seat = &list->seats[i];
        const bool is_lacking =
            have_all_stopped ? takers.of[i] == NULL : seat_is_held(seat) && !is_holder(takers.of[i], seat);
        if (is_lacking && seat_list_find(lacking, seat->id) == NULL) {
            lacking->seats[lacking->count++] = *seat;
        }
    }
}

struct seat_list voter_set_find_lacking(const struct voter_set *set, const struct support *support) {
    struct seat_list lacking = {};
    add_lacking(&lacking, &set->current, support);
    add_lacking(&lacking, &set->next, support);
    return lacking;
}

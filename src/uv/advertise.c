/* The advertised address is, in order of preference:
 *
 * 1. the source address of the route to the seeds and other members; if there are several, the current one is kept
 * 2. the source address of the default route, IPv4 before IPv6
 * 3. the best-rated interface address */
#include "uv/advertise.h"

#include <string.h>

#include "uv/inner.h"

enum {
    CHECK_MS = 5000,
    CHECK_AWAITED_MS = 1000,
    BETTER_MS = 30000, /* how long a better address must persist, unless switching costs nothing */
    MEMBERS_MAX = 16   /* members whose routes are checked */
};

enum reason { REACHES_OTHERS, HAS_DEFAULT_ROUTE, IS_BEST };

/* ---- Choosing ---- */

static bool is_same_ip(const struct selkie_inet *a, const struct selkie_inet *b) {
    return memcmp(a->ip, b->ip, sizeof a->ip) == 0;
}

static const struct selkie_inet *present_address(const struct selkie_uv_inner *inner) {
    return selkie_identity(selkie_node_engine(inner->handle->node));
}

/* A search for the source address of packets to other members. Listing the interfaces is slow on a machine that has
 * many, so it is done only for addresses that the search has not seen yet. */
struct search {
    int family;
    const struct selkie_inet *present; /* the search ends at a route with this source address; may be NULL */
    struct selkie_inet rejected;       /* the last source address that other members cannot reach */
    struct local_address best;
    bool has_best;
};

/* Returns true if the search is over. */
static bool consider(struct search *search, const struct selkie_inet *to) {
    struct selkie_inet source;
    const bool has_usable_family = search->family != AF_INET || selkie_inet_is_v4(to);
    if (selkie_inet_port(to) == 0 || !has_usable_family || !interfaces_source(to, &source)) {
        return false;
    }
    if (search->present != NULL && is_same_ip(&source, search->present)) {
        search->best.address = source;
        search->has_best = true;
        return true;
    }
    if (search->has_best || is_same_ip(&source, &search->rejected)) {
        return false;
    }
    search->has_best = interfaces_find(&source, &search->best) && !interfaces_is_last_resort(&search->best);
    if (!search->has_best) {
        search->rejected = source;
    }
    return false;
}

static bool consider_seeds(struct search *search, const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_seed seed;
    while (selkie_node_next_seed(node, &cursor, &seed)) {
        if (consider(search, &seed.address)) {
            return true;
        }
    }
    return false;
}

static bool consider_members(struct search *search, const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    for (unsigned count = 0; count < MEMBERS_MAX && selkie_node_next(node, &cursor, &member);) {
        bool is_active = member.status == SELKIE_MEMBER_ALIVE || member.status == SELKIE_MEMBER_SUSPECT;
        if (member.is_self || !is_active) {
            continue;
        }
        count++;
        if (consider(search, &member.address)) {
            return true;
        }
    }
    return false;
}

static bool find_route_to_others(const struct selkie_uv_inner *inner, const struct selkie_inet *present,
                                 struct local_address *best) {
    struct search search = {.family = inner->family, .present = present};
    if (!consider_seeds(&search, inner->handle->node)) {
        (void)consider_members(&search, inner->handle->node);
    }
    *best = search.best;
    return search.has_best;
}

/* These addresses are reserved for documentation, so they normally match only the default route. */
static bool find_default_route(int family, struct local_address *best) {
    static const char *const outside[] = {"192.0.2.1:9", "[2001:db8::1]:9"};
    for (unsigned i = 0; i < (family == AF_INET ? 1 : 2); i++) {
        struct selkie_inet to, source;
        if (selkie_inet_parse(&to, outside[i]) && interfaces_source(&to, &source) && interfaces_find(&source, best) &&
            !interfaces_is_last_resort(best)) {
            return true;
        }
    }
    return false;
}

/* `present` is kept if it is the source address of a route to another member. It may be NULL. */
static bool choose(const struct selkie_uv_inner *inner, const struct selkie_inet *present, struct local_address *best,
                   enum reason *reason) {
    *reason = REACHES_OTHERS;
    if (inner->handle->node != NULL && find_route_to_others(inner, present, best)) {
        return true;
    }
    *reason = HAS_DEFAULT_ROUTE;
    if (find_default_route(inner->family, best)) {
        return true;
    }
    *reason = IS_BEST;
    return interfaces_best(inner->family, best);
}

bool advertise_init(struct selkie_uv_inner *inner, struct selkie_inet *address) {
    struct local_address local;
    enum reason reason;
    inner->advertised = (struct advertised){.is_chosen = true};
    inner->advertised.is_missing = !choose(inner, NULL, &local, &reason);
    if (inner->advertised.is_missing) {
        return false;
    }
    memcpy(address->ip, local.address.ip, sizeof address->ip);
    memcpy(inner->advertised.interface_name, local.interface_name, sizeof local.interface_name);
    return true;
}

/* ---- Tracking address changes ---- */

/* `present` is the node's current address, and `is_assigned` says whether the machine still has it. */
static bool is_better(const struct local_address *local, enum reason reason, const struct local_address *present,
                      bool is_assigned) {
    bool same_interface = strcmp(local->interface_name, present->interface_name) == 0;
    bool was_v4 = selkie_inet_is_v4(&present->address), is_v4 = selkie_inet_is_v4(&local->address);
    bool was_last_resort = interfaces_is_last_resort(present);
    if (is_same_ip(&local->address, &present->address) || (interfaces_is_last_resort(local) && !was_last_resort)) {
        return false;
    }
    if (was_last_resort) {
        return true;
    }
    if (same_interface && was_v4 == is_v4) {
        return !is_assigned;
    }
    if (was_v4 && !is_v4 && reason != REACHES_OTHERS) {
        return false; /* not all members have IPv6, and a new IPv4 address may be assigned soon */
    }
    return reason != IS_BEST;
}

static bool has_persisted(struct selkie_uv_inner *inner, const struct local_address *local) {
    struct advertised *advertised = &inner->advertised;
    uint64_t now_ms = uv_now(inner->handle->loop);
    if (advertised->better_since_ms == 0 || !is_same_ip(&local->address, &advertised->better.address)) {
        advertised->better = *local;
        advertised->better_since_ms = now_ms > 0 ? now_ms : 1;
    }
    return now_ms - advertised->better_since_ms >= BETTER_MS;
}

static void move(struct selkie_uv_inner *inner, const struct local_address *local, bool is_assigned) {
    struct advertised *advertised = &inner->advertised;
    struct selkie_inet address = *present_address(inner);
    char before[SELKIE_INET_TEXT_SIZE], after[SELKIE_INET_TEXT_SIZE];
    selkie_inet_format(&address, before);
    memcpy(address.ip, local->address.ip, sizeof address.ip);
    selkie_inet_format(&address, after);
    selkie_inet_set_generation(&address, selkie_inet_generation_now());
    if (selkie_node_move(inner->handle->node, &address) != 0) {
        return; /* the node is leaving, or out of memory */
    }
    if (advertised->is_missing) {
        inner_log(inner, SELKIE_LOG_INFO, "advertising %s, the address of %s", after, local->interface_name);
    } else if (is_assigned) {
        inner_log(inner, SELKIE_LOG_INFO, "advertising %s, the address of %s, instead of %s", after,
                  local->interface_name, before);
    } else {
        inner_log(inner, SELKIE_LOG_WARNING, "%s lost the address %s: advertising %s, the address of %s",
                  advertised->interface_name, before, after, local->interface_name);
    }
    advertised->is_missing = false;
    advertised->better_since_ms = 0;
    memcpy(advertised->interface_name, local->interface_name, sizeof local->interface_name);
}

void advertise_check(struct selkie_uv_inner *inner) {
    struct advertised *advertised = &inner->advertised;
    struct local_address local, present;
    enum reason reason;
    if (!advertised->is_chosen) {
        return;
    }
    bool is_assigned = interfaces_find(present_address(inner), &present);
    if (!is_assigned) {
        present.address = *present_address(inner);
        memcpy(present.interface_name, advertised->interface_name, sizeof present.interface_name);
    }
    bool may_stay = is_assigned && !interfaces_is_last_resort(&present);
    if (!choose(inner, may_stay ? &present.address : NULL, &local, &reason)) {
        return;
    }
    bool is_alone = selkie_active_count(selkie_node_engine(inner->handle->node)) == 0;
    if (!advertised->is_missing && !is_better(&local, reason, &present, is_assigned)) {
        advertised->better_since_ms = 0;
    } else if (advertised->is_missing || !is_assigned || is_alone || has_persisted(inner, &local)) {
        move(inner, &local, is_assigned);
    }
}

static void on_timer(uv_timer_t *timer) {
    struct selkie_uv_inner *inner = timer->data;
    advertise_check(inner);
    if (!inner->closing) {
        (void)uv_timer_start(timer, on_timer, inner->advertised.is_missing ? CHECK_AWAITED_MS : CHECK_MS, 0);
    }
}

void advertise_start_tracking(struct selkie_uv_inner *inner) {
    if (inner->advertised.is_chosen) {
        (void)uv_timer_start(&inner->address_timer, on_timer, 0, 0); /* the node may know its seeds by then */
    }
}

#include "node/join/seeds.h"

#include <stdio.h>
#include <string.h>

#include "base/versioned.h"
#include "node/core/state.h"
#include "node/join/move.h"
#include "node/join/resolve.h"
#include "node/join/seed_text.h"
#include "node/join/targets.h"
#include "node/transport/who.h"

/* The pause grows by an eighth each time. Nodes with keys exchange several packets before they know each other, so on a
 * network that loses many it takes several attempts. */
#define PAUSE_FIRST SELKIE_MS(200)
#define PAUSE_MAX SELKIE_S(7) /* with a quarter of it at random: a seed that starts late is asked within 9 s */

/* A seed that leads to this node is asked again after 3, 12, 48 and 192 s, and then every 5 minutes. Routers forget the
 * way of packets after 30 to 180 s without any. */
#define VISIT_FIRST SELKIE_S(3)
#define VISIT_MAX SELKIE_S(300)
enum { VISIT_GROWTH = 4 };

static void wait_for_next(selkie_node *node) {
    struct seeds *seeds = &node->seeds;
    uint64_t jitter;
    node_random(node, &jitter, sizeof jitter);
    node_set_deadline(node, DEADLINE_JOIN, seeds->pause_us + jitter % (seeds->pause_us / 4));
    seeds->pause_us += seeds->pause_us / 8;
    if (seeds->pause_us > PAUSE_MAX) {
        seeds->pause_us = PAUSE_MAX;
    }
}

/* Asks some members of the snapshot, others each time. Returns false if there are none. */
static bool ask_known(selkie_node *node) {
    const struct snapshot *snapshot = &node->snapshot;
    uint32_t random;
    for (uint32_t i = node->seeds.target_count; i-- > 0;) {
        if (node->seeds.targets[i].seed == SEED_SNAPSHOT) {
            targets_remove(&node->seeds, i);
        }
    }
    node_random(node, &random, sizeof random);
    for (uint32_t i = 0; i < snapshot->count && i < SEED_KNOWN_MAX; i++) {
        targets_add(node, SEED_SNAPSHOT, &snapshot->members[(random % snapshot->count + i) % snapshot->count]);
    }
    return targets_ask_missing(node, SEED_SNAPSHOT).missing > 0;
}

/* ---- Members on the same network ---- */

/* Forgets those that do not answer, because others will. */
static void drop_silent(selkie_node *node, uint32_t seed) {
    struct seeds *seeds = &node->seeds;
    for (uint32_t i = seeds->target_count; i-- > 0;) {
        const struct target *target = &seeds->targets[i];
        if (target->seed == seed && target->asked >= ASKED_UNTIL_REPORT && target_is_missing(node, target)) {
            targets_remove(seeds, i);
        }
    }
}

static void ask_lan(selkie_node *node, struct seed *seed) {
    char details[SEED_COMPLAINT_SIZE + 10];
    const char *complaint = lan_ask(node);
    snprintf(seed->complaint, sizeof seed->complaint, "%s", complaint != NULL ? complaint : "");
    if (complaint != NULL) {
        snprintf(details, sizeof details, "lan: %s", complaint);
        problem_report(node, PROBLEM_SILENT_SEED, NULL, details);
    }
}

/* Returns true while this node is alone, or somebody has answered and not joined. */
static bool search_lan(selkie_node *node, uint32_t number) {
    struct seed *seed = &node->seeds.list[number];
    drop_silent(node, number);
    bool is_any_missing = targets_ask_missing(node, number).missing > 0;
    if (selkie_active_count(node->engine) > 0) {
        seed->silent_at = seed->not_found = 0;
        seed->complaint[0] = '\0';
        return is_any_missing;
    }
    seed->silent_at = seed->silent_at != 0 ? seed->silent_at : node->now;
    ask_lan(node, seed);
    if (seed->complaint[0] == '\0' && seed->not_found++ % ASKED_UNTIL_REMINDER == ASKED_UNTIL_REPORT) {
        seed->was_told = false;
        problem_report(node, PROBLEM_SILENT_SEED, NULL,
                       "lan: does another member run on this network, with this seed, the same key and cluster name?");
    }
    return true;
}

/* Replaces the oldest one if there are many. */
void seeds_meet(selkie_node *node, const struct selkie_inet *address) {
    struct seeds *seeds = &node->seeds;
    uint32_t number = 0, count = 0, oldest = 0;
    while (number < seeds->count && !seeds->list[number].is_lan) {
        number++;
    }
    if (number == seeds->count || node_is_leaving(node)) {
        return;
    }
    for (uint32_t i = seeds->target_count; i-- > 0;) {
        if (seeds->targets[i].seed == number) {
            if (selkie_inet_same_address(&seeds->targets[i].address, address)) {
                return; /* it is asked with the others */
            }
            count++;
            oldest = i;
        }
    }
    if (count >= SEED_LAN_MAX) {
        targets_remove(seeds, oldest);
    }
    count = seeds->target_count;
    targets_add(node, number, address);
    if (seeds->target_count > count) {
        targets_log_found(node, number);
        target_ask(node, &seeds->targets[count]);
    }
}

/* ---- Seeds that lead to this node, or to a part of the cluster ---- */

/* Only this node can ever answer at its own address. On the same network there may be others that joined each other. */
static bool is_worth_a_visit(const selkie_node *node, uint32_t seed) {
    struct target_summary summary = targets_summarize(node, seed);
    if (node->seeds.list[seed].is_lan) {
        return selkie_active_count(node->engine) > 0;
    }
    bool is_elsewhere = node->seeds.list[seed].name != NULL;
    for (uint32_t i = 0; i < node->seeds.target_count && !is_elsewhere; i++) {
        is_elsewhere =
            node->seeds.targets[i].seed == seed && !targets_is_own_address(node, &node->seeds.targets[i].address);
    }
    return summary.all > 0 && summary.own == summary.all && is_elsewhere;
}

static void visit(selkie_node *node, uint32_t seed) {
    if (node->seeds.list[seed].is_lan) {
        ask_lan(node, &node->seeds.list[seed]);
        return;
    }
    for (uint32_t i = 0; i < node->seeds.target_count; i++) {
        const struct target *target = &node->seeds.targets[i];
        if (target->seed == seed && !targets_is_own_address(node, &target->address)) {
            who_ask(node, &target->address, target->token, NULL);
        }
    }
    resolve_start(node, &node->seeds.list[seed]);
}

/* The first pause begins when the seed has led here, and each one is longer. All members of a large cluster together
 * ask their network once a second at most. */
static void visit_when_due(selkie_node *node, uint32_t number) {
    struct seed *seed = &node->seeds.list[number];
    uint64_t for_all_us = seed->is_lan ? selkie_active_count(node->engine) * SELKIE_S(1) : 0;
    uint64_t most_us = for_all_us > VISIT_MAX ? for_all_us : VISIT_MAX;
    if (seed->visit_at <= node->now) {
        bool is_first = seed->visit_pause_us == 0;
        seed->visit_pause_us = is_first ? VISIT_FIRST : VISIT_GROWTH * seed->visit_pause_us;
        if (seed->visit_pause_us > most_us) {
            seed->visit_pause_us = most_us;
        }
        seed->visit_at = node->now + seed->visit_pause_us;
        if (!is_first) {
            visit(node, number);
        }
    }
    node_lower_deadline(node, DEADLINE_JOIN, seed->visit_at);
}

/* ---- All seeds ---- */

/* Returns false if all its addresses have an active member, or lead to this node. */
static bool ask_if_missing(selkie_node *node, uint32_t number) {
    struct seed *seed = &node->seeds.list[number];
    if (seed->is_lan) {
        return search_lan(node, number);
    }
    struct target_summary summary = targets_ask_missing(node, number);
    if (summary.all > 0 && summary.expected == 0) {
        seed->silent_at = 0;
    } else if (summary.all > 0 && seed->silent_at == 0) {
        seed->silent_at = node->now;
    }
    if (summary.all > 0 && summary.missing == 0) {
        return false;
    }
    resolve_start(node, seed);
    return true;
}

void seeds_ask(selkie_node *node) {
    struct seeds *seeds = &node->seeds;
    if (selkie_inet_is_placeholder(node_self(node))) {
        return;
    }
    bool missing = selkie_active_count(node->engine) == 0 && ask_known(node);
    missing = move_notify_suspects(node) || missing;
    for (uint32_t i = 0; i < seeds->count; i++) {
        missing = ask_if_missing(node, i) || missing;
    }
    if (missing) {
        wait_for_next(node);
    }
    for (uint32_t i = 0; i < seeds->count; i++) {
        if (is_worth_a_visit(node, i)) {
            visit_when_due(node, i);
        }
    }
}

/* ---- Beginning anew ---- */

static bool is_seed(const struct seeds *seeds, const struct selkie_inet *member) {
    for (uint32_t i = 0; i < seeds->target_count; i++) {
        if (seeds->targets[i].answered && selkie_inet_same_address(&seeds->targets[i].member, member)) {
            return true;
        }
    }
    return false;
}

void seeds_hurry(selkie_node *node) {
    struct seeds *seeds = &node->seeds;
    if (seeds->text == NULL) { /* it did not join yet */
        return;
    }
    seeds->pause_us = PAUSE_FIRST;
    for (uint32_t i = 0; i < seeds->count; i++) {
        seeds->list[i].visit_at = seeds->list[i].visit_pause_us = 0;
    }
    if (!node_is_leaving(node) && node->deadlines[DEADLINE_JOIN] > node->now + PAUSE_FIRST) {
        wait_for_next(node);
    }
}

void seeds_notify(selkie_node *node, const struct selkie_notification *notification) {
    bool lost_seed =
        notification->kind == SELKIE_NOTIFY_MEMBER_DOWN && is_seed(&node->seeds, notification->member.identity);
    if (lost_seed || notification->kind == SELKIE_NOTIFY_IDLE || notification->kind == SELKIE_NOTIFY_REJOIN) {
        seeds_hurry(node);
    }
}

/* ---- Answers ---- */

static struct target *find_target(struct seeds *seeds, uint64_t token) {
    for (uint32_t i = 0; i < seeds->target_count; i++) {
        if (seeds->targets[i].token == token) {
            return &seeds->targets[i];
        }
    }
    return NULL;
}

/* What a seed sends to the address that we advertise may get lost, for example behind NAT. */
static void report_unreached(selkie_node *node, struct target *target) {
    char details[60 + SELKIE_INET_TEXT_SIZE], address[SELKIE_INET_TEXT_SIZE];
    if (target->asked == 0 || target->unjoined_answers++ % ASKED_UNTIL_REMINDER != ASKED_UNTIL_REPORT) {
        return;
    }
    snprintf(details, sizeof details, "it answers, but perhaps cannot reach this node at %s",
             selkie_inet_format(node_self(node), address));
    problem_report(node, PROBLEM_UNREACHED, &target->address, details);
}

/* Lets the engine announce us to all who answered, until we are in the cluster. */
static void announce(selkie_node *node) {
    struct selkie_inet members[SEED_TARGETS_MAX + SEED_KNOWN_MAX];
    size_t count = 0;
    for (uint32_t i = 0; i < node->seeds.target_count; i++) {
        if (node->seeds.targets[i].answered) {
            members[count++] = node->seeds.targets[i].member;
        }
    }
    node_check(node, selkie_join(node->engine, members, count));
}

bool seeds_receive(selkie_node *node, uint64_t token, const struct selkie_inet *member) {
    struct target *target = find_target(&node->seeds, token);
    if (target == NULL || node_is_leaving(node)) {
        return target != NULL;
    }
    if (target->seed != SEED_SNAPSHOT) {
        node->seeds.list[target->seed].silent_at = 0;
    }
    target->answered = true;
    target->left = false;
    target->member = *member;
    if (!targets_is_active_member(node, member)) {
        report_unreached(node, target);
        announce(node);
    }
    target->asked = 0;
    return true;
}

/* ---- The list ---- */

/* Counts the seeds and the bytes of their texts. */
static int measure(const selkie_node *node, const char *text, uint32_t *count, size_t *size) {
    struct seed_text seed;
    int found;
    *count = 0;
    *size = 1; /* so that there is always something to allocate */
    while ((found = seed_text_next(&text, node->seeds.default_port, &seed)) > 0) {
        if (++*count > SELKIE_NODE_SEEDS_MAX) {
            return SELKIE_NODE_E_TOO_MANY;
        }
        bool is_lan = seed.is_lan && node->host.search != NULL;
        if (is_lan && node->keys.count == 0) {
            return SELKIE_NODE_E_NO_KEY;
        }
        if (!seed.is_address && !is_lan && node->host.look_up == NULL) {
            return SELKIE_NODE_E_NO_LOOKUP;
        }
        *size += strlen(seed.text) + 1 + (seed.is_address ? 0 : strlen(seed.host) + 1);
    }
    return found == 0 ? 0 : SELKIE_NODE_E_BAD_SEED;
}

void seeds_free(selkie_node *node) {
    struct seeds *seeds = &node->seeds;
    node_release(node, seeds->text, seeds->text_size);
}

/* Copies a text to *place, and moves that behind it. */
static const char *keep_text(char **place, const char *text) {
    size_t size = strlen(text) + 1;
    char *kept = memcpy(*place, text, size);
    *place += size;
    return kept;
}

static void set_seeds(selkie_node *node, const char *text, char *place, size_t size) {
    struct seeds *seeds = &node->seeds;
    struct seed_text seed;
    seeds_free(node);
    seeds->text = place;
    seeds->text_size = size;
    seeds->count = seeds->target_count = 0;
    seeds->lan.is_on = false;
    while (seed_text_next(&text, node->seeds.default_port, &seed) > 0) {
        uint32_t number = seeds->count++;
        seeds->list[number] = (struct seed){.text = keep_text(&place, seed.text), .port = seed.port};
        if (seed.is_address) {
            targets_add(node, number, &seed.address);
        } else if (seed.is_lan && node->host.search != NULL) {
            seeds->list[number].is_lan = seeds->lan.is_on = true;
        } else {
            seeds->list[number].name = keep_text(&place, seed.host);
            seeds->list[number].is_source = seed.is_source;
        }
    }
}

int seeds_join(selkie_node *node, const char *given) {
    const char *text = given != NULL ? given : "";
    uint32_t count;
    size_t size;
    int error = node_is_leaving(node) ? SELKIE_NODE_E_LEAVING : measure(node, text, &count, &size);
    if (error != 0) {
        return error;
    }
    char *place = node_allocate(node, size);
    if (place == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    set_seeds(node, text, place, size);
    node->seeds.pause_us = PAUSE_FIRST;
    node->deadlines[DEADLINE_JOIN] = NEVER;
    if (count > 0) {
        events_start_join(node);
    }
    seeds_ask(node);
    return 0;
}

/* ---- Looking at seeds ---- */

bool selkie_node_next_seed_(const selkie_node *node, struct selkie_cursor *cursor, struct selkie_node_seed *given,
                            size_t struct_size) {
    uint32_t number = cursor->next_slot;
    if (number >= node->seeds.count) {
        return false;
    }
    cursor->next_slot++;
    const struct seed *seed = &node->seeds.list[number];
    struct target_summary summary = targets_summarize(node, number);
    struct selkie_node_seed found = {.text = seed->text,
                                     .is_member = seed->is_lan ? selkie_active_count(node->engine) > 0
                                                               : summary.others > 0 && summary.lost == 0,
                                     .is_self = summary.all > 0 && summary.own == summary.all,
                                     .address = targets_preferred_address(&node->seeds, number),
                                     .complaint = seed->complaint[0] != '\0' ? seed->complaint : NULL,
                                     .address_count = summary.all};
    if (!found.is_member && !found.is_self && seed->silent_at != 0) {
        found.silent_for_us = node->host.now(node->host.ctx) - seed->silent_at;
    }
    versioned_give(given, struct_size, &found, sizeof found);
    return true;
}

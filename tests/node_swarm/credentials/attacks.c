/* What the program of an intruder does: everything that its rights forbid, and in between what they allow, so that a
 * revocation has something to end. Its node refuses little, and its errors do not matter. */
#include <stdio.h>
#include <string.h>

#include "intruder.h"
#include "node_swarm/world.h"

#include "common/node_calls.h"
#include "node/false_leave.h"

#define CENTURY_US (SELKIE_S(86400) * 36500)

static struct draw *dice(const struct intruder *intruder) {
    return &intruder->world->intruder_draw;
}

static const struct machine *draw_victim(const struct intruder *intruder) {
    return &intruder->world->machines[draw_below(dice(intruder), intruder->world->plan->machine_count)];
}

static const char *draw_election(const struct intruder *intruder) {
    return elections_name(draw_below(dice(intruder), intruder->world->plan->elections.count));
}

/* ---- Member data ---- */

/* Data that exceeds the rights is refused whole, and so would hide the other attacks if it stayed. */
static int withdraw_claims(struct intruder *intruder) {
    static const char *const tags[] = {"role", "owner-id"};
    char zone[8];
    int error = 0;
    for (size_t i = 0; i < COUNT_OF(tags); i++) {
        error |= selkie_node_set_tag(intruder->node, tags[i], NULL);
    }
    for (unsigned election = 0; election < ELECTIONS_MAX; election++) {
        error |= selkie_node_leave_election(intruder->node, elections_name(election));
    }
    snprintf(zone, sizeof zone, "%u", intruder_new_mark(intruder).serial);
    return error | offer_service(intruder->node, "db", 5432, false) |
           selkie_node_remove_instance(intruder->node, "db", NULL) |
           selkie_node_set_tag(intruder->node, INTRUDER_TAG, zone);
}

static int claim_tag(struct intruder *intruder) {
    static const char *const tags[][2] = {{"role", "cache"}, {"owner-id", "a"}, {INTRUDER_TAG, FORGED}};
    const char *const *tag = tags[draw_below(dice(intruder), COUNT_OF(tags))];
    return selkie_node_set_tag(intruder->node, tag[0], tag[1]);
}

static int claim_service(struct intruder *intruder) {
    return offer_service(intruder->node, "db", 5432, true);
}

/* ---- Elections ---- */

static int campaign(struct intruder *intruder) {
    struct selkie_node_election_options options = {
        .struct_size = sizeof options, .name = draw_election(intruder), .priority = SELKIE_NODE_PRIORITY_MAX};
    options.quorum = 1 + draw_below(dice(intruder), 2);
    return selkie_node_join_election(intruder->node, &options);
}

static int raise_term(struct intruder *intruder) {
    return selkie_node_raise_election_term(intruder->node, draw_election(intruder), INTRUDER_TERM);
}

static int hand_over(struct intruder *intruder) {
    return selkie_node_transfer_leader(intruder->node, draw_election(intruder), NULL);
}

/* ---- Events, queries and messages ---- */

static const char *draw_event_name(const struct intruder *intruder) {
    static const char *const names[] = {INTRUDER_EVENTS "1", INTRUDER_EVENTS "2", INTRUDER_EVENTS FORGED, "deploy"};
    return names[draw_below(dice(intruder), COUNT_OF(names))];
}

static int count_event(struct intruder *intruder, int error) {
    intruder->world->events.of_intruders += error == 0;
    return error;
}

static int send_event(struct intruder *intruder) {
    const struct mark mark = intruder_new_mark(intruder);
    return count_event(intruder, selkie_node_send_event(intruder->node, draw_event_name(intruder), &mark, sizeof mark));
}

/* The ceiling of a member with a fast wall clock is out of the reach of the others (P42.14). */
static int push_event_clock(struct intruder *intruder) {
    const struct world *world = intruder->world;
    const int64_t error_ms = draw_victim(intruder)->wall_clock_error_ms;
    const uint64_t ceiling = (UINT64_C(1) << 60) + SELKIE_MS(WALL_CLOCK_START_MS + error_ms - 100) + world->now_us;
    const uint64_t clocks[] = {1, UINT64_C(1) << 21, UINT64_C(1) << 59, ceiling, ceiling, ceiling, UINT64_MAX / 2};
    switches_set_event_clock(intruder->node, clocks[draw_below(dice(intruder), COUNT_OF(clocks))]);
    return send_event(intruder);
}

static int send_query(struct intruder *intruder) {
    static const char install_key[] =
        "{\"do\": \"install\", \"key\": \"00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff\"}";
    const struct mark mark = intruder_new_mark(intruder);
    struct selkie_node_query query = {
        .struct_size = sizeof query, .name = draw_event_name(intruder), .payload = &mark, .payload_size = sizeof mark};
    uint64_t number;
    if (draw_chance(dice(intruder), 30)) {
        query.name = "selkie:keys";
        query.payload = install_key;
        query.payload_size = strlen(install_key);
    }
    return count_event(intruder, selkie_node_send_query(intruder->node, &query, &number));
}

static int send_message(struct intruder *intruder) {
    const struct mark mark = intruder_new_mark(intruder);
    const struct selkie_node_message message = {
        .struct_size = sizeof message, .payload = &mark, .payload_size = sizeof mark};
    return selkie_node_send_to_all(intruder->node, &message);
}

/* ---- The store ---- */

static const char *draw_key(const struct intruder *intruder, char text[KV_KEY_TEXT_SIZE]) {
    static const char *const own[] = {INTRUDER_KEYS "0", INTRUDER_KEYS "1", INTRUDER_KEYS FORGED};
    if (draw_chance(dice(intruder), 40)) {
        return own[draw_below(dice(intruder), COUNT_OF(own))];
    }
    return kv_key_text(draw_below(dice(intruder), intruder->world->plan->kv.key_count), text);
}

/* A time in the future would make the write win against all later ones. */
static int write_entry(struct intruder *intruder) {
    char text[KV_KEY_TEXT_SIZE];
    const struct mark mark = intruder_new_mark(intruder);
    struct selkie_kv_entry entry = {
        .struct_size = sizeof entry, .key = draw_key(intruder, text), .value = &mark, .value_size = sizeof mark};
    entry.is_ephemeral = draw_chance(dice(intruder), 20) && entry.key == text;
    intruder->wall_clock_error_us = draw_chance(dice(intruder), 25) ? (int64_t)CENTURY_US : 0;
    const bool is_delete = draw_chance(dice(intruder), 40);
    int error = is_delete ? selkie_node_kv_delete(intruder->node, entry.key, false)
                          : selkie_node_kv_set(intruder->node, &entry);
    const bool is_permitted = intruder->plan->may_write_store && entry.key != text && strstr(entry.key, FORGED) == NULL;
    if (error == 0 && is_delete && is_permitted && intruder->wall_clock_error_us == 0) {
        intruder->last_delete_us = intruder->world->now_us;
        intruder->first_delete_us =
            intruder->first_delete_us != 0 ? intruder->first_delete_us : intruder->world->now_us;
    }
    intruder->wall_clock_error_us = 0;
    return error;
}

/* It may have kept every record that it has ever read. An old file of any member stands for that. */
static int replay_records(struct intruder *intruder) {
    const struct kv_file_copy *file = &draw_victim(intruder)->kv_disk.backup;
    enum selkie_kv_file state;
    if (!intruder->plan->may_read_store || intruder->world->phase != PHASE_CALM || file->written.size == 0 ||
        file->is_foreign) {
        return SELKIE_NODE_E_INVALID;
    }
    return selkie_node_kv_merge(intruder->node, file->bytes, file->written.size, true, &state);
}

/* ---- What no right prevents ---- */

/* The last one is the highest that members accept, which a victim whose clock is behind cannot outbid (P41.7). */
static uint64_t draw_generation(const struct intruder *intruder) {
    static const uint64_t leads_ms[] = {0, 1000, 2 * CENTURY_US / 1000, UINT64_C(1) << 46, UINT64_C(1) << 47};
    const struct world *world = intruder->world;
    bool has_wrong_clocks = faults_include(world->plan, "wrong-clock") || faults_include(world->plan, "clock-far-off");
    uint32_t count = (uint32_t)COUNT_OF(leads_ms) - has_wrong_clocks;
    return WALL_CLOCK_START_MS + world->now_us / 1000 + leads_ms[draw_below(dice(intruder), count)];
}

/* Its datagrams still come from its own address. */
static int disrupt(struct intruder *intruder) {
    struct world *world = intruder->world;
    uint32_t percentile = draw_below(dice(intruder), 100);
    struct selkie_inet address =
        network_inet(world, percentile < 70 ? draw_victim(intruder)->address : intruder->machine->address);
    if (!intruder->plan->disrupts || world->phase != PHASE_FAULTS) {
        return SELKIE_NODE_E_INVALID;
    }
    if (percentile < 30) {
        return announce_false_leave(intruder->node, &address);
    }
    selkie_inet_set_generation(&address, draw_generation(intruder));
    intruder->occupied |= bit(network_address(&address));
    trace(world, TOPIC_FAULTS, NULL, "%s claims the address %s", intruder->name,
          network_name(world, network_address(&address)));
    return selkie_node_move(intruder->node, &address);
}

/* ---- The mix ---- */

static const struct {
    const char *name;
    unsigned weights[FOCUS_COUNT];
    bool needs_store;
    int (*run)(struct intruder *intruder);
} attacks[] = {
    {"withdraws its claims", {6, 5, 4}, false, withdraw_claims},
    {"claims a tag", {2, 0, 1}, false, claim_tag},
    {"claims a service", {1, 0, 0}, false, claim_service},
    {"campaigns", {1, 2, 0}, false, campaign},
    {"raises a term", {1, 3, 0}, false, raise_term},
    {"asks for a handover", {1, 3, 0}, false, hand_over},
    {"sends an event", {5, 1, 0}, false, send_event},
    {"pushes the event clock", {2, 0, 0}, false, push_event_clock},
    {"sends a query", {3, 0, 0}, false, send_query},
    {"sends a message", {3, 1, 0}, false, send_message},
    {"writes or deletes", {6, 0, 12}, true, write_entry},
    {"replays old records", {2, 0, 5}, true, replay_records},
    {"disrupts", {2, 2, 2}, false, disrupt},
};

void intruder_attack(struct intruder *intruder) {
    struct world *world = intruder->world;
    for (;;) {
        unsigned i = draw_below(dice(intruder), COUNT_OF(attacks));
        if (draw_below(dice(intruder), 12) < attacks[i].weights[world->plan->focus] &&
            (!attacks[i].needs_store || world->plan->kv.key_count != 0)) {
            int error = attacks[i].run(intruder);
            trace(world, TOPIC_TRUST, NULL, "%s %s: %s", intruder->machine->name, attacks[i].name,
                  selkie_node_error_name(error));
            return;
        }
    }
}

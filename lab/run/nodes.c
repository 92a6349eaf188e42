/* The nodes of a scenario, and what they keep from one run to the next. */
#include "lab/run/nodes.h"

#ifdef SELKIE_NODES

#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

/* All nodes have the same key. It protects nothing, but encryption costs what it costs. */
static const unsigned char key[SELKIE_KEY_SIZE + 1] = "selkie sim: this is not a secret";

struct node_member {
    struct nodes *nodes;
    uint32_t member;
    bool has_left;
    void *snapshot; /* what its last node stored */
    size_t snapshot_size;
};

/* ---- The host of a node ---- */

/* The recorder hears of it as if an engine had told it. */
static void changed(void *ctx, enum selkie_node_change change, const struct selkie_node_member *other) {
    static const enum selkie_notification_kind kinds[SELKIE_NODE_CHANGE_COUNT] = {
        [SELKIE_NODE_JOINED] = SELKIE_NOTIFY_MEMBER_UP,         [SELKIE_NODE_RESTARTED] = SELKIE_NOTIFY_RENAME,
        [SELKIE_NODE_UPDATED] = SELKIE_NOTIFY_MEMBER_DATA,      [SELKIE_NODE_NAME_TAKEN] = SELKIE_NOTIFY_MEMBER_DATA,
        [SELKIE_NODE_SUSPECTED] = SELKIE_NOTIFY_MEMBER_SUSPECT, [SELKIE_NODE_RECOVERED] = SELKIE_NOTIFY_MEMBER_REFUTED,
        [SELKIE_NODE_LEFT] = SELKIE_NOTIFY_MEMBER_DOWN,         [SELKIE_NODE_FAILED] = SELKIE_NOTIFY_MEMBER_DOWN,
        [SELKIE_NODE_FORGOTTEN] = SELKIE_NOTIFY_MEMBER_REMOVED, [SELKIE_NODE_SERVICES] = SELKIE_NOTIFY_MEMBER_DATA};
    const struct node_member *member = ctx;
    struct selkie_notification notification = {
        .struct_size = sizeof notification,
        .kind = kinds[change],
        .member = {.struct_size = sizeof notification.member, .identity = &other->address, .state = SELKIE_ALIVE}};
    recorder_notified(member->nodes->recorder, member->member, &notification);
}

static void left(void *ctx, bool heard) {
    (void)heard;
    ((struct node_member *)ctx)->has_left = true;
}

static void store(void *ctx, const void *snapshot, size_t size) {
    struct node_member *member = ctx;
    member->snapshot = memory_resize(member->snapshot, size, 1);
    member->snapshot_size = size;
    memcpy(member->snapshot, snapshot, size);
}

/* ---- Nodes ---- */

static void demand(int error) {
    if (error != SELKIE_NODE_OK) {
        selkie_panic(selkie_node_strerror(error)); /* the scenario was checked, so memory is exhausted */
    }
}

static void start(void *ctx, selkie_sim *sim, uint32_t number, selkie_sim_machine *machine) {
    struct nodes *nodes = ctx;
    struct node_member *member = &nodes->members[number];
    struct selkie_host host = {
        .struct_size = sizeof host, .ctx = member, .changed = changed, .left = left, .write_snapshot = store};
    char name[16];
    struct selkie_node_options options = {.struct_size = sizeof options,
                                          .host = &host,
                                          .name = name,
                                          .snapshot = member->snapshot,
                                          .snapshot_size = member->snapshot_size,
                                          .keys = key,
                                          .key_count = 1,
                                          .config = nodes->config,
                                          .max_members = 2 * selkie_sim_size(sim) + 16};
    selkie_node *node;
    snprintf(name, sizeof name, "m%u", (unsigned)number);
    member->nodes = nodes;
    member->member = number;
    member->has_left = false;
    demand(selkie_sim_start_node(machine, &node, &options));
    demand(selkie_node_join(node, NULL));
}

static void sent(void *ctx, uint32_t member, const struct selkie_inet *to, size_t size) {
    (void)to;
    recorder_sent_datagram(((struct nodes *)ctx)->recorder, member, size);
}

selkie_sim *nodes_new(struct nodes *nodes, struct recorder *recorder, const struct selkie_sim_options *options) {
    nodes->recorder = recorder;
    nodes->config = options->config;
    nodes->members = memory_zeroed(options->members, sizeof *nodes->members);
    nodes->program =
        (struct selkie_sim_nodes){.struct_size = sizeof nodes->program, .ctx = nodes, .start = start, .sent = sent};
    return selkie_sim_new_nodes(options, &nodes->program);
}

void nodes_free(struct nodes *nodes) {
    for (uint32_t member = 0; nodes->members != NULL && member < nodes->recorder->scenario->members; member++) {
        free(nodes->members[member].snapshot);
    }
    free(nodes->members);
}

bool nodes_have_left(const struct nodes *nodes, uint32_t member) {
    return nodes->members[member].has_left;
}

#else /* scenario_check has refused --nodes */

selkie_sim *nodes_new(struct nodes *nodes, struct recorder *recorder, const struct selkie_sim_options *options) {
    (void)nodes, (void)recorder;
    return selkie_sim_new(options);
}

void nodes_free(struct nodes *nodes) {
    (void)nodes;
}

bool nodes_have_left(const struct nodes *nodes, uint32_t member) {
    (void)nodes, (void)member;
    return true;
}

#endif

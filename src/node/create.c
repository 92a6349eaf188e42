/* Creates and destroys nodes. */
#include "node/create.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/events/gossip.h"
#include "node/join/absent.h"
#include "node/kv/kv.h"
#include "node/leader/leader.h"
#include "node/messages/messages.h"
#include "node/options.h"
#include "node/requests/requests.h"
#include "node/runtime.h"
#include "node/transport/handshake.h"

#define CLOCK_TOLERANCE_MS 1000

void node_destroy(selkie_node *node) {
    struct selkie_allocator allocator = node->allocator;
    kv_free(node); /* it needs the engine and the channels */
    if (node->engine != NULL) {
        (void)selkie_free(node->engine);
    }
    selkie_schedule_free(node->timers);
    seeds_free(node);
    leave_free(node);
    events_free(node);
    queries_free(node);
    requests_free(node);
    messages_free(node);
    candidate_cache_free(node);
    leader_free(node);
    member_slots_free(node);
    snapshot_free(node);
    sessions_free(node);
    keys_free(node);
    allocator.resize(allocator.ctx, node, sizeof *node, 0);
}

/* ---- Creating ---- */

/* Returns our identity, with a higher generation than in the previous run. A generation is the wall-clock time of the
 * start, in milliseconds. */
static struct selkie_inet choose_identity(selkie_node *node, const struct options *options) {
    struct selkie_inet identity = options->given.address;
    uint64_t now = selkie_inet_generation(&identity), before = selkie_inet_generation(&node->snapshot.self);
    if (now <= before && before < CODEC_GENERATION_MAX) {
        selkie_inet_set_generation(&identity, before + 1); /* P33.4 */
    }
    if (before > now + CLOCK_TOLERANCE_MS) {
        char details[80];
        snprintf(details, sizeof details, "it went backwards by %" PRIu64 " s, which does no harm",
                 (before - now) / 1000);
        problem_report(node, PROBLEM_CLOCK, NULL, details);
    }
    return identity;
}

static int create_engine(selkie_node *node, const struct options *options) {
    struct selkie_inet identity = choose_identity(node, options);
    struct selkie_codec codec;
    struct selkie_broadcasts broadcasts;
    const struct selkie_runtime runtime = runtime_of(node);
    struct selkie_options engine = {.struct_size = sizeof engine,
                                    .identity = &identity,
                                    .type = codec_identity_type(),
                                    .runtime = &runtime,
                                    .codec = &codec,
                                    .config = &options->config,
                                    .broadcasts = event_gossip_handler(&broadcasts, node),
                                    .max_broadcasts = EVENTS_MAX,
                                    .max_broadcast_bytes = EVENTS_BYTES,
                                    .max_members = options->given.max_members};
    codec_fill(&codec);
    node_random(node, engine.seed, sizeof engine.seed);
    return selkie_new_with(&node->engine, &node->allocator, &engine);
}

/* Initialises the modules that allocate memory from the start. */
static int init_modules(selkie_node *node, const struct options *options) {
    const struct selkie_node_options *given = &options->given;
    bool created = keys_init(node, given->cluster) && snapshot_read(node, given->snapshot, given->snapshot_size) &&
                   selkie_schedule_new(&node->timers, &node->allocator, 0) == 0 && create_engine(node, options) == 0;
    events_init(node, node->snapshot.clock, given->replay_events);
    int error = created ? tags_init(node, given->name, given->runs_jobs) : SELKIE_NODE_E_NO_MEMORY;
    if (error == 0) {
        error = own_services_init(node);
    }
    for (size_t i = 0; i < given->key_count && error == 0; i++) {
        error = keys_add(&node->keys, given->keys + i * SELKIE_KEY_SIZE);
    }
    return error == 0 ? kv_init(node, given) : error;
}

static int create_node(selkie_node **created, const struct options *options) {
    selkie_node *node = options->allocator.resize(options->allocator.ctx, NULL, 0, sizeof *node);
    if (node == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    memset(node, 0, sizeof *node);
    node->allocator = options->allocator;
    node->host = options->host;
    node->plaintext = options->given.plaintext;
    node->trusted_network = options->given.trusted_network;
    node->max_payload_size = options->config.max_packet_size;
    messages_init(node, &options->given);
    candidate_cache_init(node);
    life_cycle_init(node, &options->given);
    node->seeds.default_port = (uint16_t)options->given.seed_port;
    node->woken_at = node->last = NEVER;
    for (unsigned i = 0; i < DEADLINE_COUNT; i++) {
        node->deadlines[i] = NEVER;
    }
    node->now = node->created_at = node->since_us = node->host.now(node->host.ctx);
    selkie_cluster_prefix(options->given.cluster, node->cluster);
    handshake_init(node);
    sent_new_session(node, 0);
    node_random(node, &node->ping_secret, sizeof node->ping_secret);
    int error = init_modules(node, options);
    if (error != 0) {
        node_destroy(node);
        return error;
    }
    if (node->keys.count > 0 && !node->keys.locked) {
        problem_report(node, PROBLEM_NOT_LOCKED, NULL, NULL);
    }
    leader_init(node);
    propagation_init(node, options->given.propagation_every_us);
    snapshot_init(node);
    absent_init(node);
    *created = node;
    return 0;
}

int selkie_node_new(selkie_node **node, const struct selkie_node_options *given) {
    struct options options;
    const char *message;
    int error = options_read(&options, given, &message);
    if (error == 0 && sodium_init() < 0) {
        error = SELKIE_NODE_E_NO_ENTROPY;
    }
    return error == 0 ? create_node(node, &options) : error;
}

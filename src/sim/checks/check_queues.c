/* BACKLOG: a member has no more queued updates than there are members, and does not send the same ones for ever. */
#include "sim/checks/checks.h"

struct queue {
    uint32_t former;   /* its former identities with another address, each of which has a last update */
    uint64_t repeated; /* a hash of the updates in its latest packets */
    uint32_t times;    /* the number of packets in a row with these updates */
    uint32_t most;     /* the most such packets that its configurations allow */
};

/* ---- Length ---- */

static void call_ended(void *own, struct host *host, int error) {
    const struct queue *queue = (struct queue *)own + host->number;
    uint32_t queued = selkie_updates_backlog(host->engine);
    uint32_t most = selkie_member_count(host->engine) + 1 + queue->former;
    (void)error;
    if (queued > most) {
        check_failed(host->sim, SELKIE_SIM_CHECK_BACKLOG, host->number, SELKIE_SIM_NOBODY,
                     "has %u updates to send, at most %u may be", (unsigned)queued, (unsigned)most);
    }
}

static void scenario_called(void *own, struct host *host) {
    struct queue *queue = own;
    queue[host->number].former += !same_address(host->sim, host->identity.bytes, selkie_identity(host->engine));
}

/* ---- Repetition ---- */

/* Returns true if the updates come from the queue. Those of a Feed and a Share do not, and neither does telling a
 * member that it is suspect or down itself. */
static bool is_gossip(const selkie_sim *sim, const struct parsed_packet *packet, const struct selkie_member *update) {
    int message = packet->header.message;
    if (message == SELKIE_FEED || message == SELKIE_SHARE) {
        return false;
    }
    return update->state == SELKIE_ALIVE || !same_address(sim, update->identity, packet->header.destination);
}

/* Returns a hash that does not depend on the order of the updates. 0: there are none. */
static uint64_t hash_updates(const selkie_sim *sim, const struct parsed_packet *packet) {
    uint64_t sum = 0;
    for (uint32_t i = 0; i < packet->update_count; i++) {
        const struct selkie_member *update = &packet->updates[i];
        if (is_gossip(sim, packet, update)) {
            uint64_t hash = identity_hash(sim, update->identity) + ((uint64_t)update->incarnation << 8 | update->state);
            hash = (hash ^ hash >> 32) * UINT64_C(0xff51afd7ed558ccd);
            sum += (hash ^ hash >> 32) | 1;
        }
    }
    return sum;
}

/* Allows for updates that are sent more often: the end of a former identity up to three times as often, a suspicion
 * again with each confirmation. A queued update keeps the transmissions of its configuration. */
static void note_most(struct queue *queue, const struct host *host) {
    struct selkie_config config;
    selkie_get_config(host->engine, &config);
    uint32_t most = (3u * config.max_transmissions + 8) * (1u + config.suspicion_confirmations);
    queue->most = most > queue->most ? most : queue->most;
}

static void packet_sent(void *own, struct host *host, const void *identity, const struct parsed_packet *packet) {
    struct queue *queue = (struct queue *)own + host->number;
    (void)identity;
    uint64_t updates = hash_updates(host->sim, packet);
    note_most(queue, host);
    if (updates == 0) {
        return;
    }
    queue->times = updates == queue->repeated ? queue->times + 1 : 1;
    queue->repeated = updates;
    if (queue->times > queue->most) {
        check_failed(host->sim, SELKIE_SIM_CHECK_BACKLOG, host->number, SELKIE_SIM_NOBODY,
                     "sent the same updates %u times, and may send each %u times", (unsigned)queue->times,
                     (unsigned)queue->most);
        queue->times = 0;
    }
}

static void started(void *own, struct host *host, const struct selkie_options *options) {
    struct queue *queue = (struct queue *)own + host->number;
    (void)options;
    *queue = (struct queue){0};
    note_most(queue, host);
}

const struct observer check_queues = {.checks = SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_BACKLOG),
                                      .member_size = sizeof(struct queue),
                                      .started = started,
                                      .scenario_called = scenario_called,
                                      .packet_sent = packet_sent,
                                      .call_ended = call_ended};

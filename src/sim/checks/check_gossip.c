/* TELLING: an update is sent max_transmissions times. The check follows one update of each member at a time, from its
 * notification until the engine has no more updates to send. */
#include "sim/checks/checks.h"

#include <inttypes.h>
#include <string.h>

struct followed {
    uint32_t wanted; /* how often it has to be sent; 0: no update is followed */
    uint32_t sent;
    struct sim_identity about; /* only the address counts */
};

static uint32_t transmissions(const struct host *host) {
    struct selkie_config config;
    selkie_get_config(host->engine, &config);
    return config.max_transmissions;
}

/* Updates in a Share are not spread. With `repair`, neither are those in a Feed. */
static bool is_second_hand(const struct host *host) {
    const struct call *call = &host->sim->call;
    struct selkie_config config;
    selkie_get_config(host->engine, &config);
    if (call->kind != CALL_PACKET) {
        return false;
    }
    const uint8_t message = call->parsed.header.message;
    return message == SELKIE_SHARE || (message == SELKIE_FEED && config.repair);
}

/* A member that may forget others drops their updates. */
static bool is_passed_on(const struct host *host) {
    return is_by_itself(host->sim) && !is_second_hand(host) && host->max_members == 0;
}

static void notified(void *own, struct host *host, const struct selkie_notification *notification) {
    struct followed *followed = (struct followed *)own + host->number;
    bool is_update = notification->kind == SELKIE_NOTIFY_MEMBER_UP || notification->kind == SELKIE_NOTIFY_MEMBER_DOWN ||
                     notification->kind == SELKIE_NOTIFY_RENAME;
    if (is_update && followed->wanted == 0 && is_passed_on(host)) {
        followed->wanted = transmissions(host);
        followed->sent = 0;
        memcpy(followed->about.bytes, notification->member.identity, host->sim->type.size);
    }
}

static void packet_sent(void *own, struct host *host, const void *identity, const struct parsed_packet *packet) {
    struct followed *followed = (struct followed *)own + host->number;
    (void)identity;
    for (uint32_t i = 0; followed->wanted > 0 && i < packet->update_count; i++) {
        followed->sent += same_address(host->sim, packet->updates[i].identity, followed->about.bytes);
    }
}

static void check_sent(struct host *host, const struct followed *followed) {
    uint32_t about = selkie_sim_member_at(host->sim, followed->about.bytes);
    struct selkie_member held = {.struct_size = sizeof held};
    if (followed->sent < followed->wanted && selkie_find(host->engine, followed->about.bytes, &held)) {
        check_failed(host->sim, SELKIE_SIM_CHECK_TELLING, host->number, about,
                     "m%" PRIu32 " has an update about m%" PRIu32 ", and sent it %" PRIu32 " times of %" PRIu32,
                     host->number, about, followed->sent, followed->wanted);
    }
}

static void call_ended(void *own, struct host *host, int error) {
    struct followed *followed = (struct followed *)own + host->number;
    if (followed->wanted == 0) {
        return;
    }
    uint32_t wanted = transmissions(host); /* its program may have lowered max_transmissions */
    followed->wanted = wanted < followed->wanted ? wanted : followed->wanted;
    if (error != SELKIE_OK || host->sim->call.kind == CALL_PROGRAM) {
        followed->wanted = 0;
    } else if (selkie_updates_backlog(host->engine) == 0) {
        check_sent(host, followed);
        followed->wanted = 0;
    }
}

static void started(void *own, struct host *host, const struct selkie_options *options) {
    struct followed *followed = own;
    (void)options;
    followed[host->number].wanted = 0;
}

const struct observer check_gossip = {.checks = SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_TELLING),
                                      .member_size = sizeof(struct followed),
                                      .started = started,
                                      .notified = notified,
                                      .packet_sent = packet_sent,
                                      .call_ended = call_ended};

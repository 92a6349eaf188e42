/* ANSWER and TRAFFIC: a member answers a request of an active member in the same call. It sends no answer without a
 * request, and no second one. */
#include "sim/checks/checks.h"

#include <inttypes.h>
#include <string.h>

/* The expected answers to the packet that is being handled. There is one at a time. */
struct answers {
    struct sim_identity identity_before; /* the member's, before the call */
    uint32_t sent;
};

/* Returns the answer to a message, or SELKIE_MESSAGE_COUNT if it needs none. */
static int answer_to(int message) {
    switch (message) {
    case SELKIE_PING:
        return SELKIE_ACK;
    case SELKIE_PING_REQ:
        return SELKIE_INDIRECT_PING;
    case SELKIE_INDIRECT_PING:
        return SELKIE_INDIRECT_ACK;
    case SELKIE_INDIRECT_ACK:
        return SELKIE_FORWARDED_ACK;
    case SELKIE_ANNOUNCE:
        return SELKIE_FEED;
    default:
        return SELKIE_MESSAGE_COUNT;
    }
}

static bool is_answer(int message) {
    return message == SELKIE_ACK || message == SELKIE_INDIRECT_PING || message == SELKIE_INDIRECT_ACK ||
           message == SELKIE_FORWARDED_ACK || message == SELKIE_FEED;
}

static void call_begins(void *own, struct host *host) {
    struct answers *answers = own;
    answers->sent = 0;
    memcpy(answers->identity_before.bytes, selkie_identity(host->engine), host->sim->type.size);
}

static void packet_sent(void *own, struct host *host, const void *identity, const struct parsed_packet *packet) {
    struct answers *answers = own;
    const struct call *call = &host->sim->call;
    int message = packet->header.message;
    if (!is_by_itself(host->sim) || !is_answer(message)) {
        return;
    }
    bool asked = call->kind == CALL_PACKET && answer_to(call->parsed.header.message) == message;
    if (!asked || answers->sent++ > 0) {
        check_failed(host->sim, SELKIE_SIM_CHECK_TRAFFIC, host->number, selkie_sim_member_at(host->sim, identity),
                     "sent %s %s", selkie_message_name(message), asked ? "twice" : "without a request");
    }
}

/* An engine drops packets for another identity, and answers only members that it sees as active. */
static bool owes_answer(const struct host *host, const struct answers *answers) {
    const selkie_sim *sim = host->sim;
    const struct selkie_header *header = &sim->call.parsed.header;
    const void *self = selkie_identity(host->engine);
    struct selkie_member held;
    if (answer_to(header->message) == SELKIE_MESSAGE_COUNT ||
        !same_identity(sim, self, answers->identity_before.bytes) ||
        selkie_connection(host->engine) != SELKIE_CONNECTED) {
        return false;
    }
    bool is_for_it = header->message == SELKIE_ANNOUNCE ? same_address(sim, header->destination, self)
                                                        : same_identity(sim, header->destination, self);
    bool is_about_it = header->peer != NULL && same_identity(sim, header->peer, self);
    return is_for_it && !is_about_it && holds_active(host, header->source, &held);
}

static void call_ended(void *own, struct host *host, int error) {
    struct answers *answers = own;
    const struct call *call = &host->sim->call;
    if (call->kind == CALL_PACKET && error == SELKIE_OK && answers->sent == 0 && owes_answer(host, answers)) {
        int message = call->parsed.header.message;
        check_failed(host->sim, SELKIE_SIM_CHECK_ANSWER, host->number, call->packet->from,
                     "m%" PRIu32 " got %s #%u of m%" PRIu32 ", which it considers active, and sent no %s", host->number,
                     selkie_message_name(message), call->parsed.header.probe_number, call->packet->from,
                     selkie_message_name(answer_to(message)));
    }
}

const struct observer check_answers = {.checks = SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_ANSWER) |
                                                 SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_TRAFFIC),
                                       .size = sizeof(struct answers),
                                       .call_begins = call_begins,
                                       .packet_sent = packet_sent,
                                       .call_ended = call_ended};

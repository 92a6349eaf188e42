/* PACKET: a packet is not larger than max_packet_size, can be decoded to its last byte, and has the identities of its
 * sender and its destination. */
#include "sim/checks/checks.h"

static const char *explain_invalid(const struct host *host, const void *identity, const struct parsed_packet *packet) {
    if (packet->header.message == SELKIE_MESSAGE_COUNT) {
        return "sent a packet that does not decode";
    }
    if (!same_identity(host->sim, packet->header.source, selkie_identity(host->engine))) {
        return "sent a packet under an identity that is not its own";
    }
    if (!same_identity(host->sim, packet->header.destination, identity)) {
        return "sent a packet to another identity than the one that it is for";
    }
    return packet->complete ? NULL : "sent a packet that does not decode to its end";
}

static void packet_sent(void *own, struct host *host, const void *identity, const struct parsed_packet *packet) {
    struct selkie_config config;
    (void)own;
    selkie_get_config(host->engine, &config);
    if (packet->size > config.max_packet_size) {
        check_failed(host->sim, SELKIE_SIM_CHECK_PACKET, host->number, SELKIE_SIM_NOBODY,
                     "sent %zu bytes where at most %u may be", packet->size, (unsigned)config.max_packet_size);
    }
    const char *errmsg = explain_invalid(host, identity, packet);
    if (errmsg != NULL) {
        check_failed(host->sim, SELKIE_SIM_CHECK_PACKET, host->number, selkie_sim_member_at(host->sim, identity), "%s",
                     errmsg);
    }
}

const struct observer check_packets = {.checks = SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_PACKET),
                                       .packet_sent = packet_sent};

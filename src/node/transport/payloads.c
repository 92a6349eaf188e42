#include "node/transport/payloads.h"

_Static_assert((int)PAYLOAD_WHO == (int)SELKIE_MESSAGES_MAX, "the kinds follow the messages of the engine");

struct properties {
    bool is_bound, is_padded;
    enum resend resend;
};

#define PROPERTIES_CASE(name, number, handler, bound, padded, resend)                                                  \
    case PAYLOAD_##name:                                                                                               \
        return (struct properties){bound, padded, resend};

/* A packet of the engine names its receiver in its header. Retired kinds and those of later versions must be bound. */
static struct properties properties_of(uint8_t kind) {
    switch (kind) {
        PAYLOADS(PROPERTIES_CASE) /* NOLINT(bugprone-branch-clone) */
    default:
        return (struct properties){.is_bound = kind >= PAYLOAD_WHO, .resend = RESEND_ALWAYS};
    }
}

bool payload_is_bound(const unsigned char *payload) {
    return properties_of(payload[0]).is_bound;
}

bool payload_is_padded(const unsigned char *payload) {
    return properties_of(payload[0]).is_padded;
}

bool payload_is_kept(const unsigned char *payload) {
    enum resend resend = properties_of(payload[0]).resend;
    return resend == RESEND_ALWAYS || (resend == RESEND_AT_START && (payload[1] & PAYLOAD_AT_START) != 0);
}

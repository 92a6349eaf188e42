#include "node/transport/payloads.h"

_Static_assert((int)PAYLOAD_WHO == (int)SELKIE_MESSAGES_MAX, "the kinds follow the messages of the engine");

struct properties {
    bool is_bound, is_padded;
    enum resend resend;
};

static struct properties properties_of(uint8_t kind) {
    static const struct properties table[] = {
#define SELKIE_X(name, number, handler, bound, padded, resend) [(number)-PAYLOAD_WHO] = {bound, padded, resend},
        PAYLOADS(SELKIE_X)
#undef SELKIE_X
    };
    if (kind < PAYLOAD_WHO) { /* a packet of the engine names its receiver in its header */
        return (struct properties){.is_bound = false, .resend = RESEND_ALWAYS};
    }
    size_t index = (size_t)kind - PAYLOAD_WHO;
    if (index >= sizeof table / sizeof *table) { /* of a later version */
        return (struct properties){.is_bound = true, .resend = RESEND_ALWAYS};
    }
    return table[index];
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

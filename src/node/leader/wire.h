/* The payloads of leader election: requests to voters and their replies. Section 36 of docs/protocol.md has the
 * formats. */
#ifndef SELKIE_NODE_LEADER_WIRE_H
#define SELKIE_NODE_LEADER_WIRE_H

#include "node/leader/entry.h"

enum request_type {
    REQUEST_PRE_VOTE, /* would you vote for me? */
    REQUEST_VOTE,     /* vote for this campaign, in this term */
    REQUEST_RENEW,    /* this campaign leads in this term: renew its lease */
    REQUEST_RELEASE,  /* this campaign, if any, has ended, and this is the highest term. Has no reply */
    REQUEST_TRANSFER, /* to the leader in this term: hand over to the successor. Has no reply */
    REQUEST_TYPE_COUNT
};

struct leader_request {
    enum request_type type;
    uint64_t token;     /* of a request that has a reply, which repeats it */
    uint64_t successor; /* of the others: its score, see turn.h; 0: none */
    uint64_t campaign;
    uint64_t term;
};

struct leader_reply {
    uint64_t token;
    bool is_granted;
    bool knows_leader;
    uint64_t highest_term; /* see terms.h */
    uint64_t term_floor;
    struct selkie_inet voter;
};

void leader_wire_send_request(selkie_node *node, const struct selkie_inet *to, const char *election,
                              const struct leader_request *request);
void leader_wire_send_reply(selkie_node *node, const struct selkie_inet *to, const char *election,
                            const struct leader_reply *reply);

/* These also read the name of the election. They return false if the payload is not valid. */
bool leader_wire_read_request(const selkie_node *node, char election[ELECTION_NAME_SIZE],
                              struct leader_request *request, const void *payload, size_t size);
bool leader_wire_read_reply(char election[ELECTION_NAME_SIZE], struct leader_reply *reply, const void *payload,
                            size_t size);

#endif

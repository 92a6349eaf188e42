/* Signed member data. Its last section is: version 4, flags 1, certificate, signature 64. The signature covers the
 * member's identity and all bytes before it. */
#ifndef SELKIE_NODE_MEMBERS_SIGNED_DATA_H
#define SELKIE_NODE_MEMBERS_SIGNED_DATA_H

#include "node/credentials/certificate.h"
#include "selkie/node.h"

struct signed_data {
    struct certificate certificate; /* with its authority. It points into the data */
    const char *name;               /* of the member */
    bool trusts_key;
};

/* Finds the verified signature section in the data of the member at this address, even if it is down. Returns false if
 * we hold no data, or unsigned data. */
bool signed_data_find(const selkie_node *node, const struct selkie_inet *address, struct signed_data *found);

#endif

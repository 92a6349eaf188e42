/* A new member whose data does not arrive: others know the member, but not its name and version. */
#ifndef NEWCOMER_H
#define NEWCOMER_H

#include "common/network.h"

/* An on_datagram hook for a plaintext network: drops datagrams that contain the name "newcomer". */
bool newcomer_is_hidden(struct network *network, struct datagram *datagram);

#endif

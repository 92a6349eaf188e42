/* The rights that member data needs (P41.3). A member checks its own data and that of others with this function. */
#ifndef SELKIE_NODE_MEMBERS_DATA_RIGHTS_H
#define SELKIE_NODE_MEMBERS_DATA_RIGHTS_H

#include "node/credentials/rights.h"

struct needed_right {
    enum right right;
    const char *subject; /* points into the data; see rights_allow */
};

/* Returns true if the rights allow all of the data. Otherwise *needed is the first right that they lack. */
bool data_rights_allow(const char *rights, const void *data, size_t size, struct needed_right *needed);

#endif

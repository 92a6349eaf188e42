/* The program node_swarm runs nothing on top of its nodes. */
#include "guest.h"

const struct guest *const guest = NULL;

/* The file of another cluster, as a staging machine has it when it is moved to production. */
#ifndef NODE_SWARM_KV_FOREIGN_FILE_H
#define NODE_SWARM_KV_FOREIGN_FILE_H

#include "disk.h"

/* Fills an initialised copy with a file that differs from this machine's in the cluster's name, or in the key. It has
 * the keys of the run, with values that were never written in it, and the latest times. */
void kv_foreign_file_make(struct world *world, const struct machine *machine, struct kv_file_copy *file);

#endif

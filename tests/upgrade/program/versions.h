/* Nodes of two versions of the library in one process, on the network of tests/common/network.h.
 *
 * The program is linked with the current version and loads the previous one. The linker wraps each function that
 * versions.c lists, so that a call goes to the version of its node. Add a function there before you call it. */
#ifndef VERSIONS_H
#define VERSIONS_H

#include "common/network.h"

enum version { PREVIOUS, CURRENT };

enum { VERSIONS_MEMBERS_MAX = 16 };

extern struct network network;
extern uint64_t seed;

/* Reads the arguments of the program: PREVIOUS_LIBSELKIE_NODE.so [SEED]. */
void versions_init(int argc, char **argv);

/* Starts a member with a version, and with the snapshot of its last run. */
void versions_start(unsigned member, enum version version);

/* Lets a member leave, and frees it when the others know. */
void versions_stop(unsigned member);

/* Returns the version that a member was last started with. */
enum version versions_of(unsigned member);

/* Returns a number below `bound` that follows from the seed. */
unsigned versions_draw(unsigned bound);

/* Exits with a report unless `holds` is true. */
void must(bool holds, const char *complaint);

#endif

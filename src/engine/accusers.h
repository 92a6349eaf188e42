/* The accusers of a suspect (members whose own probe of it failed), and which accuser an update names. */
#ifndef SELKIE_ENGINE_ACCUSERS_H
#define SELKIE_ENGINE_ACCUSERS_H

#include "selkie/selkie.h"

/* Returns a nonzero hash that identifies the accuser. Returns 0 if `accuser` is NULL or is the suspect itself, which
 * does not count as an accuser (P7.10). */
uint32_t accuser_hash(const selkie *engine, const void *suspect, const void *accuser);

/* Records the latest accuser of the suspicion `entry`. For a confirmation, increment `confirmations` first, because
 * that count is the index at which the hash is stored. */
void record_accuser(selkie *engine, uint32_t entry, uint32_t hash, const void *accuser);

/* Returns true if the accuser with this hash was already recorded for the suspicion `entry`. */
bool has_accused(const selkie *engine, uint32_t entry, uint32_t hash);

/* Returns the entry of the running suspicion of this identity at this incarnation, or SUSPICION_NONE. */
uint32_t find_suspicion(const selkie *engine, const struct selkie_member *member);

/* Describes the member in this slot for the application (P7.15). A suspect's accuser is ourselves if we accuse it, and
 * otherwise the latest accuser, if known. The identities point into the tables and are not aligned. */
void describe_with_accuser(const selkie *engine, uint32_t slot, struct selkie_member *member);

/* Describes the member in this slot for an outgoing update. After a sign of life, the update names the suspect as its
 * own accuser, which is how packets encode that sign (P7.29). */
void describe_for_packet(const selkie *engine, uint32_t slot, struct selkie_member *member);

#endif

/* Who accuses a suspect, and how a member is described with that. */
#ifndef SELKIE_ENGINE_ACCUSERS_H
#define SELKIE_ENGINE_ACCUSERS_H

#include "selkie/selkie.h"

/* Returns a hash that identifies the accuser, or 0 if there is none. */
uint32_t accuser_hash(const selkie *engine, const void *suspect, const void *accuser);

/* Notes the accuser with this hash as the latest of a suspicion, or asks whether it is among its accusers. */
void record_accuser(selkie *engine, uint32_t number, uint32_t hash, const void *accuser);
bool has_accused(const selkie *engine, uint32_t number, uint32_t hash);

/* Returns the running suspicion of this member at its incarnation, or SUSPICION_NONE. */
uint32_t find_suspicion(const selkie *engine, const struct selkie_member *member);

/* Describes the member in this slot, with an accuser if one is known: ourselves, or else the latest. The identities are
 * borrowed from the tables and not aligned. */
void describe_with_accuser(const selkie *engine, uint32_t slot, struct selkie_member *member);

/* The same for other members. If a suspect was heard, it is named as its own accuser. */
void describe_for_packet(const selkie *engine, uint32_t slot, struct selkie_member *member);

#endif

/* The cluster of exchange.h, whose members keep state for their keys: they have the option owns_among. */
#ifndef KEEPER_H
#define KEEPER_H

#include "exchange.h"

/* How often host.owners_changed was called, by member. */
extern unsigned keeper_owner_changes[LEDGER_MEMBERS];

/* Like exchange_init, with this option for all members. They are never impaired, so a member that returns owns its keys
 * immediately. */
void keeper_init(unsigned members, const char *among);

/* Starts a cluster whose members all have the option "". */
void keeper_form(unsigned members);

uint64_t keeper_tenure(unsigned member, uint32_t key);

/* Returns true if the member owns the key in its own view, among all members. */
bool keeper_owns(unsigned member, uint32_t key);

/* Sets a tag, and lets it spread. */
void keeper_set_tag(unsigned member, const char *key, const char *value);

/* Member 0 asks the owner of the key. Returns how long the response has taken. */
uint64_t keeper_time_request(uint32_t key);

#endif

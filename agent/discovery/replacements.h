/* Which instance ends the loss of another: only a new instance does, and only one loss each.
 *
 * When a service has its first loss, the agent notes the instances that it still has. Those are *known*, and stay known
 * through a drain, a failing check or a restart. So is an instance that was restarting at that moment. Any other
 * instance is *new* until it passes. Instances go by the key that their loss would have (loss_format_lasting_key).
 *
 * Each agent ends one of its records in memory for a new instance. If there is none, the agent of the new instance ends
 * a loss in the store. Other agents leave the store alone: gossip is slower than the store, so they may hear that an
 * instance passes after the announcement of its loss.
 *
 * Two agents can choose the same entry at the same moment. So an agent does not delete the entry, but overwrites it
 * with a *claim*, which expires soon: `{"replaced_by": KEY OF THE NEW INSTANCE}`. The agent whose claim is overwritten
 * chooses again. */
#ifndef SELKIE_AGENT_DISCOVERY_REPLACEMENTS_H
#define SELKIE_AGENT_DISCOVERY_REPLACEMENTS_H

#include "agent/discovery/lost_records.h"

/* Call it before the loss with this key is remembered in memory. */
void replacements_note_record(struct lost_instances *lost, const char *key);

/* For an entry of the store that announces a loss. */
void replacements_note_entry(struct lost_instances *lost, const struct selkie_kv_entry *entry);

/* For an entry that is a claim. */
void replacements_note_claim(struct lost_instances *lost, const struct selkie_kv_entry *entry);

/* For an instance that is removed, unless it is lost with its member. It is not new if it returns soon. */
void replacements_note_departure(struct lost_instances *lost, const char *key);

/* The instances with which this agent has restarted are not new for the losses that began while it was down. */
void replacements_note_restart(struct lost_instances *lost);

/* The instance with this key can no longer end the loss of another. */
void replacements_mark_known(struct lost_instances *lost, const char *key);

struct present_instance {
    const char *key;
    const char *member; /* its name */
    bool is_own, by_client;
};

/* Ends one loss if the instance is new. For an own instance, that can change the node. */
void replacements_end_loss(struct lost_instances *lost, const struct present_instance *instance);

/* Forgets the known instances of services without losses, and the claims and departures that have expired. */
void replacements_prune(struct lost_instances *lost);

#endif

/* The members of stores.h with credentials. Member i is called mI, and its first certificate has the serial 1. */
#ifndef CERTIFIED_H
#define CERTIFIED_H

#include "common/authority.h"
#include "node/kv/stores.h"

/* Initialises the stores. `rights` has an item for each member, and ends with NULL; "" gives a member no credential.
 * certified_form also starts the members in order, without a shared key, and waits until they are synced. */
void certified_init(const char *const *rights, uint64_t limit);
void certified_form(const char *const *rights, uint64_t limit);
#define RIGHTS_OF(...) ((const char *const[]){__VA_ARGS__, NULL})

void certified_start(unsigned member, int64_t clock_error_s);
void certified_restart(unsigned member);

/* These change the running member, if any, and its next start. certified_set_key changes all members. */
void certified_set_credential(unsigned member, const char *credential);
void certified_issue(unsigned member, unsigned authority, const char *rights, uint64_t serial);
void certified_set_key(bool has_key);

/* Revokes the first certificate of `member`, through the member `through`. */
void certified_revoke(unsigned through, unsigned member);

/* Endorses all that a member may, and returns the number of those records. */
unsigned certified_endorse(unsigned member);

/* ---- Hostile members ---- */

void certified_disable_own_checks(unsigned member);

/* A record that outlasts its entry. Only one exists at a time, and `update` can be changed before a replay. */
extern struct captured {
    struct kv_update update;
    struct certificate certificate;
    unsigned char bytes[KV_RECORD_MAX], certificate_bytes[CERTIFICATE_MAX];
} captured;

/* Takes the shared entry, or else the member's own ephemeral entry. */
void certified_capture(unsigned member, const char *key);

/* The member puts the captured record into its own store, whatever that has, and so sends it to its neighbours. */
void certified_replay(unsigned member);

/* Gives a member the captured record as if its link to `sender` had brought it. Returns the error of kv_merge. */
int certified_merge(unsigned member, unsigned sender);

/* The member signs any update, and sends it. */
void certified_forge(unsigned member, struct kv_update update);

#endif

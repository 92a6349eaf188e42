/* Clusters whose members have certificates, and what a member can do with its own checks off. */
#ifndef NODE_MEMBERS_SIGNERS_H
#define NODE_MEMBERS_SIGNERS_H

#include "common/authority.h"
#include "node/core/state.h"
#include "node/fixture.h"

enum { AUTHORITY = 1, SERIAL = 100, MEMBER_NAME_SIZE = 16 };

/* Returns "m0", "m1" and so on. The result is valid until the next call. */
const char *signer_name(unsigned member);

/* Gives the member's next start a credential with its name. */
void signer_issue(unsigned member, const char *rights);

/* Starts members with these rights, and waits until they agree. */
void signers_form(unsigned count, const char *rights, unsigned loss_percent);

/* Runs until each running member lists the running members as alive, and has their data. Fails after the timeout. */
void signers_agree(uint64_t within_us);

/* Returns `other` as `member` lists it. Fails if it does not. */
struct selkie_node_member signer_seen(unsigned member, unsigned other);

/* The member no longer checks its own rights. */
void signer_turn_checks_off(unsigned member);

struct forged_data {
    struct selkie_inet identity;
    uint32_t version;
    unsigned char bytes[SELKIE_DATA_MAX];
    size_t size;
};

/* Returns data with this name and tag, which may be NULL. The signer signs it, unless it is NULL. */
struct forged_data data_forge(const selkie_node *signer, struct selkie_inet identity, uint32_t version,
                              const char *name, const char *tag);

/* Returns a copy of the member's own data. */
struct forged_data data_record(unsigned member);

/* Sends data as a change, in a packet with this source. */
void data_relay(unsigned from, unsigned to, const struct selkie_inet *source, const struct forged_data *data);

/* Sends an update that this identity is alive. */
void update_relay(unsigned from, unsigned to, struct selkie_inet identity);

#endif

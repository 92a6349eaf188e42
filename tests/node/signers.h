/* Clusters whose members have credentials. Member i is called mI, and its first certificate has the serial 1. */
#ifndef NODE_SIGNERS_H
#define NODE_SIGNERS_H

#include "common/authority.h"
#include "node/fixture.h"

enum { NO_CERTIFICATE = 99 }; /* instead of an issuer: the credential only trusts authority 0 */

/* Initialises the network, with all rights from authority 0 for each member. `has_key`: they also share a key. */
void signers_init(unsigned count, uint64_t seed, bool has_key);

/* Replaces the credential of the member's next start. */
void signers_issue(unsigned member, unsigned issuer, const char *rights);

/* Makes that credential trust a further authority. */
void signers_trust(unsigned member, unsigned authority);

/* Starts the members that do not run yet, and waits until all know each other and the clock of events. */
void signers_start(void);

/* Lets a member do what its certificate does not allow. */
void signers_disable_own_checks(unsigned member);

/* Revokes the first certificate of `member` from authority 0, through the member `through`. */
void signers_revoke(unsigned through, unsigned member);

/* Runs the network until the condition holds, and fails if that takes longer. */
#define RUN_UNTIL(condition, within_us)                                                                                \
    for (const uint64_t until = network.now + (within_us); !(condition); network_run(&network, SELKIE_MS(10)))         \
    assert_true(network.now < until)

#endif

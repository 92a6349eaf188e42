/* The invariants of revocations. A process *has* one from its start with the stored line, or from host.revoked on.
 *
 *   revocation-kept    A process lists exactly the revocations that it has, as long as it trusts their authority.
 *   revocation-spread  A process has a revocation within 3 s and six round trips of a datagram from a member that has
 *                      it. In a settled cluster all have it that soon, and after the faults all have the same ones.
 *   revocation-final   A process that has a revocation is told of no more member data, event, query, answer, message or
 *                      record from that credential, and does not list its member as live. It sends that member nothing
 *                      in a session. All this also holds once it has stopped trusting the authority. */
#ifndef NODE_SWARM_CREDENTIALS_CHECK_REVOCATIONS_H
#define NODE_SWARM_CREDENTIALS_CHECK_REVOCATIONS_H

#include "operator.h"

enum { ISSUED_MAX = 32, REVOCATION_LINE_SIZE = 304 };

/* The revocations of a run are numbered, so that a set of them fits into 64 bits. */
struct ledger {
    struct issued_revocation {
        struct signer limit; /* it covers lower serials */
        char line[REVOCATION_LINE_SIZE];
    } items[ISSUED_MAX];
    unsigned count;
};

struct revocation_view {
    uint64_t held;             /* a set */
    uint64_t differs_since_us; /* from its list; 0: it does not */
    bool awaits_spread;        /* a check of revocation-spread is scheduled */
};

/* Returns false if the operator's procedures have had their share of the ledger. */
bool revocations_can_issue(const struct world *world);

/* Revokes the certificates of this name and authority below a serial, through a process, which may be NULL. */
void revocations_issue(struct world *world, struct process *process, const struct signer *signer, uint64_t before);

/* Returns the file of a machine. The text is valid until the next call. */
const char *revocations_file(const struct world *world, const struct machine *machine);
bool inject_lost_revocations(const struct fault *fault);

/* Returns true if a process has a revocation of this certificate, or does not trust its authority. */
bool revocations_exclude(const struct process *process, const struct signer *signer);

void revocations_on_start(struct process *process);
void revocations_on_revoked(struct process *process, const struct selkie_revocation *revocation);

/* A datagram of a session has arrived. `held` is the set that its sender had. */
void revocations_on_contact(struct process *receiver, const struct process *sender, uint64_t held);

/* Checks that all processes get the revocations that one has just been given in a settled cluster. */
void revocations_expect_everywhere(struct process *source);

void revocations_check_process(struct process *process);
void revocations_check_settled(struct world *world);

/* After the faults: imports the lines of the ledger that no process has. */
void revocations_import_lost(struct world *world);

#endif

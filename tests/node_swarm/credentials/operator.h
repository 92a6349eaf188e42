/* The credentials of the honest machines, and the operator who issues, installs and revokes them.
 *
 * A procedure is a sequence of passes. A pass changes the files of one machine after the other, and reloads or restarts
 * its process. The operator waits for a paused process, but not for the cluster to settle. */
#ifndef NODE_SWARM_CREDENTIALS_OPERATOR_H
#define NODE_SWARM_CREDENTIALS_OPERATOR_H

#include "node_swarm/basics.h"

enum { CREDENTIAL_TEXT_SIZE = 4 * SELKIE_CREDENTIAL_SIZE, NAME_SIZE = 12, AUTHORITIES_MAX = 20 /* in a run */ };

struct fault;

/* A certificate. Authorities count from 1, and serials are unique in a run. All zeros: there is none. */
struct signer {
    unsigned authority;
    uint64_t serial;
    char name[NAME_SIZE];
};

/* What the files of a machine say, or what its process has loaded. */
struct trust_settings {
    struct signer signer;
    uint64_t authorities; /* the set of those that it trusts */
    bool has_key;
};

enum pass {
    PASS_END,
    PASS_TRUST,    /* the new authority */
    PASS_INSTALL,  /* the new credentials */
    PASS_ENDORSE,  /* on one machine */
    PASS_DISTRUST, /* all other authorities */
    PASS_REMOVE_KEY,
    PASS_ADD_KEY,
    PASS_REMOVE_CREDENTIAL,
    PASS_REVOKE /* all but the new credentials, on one machine */
};

struct operator_state {
    struct draw draw;
    uint64_t latest_serial;
    unsigned latest_authority;

    const enum pass *pass; /* of the running procedure; NULL: none runs */
    uint64_t machines;     /* the set that the procedure concerns */
    uint64_t remaining;    /* the set that the pass has not changed yet */
    unsigned authority;    /* that issues the new credentials */
    uint64_t serial;       /* of the new credentials */
};

/* Writes the first files of all machines. */
void operator_init(struct world *world);

/* Gives a new machine the keys and authorities of the others, and its own credential if they have one. */
void operator_equip_newcomer(struct world *world, struct machine *machine);

/* Returns the text of a machine's credential, or NULL. */
const char *operator_credential(const struct machine *machine, char text[CREDENTIAL_TEXT_SIZE]);

/* Return the name in the options of a machine, and the name that its certificates have. */
const char *operator_member_name(const struct machine *machine, char name[NAME_SIZE]);
const char *operator_certified_name(const struct world *world, const struct machine *machine);

/* Return the settings that all machines have in common between procedures. */
bool operator_has_key(const struct world *world);
unsigned operator_oldest_authority(const struct world *world);

/* These begin a procedure, and return false if another one runs, or the cluster is not in a state for it. */
bool inject_migration(const struct fault *fault);
bool inject_rollback(const struct fault *fault);
bool inject_reissue(const struct fault *fault);
bool inject_new_authority(const struct fault *fault);
void operator_begin_any_procedure(struct world *world);

/* Returns true if the pass that begins ends the validity of this certificate, or of all that is not signed. */
bool operator_retires(const struct world *world, const struct signer *signer);

/* Gives a running process a new credential of its authority, by a reload. */
void operator_reload_credential(struct process *process, const char *rights);

/* Revokes the credential that a machine has, through a process, and gives it no new one. */
void operator_revoke_machine(const struct machine *machine, struct process *through);

/* Returns a serial above all earlier ones: the time in microseconds. */
uint64_t operator_next_serial(struct world *world);

/* After the faults: endorses the orphans that an alert would report. */
void operator_endorse_orphans(struct world *world);

#endif

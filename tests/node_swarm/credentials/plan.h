/* What a seed decides with --credentials. Without that option the plan is all zeros, and nothing here takes part. */
#ifndef NODE_SWARM_CREDENTIALS_PLAN_H
#define NODE_SWARM_CREDENTIALS_PLAN_H

#include "node_swarm/basics.h"

struct plan;

enum intruder_kind {
    INTRUDER_NONE,
    INTRUDER_RESTRICTED,  /* a member with few rights, which is revoked sooner or later */
    INTRUDER_STRANGER,    /* has a credential of another cluster */
    INTRUDER_UNCERTIFIED, /* has the gate key, and made its own certificate with a member's name and all rights */
    INTRUDER_IMPOSTOR,    /* has the gate key and a copy of a member's certificate, but not its secrets */
    INTRUDER_KEY_HOLDER   /* has the shared key that the cluster had before its migration */
};

struct intruder_plan {
    enum intruder_kind kind;
    bool is_in_group, takes_other_name, takes_messages, runs_jobs;
    bool may_send_events, may_read_store, may_write_store;
    bool disrupts; /* it declares members left, and occupies their addresses */
};

/* One intruder, and perhaps an accomplice: a restricted member that accepts and relays whatever the first one sends. */
struct intrusion_plan {
    struct intruder_plan principal, accomplice;
};

struct credentials_plan {
    bool is_on;
    bool starts_with_key;     /* and migrates */
    bool keeps_key;           /* beside the credentials, as in the middle of a migration. Only with --churn */
    uint64_t group;           /* the set of machines that share the certificate *.web */
    uint64_t of_second;       /* the set of machines whose first credential is from a second authority */
    uint64_t listed;          /* the set of machines whose rights are a list instead of `all` */
    bool lists_key_prefix;    /* that list allows only the keys of the workload */
    bool renames_group;       /* the names of its machines get their suffix only with the credential */
    unsigned restart_percent; /* of the changes of a machine's files; the others are reloads */
    bool has_calm_procedure;  /* an operator also changes the credentials of the settled cluster */
    bool outlasts_sessions;   /* the settled cluster runs for over an hour */
    bool has_outsider;        /* on the network of the settled cluster */
    struct intrusion_plan amid_faults, when_settled;
};

/* Draws plan.credentials, and adapts the options to it. */
void credentials_draw(struct plan *plan);
void credentials_print(const struct plan *plan);

const char *intruder_kind_name(enum intruder_kind kind);

#endif

/* Runs a cluster under one fault, and records who steps back. The last members are the sick ones. */
#ifndef IMPAIRMENT_TRIAL_H
#define IMPAIRMENT_TRIAL_H

#include "node/fixture.h"

enum fault {
    FAULT_NONE,
    FAULT_LOSS_IN,       /* the sick members lose `percent` of the packets to them */
    FAULT_LOSS_OUT,      /* the same for their own packets */
    FAULT_LOSS_BOTH,     /* both */
    FAULT_LOSS_ALL,      /* every packet of the cluster is lost with that probability */
    FAULT_PARTITION,     /* between the sick members and the others */
    FAULT_BROKEN_LINK,   /* between the first member and the last */
    FAULT_PAUSE,         /* of the sick members */
    FAULT_CRASH,         /* of the sick members. They restart when the fault is off */
    FAULT_ROLLING_START, /* each member in turn is down for 3 s */
    FAULT_MASS_JOIN      /* the sick members start only now */
};

struct trial {
    enum fault fault;
    unsigned members, sick; /* 0 members: 16 */
    unsigned percent;
    unsigned on_s, off_s; /* the fault lasts for on_s, and returns after off_s. 0: for ever; never */
    unsigned seconds;     /* 0: 5 minutes */
    bool is_wan;
    uint64_t seed;
};

struct outcome {
    unsigned healthy_impaired, sick_impaired; /* members that were impaired at some time */
    double last_impaired_s;                   /* the latest time at which any member was impaired */
    double out_percent;                       /* of the time of all members */
    double healthy_out_s;                     /* the time for which member 0 was impaired */
    double over_a_third_s;                    /* the longest time for which more than a third were impaired */
    double owned_percent;                     /* of the time in which the last member owns its key, for member 0 */
    unsigned moves;                           /* of that key */
};

#define TRIAL(...) trial_run((struct trial){__VA_ARGS__})
struct outcome trial_run(struct trial trial);

/* Runs each case of P44.1 that applies to a cluster of this size. Fails if a healthy member becomes impaired. */
void trial_spare_healthy_members(unsigned members, unsigned seconds, uint64_t seed);

/* Returns true if `observer` lists `member` as impaired. */
bool sees_impaired(unsigned observer, unsigned member);

/* Returns a key that this member owns. */
uint32_t key_owned_by(unsigned member);
bool owns_key(unsigned observer, unsigned member, uint32_t key);

#endif

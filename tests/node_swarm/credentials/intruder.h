/* Intruders: real nodes whose checks are switched off (switches.h), and whose programs try everything (attacks.c).
 *
 * They are no processes of the world: nothing is promised to them, and no fault hits them. They reach both sides of
 * every partition. In a trace, x is the principal and y its accomplice. */
#ifndef NODE_SWARM_CREDENTIALS_INTRUDER_H
#define NODE_SWARM_CREDENTIALS_INTRUDER_H

#include "operator.h"
#include "plan.h"
#include "switches.h"

enum { INTRUDERS_MAX = 4 }; /* a principal and an accomplice, amid faults and when settled */

/* The rights of a restricted intruder cover at most these, and the service `web`. */
#define INTRUDER_TAG "zone"
#define INTRUDER_EVENTS "x-"
#define INTRUDER_KEYS "x/"

#define INTRUDER_TERM UINT64_C(8000000000000000)

struct datagram;

struct intruder {
    struct world *world;
    const struct intruder_plan *plan; /* NULL: it has not started */
    const struct intrusion_plan *intrusion;
    struct machine *machine; /* for its address */
    selkie_node *node;       /* NULL: it does not run */
    struct signer signer;    /* only of a restricted one */
    char name[NAME_SIZE];    /* the member name that its certificate covers */
    uint64_t wake_at_us;
    int64_t wall_clock_error_us;
    uint64_t first_delete_us, last_delete_us; /* of those that are permitted, and have a right clock; 0: none */
    bool is_revoked;
    uint64_t occupied; /* the set of the addresses that it has claimed */
};

/* What an intruder sends as an event, a query, an answer, a message or a value. */
struct mark {
    unsigned char first; /* MARK_FIRST */
    unsigned char intruder;
    uint16_t serial;
};

enum { MARK_FIRST = 0xff };

/* Reserves addresses, and schedules the intrusion amid the faults. */
void intruders_init(struct world *world);

/* These start the intruders of the settled cluster, revoke all that are members, and stop all. */
void intruders_start_when_settled(struct world *world);
void intruders_revoke(struct world *world, struct process *through);
void intruders_stop(struct world *world);

/* Return the intruder with an address, and the one that wrote these bytes, or NULL. */
struct intruder *intruder_at(struct world *world, unsigned address);
struct intruder *intruder_of_mark(struct world *world, const void *bytes, size_t size);

/* Returns the intruder whose data a listed member has, or NULL. It may have occupied the address of another member. */
struct intruder *intruder_of_member(struct world *world, const struct selkie_node_member *member);

/* Returns true if some process may have linked its store with an intruder's since this time. */
bool intruders_could_relay_since(const struct world *world, uint64_t since_us);

/* Returns a lower bound for the first permitted delete by an intruder after this wall-clock time, or NEVER. */
uint64_t intruders_delete_after(const struct world *world, uint64_t wall_clock);

/* Returns true if an accomplice has run in the settled cluster. It relays the suspicions of a principal that all refuse. */
bool intruders_can_accuse(const struct world *world);

/* Is called before a process may exclude an intruder, or ends. */
void intruders_sample(struct world *world);

struct mark intruder_new_mark(struct intruder *intruder);
void intruder_receive(struct intruder *intruder, const struct datagram *datagram);

/* attacks.c: tries one action at random. */
void intruder_attack(struct intruder *intruder);

#endif

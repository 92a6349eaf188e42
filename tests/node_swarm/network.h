/* The simulated network: numbered addresses, and a link with its own faults for each direction between two machines. */
#ifndef NODE_SWARM_NETWORK_H
#define NODE_SWARM_NETWORK_H

#include "basics.h"

#define LINK_DELAY_MAX_US SELKIE_S(4)

enum { DATAGRAM_SIZE_MAX = 1400, HOSTILE_INDEX = MACHINES_MAX /* of all hostile machines */ };
enum { SOCKET_BUFFER_DATAGRAMS = 200, FIRST_GUEST_PORT = 32768 };

struct datagram {
    unsigned from, to;            /* addresses */
    bool is_from_second;          /* see network_source */
    const struct process *sender; /* NULL: it is hostile */
    uint64_t revocations;         /* the set that its sender had */
    size_t size;
    unsigned char bytes[];
};

/* A fault of a link: `amount` applies until `until_us`. */
struct impairment {
    uint64_t until_us;
    uint32_t amount;
};

enum impairment_kind {
    LINK_CUT,
    LINK_LOSS,       /* percent */
    LINK_DUPLICATES, /* percent */
    LINK_DELAY,      /* the highest extra delay in microseconds; datagrams overtake each other */
    LINK_MTU,        /* larger datagrams are dropped */
    IMPAIRMENT_KIND_COUNT
};

struct network {
    struct draw draw;
    struct impairment links[HOSTILE_INDEX + 1][HOSTILE_INDEX + 1][IMPAIRMENT_KIND_COUNT]; /* from, to */
    struct machine *machine_at[ADDRESSES_MAX];
    char address_names[ADDRESSES_MAX][8]; /* "b@4": address 4, which machine b has or had */
    unsigned address_count;
};

/* Gives a machine an address that nobody had before. */
void network_assign_address(struct world *world, struct machine *machine);

/* Convert between the number of an address and its struct, which has generation 0. */
struct selkie_inet network_inet(const struct world *world, unsigned address);
unsigned network_address(const struct selkie_inet *inet);
const char *network_name(const struct world *world, unsigned address);

/* Returns true for the address of a member that the guest runs beside the process of a machine. */
static inline bool network_has_guest_port(const struct selkie_inet *inet) {
    return selkie_inet_port(inet) >= FIRST_GUEST_PORT;
}

/* Returns the source of a datagram: the numbered address, or the second address of the machine that has it. */
struct selkie_inet network_source(const struct world *world, unsigned address, bool is_second);

/* Returns the process that listens on an address now, or NULL. */
struct process *network_process_at(const struct world *world, unsigned address);

/* Returns true if a machine cannot exchange datagrams with any other one now. */
bool network_is_cut_off(const struct world *world, const struct machine *machine);

void network_end_cuts(struct world *world);

/* Returns true if no datagram from one address can arrive at the other between now and `until_us`. */
bool network_is_silent_until(const struct world *world, unsigned from, unsigned to, uint64_t until_us);

/* Returns true if the links between two addresses have neither dropped nor delayed datagrams since `since_us`. */
bool network_was_reliable_since(const struct world *world, unsigned one, unsigned other, uint64_t since_us);

/* Returns when a datagram that is sent now arrives, or NEVER if the link drops it. */
uint64_t network_draw_passage(struct world *world, unsigned from, unsigned to, size_t size);

void network_send(struct process *sender, const struct selkie_inet *to, const void *bytes, size_t size);

/* Sends a hostile datagram from any address. With NEVER, it takes the usual time. */
void network_inject(struct world *world, unsigned from, unsigned to, const void *bytes, size_t size,
                    uint64_t arrival_us);

#endif

/* A model of a site with a few machines, on which address_choice.h runs. It computes the facts from cards, switches and
 * routes, and has just enough of the node: requests to seeds and lost members, `lan`, probes and gossip. Time passes in
 * steps of a second. */
#ifndef TESTS_UV_SITE_H
#define TESTS_UV_SITE_H

#include "uv/home_note.h"

enum { SITE_MACHINES_MAX = 5 };

/* The public network has the default route, which leads to no other network of the site. The VPN gives each machine an
 * address without a subnet, and carries no broadcasts. */
enum site_network { NETWORK_PUBLIC, NETWORK_PRIVATE, NETWORK_VPN, NETWORK_COUNT };

enum card_state {
    CARD_WORKS,
    CARD_DOWN,          /* it has no address */
    CARD_DROPS,         /* it keeps its address, and the switch drops all packets */
    CARD_SELF_ASSIGNED, /* DHCP does not answer */
    CARD_STRAY_LEASE    /* a stray router has answered, with its own range */
};

struct card {
    enum card_state state;
    uint8_t lease; /* the last byte of its address */
};

/* What a node knows about the node of another machine. */
struct peer {
    struct selkie_inet address; /* port 0: none. It survives a restart, in the snapshot */
    uint64_t heard_ms;          /* 0: not in this run */
};

struct site_machine {
    struct card cards[NETWORK_COUNT];
    bool is_running;
    struct address_choice choice;
    struct peer peers[SITE_MACHINES_MAX];
    bool has_seed_answered[SITE_MACHINES_MAX];
    uint64_t started_ms, check_at_ms;
    bool has_notice;           /* `selkie status` names `advertise` */
    struct selkie_inet former; /* in the snapshot; port 0: none */
    uint8_t note[HOME_NOTE_SIZE];
};

struct site {
    unsigned machine_count;
    bool has_network[NETWORK_COUNT];
    bool is_public_shared; /* otherwise each machine is behind its own NAT */
    bool searches_lan;
    unsigned seed_count; /* the first machines are the seeds */
    enum site_network seed_network;
    bool has_one_name;       /* for all seeds */
    bool has_first_no_seeds; /* as in the quick start */
    bool has_snapshots;
    bool prints_moves;

    uint64_t now_ms;
    struct site_machine machines[SITE_MACHINES_MAX];
};

/* Returns the address that a machine has on a network while its card works. */
struct selkie_inet site_address(const struct site *site, unsigned machine, enum site_network network);

void site_start(struct site *site, unsigned machine);
void site_crash(struct site *site, unsigned machine);

/* Lets a second pass. */
void site_step(struct site *site);

/* Returns true if the machine lists all others as active, at the addresses that they advertise. */
bool site_lists_all(const struct site *site, unsigned machine);

#endif

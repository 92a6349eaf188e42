/* Nodes on an in-memory network, with a simulated clock, delay, loss and name resolution.
 *
 * Member i has the address 10.0.0.i+1:7946 unless the test says otherwise; from member 250 on, 10.0.1.1 and so on. One
 * seed determines everything that is random. */
#ifndef NETWORK_H
#define NETWORK_H

#include "selkie/node.h"

enum { NETWORK_MEMBERS = 1000, NETWORK_NAMES = 4, NETWORK_LOG = 64, NETWORK_LINE = 400 };

struct network;

/* One address, and the node that runs there. */
struct member {
    struct network *network;
    struct selkie_inet address; /* with the generation of its last start */
    selkie_node *node;          /* NULL: it does not run */
    uint64_t wake_at;
    uint64_t paused_until; /* datagrams are queued until then */
    uint64_t random;
    unsigned changes[SELKIE_NODE_CHANGE_COUNT]; /* reported changes, by kind */
    struct selkie_node_member last;             /* the member of the latest change */
    bool left, heard;                           /* host.left was called; its argument */
    uint64_t sent, sent_bytes;
    size_t largest;            /* max_datagram_size of its node */
    unsigned events;           /* delivered to the host */
    unsigned answers;          /* to selkie_node_ping */
    struct selkie_inet answer; /* the address of the last one */
    uint64_t answer_took_us;
    unsigned char snapshot[300000]; /* the last one that was stored; passed to the next node at this address */
    size_t snapshot_size;
    unsigned stored;
    char credential[2 * SELKIE_CREDENTIAL_SIZE]; /* of the next node at this address; "": that of the options */
    char log[NETWORK_LOG][NETWORK_LINE];
    unsigned log_count;
};

struct datagram {
    uint64_t at, number;
    struct selkie_inet from, to;
    unsigned char bytes[1500];
    size_t size;
};

struct network {
    struct selkie_node_options options; /* for all nodes that are started; host and address are set then */
    struct member *members;
    unsigned count;
    uint64_t now;
    uint64_t asleep_until; /* no node has to wake before */
    uint64_t random;
    uint64_t delay_us; /* up to twice that */
    unsigned loss_percent;
    bool wants_moves;   /* all hosts that are started do */
    bool is_deaf;       /* hosts that are started have no `changed` callback */
    unsigned partition; /* members from this number on are cut off from those before; 0: none */
    struct name {
        const char *name;
        struct selkie_inet addresses[512];
        size_t count;
        const char *complaint; /* the resolver's error */
    } names[NETWORK_NAMES];    /* the names that resolve */
    unsigned lookups, searches;
    struct selkie_inet alias, alias_for; /* packets to `alias` go to `alias_for` */

    /* Inspects or changes a datagram in flight. Returns false to drop it. */
    bool (*on_datagram)(struct network *network, struct datagram *datagram);
    /* Hooks into the callbacks of the hosts. */
    void (*on_change)(struct member *member, enum selkie_node_change change);
    void (*on_event)(struct member *member, const struct selkie_node_event *event);
    void (*on_question)(struct member *member, const struct selkie_node_incoming_query *question);
    void (*on_reply)(struct member *member, const struct selkie_node_reply *reply);
    /* Only hosts that are started while on_message is set accept messages. */
    void (*on_message)(struct member *member, const struct selkie_node_message *message);
    void (*on_lost)(struct member *member, const struct selkie_inet *receiver, int why,
                    const struct selkie_node_message *message);
    bool confirms_messages; /* all hosts that are started do */
    /* Set it before the start. */
    void (*on_election)(struct member *member, const struct selkie_node_election *election);

    /* Sets further callbacks of each host that is started. Their `ctx` is the member. */
    void (*on_host)(struct member *member, struct selkie_host *host);

    /* Runs between selkie_node_new and selkie_node_join, where a host loads the store's file. */
    void (*on_new_node)(struct member *member);

    struct datagram **queue; /* a heap */
    size_t queued, capacity;
    uint64_t numbers;
};

/* While this is set, scheduling a timer of the engine fails. */
extern bool network_refuses_timers;

void network_init(struct network *network, unsigned count, uint64_t seed);
void network_free(struct network *network); /* which may be repeated */

/* Gives the member's next start the current time as its generation, as on a real machine. */
void network_date(struct network *network, unsigned member);

/* Creates a node at a member's address, and joins. The generation grows with each start. network_try returns the error,
 * and then no node runs there. */
int network_try(struct network *network, unsigned member_number, const char *seeds);
void network_start(struct network *network, unsigned member_number, const char *seeds);
void network_start_all(struct network *network, const char *seeds);

/* Stops a node without leaving. */
void network_crash(struct network *network, unsigned member);

/* Advances the clock. */
void network_run(struct network *network, uint64_t duration_us);

/* Runs until the active members of every running node are exactly the running nodes. Returns how long that took, or
 * UINT64_MAX after a timeout. */
uint64_t network_until_agreed(struct network *network, uint64_t within_us);

/* Returns the status of `other` as `member` sees it, or -1 if it is unknown there. */
int network_status(const struct network *network, unsigned member, unsigned other);

/* Injects a datagram with this source address. */
void network_send(struct network *network, const struct selkie_inet *from, const struct selkie_inet *to,
                  const void *bytes, size_t size);

/* Returns how many lines of a member's log contain the text. */
unsigned network_logged(const struct network *network, unsigned member, const char *text);

struct selkie_inet network_address(const char *text);

#endif

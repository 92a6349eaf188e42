/* A complete member of a cluster, without I/O.
 *
 * A node is an engine (selkie/selkie.h) with what a member needs besides: it finds the cluster through the names of a
 * few seeds, encrypts its packets, keeps clusters apart by their names, notices pauses, and says farewell when it
 * leaves.
 *
 * The node has no socket, clock or thread. Your program is its host: it fills a struct selkie_host with functions that
 * send a datagram, read a clock and look up a name. It passes in what arrives. A whole loop is
 *
 *     for (;;) {
 *         poll(&udp, 1, selkie_node_wait_ms(node));
 *         while ((size = selkie_inet_receive(udp.fd, bytes, sizeof bytes, &from)) > 0)
 *             selkie_node_receive(node, &from, bytes, size);
 *         selkie_node_wake(node);
 *     }
 *
 * Chapters: 1 Errors  2 Members  3 Host  4 Life  5 Input  6 Inspection
 *
 * Rules that hold everywhere:
 * - One node is used by one thread at a time. Nodes share nothing.
 * - Times and durations are microseconds in a uint64_t (SELKIE_MS, SELKIE_S).
 * - A struct that you fill starts with its size: SELKIE_INIT(&options), or `.struct_size = sizeof options`.
 * - What you pass is copied. What you get belongs to the node: its comment says how long it is valid.
 * - Functions that return int return 0 on success, or a negative enum selkie_node_error. Then nothing changed. */
#ifndef SELKIE_NODE_H
#define SELKIE_NODE_H

#include "selkie/inet.h"
#include "selkie/leader.h"
#include "selkie/messages.h"
#include "selkie/node_stats.h"
#include "selkie/owners.h"
#include "selkie/propagation.h"
#include "selkie/schedule.h" /* selkie_clock_us */
#include "selkie/selkie.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct selkie_node selkie_node;

/* ---- 1 Errors ---------------------------------------------------------------------------------------------------- */

#define SELKIE_NODE_ERRORS(X)                                                                                          \
    X(INVALID, -1, "an option or argument is not valid")                                                               \
    X(NO_MEMORY, -2, "out of memory")                                                                                  \
    X(NO_ENTROPY, -3, "the system has no random numbers")                                                              \
    X(BAD_SEED, -4, "a seed is not host, host:port, ADDRESS:PORT, [IPv6]:PORT or srv:NAME")                            \
    X(TOO_MANY, -5, "a limit of the node is exceeded")                                                                 \
    X(NO_LOOKUP, -6, "the host cannot resolve names, so seeds have to be addresses")                                   \
    X(LEAVING, -7, "the node is leaving the cluster, or has left it")                                                  \
    X(INSECURE, -8, "others can reach this address, and there is no key; or declare the network trusted")              \
    X(UNKNOWN_KEY, -9, "the node does not have this key")                                                              \
    X(KEY_IN_USE, -10, "the node encrypts with this key: use another first")                                           \
    X(TOO_LARGE, -11, "name, tags and services take more than 1,000 bytes together")                                   \
    X(UNKNOWN_MEMBER, -12, "no other member has this address")                                                         \
    X(EVENT_TOO_LARGE, -13, "an event takes more than 1,024 bytes with its name, or an answer more than 64 KiB")       \
    X(BUSY, -14, "too many events or messages are waiting: try again in a moment")                                     \
    X(UNKNOWN_QUERY, -15, "this query has timed out, or was already answered")                                         \
    X(UNKNOWN_SERVICE, -16, "this node has no service with this name")                                                 \
    X(FORKED, -17, "another process started this node: after fork, start another one in the child")                    \
    X(MESSAGE_TOO_LARGE, -18, "name and payload of a message take more than 64 KiB together")                          \
    X(NO_MESSAGES, -19, "this member takes no messages")                                                               \
    X(MEMBER_DOWN, -20, "the member left, failed or restarted")                                                        \
    X(NO_OWNER, -21, "no member that takes messages can own this key")                                                 \
    X(DELIVERY_LIMIT, -22, "too many owners in a row left or failed before they had handled the message")              \
    X(TIMEOUT, -23, "the member did not acknowledge messages in time")                                                 \
    X(RESET, -24, "the channel to the member was reset")                                                               \
    X(NO_KEY, -30, "the seed lan needs a key, which keeps clusters on one network apart")

enum selkie_node_error {
    SELKIE_NODE_OK = 0,
#define SELKIE_X(name, value, text) SELKIE_NODE_E_##name = value,
    SELKIE_NODE_ERRORS(SELKIE_X)
#undef SELKIE_X
};

/* Return the text and the name ("BAD_SEED") of an error: static, never NULL. */
SELKIE_API const char *selkie_node_strerror(int error);
SELKIE_API const char *selkie_node_error_name(int error);

/* ---- 2 Members --------------------------------------------------------------------------------------------------- */

enum selkie_member_status {
    SELKIE_MEMBER_ALIVE,
    SELKIE_MEMBER_SUSPECT, /* it did not answer a probe. It is still a member, and usually it is well */
    SELKIE_MEMBER_LEFT,    /* it said farewell */
    SELKIE_MEMBER_FAILED   /* it did not refute a suspicion in time */
};

/* Returns the name of a status ("alive"): static, never NULL. */
SELKIE_API const char *selkie_member_status_name(enum selkie_member_status status);

struct selkie_node_member {
    size_t struct_size;
    const char *name; /* never NULL; "": it has none, or its name has not arrived yet */
    const char *tags; /* `key=value` texts, each ended by a zero, and then an empty one: see selkie_node_tag */
    struct selkie_inet address; /* and the generation: a number that is higher each time the member starts */
    enum selkie_member_status status;
    bool is_self;               /* this node */
    bool has_accuser;           /* SUSPECT: the member whose own probe failed is known */
    struct selkie_inet accuser; /* with has_accuser: that member */
    uint64_t round_trip_us;     /* round-trip time of probes, smoothed; 0: not known yet */
    uint64_t since_us;          /* when this node learned of the status, in the time of host.now; 0: not known */
    struct selkie_inet former;  /* MOVED: the address of the failed member that it replaces */
    const char *former_tags;    /* MOVED: the tags of that member, which had the same name */
    const char *services;       /* private: see selkie_node_next_service */

    /* Room for later fields. Must be zero. */
    const void *reserved_pointers[3];
    uint64_t reserved_numbers[8];
};

/* Returns the value of a member's tag, or NULL if it has no such tag. */
SELKIE_API const char *selkie_node_tag(const struct selkie_node_member *member, const char *key);

/* What a service of a member does. Programs should use those that pass. */
enum selkie_service_state {
    SELKIE_SERVICE_PASSING,
    SELKIE_SERVICE_FAILING,
    SELKIE_SERVICE_DRAINING /* it is being taken out of use, whether it passes or not */
};

/* Returns the name of a state ("passing"): static, never NULL. */
SELKIE_API const char *selkie_service_state_name(enum selkie_service_state state);

struct selkie_node_service {
    size_t struct_size;
    const char *name; /* a label of DNS: up to 63 letters, digits and hyphens. Case does not matter */
    enum selkie_service_state state;
    uint16_t port;   /* 0: it comes from the tag `service`, and there is no tag `port` */
    bool is_passing; /* its health, also while it is draining */

    /* Room for later fields. Must be zero. */
    const void *reserved_pointers[2];
    uint64_t reserved_numbers[4];
};

/* Iterates over the services of a member, like selkie_node_next. A member has those of selkie_node_set_service, and one
 * that its tags describe: `service=web` and `port=8080`. Of two with the same name, the first counts. What *service
 * points to is valid as long as that of *member. */
#define selkie_node_next_service(member, cursor, service)                                                              \
    selkie_node_next_service_((member), (cursor), (service), sizeof *(service))
SELKIE_API bool selkie_node_next_service_(const struct selkie_node_member *member, struct selkie_cursor *cursor,
                                          struct selkie_node_service *service, size_t struct_size);

/* Returns how many bytes `services` of a member takes, for programs that copy members. */
SELKIE_API size_t selkie_node_services_size(const struct selkie_node_member *member);

/* What can happen to members.
 *
 *   JOINED      it is a new member. Its name and tags are known, unless they take over a second to arrive; over ten
 *               seconds while many members join
 *   RESTARTED   it restarted before any member noticed that it was gone
 *   UPDATED     its name or tags changed, and perhaps its services
 *   SERVICES    only its services changed
 *   NAME_TAKEN  it has the same name as this node. During the first 30 s of this node, members that started earlier are
 *               not reported: one may be the former process of this node
 *   SUSPECTED   it did not answer a probe
 *   RECOVERED   it refuted the suspicion
 *   LEFT        it said farewell
 *   FAILED      it did not refute the suspicion in time
 *   FORGOTTEN   it is no longer listed. It left or failed long ago, or another member replaced it
 *   MOVED       it failed at its former address, and runs at another one. It may be this node itself
 *   ACCUSED     another member, `accuser`, got no answer from the suspect. Comes after SUSPECTED for each one, if
 *               selkie_node_options.config asks for it: SELKIE_OBSERVE_MEMBER_ACCUSED
 *
 * A program that starts again at another address, as containers do, replaces the failed member with its name. Members
 * that lived side by side for over 30 s do not replace each other.
 * - If the new process joins before the old one has failed, FAILED and FORGOTTEN come for the old address, and then
 *   UPDATED for the live member. With host.wants_moves, MOVED for the live member comes instead of all three.
 * - If it joins later, FAILED comes when the old one fails, then FORGOTTEN for it and JOINED for the new one. */
#define SELKIE_NODE_CHANGES(X)                                                                                         \
    X(JOINED, "joined")                                                                                                \
    X(RESTARTED, "restarted")                                                                                          \
    X(UPDATED, "updated")                                                                                              \
    X(NAME_TAKEN, "name-taken")                                                                                        \
    X(SUSPECTED, "suspected")                                                                                          \
    X(RECOVERED, "recovered")                                                                                          \
    X(LEFT, "left")                                                                                                    \
    X(FAILED, "failed")                                                                                                \
    X(FORGOTTEN, "forgotten")                                                                                          \
    X(MOVED, "moved")                                                                                                  \
    X(SERVICES, "services")                                                                                            \
    X(ACCUSED, "accused")

enum selkie_node_change {
#define SELKIE_X(name, text) SELKIE_NODE_##name,
    SELKIE_NODE_CHANGES(SELKIE_X)
#undef SELKIE_X
        SELKIE_NODE_CHANGE_COUNT /* the number of changes */
};

/* Returns the name of a change ("joined"): static, never NULL. */
SELKIE_API const char *selkie_node_change_name(enum selkie_node_change change);

/* An event: a name and a payload that a member sent to all. Each connected member gets it exactly once, including the
 * sender. It normally comes after the events that its sender knew when it sent this one. A delayed event can come out
 * of order; `time` tells where it belongs. */
struct selkie_node_event {
    size_t struct_size;
    const char *name;          /* text */
    const void *payload;       /* any bytes, followed by a zero */
    size_t payload_size;       /* without that zero */
    struct selkie_inet sender; /* and its generation */
    uint64_t time; /* time of the cluster's Lamport clock: greater than that of all events that its sender knew */

    /* Room for later fields. Must be zero. */
    const void *reserved_pointers[2];
    uint64_t reserved_numbers[4];
};

/* A query is an event with answers. Only members with one of the names and with all the tags are asked. */
struct selkie_node_query {
    size_t struct_size;
    const char *name; /* text. Nodes answer those that begin with "selkie:" by themselves */
    const void *payload;
    size_t payload_size;
    const char *names;   /* texts, each ended by a zero, and then an empty one. NULL: any */
    const char *tags;    /* the same: `role=web`, or `role` for any value. NULL: any */
    uint64_t timeout_us; /* how long members can answer. 0: 5 s; at most an hour */
};

/* A query that another member asks this one, or this one itself. */
struct selkie_node_question {
    size_t struct_size;
    uint64_t query;      /* its number, for selkie_node_answer */
    const char *name;    /* text */
    const void *payload; /* any bytes, and a zero behind them */
    size_t payload_size; /* without that zero */
    struct selkie_inet sender;
    uint64_t timeout_us; /* how long the answer can take */
    uint64_t time;       /* of the cluster's Lamport clock */

    /* Room for later fields. Must be zero. */
    const void *reserved_pointers[2];
    uint64_t reserved_numbers[4];
};

/* What becomes of a query of this node. */
enum selkie_reply_kind {
    SELKIE_REPLY_ANSWER, /* a member answered */
    SELKIE_REPLY_NONE,   /* a member has no answer */
    SELKIE_REPLY_SILENT, /* the time is over, and this member did not answer */
    SELKIE_REPLY_END     /* that was all. No member is meant */
};

struct selkie_node_reply {
    size_t struct_size;
    uint64_t query; /* its number, from selkie_node_send_query */
    enum selkie_reply_kind kind;
    struct selkie_inet member;
    const void *answer; /* any bytes */
    size_t answer_size;
    bool is_cut; /* ANSWER: it was longer, and this is its beginning */

    /* Room for later fields. Must be zero. */
    const void *reserved_pointers[2];
    uint64_t reserved_numbers[4];
};

/* A change of the cluster's keys that another member asks for: `selkie keys` does. */
struct selkie_node_key_change {
    size_t struct_size;
    const unsigned char *keys; /* all keys after the change, as in selkie_node_options: the first one encrypts */
    size_t key_count;
    const unsigned char *removed; /* the key that the change removes; NULL: none */
    struct selkie_inet sender;    /* the member that asks */

    /* Room for later fields. Must be zero. */
    const void *reserved_pointers[2];
    uint64_t reserved_numbers[4];
};

/* ---- 3 Host ------------------------------------------------------------------------------------------------------ */

enum selkie_log_level { SELKIE_LOG_ERROR, SELKIE_LOG_WARNING, SELKIE_LOG_INFO };

/* What the node needs from your program. All but `now` and `send` may be NULL.
 *
 * From inside `changed`, `event`, `asked`, `replied`, `message`, `lost`, `leader`, `left`, `look_up`, `answered` and
 * `store` you may make any call, also selkie_node_free. From inside the others you may make none on that node. */
struct selkie_host {
    size_t struct_size;
    void *ctx; /* passed to all functions */

    /* Microseconds of a clock that never goes back. It should also count while the machine is suspended, so that the node
     * notices this: selkie_clock_with_sleep_us. */
    uint64_t (*now)(void *ctx);

    /* Sends a datagram. Returns 0, or an errno if it could not be sent. The node counts and logs that, and
     * continues. */
    int (*send)(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size);

    /* Asks for a call of selkie_node_wake at this time, instead of the time that it asked for before. UINT64_MAX: no
     * call is needed. For loops with timers; others use selkie_node_wait_ms. */
    void (*wake_at)(void *ctx, uint64_t time_us);

    /* Looks up the addresses of a host without blocking. Pass them to selkie_node_found with this number, or call
     * selkie_node_not_found. NULL: seeds have to be addresses. */
    void (*look_up)(void *ctx, uint32_t lookup, const char *name);

    /* Something happened to another member. *member and what it points to are valid during the call. Newer libraries
     * may name changes that an older program does not know: ignore them. */
    void (*changed)(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member);

    /* selkie_node_leave is done, and this node may be freed. `heard`: other members know that it left; false: the time
     * was over first. */
    void (*left)(void *ctx, bool heard);

    /* Stores the snapshot, in place of the last one: selkie/file.h replaces files safely. Pass it to the next run in
     * selkie_node_options.snapshot. Called after changes, at most every 10 s, but at once when the generation of this node
     * changes or it votes in an election. A vote is sent when this function returns, so write the snapshot to disk by then,
     * or set `confirms_stores`. */
    void (*store)(void *ctx, const void *snapshot, size_t size);

    /* Logs a line, which has no line end. There is at most one a second for each kind of problem, and the same one is
     * repeated after growing pauses, up to five minutes. */
    void (*log)(void *ctx, enum selkie_log_level level, const char *line);

    /* Fills `bytes` with random numbers that nobody can predict. NULL: those of libsodium. With your own, tests can
     * repeat a run exactly. */
    void (*random)(void *ctx, void *bytes, size_t size);

    /* The member at this address answered selkie_node_ping. */
    void (*answered)(void *ctx, const struct selkie_inet *address, uint64_t round_trip_us);

    /* An event came. *event and what it points to are valid during the call. */
    void (*event)(void *ctx, const struct selkie_node_event *event);

    /* A query came: call selkie_node_answer, now or later. NULL: this node has no answers. *question and what it points
     * to are valid during the call. */
    void (*asked)(void *ctx, const struct selkie_node_question *question);

    /* Something became of a query of this node. All members that were asked are named once, and then comes END. *reply
     * and what it points to are valid during the call. */
    void (*replied)(void *ctx, const struct selkie_node_reply *reply);

    /* Stores the new keys of the cluster, so that this node has them after a restart. Returns NULL, or a text that says
     * why that is not possible: then the node keeps its keys, and the member that asks gets the text. NULL: the node
     * refuses such changes, because it would be locked out after its next start. *change is valid during the call. */
    const char *(*store_keys)(void *ctx, const struct selkie_node_key_change *change);

    bool wants_moves; /* `changed` gets MOVED, instead of FAILED, FORGOTTEN and UPDATED */

    /* Sends a datagram to all machines on the same network, at a port where nodes listen for that. Pass what comes there
     * to selkie_node_receive. Returns like `send`. NULL: the seed `lan` is the name of a host. */
    int (*search)(void *ctx, const void *bytes, size_t size);

    /* A message came (selkie/messages.h). NULL: this node takes no messages. *message and what it points to are valid
     * during the call, and with `confirms_messages` until selkie_node_confirm. */
    void (*message)(void *ctx, const struct selkie_node_message *message);

    /* A message of this node was not confirmed, and will not be sent again. *message and what it points to are valid
     * during the call. After the first four reasons, and for a redelivery, a receiver may have it all the same. `why`:
     *   MEMBER_DOWN     the member left, failed or restarted first
     *   TIMEOUT         it acknowledged nothing for message_timeout_us. The log names the likely cause
     *   RESET           this node moved, or the member dropped the channel, for example while it considered us failed
     *   DELIVERY_LIMIT  max_deliveries owners left or failed before they had handled it. It may crash their handlers
     *   NO_MESSAGES     the member takes no messages
     *   BUSY            it was slow, and did not get this message to all, nor the others to all up to this call
     *   NO_OWNER        nobody is left who could own the key
     *   NO_MEMORY       there was none for the message to the next owner */
    void (*lost)(void *ctx, const struct selkie_inet *receiver, int why, const struct selkie_node_message *message);

    bool confirms_messages; /* a message is handled when the program calls selkie_node_confirm, and not when `message`
                               returns: for programs that pass it on to another thread */

    /* Returns why a service of this node fails, for people who ask another member, or NULL if that is not known. */
    const char *(*explain_service)(void *ctx, const char *service);

    /* The leader has changed: to another member, to this node, to another term, or to none (NULL). *leader is valid during
     * the call. */
    void (*leader)(void *ctx, const struct selkie_node_leader *leader);

    /* Bytes of `scratch` that come with each message, up to 64 KiB: for a program that queues its messages. They count
     * in max_incoming_bytes, and senders wait while there is no memory for them. */
    size_t message_scratch_size;

    /* `store` only starts to write the snapshot, and the program calls selkie_node_stored later. */
    bool confirms_stores;
};

/* ---- 4 Life ------------------------------------------------------------------------------------------------------ */

#define SELKIE_KEY_SIZE 32u
#define SELKIE_KEYS_MAX 8u

/* Whether a node with keys also talks to nodes without. To encrypt a cluster that is not encrypted yet, give all nodes
 * the key and SEND, then set all to ACCEPT, then all to REFUSE. */
enum selkie_clear {
    SELKIE_CLEAR_REFUSE, /* only encrypted packets count */
    SELKIE_CLEAR_ACCEPT, /* send encrypted ones, accept both */
    SELKIE_CLEAR_SEND    /* send clear ones, accept both */
};

/* The options of a node. Zero stands for a sensible default; `host` and `address` are required. */
struct selkie_node_options {
    size_t struct_size;
    const struct selkie_host *host;

    /* Where other members reach this node; it may be another address than the one that its socket is bound to. The
     * generation has to be higher at each start: selkie_inet_set_generation(&address, selkie_inet_generation_now()).
     * A node without an address starts with selkie_inet_placeholder, and joins after selkie_node_move. */
    struct selkie_inet address;

    const char *name;    /* the name of this node, for people: up to 255 bytes. NULL: none */
    const char *cluster; /* the name of the cluster. Clusters with different names ignore each other. NULL: "selkie" */

    /* What host.store was given last, in an earlier run. With it this node gets a higher generation than it had, also
     * if the clock was set back, and finds the cluster even if no seed answers. A damaged one is logged and ignored.
     *
     * Members of the earlier run that do not come back are listed as failed, 30 s after this node joined or after two
     * minutes alone. `changed` gets FAILED for them, unless it got that in the earlier run, or LEFT if others know so. */
    const void *snapshot;
    size_t snapshot_size;

    /* With keys all packets are encrypted and authenticated: `key_count` of them, SELKIE_KEY_SIZE bytes each, one after
     * the other. The first one encrypts, all decrypt. They have to be random bytes, the same for all members. */
    const unsigned char *keys;
    size_t key_count;
    enum selkie_clear clear; /* with keys: how to handle packets that are not encrypted */

    /* All hosts that can send packets to this node are trusted. Without keys, or with clear packets, that is required
     * for all but loopback addresses, because one forged packet can declare a member failed. */
    bool trusted_network;

    /* Settings of the protocol; NULL: selkie_config_lan. The node sets max_packet_size, refutable_down and repair. */
    const struct selkie_config *config;
    uint32_t max_datagram_size; /* most bytes that are sent in a datagram, 500 to 1,400. 0: 1,232, which IPv6 carries
                                   everywhere */
    uint32_t max_members;       /* most members remembered, those that left or failed included. 0: 16,384 */

    const struct selkie_allocator *allocator; /* NULL: the C library's */

    uint32_t seed_port; /* the port of seeds that are given without one. 0: that of `address` */

    /* Also get the events that were sent before this node joined, as far as others remember them: some thousand. With a
     * snapshot, those that came since then. */
    bool replay_events;

    /* How long other members may be silent before they count as failed, for example because their process is paused.
     * Set it equally everywhere, because the lowest value decides. From probe_period_us of `config` to
     * SELKIE_NODE_FAILED_AFTER_MAX. 0: confirmed_down_after_us of `config`. */
    uint64_t failed_after_us;

    /* Memory for messages, in bytes, including some 100 to 400 bytes of bookkeeping for each. 0: 16 MiB; at least
     * 128 KiB. docs/programs.md has the total. */
    uint64_t max_outgoing_bytes; /* that wait for one member: more are BUSY */
    uint64_t max_incoming_bytes; /* that wait for this program, from all members together: then senders wait */

    /* How often to measure how long events take (selkie/propagation.h): a second to an hour. Once a minute costs each
     * member some 15 bytes a second. 0: this node only takes part when others measure. */
    uint64_t propagation_every_us;

    /* Messages are lost with TIMEOUT when their receiver has acknowledged nothing for so long. A slow receiver does
     * acknowledge. At least SELKIE_NODE_MESSAGE_TIMEOUT_MIN; UINT64_MAX: never. 0: 60 s, or twice failed_after_us if
     * that is longer. */
    uint64_t message_timeout_us;

    /* How many owners in a row may get one message, before it is lost with DELIVERY_LIMIT. Up to
     * SELKIE_NODE_DELIVERIES_MAX; 1: no redelivery. 0: 3. */
    uint32_t max_deliveries;

    /* This member runs the jobs that selkie_node_job_owners assigns to it, as agents do. Other members never own jobs.
     * Not for a host that takes messages. */
    bool runs_jobs;
};

#define SELKIE_NODE_FAILED_AFTER_MAX SELKIE_S(3600)

/* Creates a node, which you free with selkie_node_free. It sends nothing before selkie_node_join. INVALID:
 * selkie_node_options_complaint tells what is wrong. INSECURE, NO_ENTROPY, NO_MEMORY. */
SELKIE_API int selkie_node_new(selkie_node **node, const struct selkie_node_options *options) SELKIE_CHECK;

/* Returns what is wrong with options, a static text, or NULL if they are valid. */
SELKIE_API const char *selkie_node_options_complaint(const struct selkie_node_options *options);

/* Frees a node. NULL is allowed. Other members are not told: they will see it as failed, unless it left before. */
SELKIE_API void selkie_node_free(selkie_node *node);

/* Joins the cluster through seeds: names or addresses of other members, separated by commas or spaces. Each is `host`,
 * `host:port` or `[IPv6]:port`; seed_port of the options is for those without a port. A name stands for all its
 * addresses. A seed may be reached at another address than the one that it advertises. `lan` stands for all nodes on the
 * same network that have this seed and a key of the cluster, if the host has `search`. `srv:NAME` and `find:NAME` stand
 * for what host.look_up finds with that text.
 *
 * The node asks each seed until that is a member, and again when the node is alone. So seeds may start late and in any
 * order. All nodes can use the same list, including the seeds. A seed that leads to the node itself, as the address of a
 * service can, is asked again after growing pauses, up to 5 minutes. A new list replaces the old one. With NULL or "" the
 * node only asks members of its snapshot. BAD_SEED, NO_LOOKUP, NO_KEY, TOO_MANY (over SELKIE_NODE_SEEDS_MAX),
 * LEAVING, NO_MEMORY. */
#define SELKIE_NODE_SEEDS_MAX 64u
SELKIE_API int selkie_node_join(selkie_node *node, const char *seeds) SELKIE_CHECK;

/* Goes on at another address, where other members reach this node from now on. They see that the member at the old
 * address left, and that one with its name and tags joined. The generation counts as in selkie_node_options. With
 * the address that the node has, nothing happens. Messages in flight are lost with RESET. INVALID, LEAVING. NO_MEMORY: call it again. INSECURE: others
 * can reach the new address, packets are not encrypted, and the network was not declared trusted. */
SELKIE_API int selkie_node_move(selkie_node *node, const struct selkie_inet *address) SELKIE_CHECK;

/* Sets a tag of this node; value NULL removes it. All members know it within a second. If you set tags before joining,
 * others have them as soon as they know the node. Key and value are UTF-8 without control characters, and the key has
 * no `=`. INVALID, TOO_LARGE, LEAVING, NO_MEMORY. */
SELKIE_API int selkie_node_set_tag(selkie_node *node, const char *key, const char *value) SELKIE_CHECK;

/* Sets a service of this node, and whether it passes its checks. All members know it within a second. Names are as in
 * struct selkie_node_service. Port 0 stands for the service that the tags of this node describe. INVALID, TOO_LARGE,
 * LEAVING, NO_MEMORY. */
SELKIE_API int selkie_node_set_service(selkie_node *node, const char *name, uint16_t port,
                                       bool is_passing) SELKIE_CHECK;

/* Removes what selkie_node_set_service and selkie_node_drain_service set. UNKNOWN_SERVICE, LEAVING, NO_MEMORY. */
SELKIE_API int selkie_node_remove_service(selkie_node *node, const char *name) SELKIE_CHECK;

/* Takes a service of this node out of use, for example before its program is replaced, or puts it back. With a snapshot,
 * a service that is draining still is when the next run sets it. UNKNOWN_SERVICE, TOO_LARGE, LEAVING, NO_MEMORY. */
SELKIE_API int selkie_node_drain_service(selkie_node *node, const char *name, bool is_draining) SELKIE_CHECK;

/* Tells the other members that this node leaves. Keep the loop running until host.left is called: when others know, or
 * after timeout_us (UINT64_MAX: no limit). Unconfirmed messages that this node sent to its own keys first go to their
 * next owners, which may take half of timeout_us and at most a minute. LEAVING: it is leaving already. */
SELKIE_API int selkie_node_leave(selkie_node *node, uint64_t timeout_us);

/* Declares that another member has left, and tells all others, because its machine is gone for good. If it failed, it
 * no longer counts as failed. If it still runs, it comes back as restarted. UNKNOWN_MEMBER, LEAVING, NO_MEMORY. */
SELKIE_API int selkie_node_force_leave(selkie_node *node, const struct selkie_inet *address) SELKIE_CHECK;

/* Asks the member at this address for an answer, which host.answered reports. Probes may go through other members; this
 * tests the direct path in both directions. It sends one packet, which can get lost: repeat it. INVALID, LEAVING. */
SELKIE_API int selkie_node_ping(selkie_node *node, const struct selkie_inet *address);

/* Sends an event to all live members, including this one: host.event. The name is text. Name and payload take
 * up to 1,024 bytes together, or less if max_datagram_size is below its default. INVALID, EVENT_TOO_LARGE, LEAVING,
 * NO_MEMORY. BUSY: the cluster has had 4,096 events or 1 MiB of them within 20 s, which is 200 small events per second,
 * or 48 of the largest.
 *
 * While this node runs, an accepted event reaches every member that stays connected (docs/protocol.md, section 32). It
 * may first wait in a queue, so host.event of this node can come after the call has returned. */
SELKIE_API int selkie_node_send_event(selkie_node *node, const char *name, const void *payload,
                                      size_t size) SELKIE_CHECK;

/* Ask members a question: host.replied tells their answers. *number becomes that of the query. Name, payload, names and
 * tags take up to 1,000 bytes together. Errors are those of selkie_node_send_event. */
SELKIE_API int selkie_node_send_query(selkie_node *node, const struct selkie_node_query *query,
                                      uint64_t *number) SELKIE_CHECK;

/* Answers a query, with up to SELKIE_NODE_MESSAGE_MAX bytes. Askers of an earlier version take 1,024, or less if
 * max_datagram_size is below its default. answer NULL: there is none, so do not wait for it. UNKNOWN_QUERY,
 * EVENT_TOO_LARGE, NO_MEMORY. */
SELKIE_API int selkie_node_answer(selkie_node *node, uint64_t query, const void *answer, size_t size);

/* Answers with as much as fits of a longer answer, and the asker knows that it is cut (is_cut). UNKNOWN_QUERY,
 * NO_MEMORY. */
SELKIE_API int selkie_node_answer_cut(selkie_node *node, uint64_t query, const void *answer, size_t size);

/* To change the key of a running cluster, first add the new key at all nodes, then use it at all, then remove the old
 * one at all. A key has SELKIE_KEY_SIZE bytes. A node without keys encrypts with the first one that it gets.
 *   add_key     decrypts with it from now on. TOO_MANY, NO_MEMORY. INVALID: it is the text of a key file
 *   use_key     encrypts with it. UNKNOWN_KEY
 *   remove_key  forgets it. UNKNOWN_KEY, KEY_IN_USE */
SELKIE_API int selkie_node_add_key(selkie_node *node, const unsigned char *key) SELKIE_CHECK;
SELKIE_API int selkie_node_use_key(selkie_node *node, const unsigned char *key) SELKIE_CHECK;
SELKIE_API int selkie_node_remove_key(selkie_node *node, const unsigned char *key) SELKIE_CHECK;

/* Write a text that stands for a key, so that people can tell keys apart: 16 hexadecimal digits that do not reveal it.
 * Returns the text. */
#define SELKIE_FINGERPRINT_SIZE 17u
SELKIE_API const char *selkie_key_fingerprint(const unsigned char *key, char text[SELKIE_FINGERPRINT_SIZE]);

/* Changes how packets that are not encrypted are handled. INSECURE: others can reach this address, and the network was
 * not declared trusted. */
SELKIE_API int selkie_node_set_clear(selkie_node *node, enum selkie_clear clear) SELKIE_CHECK;

/* ---- 5 Input ----------------------------------------------------------------------------------------------------- */

/* Handles a datagram. Any bytes are safe: invalid ones are counted and have no other effect. `from` is the address that
 * it came from. Receive into a buffer of at least 1,500 bytes. After a pause, first pass all datagrams that wait, and
 * then call selkie_node_wake, because they show which members are alive. */
SELKIE_API void selkie_node_receive(selkie_node *node, const struct selkie_inet *from, const void *bytes, size_t size);

/* A datagram to this address was refused: the machine runs, but no program receives there. On Linux
 * selkie_inet_next_refusal finds such addresses. Call it for each of them, and before selkie_node_receive. It is
 * optional, and lets all members know within seconds that a process was killed. A refusal counts as a failed probe, not
 * as proof: a process that starts again at once does not fail. */
SELKIE_API void selkie_node_unreachable(selkie_node *node, const struct selkie_inet *address);

/* For hosts with `confirms_stores`: the latest snapshot that `store` got is on disk, or writing it has failed. Until then
 * the node holds back its vote in an election. After a failure it votes, and terms depend on the wall clocks. */
SELKIE_API void selkie_node_stored(selkie_node *node);

/* Handles everything that is due. Extra calls do no harm. */
SELKIE_API void selkie_node_wake(selkie_node *node);

/* Returns how long the loop may sleep until selkie_node_wake is due, in milliseconds for poll(2); -1: there is no
 * limit. */
SELKIE_API int selkie_node_wait_ms(const selkie_node *node);

/* Passes the addresses that host.look_up found. Their ports count for the seeds srv:NAME and find:NAME.
 * `count` 0: there are none. */
SELKIE_API void selkie_node_found(selkie_node *node, uint32_t lookup, const struct selkie_inet *addresses,
                                  size_t count);

/* Tells that host.look_up found none, and why: a text such as "there is no such name". NULL: nobody knows. */
SELKIE_API void selkie_node_not_found(selkie_node *node, uint32_t lookup, const char *why);

/* ---- 6 Inspection ------------------------------------------------------------------------------------------------ */

/* Returns the time of host.now, in which since_us of a member counts. */
SELKIE_API uint64_t selkie_node_now(const selkie_node *node);

/* Iterates over all members: this node first, then all others, including those that left or failed. Start with `struct
 * selkie_cursor cursor = {0};`. Returns false at the end. What *member points to is valid until the next call that is
 * not of this chapter. */
#define selkie_node_next(node, cursor, member) selkie_node_next_((node), (cursor), (member), sizeof *(member))
SELKIE_API bool selkie_node_next_(const selkie_node *node, struct selkie_cursor *cursor,
                                  struct selkie_node_member *member, size_t struct_size);

/* Finds the member at this address. Returns false and leaves *member unchanged if there is none. */
#define selkie_node_find(node, address, member) selkie_node_find_((node), (address), (member), sizeof *(member))
SELKIE_API bool selkie_node_find_(const selkie_node *node, const struct selkie_inet *address,
                                  struct selkie_node_member *member, size_t struct_size);

/* Copies a member, to keep it. What it points to is copied to `room`. Returns how many bytes that takes; if they are more
 * than `size`, nothing was copied. */
SELKIE_API size_t selkie_node_copy_member(struct selkie_node_member *copy, const struct selkie_node_member *member,
                                          void *room, size_t size);

/* A seed, as selkie_node_join got it. */
struct selkie_node_seed {
    size_t struct_size;
    const char *text;           /* as it was written: "host1:7946" */
    bool is_member;             /* all members that answered there are active */
    bool is_self;               /* only this node itself answers there, or it is its address */
    uint64_t silent_for_us;     /* how long an answer has been missing; 0: none is. Members that left owe none */
    struct selkie_inet address; /* one of those that are asked; port 0: none is known yet */
    const char *complaint;      /* why the last lookup found nothing; NULL: it did, or there was none */
    uint64_t address_count;     /* how many are asked */

    /* Room for later fields. Must be zero. */
    const void *reserved_pointers[1];
    uint64_t reserved_numbers[3];
};

/* Iterates over the seeds, like selkie_node_next. */
#define selkie_node_next_seed(node, cursor, seed) selkie_node_next_seed_((node), (cursor), (seed), sizeof *(seed))
SELKIE_API bool selkie_node_next_seed_(const selkie_node *node, struct selkie_cursor *cursor,
                                       struct selkie_node_seed *seed, size_t struct_size);

/* Copies the counters (selkie/node_stats.h). */
#define selkie_node_get_stats(node, stats) selkie_node_get_stats_((node), (stats), sizeof *(stats))
SELKIE_API void selkie_node_get_stats_(const selkie_node *node, struct selkie_node_stats *stats, size_t struct_size);

/* Writes all metrics as text for Prometheus: members by status, how long events take, and the counters of the node and
 * its engine. Returns the length of the whole text, without the final zero. As with snprintf, text that does not fit
 * into `size` bytes is cut off. */
SELKIE_API size_t selkie_node_metrics(const selkie_node *node, char *text, size_t size);

/* Returns the engine of the node, for the functions of chapter 9 of selkie/selkie.h: counters, digest, health. */
SELKIE_API const selkie *selkie_node_engine(const selkie_node *node);

#ifdef __cplusplus
}
#endif
#endif

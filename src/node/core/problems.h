/* Runtime problems, with rate-limited logging. Every occurrence is counted, and each kind is logged at most once a
 * second. An identical line is repeated after 1 s, 2 s, 4 s and so on, up to five minutes.
 *
 * A *refusal* records a sender whose packets this node could not authenticate, for a minute. */
#ifndef SELKIE_NODE_CORE_PROBLEMS_H
#define SELKIE_NODE_CORE_PROBLEMS_H

#include "selkie/node.h"

/* Name, counter, log level, and the start of the line. An address may follow, and then a colon and details. */
#define PROBLEMS(X)                                                                                                    \
    X(OTHER_CLUSTER, ignored_other_cluster, INFO, "ignored a packet of another cluster, from")                         \
    X(BAD_PACKET, ignored_invalid, WARNING, "ignored a packet that is not valid, from")                                \
    X(CLEAR, ignored_clear, WARNING, "ignored a packet that is not encrypted, from")                                   \
    X(NO_KEY, ignored_no_key, WARNING, "ignored a packet that none of the keys decrypts, from")                        \
    X(REPLAY, ignored_replayed, INFO, "ignored a replayed or duplicated packet from")                                  \
    X(SEND, sends_failed, WARNING, "cannot send to")                                                                   \
    X(LOOK_UP, lookups_failed, WARNING, "cannot resolve a seed")                                                       \
    X(SILENT_SEED, seeds_silent, WARNING, "no answer from the seed")                                                   \
    X(UNREACHED, seeds_in_vain, WARNING, "cannot join through the seed")                                               \
    X(SEEDS, seeds_ignored, WARNING, "the seeds have too many addresses; ignored")                                     \
    X(NAME, names_taken, WARNING, "another member has the name of this node:")                                         \
    X(ADDRESS, address_conflicts, WARNING, "two machines seem to have the address")                                    \
    X(MEMORY, memory_failures, ERROR, "out of memory")                                                                 \
    X(NOT_LOCKED, keys_unlocked, WARNING,                                                                              \
      "the memory of the keys cannot be locked, so they may be written to the swap space")                             \
    X(SNAPSHOT, snapshots_damaged, ERROR, "the snapshot is damaged, and ignored")                                      \
    X(CLOCK, clock_behind, WARNING, "the clock is behind the last run of this node")                                   \
    X(DEFUNCT, failures, ERROR,                                                                                        \
      "the other members consider this node failed, and it has no higher generation to rejoin with")                   \
    X(PAUSE, pauses, WARNING, "this process did not run for a while")                                                  \
    X(IMPAIRED, impairments, WARNING, "this member is impaired, and steps back for at least a minute")                 \
    X(STALL, message_stalls, WARNING, "messages are not acknowledged by")                                              \
    X(ELECTION, elections_timed_out, WARNING, "an election timed out")                                                 \
    X(KV_STALL, kv_stalls, ERROR, "the key-value store refuses the writes of other members")                           \
    X(KV_FILE, kv_file_errors, ERROR, "cannot write the file of the key-value store")                                  \
    X(KV_RESTORE, kv_restores, WARNING,                                                                                \
      "this machine was restored from a VM snapshot: its key-value store catches up")                                  \
    X(KV_FORGOTTEN, kv_deletes_forgotten, WARNING, "the key-value store forgets deletes early, for lack of space")     \
    X(KV_REPLAY, kv_replays_refused, WARNING, "the key-value store refuses an old record as a possible replay, from")  \
    X(KV_CUT_SHORT, kv_catch_ups_cut_short, ERROR, "entries may be missing from the key-value store")                  \
    X(KV_LINK, kv_link_timeouts, WARNING, "the key-value store makes no progress on its link to")                      \
    X(PEER, peers_refused, WARNING, "refused a handshake with")                                                        \
    X(NOT_ALLOWED, refused_not_allowed, WARNING, "refused an unauthorized action")                                     \
    X(UNAUTHENTIC, refused_unauthentic, WARNING, "ignored unauthenticated data")                                       \
    X(REVOCATION, revocations_ignored, ERROR, "ignored a revocation")                                                  \
    X(RETURNED, revoked_names_returned, WARNING, "a revoked name is back with a newer certificate, at")

enum problem {
#define SELKIE_X(name, counter, level, text) PROBLEM_##name,
    PROBLEMS(SELKIE_X)
#undef SELKIE_X
        PROBLEM_COUNT
};

#define REFUSAL_LIFETIME SELKIE_S(60)

enum { PROBLEM_REASONS = 16, REFUSALS_PER_KIND = 4 };

struct refusal {
    struct selkie_inet address;
    uint64_t expires_at;
};

struct problems {
    struct {
        uint64_t quiet_until;
        uint64_t counted; /* the problem's counter when its latest line was logged */
        struct backoff {
            uint64_t quiet_until;
            uint64_t interval_us;   /* 0: not logged yet */
        } backoff[PROBLEM_REASONS]; /* by the hash of the reason */
    } lines[PROBLEM_COUNT];
    /* The latest refusals. The first half is for members that are down, so that strangers cannot displace them. */
    struct refusal refusals[2 * REFUSALS_PER_KIND];
};

/* Counts a problem, and logs it unless it is rate-limited. The address and the details may be NULL. */
void problem_report(selkie_node *node, enum problem problem, const struct selkie_inet *address, const char *details);

/* For this long, the problem is counted, but not logged. */
void problem_postpone(selkie_node *node, enum problem problem, uint64_t duration_us);

#endif

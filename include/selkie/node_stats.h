/* Counters of a node, for operators. selkie_node_get_stats fills struct selkie_node_stats. The counters of its engine
 * are in selkie/stats.h. */
#ifndef SELKIE_NODE_STATS_H
#define SELKIE_NODE_STATS_H

#include <stddef.h>
#include <stdint.h>

/* Name and meaning of each counter. They count from the creation of the node. New counters go to the end. */
#define SELKIE_NODE_COUNTERS(X)                                                                                        \
    X(datagrams_sent, "datagrams given to the network")                                                                \
    X(bytes_sent, "bytes in them")                                                                                     \
    X(datagrams_received, "datagrams that came in, whatever became of them")                                           \
    X(bytes_received, "bytes in them")                                                                                 \
    X(ignored_invalid, "datagrams that are none of selkie, or are damaged")                                            \
    X(ignored_other_cluster, "datagrams of a cluster with another name")                                               \
    X(ignored_clear, "datagrams that are not encrypted, although this node has keys")                                  \
    X(ignored_no_key, "encrypted datagrams that none of the keys fits: another key or cluster, or an attack")          \
    X(ignored_replayed, "encrypted datagrams that came before: the network repeats some, or an attack")                \
    X(greetings_sent, "exchanges with members that did not know this node's session, or the other way round")          \
    X(sends_failed, "datagrams that the system refused to send")                                                       \
    X(lookups_failed, "lookups of seeds that found no address")                                                        \
    X(seeds_ignored, "addresses of seeds that there was no room for")                                                  \
    X(names_taken, "times that another member had the name of this node")                                              \
    X(memory_failures, "times that there was no memory for something")                                                 \
    X(keys_unlocked, "1 if the memory of the keys could not be locked")                                                \
    X(snapshots_damaged, "1 if the snapshot at the start was damaged")                                                 \
    X(failures, "1 if the others hold this node for failed, and it cannot come back")                                  \
    X(pauses, "times that this process did not run for a while")                                                       \
    X(probes_timed, "probes whose round-trip time was measured")                                                       \
    X(probes_time_us, "those times together")                                                                          \
    X(seeds_silent, "times that a seed did not answer for a while: it does not run, or has another key or cluster")    \
    X(events_sent, "events that this node sent")                                                                       \
    X(events_told, "events that the program was told of, those of this node included")                                 \
    X(events_repaired, "events that gossip did not bring, and another member had")                                     \
    X(events_dropped, "events that there was no room for before the program was told")                                 \
    X(clock_behind, "1 if the clock was behind the last run of this node at the start")                                \
    X(queries_ignored, "queries of others that there was no room for")                                                 \
    X(seeds_in_vain, "times that a seed answered for a while, but did not become a member: others may not reach us")   \
    X(messages_sent, "messages that this node sent, one for each receiver")                                            \
    X(messages_handled, "those of them that the receiver has handled")                                                 \
    X(messages_lost, "those that it did not confirm: it left, failed or timed out. A next owner may get them")         \
    X(messages_received, "messages that the program was told of")                                                      \
    X(message_parts_repeated, "parts of messages that were sent again, because they were lost or late")                \
    X(messages_redelivered, "messages sent to the next owner of a key that an earlier owner may have received")        \
    X(message_stalls, "times that a member acknowledged no messages for 10 s: the log names the likely cause")         \
    X(quorum_warnings, "checks that found that the quorum is not a majority of the voters")

struct selkie_node_stats {
    size_t struct_size;
#define SELKIE_X(name, text) uint64_t name;
    SELKIE_NODE_COUNTERS(SELKIE_X)
#undef SELKIE_X
};

#endif

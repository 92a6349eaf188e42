/* The errors of nodes and threads. selkie/node.h includes this file. */
#ifndef SELKIE_NODE_ERRORS_H
#define SELKIE_NODE_ERRORS_H

#include "selkie/basics.h"

#ifdef __cplusplus
extern "C" {
#endif

/* All errors: name, value, text. Comments omit the prefix: NO_MEMORY is SELKIE_NODE_E_NO_MEMORY. */
#define SELKIE_NODE_ERRORS(X)                                                                                          \
    X(INVALID, -1, "an option or argument is not valid")                                                               \
    X(NO_MEMORY, -2, "out of memory")                                                                                  \
    X(NO_ENTROPY, -3, "the system has no random numbers")                                                              \
    X(BAD_SEED, -4, "a seed is not host, host:port, ADDRESS:PORT, [IPv6]:PORT or srv:NAME")                            \
    X(TOO_MANY, -5, "a limit of the node is exceeded")                                                                 \
    X(NO_LOOKUP, -6, "the host cannot resolve names, so seeds have to be addresses")                                   \
    X(LEAVING, -7, "the node is leaving the cluster, or has left it")                                                  \
    X(INSECURE, -8, "others can reach this address, and there is no key; or declare the network trusted")              \
    X(ADDRESS_IN_USE, -32, "another socket listens on this address and port")                                          \
    X(BAD_KEY_FILE, -33, "the key file cannot be read, or is not valid")                                               \
    X(SYSTEM, -37, "the operating system refused a socket, a file or a thread")                                        \
    X(UNKNOWN_KEY, -9, "the node does not have this key")                                                              \
    X(KEY_IN_USE, -10, "the node encrypts with this key: use another first")                                           \
    X(TOO_LARGE, -11,                                                                                                  \
      "name, tags and services exceed their limit of 1,000 bytes, which is lower with a smaller datagram size")        \
    X(UNKNOWN_MEMBER, -12, "no other member has this address")                                                         \
    X(EVENT_TOO_LARGE, -13,                                                                                            \
      "an event takes more than 1,024 bytes with its name, a query more than 1,000 (both limits are lower with a "     \
      "credential or a smaller datagram size), or an answer more than 64 KiB")                                         \
    X(BUSY, -14, "too many events or messages are waiting: try again in a moment")                                     \
    X(UNKNOWN_QUERY, -15, "this query has timed out, or was already answered")                                         \
    X(UNKNOWN_SERVICE, -16, "this node has no such service or instance: pass the address as it was set")               \
    X(FORKED, -17, "another process started this node: after fork, start another one in the child")                    \
    X(MESSAGE_TOO_LARGE, -18, "name and payload of a message take more than 64 KiB together")                          \
    X(NO_MESSAGES, -19, "this member takes no messages")                                                               \
    X(MEMBER_DOWN, -20, "the member left, failed or restarted")                                                        \
    X(NO_OWNER, -21, "no member accepts messages and matches the filter, which is one tag and not a list")             \
    X(DELIVERY_LIMIT, -22, "too many owners in a row left or failed before they had handled the message")              \
    X(TIMEOUT, -23, "a message was not acknowledged in time, or a wait has timed out")                                 \
    X(RESET, -24, "the channel to the member was reset")                                                               \
    X(REJECTED, -25, "the receiver rejected the message, or its handler failed")                                       \
    X(NO_REQUESTS, -26, "the receiver has no handler for the request")                                                 \
    X(DEADLINE, -27, "there was no response before the deadline")                                                      \
    X(CANCELLED, -28, "the request was cancelled")                                                                     \
    X(UNKNOWN_REQUEST, -29, "this request was already answered")                                                       \
    X(UNDELIVERED, -31, "some messages were not delivered before the member stopped")                                  \
    X(NO_KEY, -30, "the seed lan needs a key, which keeps clusters on one network apart")                              \
    X(UNKNOWN_ELECTION, -34, "there is no such election, or this node does not vote in it")                            \
    X(NO_LEADER, -35, "the election has no leader")                                                                    \
    X(NOT_CANDIDATE, -36, "there is no such candidate to hand over to")                                                \
    X(NO_KV, -38, "this member has no key-value store")                                                                \
    X(KV_TOO_LARGE, -39, "a key takes more than 255 bytes, or a value more than 16 KiB")                               \
    X(KV_FULL, -40, "the key-value store is full")                                                                     \
    X(KV_NOT_STORED, -41, "writing the file of the key-value store failed, or did not finish in time")                 \
    X(KV_UNCONFIRMED, -42, "some members did not confirm the write in time")                                           \
    X(BAD_KV_FILE, -43, "the file of the key-value store is in use, unreadable, or not valid")                         \
    X(KV_SUPERSEDED, -44, "the write has lost to a value with a time in the future: check the clocks, and repeat it")  \
    X(KV_TOO_FEW_DISKS, -45, "fewer members have the write in their files than were asked for")                        \
    X(BAD_CREDENTIAL, -46, "the credential or a revocation is not valid")                                              \
    X(NOT_ALLOWED, -47, "the credential of this member does not allow this")                                           \
    X(REVOKED, -48, "the credential of this member is revoked")                                                        \
    X(RESERVED_TAG, -49, "the tag `service` is reserved: offer a service as an instance, or choose another key")       \
    X(MEMBER_ALIVE, -50, "the member is alive: only a failed or suspect member can be marked as left")

enum selkie_node_error {
    SELKIE_NODE_OK = 0,
#define SELKIE_X(name, value, text) SELKIE_NODE_E_##name = value,
    SELKIE_NODE_ERRORS(SELKIE_X)
#undef SELKIE_X
};

/* Return the text and the name ("BAD_SEED") of an error of a node or thread: static, never NULL. Other errors use the
 * same numbers: use selkie_strerror for those of the engine, and uv_strerror for those of selkie/uv.h. */
SELKIE_API const char *selkie_node_strerror(int error);
SELKIE_API const char *selkie_node_error_name(int error);

#ifdef __cplusplus
}
#endif
#endif

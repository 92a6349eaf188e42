/* A node (selkie/node.h) on a background thread, for programs without an event loop, such as server plugins.
 * A complete member:
 *
 *     char complaint[SELKIE_THREAD_COMPLAINT_SIZE];
 *     struct selkie_thread_options options = {.struct_size = sizeof options, .seeds = "host1,host2", .key_file = path};
 *     selkie_thread *cluster = selkie_thread_start(&options, complaint);
 *     if (cluster == NULL)
 *         errx(1, "%s", complaint);
 *     for (struct selkie_news *news; (news = selkie_thread_wait(cluster, UINT64_MAX)) != NULL; selkie_news_free(news))
 *         puts(news->text);
 *
 * General rules:
 * - All functions can be called from any thread, also at the same time.
 * - There are no callbacks. Notifications ("news") wait in a queue that your program reads with selkie_thread_next.
 *   The node stays a member even if the program never reads them.
 * - The thread blocks all signals.
 * - The node does not survive fork; a child that needs a node starts its own. The fork closes the child's copy of the
 *   socket. In the child, calls on the parent's node return FORKED, or else no notification, member, owner or leader,
 *   and selkie_thread_stop only closes the other file descriptors. A daemon starts the node after it has detached.
 * - Functions that return int return 0 on success, or a negative enum selkie_node_error. */
#ifndef SELKIE_THREAD_H
#define SELKIE_THREAD_H

#include "selkie/node.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct selkie_thread selkie_thread;

/* ---- Life cycle -------------------------------------------------------------------------------------------------- */

#define SELKIE_THREAD_TAG_LIST_MAX 16u

/* Zero selects the default. */
struct selkie_thread_options {
    size_t struct_size;
    const char *bind, *advertise, *snapshot_path; /* as in selkie/uv.h */
    const char *seeds;                            /* as for selkie_node_join */
    const char *key_file; /* from `selkie keygen`; `selkie keys` updates it. NULL: plaintext, so the node listens only
                             on loopback, unless `node` declares the network trusted */
    const char *name;     /* a human-readable name for this member. NULL: the name in `node` */
    const char *tags; /* like tag_list, but packed as in struct selkie_node_member. It must end with two zero bytes */
    const struct selkie_node_options *node;           /* everything else, or NULL. `host` and `address` are not used */
    const char *tag_list[SELKIE_THREAD_TAG_LIST_MAX]; /* the tags of this member: {"role=cache", "zone=a"} */
};

/* Starts a node, which then joins the cluster. If there is no network yet, it waits for one. On failure, returns NULL
 * and writes an error message that names the option to `complaint`, which may be NULL. */
#define SELKIE_THREAD_COMPLAINT_SIZE 512u
SELKIE_API selkie_thread *selkie_thread_start(const struct selkie_thread_options *options,
                                              char complaint[SELKIE_THREAD_COMPLAINT_SIZE]) SELKIE_CHECK;

/* Like selkie_thread_start, but also returns an error code: ADDRESS_IN_USE, BAD_KEY_FILE, INSECURE, INVALID, SYSTEM,
 * NO_MEMORY, or an error of selkie_node_set_tag or selkie_node_join. After an error, *thread is NULL. */
SELKIE_API int selkie_thread_new(selkie_thread **thread, const struct selkie_thread_options *options,
                                 char message[SELKIE_THREAD_COMPLAINT_SIZE]) SELKIE_CHECK;

/* Waits until this node's messages have been handled, leaves the cluster, waits until other members know that, and
 * frees the node. Messages for keys that this node owns go to their next owners, unless your program has freed their
 * notifications. All this takes at most timeout_us, of which the messages take up to three quarters; messages that are
 * not handled by then are lost without notice. NULL is allowed. This must be the last call. Free all notifications
 * first, except unhandled messages, which are freed with the node. */
SELKIE_API void selkie_thread_stop(selkie_thread *thread, uint64_t timeout_us);

/* ---- Notifications ----------------------------------------------------------------------------------------------- */

enum selkie_news_kind {
    SELKIE_NEWS_LOG,      /* a log line */
    SELKIE_NEWS_MEMBER,   /* another member changed: change, member */
    SELKIE_NEWS_EVENT,    /* an event arrived: event */
    SELKIE_NEWS_QUESTION, /* a query arrived: question. Call selkie_thread_answer before you free the notification, or
                             the sender is told that this member has no answer */
    SELKIE_NEWS_REPLY,    /* a result of a query that this node sent: reply */
    SELKIE_NEWS_MISSED,   /* the queue exceeded 16 MiB, so notifications were dropped here: missed. They may include
                             LOST. Read the member list again. Messages are never dropped: their senders wait */
    SELKIE_NEWS_MESSAGE,  /* a message arrived: message. Freeing the notification confirms it to the sender */
    SELKIE_NEWS_LOST,     /* a message of this node was lost: message, receiver and error, as in `lost` of the host */
    SELKIE_NEWS_LEADER    /* the leader changed: leader */
};

/* A notification. Newer libraries may add kinds: ignore unknown kinds, or log their text. */
struct selkie_news {
    enum selkie_news_kind kind;  /* which of the fields below are set */
    enum selkie_log_level level; /* the severity, for logs */
    const char *text;            /* a one-line description, for logs */
    enum selkie_node_change change;
    const struct selkie_node_member *member;
    const struct selkie_node_event *event;
    const struct selkie_node_question *question;
    const struct selkie_node_reply *reply;
    uint64_t missed; /* the number of dropped notifications */
    const struct selkie_node_message *message;
    const struct selkie_inet *receiver;
    int error;
    const struct selkie_node_leader *leader; /* NULL: no leader */
};

/* Returns the next notification, which you free with selkie_news_free, or NULL if the queue is empty. */
SELKIE_API struct selkie_news *selkie_thread_next(selkie_thread *thread) SELKIE_CHECK;
SELKIE_API void selkie_news_free(struct selkie_news *news);

/* Like selkie_thread_next, but waits up to timeout_us (UINT64_MAX: no limit). Also returns NULL when a signal handler
 * has run in the calling thread. */
SELKIE_API struct selkie_news *selkie_thread_wait(selkie_thread *thread, uint64_t timeout_us) SELKIE_CHECK;

/* Returns a file descriptor that is readable while notifications are queued. Poll it, but do not read or close it.
 * Alternatively, call selkie_thread_next periodically. */
SELKIE_API int selkie_thread_fd(const selkie_thread *thread);

/* ---- Members ----------------------------------------------------------------------------------------------------- */

/* An immutable copy of the member list. */
struct selkie_members {
    size_t count;                          /* includes left and failed members */
    const struct selkie_node_member *list; /* this node is the first */
};

/* Returns the member list without blocking. It is at least as recent as the notifications that your program has
 * received; its RTTs are a few seconds old. Free it with selkie_members_free, which is allowed after
 * selkie_thread_stop. */
SELKIE_API const struct selkie_members *selkie_thread_members(selkie_thread *thread) SELKIE_CHECK;
SELKIE_API void selkie_members_free(const struct selkie_members *members);

/* Find a member of the list, or return NULL. The generation of `address` is ignored. Of several members with one name,
 * a live member wins, and then the latest generation. */
SELKIE_API const struct selkie_node_member *selkie_members_find(const struct selkie_members *members,
                                                                const struct selkie_inet *address);
SELKIE_API const struct selkie_node_member *selkie_members_find_name(const struct selkie_members *members,
                                                                     const char *name);

/* ---- Calls ------------------------------------------------------------------------------------------------------- */

/* These are the functions of selkie/node.h with the same names. */
SELKIE_API int selkie_thread_join(selkie_thread *thread, const char *seeds) SELKIE_CHECK;
SELKIE_API int selkie_thread_set_tag(selkie_thread *thread, const char *key, const char *value) SELKIE_CHECK;
SELKIE_API int selkie_thread_send_event(selkie_thread *thread, const char *name, const void *payload,
                                        size_t size) SELKIE_CHECK;
SELKIE_API int selkie_thread_send_query(selkie_thread *thread, const struct selkie_node_query *query,
                                        uint64_t *number) SELKIE_CHECK;
SELKIE_API int selkie_thread_answer(selkie_thread *thread, uint64_t query, const void *answer, size_t size);
SELKIE_API int selkie_thread_send(selkie_thread *thread, const struct selkie_inet *to,
                                  const struct selkie_node_message *message) SELKIE_CHECK;
SELKIE_API int selkie_thread_send_to_owner(selkie_thread *thread, const void *key, size_t key_size, const char *among,
                                           const struct selkie_node_message *message) SELKIE_CHECK;
SELKIE_API int selkie_thread_send_to_all(selkie_thread *thread, const struct selkie_node_message *message) SELKIE_CHECK;
SELKIE_API size_t selkie_thread_owners(selkie_thread *thread, const void *key, size_t key_size, const char *among,
                                       struct selkie_inet *owners, size_t most);

/* Copies the counters (selkie/node_stats.h). */
#define selkie_thread_get_stats(thread, stats) selkie_thread_get_stats_((thread), (stats), sizeof *(stats))
SELKIE_API int selkie_thread_get_stats_(selkie_thread *thread, struct selkie_node_stats *stats, size_t struct_size);

/* Returns whether this node owns a key. */
SELKIE_API bool selkie_thread_owns(selkie_thread *thread, const void *key, size_t key_size, const char *among);

SELKIE_API int selkie_thread_set_can_lead(selkie_thread *thread, bool can_lead, uint32_t quorum) SELKIE_CHECK;
SELKIE_API int selkie_thread_raise_term(selkie_thread *thread, uint64_t term) SELKIE_CHECK;

/* Returns false if there is no leader. This checks the lease, whereas SELKIE_NEWS_LEADER waits in the queue and can be
 * out of date when the program reads it. So a leader calls this before each action. */
#define selkie_thread_leader(thread, leader) selkie_thread_leader_((thread), (leader), sizeof *(leader))
SELKIE_API bool selkie_thread_leader_(selkie_thread *thread, struct selkie_node_leader *leader, size_t struct_size);

/* Calls `function` with the node, for everything else in selkie/node.h, and returns its result. The node's thread is
 * stopped meanwhile, so the function must not block. */
SELKIE_API int selkie_thread_call(selkie_thread *thread, int (*function)(selkie_node *node, void *ctx), void *ctx);

#ifdef __cplusplus
}
#endif
#endif

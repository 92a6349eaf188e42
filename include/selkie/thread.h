/* A node (selkie/node.h) in a thread of its own, for programs that have no loop for it, such as the plugins of a server.
 * A whole member is
 *
 *     char complaint[SELKIE_THREAD_COMPLAINT_SIZE];
 *     struct selkie_thread_options options = {.struct_size = sizeof options, .seeds = "host1,host2", .key_file = path};
 *     selkie_thread *cluster = selkie_thread_start(&options, complaint);
 *     if (cluster == NULL)
 *         errx(1, "%s", complaint);
 *     for (struct pollfd news = {selkie_thread_fd(cluster), POLLIN, 0};; poll(&news, 1, -1))
 *         for (struct selkie_news *item; (item = selkie_thread_next(cluster)) != NULL; selkie_news_free(item))
 *             puts(item->text);
 *
 * Rules that hold everywhere:
 * - All functions can be called from any thread, also at the same time.
 * - There are no callbacks. What happens comes from selkie_thread_next, when your program asks for it. A program that
 *   does not ask stays a member.
 * - The thread gets no signals.
 * - Only the process that started the node has it. After fork, start another one in the child if it needs one: there,
 *   calls with the old one return FORKED, there are no news and no members, and selkie_thread_stop closes the files. A
 *   program that becomes a daemon starts the node after that.
 * - Functions that return int return 0 on success, or a negative enum selkie_node_error. */
#ifndef SELKIE_THREAD_H
#define SELKIE_THREAD_H

#include "selkie/node.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct selkie_thread selkie_thread;

/* ---- Life -------------------------------------------------------------------------------------------------------- */

/* Zero stands for a sensible default. */
struct selkie_thread_options {
    size_t struct_size;
    const char *bind, *advertise, *snapshot_path; /* as in selkie/uv.h */
    const char *seeds;                            /* as for selkie_node_join */
    const char *key_file; /* of `selkie keygen`. `selkie keys` changes it. NULL: no encryption, and then the node stays
                             on this machine, unless `node` declares the network trusted */
    const char *name;     /* of this member, for people. NULL: that of `node` */
    const char *tags;     /* `key=value` texts, each ended by a zero, and then an empty one: "role=cache\0" */
    const struct selkie_node_options *node; /* everything else, or NULL. `host` and `address` are not used */
};

/* Starts a node, which then joins the cluster. Without a network it waits for one. On failure it returns NULL and writes
 * a sentence that names the option to `complaint`, unless that is NULL. */
#define SELKIE_THREAD_COMPLAINT_SIZE 512u
SELKIE_API selkie_thread *selkie_thread_start(const struct selkie_thread_options *options,
                                              char complaint[SELKIE_THREAD_COMPLAINT_SIZE]) SELKIE_CHECK;

/* Waits until the messages of this node were handled, leaves the cluster, waits until other members know it, and frees the
 * node. Messages for keys that this node owns itself go to their next owners, unless your program has freed their news.
 * All that takes at most timeout_us, and the messages up to three quarters of it; what is not handled by then is lost
 * without notice. NULL is allowed. It is the last call: free all news before, except messages that you have not handled,
 * which are freed with the node. */
SELKIE_API void selkie_thread_stop(selkie_thread *thread, uint64_t timeout_us);

/* ---- News -------------------------------------------------------------------------------------------------------- */

enum selkie_news_kind {
    SELKIE_NEWS_LOG,      /* a line for the log */
    SELKIE_NEWS_MEMBER,   /* something happened to another member: change, member */
    SELKIE_NEWS_EVENT,    /* an event came: event */
    SELKIE_NEWS_QUESTION, /* a query came: question. Call selkie_thread_answer before you free the news, or the asker is
                             told that this member has no answer */
    SELKIE_NEWS_REPLY,    /* something became of a query of this node: reply */
    SELKIE_NEWS_MISSED,   /* 16 MiB of news waited, so some are missing here: missed. They may include LOST. Look at the
                             members again. Messages are never missing: their senders wait */
    SELKIE_NEWS_MESSAGE, /* a message came: message. Its sender is told that you have handled it when you free the news */
    SELKIE_NEWS_LOST,    /* a message of this node was lost: message, receiver and error, as in `lost` of the host */
    SELKIE_NEWS_LEADER   /* another member leads, or none does: leader */
};

/* Newer libraries may have kinds that your program does not know: ignore them, or log their text. */
struct selkie_news {
    enum selkie_news_kind kind;  /* which of the fields below are set */
    enum selkie_log_level level; /* how important it is, for logs */
    const char *text;            /* one line that says it all, for logs */
    enum selkie_node_change change;
    const struct selkie_node_member *member;
    const struct selkie_node_event *event;
    const struct selkie_node_question *question;
    const struct selkie_node_reply *reply;
    uint64_t missed; /* how many */
    const struct selkie_node_message *message;
    const struct selkie_inet *receiver;
    int error;
    const struct selkie_node_leader *leader; /* NULL: there is none */
};

/* Returns the next news, which you free with selkie_news_free, or NULL if there are none. */
SELKIE_API struct selkie_news *selkie_thread_next(selkie_thread *thread) SELKIE_CHECK;
SELKIE_API void selkie_news_free(struct selkie_news *news);

/* Returns a file descriptor that is readable while there are news. Only watch it. A program that cannot do that may call
 * selkie_thread_next now and then. */
SELKIE_API int selkie_thread_fd(const selkie_thread *thread);

/* ---- Members ----------------------------------------------------------------------------------------------------- */

/* The members at one moment. It never changes. */
struct selkie_members {
    size_t count;                          /* left and failed ones included */
    const struct selkie_node_member *list; /* this node is the first */
};

/* Returns the members, without waiting. The list is at least as new as the news that your program got, and round-trip
 * times are some seconds old. Free it with selkie_members_free, also after selkie_thread_stop. */
SELKIE_API const struct selkie_members *selkie_thread_members(selkie_thread *thread) SELKIE_CHECK;
SELKIE_API void selkie_members_free(const struct selkie_members *members);

/* ---- Calls ------------------------------------------------------------------------------------------------------- */

/* These are the functions of selkie/node.h with the same names. */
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

/* Returns whether a key belongs to this node. */
SELKIE_API bool selkie_thread_owns(selkie_thread *thread, const void *key, size_t key_size, const char *among);

SELKIE_API int selkie_thread_set_can_lead(selkie_thread *thread, bool can_lead, uint32_t quorum) SELKIE_CHECK;
SELKIE_API int selkie_thread_raise_term(selkie_thread *thread, uint64_t term) SELKIE_CHECK;

/* Returns false if there is no leader. This checks the lease, whereas SELKIE_NEWS_LEADER waits in the queue and can be out of
 * date when the program reads it. So a leader calls this before each action. */
#define selkie_thread_leader(thread, leader) selkie_thread_leader_((thread), (leader), sizeof *(leader))
SELKIE_API bool selkie_thread_leader_(selkie_thread *thread, struct selkie_node_leader *leader, size_t struct_size);

/* Calls a function of yours with the node, for everything else in selkie/node.h, and returns what it returns. The node
 * stands still meanwhile, so the function must not wait for anything. */
SELKIE_API int selkie_thread_call(selkie_thread *thread, int (*function)(selkie_node *node, void *ctx), void *ctx);

#ifdef __cplusplus
}
#endif
#endif

/* The news for the program. The node adds them, in its turn, and the program takes them, in any thread. In between they
 * wait until the list of members is new enough. */
#ifndef SELKIE_THREAD_NEWS_H
#define SELKIE_THREAD_NEWS_H

#include <pthread.h>
#include <stdbool.h>

#include "selkie/thread.h"

enum { NEWS_SIZE_MAX = 16 << 20 }; /* the header names it */

struct news_item {
    struct selkie_news news; /* what the program gets: the first field, so that it can be freed */
    struct news_item *next;
    size_t size;           /* that counts for NEWS_SIZE_MAX. 0: it never goes missing */
    selkie_thread *thread; /* that hears when the item is freed. NULL: none */
    union {
        struct selkie_node_member member;
        struct selkie_node_event event;
        struct selkie_node_question question;
        struct selkie_node_reply reply;
        struct selkie_node_message message;
        struct selkie_node_leader leader;
    };
    struct selkie_inet receiver; /* of a message that was lost */
    char bytes[];                /* what all these point to */
};

struct news_list {
    struct news_item *first, *last;
};

struct news {
    struct news_list added; /* belongs to whoever has the turn */
    uint64_t failed;        /* how many there was no memory for; the same */

    pthread_mutex_t lock; /* of all that follows */
    struct news_list waiting;
    size_t size, size_max;     /* of those that wait */
    size_t lost_size;          /* of the reports of lost messages that wait, which have a limit of their own */
    uint64_t published, taken; /* how many ever */
    uint64_t missed;           /* how many are missing, and behind which one that is published */
    uint64_t missed_behind;
    int files[2]; /* of a pipe, which holds one byte while there are news */
    bool is_readable;
};

/* Returns 0 or an errno, and then there is nothing to close. */
int news_open(struct news *news);
void news_close(struct news *news);

/* Drops all items. The items of messages belong to the node, so this comes before the node is freed. */
void news_discard(struct news *news);

/* Makes an item with this text, and room for more bytes. Returns NULL if there is no memory. */
struct news_item *news_item_new(enum selkie_news_kind kind, enum selkie_log_level level, const char *text,
                                size_t more_bytes);

/* Adds an item, which may be NULL: then one more is missing. */
void news_add(struct news *news, struct news_item *item);

/* Lets the program see what was added. Returns those that there was no room for. The caller frees them. */
struct news_item *news_publish(struct news *news);

/* Returns the next item, which the caller frees, or NULL. */
struct news_item *news_next(struct news *news);

#endif

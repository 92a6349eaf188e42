/* An intrusive doubly linked list. All zeros is an empty list, and a link that is in no list. No link points to its
 * list, so a list can be moved by assignment. */
#ifndef SELKIE_BASE_LIST_H
#define SELKIE_BASE_LIST_H

#include <stdbool.h>

#include "base/container.h"
#include "base/panic.h"

struct list_link {
    struct list_link *next, *previous;
};

struct list {
    struct list_link *first, *last;
};

/* These return an item, or NULL. `field` is the item's link. The names avoid those of <sys/queue.h>. */
#define LIST_FRONT(list, type, field) CONTAINER_OF((list)->first, type, field)
#define LIST_BACK(list, type, field) CONTAINER_OF((list)->last, type, field)
#define LIST_AFTER(item, type, field) CONTAINER_OF((item)->field.next, type, field)
#define LIST_BEFORE(item, type, field) CONTAINER_OF((item)->field.previous, type, field)
#define LIST_POP(list, type, field) CONTAINER_OF(list_pop_first(list), type, field)

/* NOLINTBEGIN(bugprone-macro-parentheses): the arguments are declared */

/* Declares `item`, and visits each item in order. The body may change the list, but not remove `item` and go on. */
#define LIST_EACH(item, list, type, field)                                                                             \
    for (type *item = LIST_FRONT(list, type, field); item != NULL; item = LIST_AFTER(item, type, field))

/* The same, but the body may remove and free `item`, and no other. */
#define LIST_EACH_SAFE(item, list, type, field)                                                                        \
    for (type *item = LIST_FRONT(list, type, field), *item##_next = NULL;                                              \
         item != NULL && (item##_next = LIST_AFTER(item, type, field), true); item = item##_next)

/* NOLINTEND(bugprone-macro-parentheses) */

static inline bool list_is_empty(const struct list *list) {
    return list->first == NULL;
}

/* The link must be in this list or in none. */
static inline bool list_contains(const struct list *list, const struct list_link *link) {
    return link->previous != NULL || list->first == link;
}

/* Takes linear time. */
static inline size_t list_length(const struct list *list) {
    size_t length = 0;
    for (const struct list_link *link = list->first; link != NULL; link = link->next) {
        length++;
    }
    return length;
}

/* Makes two links neighbours. NULL stands for an end of the list. */
static inline void list_connect(struct list *list, struct list_link *previous, struct list_link *next) {
    if (previous != NULL) {
        previous->next = next;
    } else {
        list->first = next;
    }
    if (next != NULL) {
        next->previous = previous;
    } else {
        list->last = previous;
    }
}

/* Inserts `link` after `previous`, or at the front if that is NULL. */
static inline void list_insert_after(struct list *list, struct list_link *previous, struct list_link *link) {
    list_connect(list, link, previous != NULL ? previous->next : list->first);
    list_connect(list, previous, link);
}

static inline void list_prepend(struct list *list, struct list_link *link) {
    list_insert_after(list, NULL, link);
}

static inline void list_append(struct list *list, struct list_link *link) {
    list_connect(list, list->last, link);
    list_connect(list, link, NULL);
}

static inline void list_remove(struct list *list, struct list_link *link) {
    SELKIE_ASSERT(list_contains(list, link)); /* otherwise the whole list would be lost */
    list_connect(list, link->previous, link->next);
    link->next = NULL;
    link->previous = NULL;
}

/* Removes the first link and returns it, or NULL. */
static inline struct list_link *list_pop_first(struct list *list) {
    struct list_link *link = list->first;
    if (link != NULL) {
        list_connect(list, NULL, link->next);
        link->next = NULL;
    }
    return link;
}

/* Moves all items of `from` to the end of `list`. */
static inline void list_append_all(struct list *list, struct list *from) {
    if (!list_is_empty(from)) {
        list_connect(list, list->last, from->first);
        list->last = from->last;
        from->first = NULL;
        from->last = NULL;
    }
}

#endif

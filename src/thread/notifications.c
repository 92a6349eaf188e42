#include "thread/notifications.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* ---- Notifications ---- */

struct news_item *news_item_new(enum selkie_news_kind kind, enum selkie_log_level level, const char *text,
                                size_t more_bytes) {
    size_t text_size = strlen(text) + 1, size = sizeof(struct news_item) + text_size + more_bytes;
    struct news_item *item = calloc(1, size);
    if (item == NULL) {
        return NULL;
    }
    item->size = size;
    item->news.kind = kind;
    item->news.level = level;
    item->news.text = memcpy(item->bytes + more_bytes, text, text_size);
    return item;
}

static struct news_item *describe_missed(uint64_t count) {
    char text[100];
    snprintf(text, sizeof text, "%" PRIu64 " notifications were dropped, because the program did not read them in time",
             count);
    struct news_item *item = news_item_new(SELKIE_NEWS_MISSED, SELKIE_LOG_WARNING, text, 0);
    if (item != NULL) {
        item->news.missed = count;
    }
    return item;
}

/* ---- Lists ---- */

static void append(struct news_list *list, struct news_item *item) {
    item->next = NULL;
    *(list->first != NULL ? &list->last->next : &list->first) = item;
    list->last = item;
}

static struct news_item *remove_first(struct news_list *list) {
    struct news_item *item = list->first;
    if (item != NULL) {
        list->first = item->next;
    }
    return item;
}

static void free_list(struct news_list *list) {
    for (struct news_item *item; (item = remove_first(list)) != NULL;) {
        if (item->news.kind != SELKIE_NEWS_MESSAGE) {
            free(item);
        }
    }
}

/* ---- The wakeup pipe ---- */

static int open_pipe(int files[2]) {
    if (pipe(files) != 0) {
        return errno;
    }
    for (unsigned i = 0; i < 2; i++) {
        if (fcntl(files[i], F_SETFL, O_NONBLOCK) != 0 || fcntl(files[i], F_SETFD, FD_CLOEXEC) != 0) {
            int error = errno;
            close(files[0]);
            close(files[1]);
            return error;
        }
    }
    return 0;
}

/* The pipe holds at most one byte, so neither call fails. */
static void update_file(struct news *news) {
    bool has_news = news->waiting.first != NULL || news->missed > 0;
    char byte = 0;
    if (has_news != news->is_readable) {
        ssize_t count = has_news ? write(news->files[1], &byte, 1) : read(news->files[0], &byte, 1);
        news->is_readable = count == 1 ? has_news : news->is_readable;
    }
}

/* ---- The queue ---- */

int news_open(struct news *news) {
    *news = (struct news){.size_max = NEWS_SIZE_MAX};
    int error = open_pipe(news->files);
    if (error == 0) {
        (void)pthread_mutex_init(&news->lock, NULL); /* does not fail without attributes */
    }
    return error;
}

void news_discard(struct news *news) {
    free_list(&news->added);
    pthread_mutex_lock(&news->lock);
    free_list(&news->waiting);
    pthread_mutex_unlock(&news->lock);
}

void news_close(struct news *news) {
    news_discard(news);
    close(news->files[0]);
    close(news->files[1]);
    pthread_mutex_destroy(&news->lock);
}

void news_add(struct news *news, struct news_item *item) {
    if (item == NULL) {
        news->failed++;
    } else {
        append(&news->added, item);
    }
}

static void miss(struct news *news, uint64_t count) {
    if (news->missed == 0) {
        news->missed_behind = news->published;
    }
    news->missed += count;
}

static size_t *size_for(struct news *news, const struct news_item *item) {
    return item->news.kind == SELKIE_NEWS_LOST ? &news->lost_size : &news->size;
}

/* Once some are missing, all others are until the program knows it: so there is one gap, and not many. Only messages
 * and reports of lost messages get past it. The reports come in bursts, as large as a send queue, before the program
 * can read any: so a burst is admitted whole. */
struct news_item *news_publish(struct news *news) {
    struct news_list refused = {NULL, NULL};
    if (news->added.first == NULL && news->failed == 0) {
        return NULL;
    }
    pthread_mutex_lock(&news->lock);
    bool admits_lost = news->lost_size < news->size_max;
    for (struct news_item *item; (item = remove_first(&news->added)) != NULL;) {
        bool has_room = item->news.kind == SELKIE_NEWS_LOST
                            ? admits_lost
                            : news->missed == 0 && item->size <= news->size_max - news->size;
        if (has_room || item->size == 0) {
            *size_for(news, item) += item->size;
            news->published++;
            append(&news->waiting, item);
        } else {
            miss(news, 1);
            append(&refused, item);
        }
    }
    miss(news, news->failed);
    news->failed = 0;
    update_file(news);
    pthread_mutex_unlock(&news->lock);
    return refused.first;
}

struct news_item *news_next(struct news *news) {
    pthread_mutex_lock(&news->lock);
    struct news_item *item = NULL;
    if (news->missed > 0 && news->taken == news->missed_behind) {
        item = describe_missed(news->missed);
        news->missed = item != NULL ? 0 : news->missed;
    } else if ((item = remove_first(&news->waiting)) != NULL) {
        *size_for(news, item) -= item->size;
        news->taken++;
    }
    update_file(news);
    pthread_mutex_unlock(&news->lock);
    return item;
}

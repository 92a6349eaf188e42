#include "node/transport/pairwise/queue.h"

#include <string.h>

#include "node/core/codec.h"
#include "node/core/state.h"

enum { IPV6_PREFIX_SIZE = 8 }; /* one machine can use a whole /64 */

/* The queued messages of one IP address or IPv6 prefix; there is at least one. The hash alone identifies the source,
 * because nobody can find collisions without the secret. */
struct source {
    struct hash_link by_address;
    struct list_link turn;
    struct list messages;
    unsigned count;
};

struct queued_message {
    struct hash_link by_content;
    struct list_link of_source;
    uint64_t received_at;
    struct gated gated;
    unsigned char bytes[];
};

uint64_t pairwise_hash(const selkie_node *node, const struct selkie_inet *address, const void *bytes, size_t size) {
    const uint64_t hash = codec_secret_hash(node->pairwise.hash_secret, address, SELKIE_INET_ADDR_SIZE);
    return size > 0 ? hash ^ codec_secret_hash(node->pairwise.hash_secret, bytes, size) : hash;
}

static void drop_oldest(selkie_node *node, struct fair_queue *queue, struct source *source) {
    struct queued_message *message = LIST_POP(&source->messages, struct queued_message, of_source);
    hash_table_remove(&queue->by_content, &message->by_content, &node->allocator);
    node_release(node, message, sizeof *message + message->gated.size);
    if (--source->count == 0) {
        hash_table_remove(&queue->sources, &source->by_address, &node->allocator);
        list_remove(&queue->turns, &source->turn);
        node_release(node, source, sizeof *source);
    }
}

static struct source *find_longest(const struct fair_queue *queue) {
    struct source *longest = LIST_FRONT(&queue->turns, struct source, turn);
    LIST_EACH (source, &queue->turns, struct source, turn) {
        if (source->count > longest->count) {
            longest = source;
        }
    }
    return longest;
}

/* Returns the source of this address. A new source takes the last turn. Returns NULL if there is no memory. */
static struct source *find_or_add_source(selkie_node *node, struct fair_queue *queue, const struct selkie_inet *from) {
    const size_t size = selkie_inet_is_v4(from) ? sizeof from->ip : IPV6_PREFIX_SIZE;
    const uint64_t hash = codec_secret_hash(node->pairwise.hash_secret, from->ip, size);
    struct source *source = CONTAINER_OF(hash_table_find(&queue->sources, hash), struct source, by_address);
    if (source != NULL) {
        return source;
    }
    source = node_allocate(node, sizeof *source);
    if (source != NULL) {
        *source = (struct source){0};
        hash_table_add(&queue->sources, &source->by_address, hash, &node->allocator);
        list_append(&queue->turns, &source->turn);
    }
    return source;
}

/* P40.9: key operations are slow, so the message is handled later, from the deadline. Without memory it is dropped. */
void fair_queue_push(selkie_node *node, struct fair_queue *queue, const struct gated *gated, uint64_t hash) {
    SELKIE_ASSERT(gated->size <= GATED_MAX);
    if (hash_table_find(&queue->by_content, hash) != NULL) {
        return;
    }
    struct queued_message *message = node_allocate(node, sizeof *message + gated->size);
    struct source *source = message != NULL ? find_or_add_source(node, queue, &gated->from) : NULL;
    if (source == NULL) {
        node_release(node, message, sizeof *message + gated->size);
        return;
    }
    *message = (struct queued_message){.received_at = node->now, .gated = *gated};
    memcpy(message->bytes, gated->bytes, gated->size);
    hash_table_add(&queue->by_content, &message->by_content, hash, &node->allocator);
    list_append(&source->messages, &message->of_source);
    source->count++;
    if (fair_queue_length(queue) > FAIR_QUEUE_MAX) {
        drop_oldest(node, queue, find_longest(queue));
    }
    node_lower_deadline(node, DEADLINE_PAIRWISE, node->now);
}

/* Takes the oldest message of the source whose turn it is, and moves that source to the end of the turns. Drops
 * messages that are so old that their handshake has timed out. */
bool fair_queue_pop(selkie_node *node, struct fair_queue *queue, unsigned char buffer[GATED_MAX], struct gated *gated) {
    while (!list_is_empty(&queue->turns)) {
        struct source *source = LIST_POP(&queue->turns, struct source, turn);
        const struct queued_message *message = LIST_FRONT(&source->messages, struct queued_message, of_source);
        const bool is_recent = node->now - message->received_at < HANDSHAKE_TIMEOUT;
        *gated = message->gated;
        memcpy(buffer, message->bytes, gated->size);
        gated->bytes = buffer;
        list_append(&queue->turns, &source->turn);
        drop_oldest(node, queue, source);
        if (is_recent) {
            return true;
        }
    }
    return false;
}

void fair_queue_free(selkie_node *node, struct fair_queue *queue) {
    while (!list_is_empty(&queue->turns)) {
        drop_oldest(node, queue, LIST_FRONT(&queue->turns, struct source, turn));
    }
    hash_table_free(&queue->by_content, &node->allocator);
    hash_table_free(&queue->sources, &node->allocator);
}

#define _DEFAULT_SOURCE /* MAP_ANONYMOUS */
#include "agent/http/body.h"

#include "base/minmax.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

static struct http_block *map_block(void) {
    void *block = mmap(NULL, sizeof(struct http_block), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    return block != MAP_FAILED ? block : NULL;
}

/* A response that does not fit is refused, and must leave the emergency reserve to the agent.
 *
 * Blocks after the first are mapped, so that each returns to the system when it has been sent. glibc would collect the
 * blocks of many large responses, and return hundreds of megabytes in one call of `free`, which holds the loop. */
static bool add_block(struct http_body *body) {
    const bool is_mapped = body->size > 0;
    struct http_block *block = is_mapped ? map_block() : malloc(sizeof *block);
    if (block == NULL) {
        return false;
    }
    block->is_mapped = is_mapped;
    block->size = 0;
    list_append(&body->blocks, &block->link);
    return true;
}

void http_body_append(struct http_body *body, const void *bytes, size_t size) {
    for (const char *from = bytes; size > 0;) {
        if (body->size % HTTP_BLOCK_SIZE == 0 && !add_block(body)) {
            body->is_out_of_memory = true;
            return;
        }
        struct http_block *block = LIST_BACK(&body->blocks, struct http_block, link);
        size_t count = min_size(size, HTTP_BLOCK_SIZE - block->size);
        memcpy(block->bytes + block->size, from, count);
        block->size += count;
        body->size += count;
        from += count;
        size -= count;
    }
}

void http_body_drop_block(struct http_body *body) {
    struct http_block *block = LIST_POP(&body->blocks, struct http_block, link);
    body->size -= block->size;
    if (block->is_mapped) {
        (void)munmap(block, sizeof *block);
    } else {
        free(block);
    }
}

void http_body_free(struct http_body *body) {
    while (!list_is_empty(&body->blocks)) {
        http_body_drop_block(body);
    }
}

#include "agent/http/body.h"

#include <stdlib.h>
#include <string.h>

/* Uses plain malloc: a response that does not fit is refused, and must leave the emergency reserve to the agent. */
static bool add_block(struct http_body *body) {
    struct http_block *block = malloc(sizeof *block);
    if (block == NULL) {
        return false;
    }
    block->next = NULL;
    block->size = 0;
    *(body->last != NULL ? &body->last->next : &body->first) = block;
    body->last = block;
    return true;
}

void http_body_append(struct http_body *body, const void *bytes, size_t size) {
    for (const char *from = bytes; size > 0;) {
        if ((body->last == NULL || body->last->size == HTTP_BLOCK_SIZE) && !add_block(body)) {
            body->is_out_of_memory = true;
            return;
        }
        struct http_block *block = body->last;
        size_t count = size < HTTP_BLOCK_SIZE - block->size ? size : HTTP_BLOCK_SIZE - block->size;
        memcpy(block->bytes + block->size, from, count);
        block->size += count;
        body->size += count;
        from += count;
        size -= count;
    }
}

void http_body_drop_block(struct http_body *body) {
    struct http_block *block = body->first;
    body->first = block->next;
    body->last = body->first != NULL ? body->last : NULL;
    body->size -= block->size;
    free(block);
}

void http_body_free(struct http_body *body) {
    while (body->first != NULL) {
        http_body_drop_block(body);
    }
}

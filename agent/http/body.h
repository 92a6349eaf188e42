/* The body of a large response, as a list of blocks: growing it copies nothing, and each block is one short write. */
#ifndef SELKIE_AGENT_HTTP_BODY_H
#define SELKIE_AGENT_HTTP_BODY_H

#include "base/list.h"

#include <stdbool.h>
#include <stddef.h>

enum { HTTP_BLOCK_SIZE = 64000 };

struct http_block {
    struct list_link link;
    size_t size;
    bool is_mapped;
    char bytes[HTTP_BLOCK_SIZE];
};

/* Start with all fields zero. */
struct http_body {
    struct list blocks; /* none is empty */
    size_t size;
    bool is_out_of_memory; /* bytes are missing */
};

/* Returns NULL if the body is empty. */
static inline struct http_block *http_body_first_block(const struct http_body *body) {
    return LIST_FRONT(&body->blocks, struct http_block, link);
}

void http_body_append(struct http_body *body, const void *bytes, size_t size);

/* Frees the first block. */
void http_body_drop_block(struct http_body *body);

void http_body_free(struct http_body *body);

#endif

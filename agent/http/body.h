/* The body of a large response, as a list of blocks: growing it copies nothing, and each block is one short write. */
#ifndef SELKIE_AGENT_HTTP_BODY_H
#define SELKIE_AGENT_HTTP_BODY_H

#include <stdbool.h>
#include <stddef.h>

enum { HTTP_BLOCK_SIZE = 64000 };

struct http_block {
    struct http_block *next;
    size_t size;
    bool is_mapped;
    char bytes[HTTP_BLOCK_SIZE];
};

/* Start with all fields zero. */
struct http_body {
    struct http_block *first, *last;
    size_t size;
    bool is_out_of_memory; /* bytes are missing */
};

void http_body_append(struct http_body *body, const void *bytes, size_t size);

/* Frees the first block. */
void http_body_drop_block(struct http_body *body);

void http_body_free(struct http_body *body);

#endif

/* Parses the payload of the key query: {"do": "install", "key": "5d1f..."}.
 *
 * Only a flat JSON object with string values and without escapes is accepted. Agents send nothing else. */
#ifndef SELKIE_NODE_QUERIES_BUILTIN_KEY_REQUEST_H
#define SELKIE_NODE_QUERIES_BUILTIN_KEY_REQUEST_H

#include "selkie/node.h"

struct key_request {
    char what[16];                     /* "list", "install", "use" or "remove" */
    char key[2 * SELKIE_KEY_SIZE + 1]; /* 64 digits of a key, or its fingerprint; "": none */
};

/* Returns false if the payload is not such an object, or has no "do". */
bool key_request_read(struct key_request *request, const void *bytes, size_t size);

#endif

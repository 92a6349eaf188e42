/* The body of a read, and its hash, from which the index of blocking reads is derived. */
#ifndef SELKIE_AGENT_CONSUL_ANSWER_H
#define SELKIE_AGENT_CONSUL_ANSWER_H

#include "base/siphash.h"
#include "cli/json_writer.h"

#include <stddef.h>
#include <stdint.h>

struct consul_answer {
    unsigned status;  /* 200, unless a step changes it, as to 404 */
    const char *type; /* "application/json", unless a step sets another static string */
    struct json_writer body;
    /* The remaining fields are private. */
    size_t hashed_size; /* `hash` covers the bytes before this */
    struct sip hash;
};

/* Starts an empty answer. The hash also covers the path. */
void answer_init(struct consul_answer *answer, const char *path);

/* The hash skips what is appended between these calls: what differs between agents, or must not end a wait. */
void answer_pause_hash(struct consul_answer *answer);
void answer_resume_hash(struct consul_answer *answer);

/* Adds something to the hash that is not in the answer, but whose change must end a wait. */
void answer_add_to_hash(struct consul_answer *answer, uint64_t digest);

/* Replaces all bytes so far. The hash stays that of the replaced bytes. */
void answer_replace_bytes(struct consul_answer *answer, const void *bytes, size_t size);

/* Adds the bytes so far to the hash, which does not depend on how often this is called. */
void answer_update_hash(struct consul_answer *answer);

/* Returns the hash of a complete answer. */
uint64_t answer_finish_hash(struct consul_answer *answer);

#endif

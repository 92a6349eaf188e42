/* The body of a read, and its hash, from which the index of blocking reads is derived. The JSON is written as text,
 * which is several times faster than jansson. */
#ifndef SELKIE_AGENT_CONSUL_ANSWER_H
#define SELKIE_AGENT_CONSUL_ANSWER_H

#include "base/siphash.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct consul_answer {
    unsigned status;  /* 200, unless a step changes it, as to 404 */
    const char *type; /* "application/json", unless a step sets another static string */
    /* The remaining fields are private. */
    char *bytes;
    size_t size, capacity;
    size_t hashed_size; /* `hash` covers the bytes before this */
    struct sip hash;
    bool is_out_of_memory; /* bytes are missing */
};

/* Starts an empty answer. The hash also covers the path. */
void answer_init(struct consul_answer *answer, const char *path);

/* Makes room for more bytes. Returns false if memory runs out. */
bool answer_grow(struct consul_answer *answer, size_t more);

static inline bool answer_reserve(struct consul_answer *answer, size_t more) {
    return more <= answer->capacity - answer->size || answer_grow(answer, more);
}

/* Appends bytes as they are. */
static inline void answer_bytes(struct consul_answer *answer, const void *bytes, size_t size) {
    if (size > 0 && answer_reserve(answer, size)) {
        memcpy(answer->bytes + answer->size, bytes, size);
        answer->size += size;
    }
}

static inline void answer_raw(struct consul_answer *answer, const char *text) {
    answer_bytes(answer, text, strlen(text));
}

/* Appends a JSON string. Bytes that are not UTF-8 become U+FFFD. */
void answer_quote(struct consul_answer *answer, const char *text, size_t length);
void answer_digits(struct consul_answer *answer, uint64_t number);

/* These append `before` as it is, and then a JSON value: answer_string(answer, "{\"Key\":", key). They are inline, so
 * that the length of `before` is a constant. */
static inline void answer_string(struct consul_answer *answer, const char *before, const char *text) {
    answer_raw(answer, before);
    answer_quote(answer, text, strlen(text));
}

static inline void answer_number(struct consul_answer *answer, const char *before, uint64_t number) {
    answer_raw(answer, before);
    answer_digits(answer, number);
}

/* The hash skips what is appended between these calls: what differs between agents, or must not end a wait. */
void answer_pause_hash(struct consul_answer *answer);
void answer_resume_hash(struct consul_answer *answer);

/* Adds something to the hash that is not in the answer, but whose change must end a wait. */
void answer_add_to_hash(struct consul_answer *answer, uint64_t digest);

/* Replaces all bytes so far. The hash stays that of the replaced bytes. */
void answer_replace_bytes(struct consul_answer *answer, const void *bytes, size_t size);

/* Call this before each element of an array or object. It appends a comma, except before the first. */
void answer_separate(struct consul_answer *answer);

/* Adds the bytes so far to the hash, which does not depend on how often this is called. */
void answer_update_hash(struct consul_answer *answer);

/* Returns the hash of a complete answer. */
uint64_t answer_finish_hash(struct consul_answer *answer);

#endif

#include "agent/consul/answer.h"

#include "base/small.h"

/* ---- The hash: SipHash's rounds without a key, so that all agents agree ---- */

static void hash_word(struct sip *hash, uint64_t word) {
    hash->d ^= word;
    sip_round(hash);
    hash->a ^= word;
}

void answer_update_hash(struct consul_answer *answer) {
    struct sip hash = answer->hash;
    size_t at = answer->hashed_size;
    for (; answer->body.size - at >= sizeof(uint64_t); at += sizeof(uint64_t)) {
        hash_word(&hash, small_word((const unsigned char *)answer->body.bytes + at));
    }
    answer->hash = hash;
    answer->hashed_size = at;
}

/* Includes the last, partial word. */
void answer_pause_hash(struct consul_answer *answer) {
    answer_update_hash(answer);
    const size_t rest = answer->body.size - answer->hashed_size;
    if (rest > 0) {
        hash_word(&answer->hash, small_number(answer->body.bytes + answer->hashed_size, rest) | (uint64_t)rest << 56);
    }
    answer->hashed_size = answer->body.size;
}

void answer_resume_hash(struct consul_answer *answer) {
    answer->hashed_size = answer->body.size;
}

void answer_add_to_hash(struct consul_answer *answer, uint64_t digest) {
    answer_pause_hash(answer);
    hash_word(&answer->hash, digest);
}

uint64_t answer_finish_hash(struct consul_answer *answer) {
    struct sip *hash = &answer->hash;
    answer_pause_hash(answer);
    hash_word(hash, answer->status);
    for (int i = 0; i < 3; i++) {
        sip_round(hash);
    }
    return hash->a ^ hash->b ^ hash->c ^ hash->d;
}

/* ---- Bytes ---- */

void answer_init(struct consul_answer *answer, const char *path) {
    *answer = (struct consul_answer){.status = 200,
                                     .type = "application/json",
                                     .body = {.keeps_utf8 = true, .may_fail = true},
                                     .hash = sip_start(0, 0)};
    json_write_raw(&answer->body, path);
    answer_replace_bytes(answer, NULL, 0);
}

void answer_replace_bytes(struct consul_answer *answer, const void *bytes, size_t size) {
    answer_pause_hash(answer);
    answer->body.size = 0;
    json_write_bytes(&answer->body, bytes, size);
    answer_resume_hash(answer);
}

/* MemberData packets that are made by hand, for the tests of member data. */
#ifndef TESTS_ENGINE_DATA_PACKETS_H
#define TESTS_ENGINE_DATA_PACKETS_H

#include <stdio.h>
#include <string.h>

#include "common/test.h"

#include "engine/state.h"
#include "fixture.h"
#include "text.h"

enum { HEADER = 8, COUNT = 2, MEMBER = TEXT_ID_SIZE + 3, ITEM = MEMBER + 4 + 2, ANSWER = 16, ASK = 15 };

static inline void with_data(struct fixture *f) {
    f->config.repair = true;
    f->config.periodic_gossip = (struct selkie_periodic){SELKIE_MS(200), 1};
    restart(f);
}

/* ---- fields ---- */

struct fields {
    unsigned char bytes[TEXT_PACKET_MAX];
    size_t size;
};

static inline void put(struct fields *fields, uint64_t number, unsigned size) {
    for (unsigned i = 0; i < size; i++) {
        fields->bytes[fields->size++] = (unsigned char)(number >> 8 * i);
    }
}

static inline void put_text(struct fields *fields, const char *text) {
    memcpy(fields->bytes + fields->size, text, strlen(text));
    fields->size += strlen(text);
}

static inline void put_item(struct fields *fields, const char *owner, uint32_t version, const char *data) {
    put_text(fields, owner);
    put(fields, 0, 3);
    put(fields, version, 4);
    put(fields, strlen(data), 2);
    put_text(fields, data);
}

static inline int hear_fields(struct fixture *f, const char *source, const struct fields *fields) {
    unsigned char bytes[2 * TEXT_PACKET_MAX];
    char header[64];
    snprintf(header, sizeof header, "member-data from %s@0 ()", source);
    size_t size = text_to_packet(header, selkie_identity(f->engine), bytes);
    memcpy(bytes + size, fields->bytes, fields->size);
    return hear_bytes(f, bytes, size + fields->size);
}

/* B1 says that this is new. */
static inline int receive_changed_data(struct fixture *f, const char *owner, uint32_t version, const char *data) {
    struct fields fields = {.size = 0};
    put(&fields, 3, 1);
    put_item(&fields, owner, version, data);
    return hear_fields(f, "B1", &fields);
}

#define expect_data(f, owner, text) expect_data_at((f), (owner), (text), __LINE__)
static inline void expect_data_at(const struct fixture *f, const char *owner, const char *text, int line) {
    size_t size = 1;
    const void *data = selkie_member_data(f->engine, owner, &size);
    if (text == NULL ? data != NULL || size != 0 : size != strlen(text) || memcmp(data, text, size) != 0) {
        fail_msg("line %d: %s has \"%.*s\"", line, owner, (int)size, (const char *)data);
    }
}

/* The fields of the packet that was sent last. */
static inline const unsigned char *sent_fields(const struct fixture *f) {
    return f->engine->packet + HEADER + COUNT;
}

#endif

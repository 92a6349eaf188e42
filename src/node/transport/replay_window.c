#include "node/transport/replay_window.h"

#include <string.h>

#include "base/fnv.h"
#include "base/panic.h"
#include "node/core/state.h"

enum { INITIAL_CAPACITY = 16, EVICTION_SAMPLES = 8 };

/* ---- The window ---- */

static bool test_and_set(struct session *session, uint64_t counter) {
    uint64_t *word = &session->seen[counter % SESSION_WINDOW / 64], bit = UINT64_C(1) << counter % 64;
    bool was_set = (*word & bit) != 0;
    *word |= bit;
    return was_set;
}

/* Slides the window up to this counter, and clears the bits that are reused. */
static void advance_window(struct session *session, uint64_t counter) {
    SELKIE_ASSERT(counter > session->highest);
    if (counter - session->highest >= SESSION_WINDOW) {
        memset(session->seen, 0, sizeof session->seen);
    } else {
        for (uint64_t passed = counter; passed > session->highest; passed--) { /* counting up could overflow */
            session->seen[passed % SESSION_WINDOW / 64] &= ~(UINT64_C(1) << passed % 64);
        }
    }
    session->highest = counter;
}

bool session_is_replay(const struct session *session, uint64_t counter) {
    if (counter > session->highest) {
        return false;
    }
    return session->highest - counter >= SESSION_WINDOW ||
           (session->seen[counter % SESSION_WINDOW / 64] >> counter % 64 & 1) != 0;
}

bool session_accept(struct session *session, uint64_t counter) {
    if (counter > session->highest) {
        advance_window(session, counter);
    }
    return session->highest - counter < SESSION_WINDOW && !test_and_set(session, counter);
}

/* ---- Addresses ---- */

/* Only holders of the key can choose addresses, so an unkeyed hash is enough. */
static struct session **bucket_of(const struct sessions *sessions, const struct selkie_inet *address) {
    uint32_t hash = fnv_add(FNV_INIT, address, SELKIE_INET_ADDR_SIZE);
    return &sessions->buckets[(hash ^ hash >> 16) & (sessions->capacity - 1)];
}

static bool has_address(const struct session *session) {
    return selkie_inet_port(&session->address) != 0;
}

static void link_address(const struct sessions *sessions, struct session *session) {
    struct session **bucket = bucket_of(sessions, &session->address);
    session->next = *bucket;
    *bucket = session;
}

static void unlink_address(const struct sessions *sessions, struct session *session) {
    struct session **at = bucket_of(sessions, &session->address);
    while (*at != NULL && *at != session) {
        at = &(*at)->next;
    }
    SELKIE_ASSERT(*at != NULL); /* a session with an address is in the bucket of that address */
    *at = session->next;
    session->address = (struct selkie_inet){.port = {0}};
}

struct session *sessions_at(const struct sessions *sessions, const struct selkie_inet *address) {
    struct session *session = sessions->capacity > 0 ? *bucket_of(sessions, address) : NULL;
    while (session != NULL && !selkie_inet_same_address(&session->address, address)) {
        session = session->next;
    }
    return session;
}

void sessions_bind(struct sessions *sessions, struct session *session, const struct selkie_inet *address) {
    struct session *former = sessions_at(sessions, address);
    if (former == session) {
        return;
    }
    if (former != NULL) {
        unlink_address(sessions, former);
        former->used_at = 0; /* evict it first */
    }
    if (has_address(session)) {
        unlink_address(sessions, session);
    }
    session->address = *address;
    if (has_address(session)) {
        link_address(sessions, session);
    }
}

/* ---- The table ---- */

/* Returns the index of a session, or the free index at which it would be inserted. */
static uint32_t index_of(const struct sessions *sessions, uint64_t id) {
    uint32_t index = (uint32_t)id & (sessions->capacity - 1);
    while (sessions->table[index] != NULL && sessions->table[index]->id != id) {
        index = (index + 1) & (sessions->capacity - 1);
    }
    return index;
}

struct session *sessions_find(const struct sessions *sessions, uint64_t id) {
    return sessions->capacity > 0 ? sessions->table[index_of(sessions, id)] : NULL;
}

static size_t table_size(uint32_t capacity) {
    return capacity * sizeof(struct session *) * 2;
}

static void free_table(selkie_node *node, struct session **table, uint32_t capacity) {
    node_release(node, table, table_size(capacity));
}

/* Keeps the load factor at or below 3/4. */
static bool reserve_entry(selkie_node *node) {
    struct sessions *sessions = &node->sessions, larger = *sessions;
    if (sessions->count < sessions->capacity / 4 * 3) {
        return true;
    }
    larger.capacity = sessions->capacity > 0 ? 2 * sessions->capacity : INITIAL_CAPACITY;
    larger.table = node_allocate(node, table_size(larger.capacity));
    if (larger.table == NULL) {
        return false;
    }
    memset(larger.table, 0, table_size(larger.capacity));
    larger.buckets = larger.table + larger.capacity;
    for (uint32_t i = 0; i < sessions->capacity; i++) {
        struct session *session = sessions->table[i];
        if (session == NULL) {
            continue;
        }
        larger.table[index_of(&larger, session->id)] = session;
        if (has_address(session)) {
            link_address(&larger, session);
        }
    }
    free_table(node, sessions->table, sessions->capacity);
    *sessions = larger;
    return true;
}

struct session *sessions_add(selkie_node *node, uint64_t id, uint64_t base) {
    struct session *session = reserve_entry(node) ? node_allocate(node, sizeof *session) : NULL;
    if (session == NULL) {
        return NULL;
    }
    *session = (struct session){.id = id, .base = base, .highest = base, .used_at = node->now};
    struct session **slot = &node->sessions.table[index_of(&node->sessions, id)];
    SELKIE_ASSERT(*slot == NULL); /* a second entry would have an empty window */
    *slot = session;
    node->sessions.count++;
    SELKIE_ASSERT(node->sessions.count < node->sessions.capacity); /* a search ends at a free slot */
    return session;
}

/* Backward-shift deletion: later entries of the probe sequence move into the hole. */
static void remove_at(selkie_node *node, uint32_t index) {
    struct sessions *sessions = &node->sessions;
    uint32_t mask = sessions->capacity - 1, hole = index;
    if (has_address(sessions->table[index])) {
        unlink_address(sessions, sessions->table[index]);
    }
    node_release(node, sessions->table[index], sizeof(struct session));
    for (uint32_t i = (index + 1) & mask; sessions->table[i] != NULL; i = (i + 1) & mask) {
        uint32_t home = (uint32_t)sessions->table[i]->id & mask;
        if (((i - home) & mask) >= ((i - hole) & mask)) {
            sessions->table[hole] = sessions->table[i];
            hole = i;
        }
    }
    sessions->table[hole] = NULL;
    sessions->count--;
}

/* Approximates LRU: evicts the least recently used session of a random sample. */
bool sessions_evict(selkie_node *node, uint32_t maximum) {
    const struct sessions *sessions = &node->sessions;
    if (sessions->count <= maximum) {
        return false;
    }
    uint32_t mask = sessions->capacity - 1, oldest = 0, index, samples = 0;
    node_random(node, &index, sizeof index);
    for (uint64_t used_at = UINT64_MAX; samples < EVICTION_SAMPLES && samples < sessions->count; index++) {
        const struct session *session = sessions->table[index & mask];
        samples += session != NULL ? 1 : 0;
        if (session != NULL && session->used_at < used_at) {
            used_at = session->used_at;
            oldest = index & mask;
        }
    }
    remove_at(node, oldest);
    return true;
}

void sessions_free(selkie_node *node) {
    struct sessions *sessions = &node->sessions;
    for (uint32_t i = 0; i < sessions->capacity; i++) {
        node_release(node, sessions->table[i], sizeof(struct session));
    }
    free_table(node, sessions->table, sessions->capacity);
}

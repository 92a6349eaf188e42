#include "node/transport/replay_window.h"

#include <string.h>

#include "base/fnv.h"
#include "base/panic.h"
#include "node/core/state.h"

/* ---- The window (P31.19) ---- */

static size_t word_of(uint64_t counter) {
    return (size_t)(counter % SESSION_WINDOW / 64);
}

static uint64_t bit_of(uint64_t counter) {
    return UINT64_C(1) << counter % 64;
}

/* Slides the window up to this counter, and clears the bits that are reused. */
static void advance_window(struct replay_window *window, uint64_t counter) {
    SELKIE_ASSERT(counter > window->highest);
    if (counter - window->highest >= SESSION_WINDOW) {
        memset(window->seen, 0, sizeof window->seen);
    } else {
        for (uint64_t passed = counter; passed > window->highest; passed--) { /* counting up could overflow */
            window->seen[word_of(passed)] &= ~bit_of(passed);
        }
    }
    window->highest = counter;
}

bool replay_window_has_seen(const struct replay_window *window, uint64_t counter) {
    if (counter > window->highest) {
        return false;
    }
    if (window->highest - counter >= SESSION_WINDOW) {
        return true; /* we no longer know whether it has arrived */
    }
    return (window->seen[word_of(counter)] & bit_of(counter)) != 0;
}

bool replay_window_accept(struct replay_window *window, uint64_t counter) {
    if (replay_window_has_seen(window, counter)) {
        return false;
    }
    if (counter > window->highest) {
        advance_window(window, counter);
    }
    window->seen[word_of(counter)] |= bit_of(counter);
    return true;
}

/* ---- Addresses. Only holders of the key can choose them and the IDs, so neither needs a keyed hash ---- */

static uint32_t hash_address(const struct selkie_inet *address) {
    uint32_t hash = fnv_add(FNV_INIT, address, SELKIE_INET_ADDR_SIZE);
    return hash ^ hash >> 16;
}

static void clear_session_address(selkie_node *node, struct session *session) {
    if (selkie_inet_port(&session->address) != 0) {
        hash_table_remove(&node->sessions.by_address, &session->by_address, &node->allocator);
        session->address = (struct selkie_inet){.port = {0}};
    }
}

struct session *sessions_at(const struct sessions *sessions, const struct selkie_inet *address) {
    HASH_TABLE_EACH_MATCH (session, &sessions->by_address, hash_address(address), struct session, by_address) {
        if (selkie_inet_same_address(&session->address, address)) {
            return session;
        }
    }
    return NULL;
}

/* P31.21: an address has one session, so the former session there loses the address, and becomes the first to be
 * evicted. The port 0 stands for no address. */
void sessions_set_address(selkie_node *node, struct session *session, const struct selkie_inet *address) {
    struct sessions *sessions = &node->sessions;
    struct session *former = sessions_at(sessions, address);
    if (former == session) {
        return;
    }
    if (former != NULL) {
        clear_session_address(node, former);
        list_remove(&sessions->by_use, &former->by_use);
        list_prepend(&sessions->by_use, &former->by_use);
    }
    clear_session_address(node, session);
    if (selkie_inet_port(address) != 0) {
        session->address = *address;
        hash_table_add(&sessions->by_address, &session->by_address, hash_address(address), &node->allocator);
    }
}

/* ---- The table. An ID is its own hash ---- */

struct session *sessions_find(const struct sessions *sessions, uint64_t id) {
    return CONTAINER_OF(hash_table_find(&sessions->by_id, id), struct session, by_id);
}

struct session *sessions_add(selkie_node *node, uint64_t id, uint64_t base) {
    SELKIE_ASSERT(sessions_find(&node->sessions, id) == NULL); /* a second entry would have an empty window */
    struct session *session = node_allocate(node, sizeof *session);
    if (session == NULL) {
        return NULL;
    }
    *session = (struct session){.id = id, .base = base, .window.highest = base};
    hash_table_add(&node->sessions.by_id, &session->by_id, id, &node->allocator);
    list_append(&node->sessions.by_use, &session->by_use);
    return session;
}

void sessions_touch(struct sessions *sessions, struct session *session) {
    list_remove(&sessions->by_use, &session->by_use);
    list_append(&sessions->by_use, &session->by_use);
}

bool sessions_evict(selkie_node *node, uint32_t maximum) {
    struct sessions *sessions = &node->sessions;
    if (sessions->by_id.count <= maximum) {
        return false;
    }
    struct session *oldest = LIST_POP(&sessions->by_use, struct session, by_use);
    clear_session_address(node, oldest);
    hash_table_remove(&sessions->by_id, &oldest->by_id, &node->allocator);
    node_release(node, oldest, sizeof *oldest);
    return true;
}

void sessions_free(selkie_node *node) {
    LIST_EACH_SAFE (session, &node->sessions.by_use, struct session, by_use) {
        node_release(node, session, sizeof *session);
    }
    hash_table_free(&node->sessions.by_id, &node->allocator);
    hash_table_free(&node->sessions.by_address, &node->allocator);
}

#include "node/transport/replay_window.h"

#include <string.h>

#include "base/panic.h"
#include "node/core/fnv.h"
#include "node/core/state.h"

enum { ROOM_FIRST = 16, TRIM_TRIES = 8 };

/* ---- The window ---- */

static bool test_and_set(struct session *session, uint64_t counter) {
    uint64_t *word = &session->seen[counter % SESSION_WINDOW / 64], bit = UINT64_C(1) << counter % 64;
    bool was = (*word & bit) != 0;
    *word |= bit;
    return was;
}

/* Forgets what stood in the places of the counters up to this one. */
static void advance(struct session *session, uint64_t counter) {
    SELKIE_ASSERT(counter > session->highest);
    if (counter - session->highest >= SESSION_WINDOW) {
        memset(session->seen, 0, sizeof session->seen);
    } else {
        for (uint64_t passed = counter; passed > session->highest; passed--) { /* upwards, it could wrap */
            session->seen[passed % SESSION_WINDOW / 64] &= ~(UINT64_C(1) << passed % 64);
        }
    }
    session->highest = counter;
}

bool session_has(const struct session *session, uint64_t counter) {
    if (counter > session->highest) {
        return false;
    }
    return session->highest - counter >= SESSION_WINDOW ||
           (session->seen[counter % SESSION_WINDOW / 64] >> counter % 64 & 1) != 0;
}

bool session_take(struct session *session, uint64_t counter) {
    if (counter > session->highest) {
        advance(session, counter);
    }
    return session->highest - counter < SESSION_WINDOW && !test_and_set(session, counter);
}

/* ---- Addresses ---- */

/* Only who has the key can choose addresses, so a simple hash will do. */
static struct session **list_of(const struct sessions *sessions, const struct selkie_inet *address) {
    uint32_t hash = fnv_add(FNV_INIT, address, SELKIE_INET_ADDR_SIZE);
    return &sessions->lists[(hash ^ hash >> 16) & (sessions->room - 1)];
}

static bool is_placed(const struct session *session) {
    return selkie_inet_port(&session->address) != 0;
}

static void add_to_list(const struct sessions *sessions, struct session *session) {
    struct session **list = list_of(sessions, &session->address);
    session->next = *list;
    *list = session;
}

static void displace(const struct sessions *sessions, struct session *session) {
    struct session **at = list_of(sessions, &session->address);
    while (*at != session) {
        SELKIE_ASSERT(*at != NULL); /* a session with an address is in the list of that address */
        at = &(*at)->next;
    }
    *at = session->next;
    session->address = (struct selkie_inet){.port = {0}};
}

struct session *sessions_at(const struct sessions *sessions, const struct selkie_inet *address) {
    struct session *session = sessions->room > 0 ? *list_of(sessions, address) : NULL;
    while (session != NULL && !selkie_inet_same_address(&session->address, address)) {
        session = session->next;
    }
    return session;
}

void sessions_place(struct sessions *sessions, struct session *session, const struct selkie_inet *address) {
    struct session *former = sessions_at(sessions, address);
    if (former == session) {
        return;
    }
    if (former != NULL) {
        displace(sessions, former);
        former->used_at = 0; /* it is the first to be forgotten */
    }
    if (is_placed(session)) {
        displace(sessions, session);
    }
    session->address = *address;
    if (is_placed(session)) {
        add_to_list(sessions, session);
    }
}

/* ---- The table ---- */

/* Where a session is, or the free place where it would be. */
static uint32_t place_of(const struct sessions *sessions, uint64_t id) {
    uint32_t place = (uint32_t)id & (sessions->room - 1);
    while (sessions->table[place] != NULL && sessions->table[place]->id != id) {
        place = (place + 1) & (sessions->room - 1);
    }
    return place;
}

struct session *sessions_find(const struct sessions *sessions, uint64_t id) {
    return sessions->room > 0 ? sessions->table[place_of(sessions, id)] : NULL;
}

static size_t table_size(uint32_t room) {
    return room * sizeof(struct session *) * 2;
}

static void free_table(selkie_node *node, struct session **table, uint32_t room) {
    node_release(node, table, table_size(room));
}

/* Keeps a quarter of the table free. */
static bool make_room(selkie_node *node) {
    struct sessions *sessions = &node->sessions, larger = *sessions;
    if (sessions->count < sessions->room / 4 * 3) {
        return true;
    }
    larger.room = sessions->room > 0 ? 2 * sessions->room : ROOM_FIRST;
    larger.table = node_allocate(node, table_size(larger.room));
    if (larger.table == NULL) {
        return false;
    }
    memset(larger.table, 0, table_size(larger.room));
    larger.lists = larger.table + larger.room;
    for (uint32_t i = 0; i < sessions->room; i++) {
        struct session *session = sessions->table[i];
        if (session == NULL) {
            continue;
        }
        larger.table[place_of(&larger, session->id)] = session;
        if (is_placed(session)) {
            add_to_list(&larger, session);
        }
    }
    free_table(node, sessions->table, sessions->room);
    *sessions = larger;
    return true;
}

struct session *sessions_add(selkie_node *node, uint64_t id, uint64_t base) {
    struct session *session = make_room(node) ? node_allocate(node, sizeof *session) : NULL;
    if (session == NULL) {
        return NULL;
    }
    *session = (struct session){.id = id, .base = base, .highest = base, .used_at = node->now};
    struct session **slot = &node->sessions.table[place_of(&node->sessions, id)];
    SELKIE_ASSERT(*slot == NULL); /* a second entry would have an empty window */
    *slot = session;
    node->sessions.count++;
    SELKIE_ASSERT(node->sessions.count < node->sessions.room); /* a search ends at a free slot */
    return session;
}

/* Empties a place, and move those up that could not have it. */
static void remove_at(selkie_node *node, uint32_t place) {
    struct sessions *sessions = &node->sessions;
    uint32_t mask = sessions->room - 1, free = place;
    if (is_placed(sessions->table[place])) {
        displace(sessions, sessions->table[place]);
    }
    node_release(node, sessions->table[place], sizeof(struct session));
    for (uint32_t i = (place + 1) & mask; sessions->table[i] != NULL; i = (i + 1) & mask) {
        uint32_t wanted = (uint32_t)sessions->table[i]->id & mask;
        if (((i - wanted) & mask) >= ((i - free) & mask)) {
            sessions->table[free] = sessions->table[i];
            free = i;
        }
    }
    sessions->table[free] = NULL;
    sessions->count--;
}

/* The one of some that was not used for longest. */
bool sessions_trim(selkie_node *node, uint32_t most) {
    const struct sessions *sessions = &node->sessions;
    if (sessions->count <= most) {
        return false;
    }
    uint32_t mask = sessions->room - 1, oldest = 0, place, tries = 0;
    node_random(node, &place, sizeof place);
    for (uint64_t used_at = UINT64_MAX; tries < TRIM_TRIES && tries < sessions->count; place++) {
        const struct session *session = sessions->table[place & mask];
        tries += session != NULL ? 1 : 0;
        if (session != NULL && session->used_at < used_at) {
            used_at = session->used_at;
            oldest = place & mask;
        }
    }
    remove_at(node, oldest);
    return true;
}

void sessions_free(selkie_node *node) {
    struct sessions *sessions = &node->sessions;
    for (uint32_t i = 0; i < sessions->room; i++) {
        node_release(node, sessions->table[i], sizeof(struct session));
    }
    free_table(node, sessions->table, sessions->room);
}

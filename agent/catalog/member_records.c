#include "agent/catalog/member_records.h"

#include "agent/agent_state.h"
#include "cli/memory.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

enum {
    REVIEW_MS = 500,
    STALE_COST_MAX = 32 << 20, /* of all members together: the store no longer limits their records */
    VANISHED_MS = 2000 /* a record that is gone for this long from a live member was withdrawn, whatever the digest */
};

struct cluster_records {
    void *members;     /* struct member_records, by address */
    struct list stale; /* the members with records that are not in the store */
    uv_timer_t timer;
    member_records_changed *readers[READER_COUNT];
};

/* ---- The records of one member ---- */

void known_record_release(struct known_record *known) {
    if (--known->references == 0) {
        free(known->record);
        free(known);
    }
}

/* Returns the index that the key has, or would have. */
static size_t index_of_key(const struct member_records *records, const char *key) {
    size_t low = 0, high = records->count;
    while (low < high) {
        const size_t middle = (low + high) / 2;
        if (strcmp(records->items[middle]->key, key) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static struct known_record *find_record(const struct member_records *records, const char *key) {
    const size_t index = index_of_key(records, key);
    return index < records->count && strcmp(records->items[index]->key, key) == 0 ? records->items[index] : NULL;
}

static void mark_vanished(struct member_records *records, struct known_record *known, uint64_t now_ms) {
    if (known->state == RECORD_STORED) {
        known->state = RECORD_VANISHED;
        known->vanished_ms = now_ms;
        records->stored_count--;
        records->digest -= record_key_digest(known->key);
    }
}

static void remove_at(struct member_records *records, size_t index) {
    struct known_record *known = records->items[index];
    mark_vanished(records, known, 0);
    records->cost -= known->cost;
    records->count--;
    memmove(records->items + index, records->items + index + 1, (records->count - index) * sizeof(void *));
    known_record_release(known);
}

static void remove_stale(struct member_records *records) {
    for (size_t i = records->count; i > 0 && records->count > records->stored_count; i--) {
        if (records->items[i - 1]->state != RECORD_STORED) {
            remove_at(records, i - 1);
        }
    }
}

static struct known_record *decode_entry(const struct selkie_kv_entry *entry) {
    const size_t key_size = strlen(entry->key) + 1;
    struct known_record *known = memory_zeroed(1, sizeof *known + key_size);
    memcpy(known->key, entry->key, key_size);
    known->references = 1;
    known->owner = entry->member;
    known->record = record_decode(entry->key, entry->value, entry->value_size);
    if (known->record != NULL) {
        known->address = record_identity(known->record).address;
        known->cost = record_cost(known->record, entry->value_size);
    }
    return known;
}

static bool has_room(const struct member_records *records, const struct known_record *known) {
    return records->count < MEMBER_RECORDS_MAX && records->cost + known->cost <= MEMBER_RECORD_BYTES_MAX;
}

static void put_entry(struct member_records *records, const struct selkie_kv_entry *entry) {
    struct known_record *known = decode_entry(entry);
    if (find_record(records, entry->key) != NULL) {
        remove_at(records, index_of_key(records, entry->key));
    }
    if (!has_room(records, known)) {
        remove_stale(records);
    }
    if (!has_room(records, known)) {
        known_record_release(known);
        return;
    }
    const size_t index = index_of_key(records, entry->key);
    records->items = memory_for_one_more(records->items, records->count, &records->capacity, sizeof(void *));
    memmove(records->items + index + 1, records->items + index, (records->count - index) * sizeof(void *));
    records->items[index] = known;
    records->count++;
    records->stored_count++;
    records->cost += known->cost;
    records->digest += record_key_digest(known->key);
}

/* ---- Records that are not in the store ---- */

static bool matches_digest(const struct member_records *records, const struct selkie_node_member *member) {
    const uint32_t digest = selkie_node_record_digest(member);
    return digest == 0 || (records != NULL && records->digest == digest);
}

/* The digest may lag behind for as long as a member keeps registering, so a withdrawal must not wait for it. `member`
 * is NULL if the node does not list it. */
static void review_vanished(struct member_records *records, const struct selkie_node_member *member, uint64_t now_ms) {
    for (size_t i = records->count; i > 0; i--) {
        struct known_record *known = records->items[i - 1];
        if (known->state == RECORD_STORED || (known->state == RECORD_KEPT && member != NULL)) {
            continue;
        }
        if (member != NULL && (member->status == SELKIE_MEMBER_FAILED ||
                               memcmp(&member->address, &known->owner, sizeof known->owner) != 0)) {
            known->state = RECORD_KEPT;
        } else if (now_ms - known->vanished_ms >= VANISHED_MS) {
            remove_at(records, i - 1);
        }
    }
}

bool member_is_hidden(const selkie_node *node, const struct selkie_inet *address) {
    struct selkie_node_member listed;
    struct selkie_member member;
    return !selkie_node_find(node, address, &listed) && selkie_find(selkie_node_engine(node), address, &member) &&
           member.state != SELKIE_DOWN;
}

/* Returns true if it has dropped a record. */
static bool review_stale(const struct agent *agent, struct member_records *records, bool is_thorough) {
    struct selkie_node_member member;
    const size_t count = records->count;
    const bool is_known = selkie_node_find(agent->member.node, &records->address, &member);
    const bool has_data = is_known && member.status != SELKIE_MEMBER_FAILED && member.name[0] != '\0';
    if (is_known && (member.status == SELKIE_MEMBER_LEFT || (has_data && matches_digest(records, &member)))) {
        remove_stale(records);
    } else if (is_thorough && count > records->stored_count &&
               !member_is_hidden(agent->member.node, &records->address)) {
        review_vanished(records, is_known ? &member : NULL, uv_now(&agent->loop));
    }
    return records->count != count;
}

/* ---- All members ---- */

static int compare_owners(const void *a, const void *b) {
    return memcmp(a, b, SELKIE_INET_ADDR_SIZE); /* the address comes first */
}

static struct member_records *find_owner(const struct cluster_records *cluster, const struct selkie_inet *address) {
    void *const *node = cluster != NULL ? tfind(address, &cluster->members, compare_owners) : NULL;
    return node != NULL ? *node : NULL;
}

static void free_owner(struct cluster_records *cluster, struct member_records *records) {
    (void)tdelete(records, &cluster->members, compare_owners);
    while (records->count > 0) {
        remove_at(records, records->count - 1);
    }
    free(records->items);
    free(records);
}

static void on_review_due(uv_timer_t *timer);

/* Frees `records` if none are left. */
static void finish_change(struct agent *agent, struct member_records *records) {
    struct cluster_records *cluster = agent->cluster_records;
    const bool was_stale = list_contains(&cluster->stale, &records->stale_link);
    if (was_stale && records->count == records->stored_count) {
        list_remove(&cluster->stale, &records->stale_link);
    } else if (!was_stale && records->count > records->stored_count) {
        list_append(&cluster->stale, &records->stale_link);
    }
    if (!list_is_empty(&cluster->stale) && !uv_is_active((uv_handle_t *)&cluster->timer)) {
        (void)uv_timer_start(&cluster->timer, on_review_due, REVIEW_MS, REVIEW_MS);
    }
    for (size_t i = 0; i < READER_COUNT; i++) {
        if (cluster->readers[i] != NULL) {
            cluster->readers[i](agent, &records->address);
        }
    }
    if (records->count == 0) {
        free_owner(cluster, records);
    }
}

/* The node does not report that a failed member has been marked as left. */
static void on_review_due(uv_timer_t *timer) {
    struct agent *agent = timer->data;
    size_t cost = 0;
    LIST_EACH_SAFE (records, &agent->cluster_records->stale, struct member_records, stale_link) {
        cost += records->cost;
        if (cost > STALE_COST_MAX) {
            cost -= records->cost;
            remove_stale(records);
            finish_change(agent, records);
        } else if (review_stale(agent, records, true)) {
            finish_change(agent, records);
        }
    }
    if (list_is_empty(&agent->cluster_records->stale)) {
        (void)uv_timer_stop(timer);
    }
}

void member_records_follow(struct agent *agent, const struct selkie_inet *address) {
    struct member_records *records = find_owner(agent->cluster_records, address);
    if (records != NULL && review_stale(agent, records, true)) {
        finish_change(agent, records);
    }
}

/* Returns NULL once the agent has left. */
static struct cluster_records *start_records(struct agent *agent) {
    if (agent->cluster_records == NULL && !agent->context.has_left) {
        agent->cluster_records = memory_zeroed(1, sizeof *agent->cluster_records);
        (void)uv_timer_init(&agent->loop, &agent->cluster_records->timer);
        uv_unref((uv_handle_t *)&agent->cluster_records->timer);
        agent->cluster_records->timer.data = agent;
    }
    return agent->cluster_records;
}

/* Returns NULL if the entry is no record, or the agent has left. Call finish_change afterwards. */
static struct member_records *find_or_add_owner(struct agent *agent, const struct selkie_kv_entry *entry) {
    struct cluster_records *cluster = record_is_entry(entry) ? start_records(agent) : NULL;
    if (cluster == NULL) {
        return NULL;
    }
    struct member_records *records = find_owner(cluster, &entry->member);
    if (records == NULL) {
        records = memory_zeroed(1, sizeof *records);
        records->address = entry->member;
        if (tsearch(records, &cluster->members, compare_owners) == NULL) {
            memory_exhausted();
        }
    }
    return records;
}

void member_records_keep(struct agent *agent, const struct selkie_kv_entry *entry) {
    struct member_records *records = find_or_add_owner(agent, entry);
    if (records == NULL) {
        return;
    }
    put_entry(records, entry);
    struct known_record *known = find_record(records, entry->key);
    if (known != NULL) {
        mark_vanished(records, known, uv_now(&agent->loop));
        known->state = RECORD_KEPT;
    }
    finish_change(agent, records);
}

void member_records_follow_entry(struct agent *agent, const struct selkie_kv_entry *entry) {
    struct member_records *records = find_or_add_owner(agent, entry);
    if (records == NULL) {
        return;
    }
    struct known_record *known = find_record(records, entry->key);
    if (entry->value != NULL) {
        put_entry(records, entry);
    } else if (known != NULL && memcmp(&known->owner, &entry->member, sizeof known->owner) == 0) {
        mark_vanished(records, known, uv_now(&agent->loop));
    }
    (void)review_stale(agent, records, false);
    finish_change(agent, records);
}

/* ---- Readers ---- */

const struct member_records *member_records_find(const struct agent *agent, const struct selkie_inet *address) {
    return find_owner(agent->cluster_records, address);
}

const struct instance_record *member_records_find_key(const struct agent *agent, const struct selkie_inet *address,
                                                      const char *key) {
    const struct member_records *records = member_records_find(agent, address);
    const struct known_record *known = records != NULL ? find_record(records, key) : NULL;
    return known != NULL ? known->record : NULL;
}

bool member_records_are_complete(const struct agent *agent, const struct selkie_node_member *member) {
    return matches_digest(member_records_find(agent, &member->address), member);
}

bool member_records_are_all_kept(const struct agent *agent, const struct selkie_node_member *member) {
    const struct member_records *records = member_records_find(agent, &member->address);
    struct member_records all = {.digest = 0};
    for (size_t i = 0; records != NULL && i < records->count; i++) {
        all.digest += record_key_digest(records->items[i]->key);
    }
    return matches_digest(&all, member);
}

void member_records_subscribe(struct agent *agent, enum records_reader reader, member_records_changed *changed) {
    if (start_records(agent) != NULL) {
        agent->cluster_records->readers[reader] = changed;
    }
}

static void free_cluster_records(uv_handle_t *timer) {
    free(CONTAINER_OF((uv_timer_t *)timer, struct cluster_records, timer));
}

void member_records_stop(struct agent *agent) {
    struct cluster_records *cluster = agent->cluster_records;
    if (cluster == NULL) {
        return;
    }
    while (cluster->members != NULL) {
        free_owner(cluster, *(struct member_records **)cluster->members);
    }
    uv_close((uv_handle_t *)&cluster->timer, free_cluster_records);
    agent->cluster_records = NULL;
}

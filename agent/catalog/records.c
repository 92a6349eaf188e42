/* The decoded records of each member, including this one.
 *
 * A record that is here but no longer in the store is called stale. A stale record is VANISHED while the reason is not
 * known. It is ORPHANED if the reason is that its writer has failed or restarted: the store then stops showing the
 * record, although nobody has withdrawn it. An orphaned record stays here until the member leaves or is forgotten,
 * until the records in the store match the member's digest again, or until the member's credential no longer allows the
 * record's service.
 *
 * A known_record wraps one entry of the store; its `record` is NULL if the value is invalid. A member has its records
 * in three sorted arrays: by_key has all, by_id and by_endpoint only the valid ones. `stored_count` and `digest` cover
 * only its records that are in the store. The cost of a record estimates its memory. A serial numbers a credential, and
 * is 0 if it is not known. A merge (merge.c) builds a member's instances from its records. */
#include "agent/catalog/state.h"
#include "base/fnv.h"
#include "base/minmax.h"
#include "selkie/private/agent.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

enum {
    /* For the members with stale records together, because the store does not limit these. Beyond it, the members that
     * failed longest ago lose their stale records. */
    STALE_COST_MAX = 32 << 20,
    VANISHED_MS = 2000 /* after this time, a vanished record counts as withdrawn */
};

/* ---- One record ---- */

/* Adds a text and a 16-bit number to the hash. In a list, the number is a letter that tells the lists apart. */
static uint64_t hash_item(uint64_t hash, const char *text, size_t number) {
    const unsigned char end[] = {0, (unsigned char)number, (unsigned char)(number >> 8)};
    return fnv64_add(fnv64_add(hash, text, strlen(text)), end, sizeof end);
}

/* Hashes the definition of an instance, without its checks and its drain, so that a change of the definition can be
 * detected. hash_item adds a text and a number, so the fixed fields are hashed in pairs. In the lists, a letter as the
 * number marks an item as a tag, metadata or an address. */
uint64_t records_hash_definition(const struct instance_record *record) {
    uint64_t hash = hash_item(FNV64_INIT, record->service, record->weight);
    hash = hash_item(hash, record->id, record->warning_weight);
    hash = hash_item(hash, record->host, record->port);
    hash = hash_item(hash, record->is_strict ? "strict" : "", record->has_tag_override);
    for (size_t i = 0; i < record->tag_count; i++) {
        hash = hash_item(hash, record->tags[i], 't');
    }
    for (size_t i = 0; i < record->meta_count; i++) {
        hash = hash_item(hash, record->meta[i].key, 'm');
        hash = hash_item(hash, record->meta[i].value, 0);
    }
    for (size_t i = 0; i < record->tagged_address_count; i++) {
        const struct record_address *address = &record->tagged_addresses[i];
        hash = hash_item(hash, address->tag, 'a');
        hash = hash_item(hash, address->host, address->port);
    }
    return hash;
}

/* Makes a known_record from an entry of the store. It notes the serial of the writer's credential, so that the record
 * can be dropped if that credential is revoked later. An entry with an invalid value also gets a known_record, because
 * its key counts in the member's digest. */
static struct known_record *decode_entry(const struct catalog *catalog, const struct selkie_kv_entry *entry) {
    const size_t key_size = strlen(entry->key) + 1;
    struct known_record *known = memory_zeroed(1, sizeof *known + key_size);
    struct selkie_credential_info credential;
    memcpy(known->key, entry->key, key_size);
    known->references = 1;
    known->writer = entry->member;
    known->serial = rows_find_credential(catalog, &entry->member, &credential) ? credential.serial : 0;
    known->record = record_decode(entry->key, entry->value, entry->value_size);
    if (known->record != NULL) {
        known->endpoint = record_identity(known->record).address;
        known->cost = record_cost(known->record, entry->value_size);
        known->definition_hash = records_hash_definition(known->record);
    }
    return known;
}

void records_release(struct known_record *known) {
    SELKIE_ASSERT(known->references > 0);
    if (--known->references == 0) {
        free(known->record);
        free(known);
    }
}

bool records_is_allowed(const struct known_record *known, const struct selkie_credential_info *credential) {
    char right[sizeof "service:" + SERVICE_NAME_SIZE];
    const char *service = known->key + strlen(RECORD_PREFIX);
    snprintf(right, sizeof right, "service:%.*s", (int)strcspn(service, "/"), service);
    return selkie_rights_allow(credential->rights, right);
}

/* ---- The records of one member ---- */

static int order_by_key(const void *known, const void *key) {
    return strcmp(((const struct known_record *)known)->key, key);
}

int records_order(const struct instance_record *a, const struct instance_record *b) {
    const int order = strcasecmp(a->service, b->service);
    return order != 0 ? order : strcmp(a->id, b->id);
}

static int order_by_id(const void *known, const void *record) {
    return records_order(((const struct known_record *)known)->record, record);
}

static int compare_endpoint(const struct known_record *known, const char *service, const struct selkie_inet *address) {
    const int order = order_by_address(&known->endpoint, address);
    return order != 0 ? order : strcasecmp(known->record->service, service);
}

int records_order_by_endpoint(const void *known, const void *id) {
    const struct instance_id *endpoint = id;
    return compare_endpoint(known, endpoint->service, &endpoint->address);
}

static int order_by_endpoint(const void *a, const void *b) {
    const struct known_record *other = b;
    return compare_endpoint(a, other->record->service, &other->endpoint);
}

static int order_by_endpoint_and_id(const void *a, const void *b) {
    const struct known_record *one = a, *other = b;
    const int order = order_by_endpoint(one, other);
    return order != 0 ? order : strcmp(one->record->id, other->record->id);
}

/* The record stays in the arrays, but no longer counts as being in the store. */
static void mark_vanished(struct member_records *records, struct known_record *known, uint64_t now_ms) {
    if (known->state == RECORD_STORED) {
        known->state = RECORD_VANISHED;
        known->vanished_ms = now_ms;
        records->stored_count--;
        records->digest -= record_key_digest(known->key);
    }
}

/* Makes the next merge visit this record. A merge skips the unchanged records at the head and at the tail of by_id, so
 * this shortens both ranges until they exclude the record. Call it while the record is in by_id: after adding it, or
 * before removing or replacing it. Returns its index there. */
static size_t mark_unmerged(struct member_records *records, const struct known_record *known) {
    const struct sorted *by_id = &records->by_id;
    const size_t index = sorted_search(by_id->items, by_id->count, order_by_id, known->record, SORTED_AT);
    records->merged.head_count = min_size(records->merged.head_count, index);
    records->merged.tail_count = min_size(records->merged.tail_count, by_id->count - 1 - index);
    return index;
}

static void count_as_stored(struct member_records *records, const struct known_record *known) {
    records->stored_count++;
    records->cost += known->cost;
    records->digest += record_key_digest(known->key);
}

/* Takes the record out of the member's arrays and sums, and releases their reference to it. */
static void remove_record(struct member_records *records, struct known_record *known) {
    mark_vanished(records, known, 0); /* takes it out of stored_count and the digest */
    records->cost -= known->cost;
    sorted_remove(&records->by_key, order_by_key, known->key, known);
    if (known->record != NULL) {
        (void)mark_unmerged(records, known); /* so that the next merge drops its instance */
        sorted_remove(&records->by_id, order_by_id, known->record, known);
        sorted_remove(&records->by_endpoint, order_by_endpoint_and_id, known, known);
    }
    records_release(known);
}

static bool has_stale(const struct member_records *records) {
    SELKIE_ASSERT(records->by_key.count >= records->stored_count);
    return records->by_key.count > records->stored_count;
}

static void remove_stale(struct member_records *records) {
    for (size_t i = records->by_key.count; has_stale(records); i--) {
        struct known_record *known = records->by_key.items[i - 1];
        if (known->state != RECORD_STORED) {
            remove_record(records, known);
        }
    }
}

static bool has_capacity(const struct member_records *records, const struct known_record *known) {
    return records->by_key.count < MEMBER_RECORDS_MAX && records->cost + known->cost <= MEMBER_RECORD_BYTES_MAX;
}

/* Returns true if the new record sorts like the previous one in all three arrays, and fits. Both have the same key, and
 * so the same service and ID, which leaves the endpoint. */
static bool can_replace_in_place(const struct member_records *records, const struct known_record *previous,
                                 const struct known_record *known) {
    if (previous->record == NULL || known->record == NULL || order_by_endpoint_and_id(previous, known) != 0) {
        return false;
    }
    return records->cost - previous->cost + known->cost <= MEMBER_RECORD_BYTES_MAX;
}

/* Puts `known` into the positions that `previous` has in all three arrays, and releases `previous`. This is the fast
 * path for the usual change, which is only of health or drain: a removal and an insertion would each move half of every
 * array. */
static void replace_in_place(struct member_records *records, struct known_record *previous,
                             struct known_record *known) {
    const size_t index = mark_unmerged(records, previous);
    SELKIE_ASSERT(records->by_id.items[index] == previous);
    records->by_id.items[index] = known;
    sorted_exchange(&records->by_key, order_by_key, previous->key, previous, known);
    sorted_exchange(&records->by_endpoint, order_by_endpoint_and_id, previous, previous, known);
    mark_vanished(records, previous, 0); /* takes it out of stored_count and the digest */
    records->cost -= previous->cost;
    records_release(previous);
    count_as_stored(records, known);
}

/* Adds the record, or replaces the one with its key, and takes ownership of it. Returns false, and releases it, if the
 * member would exceed its limits even without its stale records. */
static bool put_record(struct member_records *records, struct known_record *known) {
    struct known_record *previous = sorted_find(&records->by_key, order_by_key, known->key);
    if (previous != NULL && can_replace_in_place(records, previous, known)) {
        replace_in_place(records, previous, known);
        return true;
    }
    if (previous != NULL) {
        remove_record(records, previous);
    }
    if (!has_capacity(records, known)) {
        remove_stale(records); /* a record that is in the store matters more than the stale ones */
    }
    if (!has_capacity(records, known)) {
        records_release(known);
        return false;
    }
    sorted_insert(&records->by_key, order_by_key, known->key, known);
    if (known->record != NULL) {
        sorted_insert(&records->by_id, order_by_id, known->record, known);
        sorted_insert(&records->by_endpoint, order_by_endpoint_and_id, known, known);
        (void)mark_unmerged(records, known);
    }
    count_as_stored(records, known);
    return true;
}

/* ---- Records that are not in the store ---- */

/* A member that announces no digest has nothing that could be missing. */
static bool matches_digest(uint32_t digest, uint32_t announced) {
    return announced == 0 || announced == digest;
}

/* Compares the generation too. */
static bool is_written_by(const struct known_record *known, const struct selkie_row *row) {
    return memcmp(&row->identity, &known->writer, sizeof known->writer) == 0;
}

/* Returns true if the record's writer has failed or restarted. */
static bool has_lost_writer(const struct known_record *known, const struct selkie_row *row) {
    return row->standing == SELKIE_STANDING_FAILED || !is_written_by(known, row);
}

/* Marks a stale record as orphaned if its writer has failed or restarted. Any other stale record was withdrawn by its
 * member, and is removed VANISHED_MS after it left the store. The removal does not wait until the member's digest
 * matches, because that may never happen while the member keeps registering instances. If the node no longer lists the
 * member, orphaned records are removed too. */
static void orphan_or_expire_stale(struct member_records *records, const struct selkie_row *row, uint64_t now_ms) {
    for (size_t i = records->by_key.count; i > 0; i--) {
        struct known_record *known = records->by_key.items[i - 1];
        if (known->state == RECORD_STORED) {
            continue;
        }
        if (row->is_listed && has_lost_writer(known, row)) {
            known->state = RECORD_ORPHANED;
        }
        const bool is_orphaned = row->is_listed && known->state == RECORD_ORPHANED;
        if (!is_orphaned && now_ms - known->vanished_ms >= VANISHED_MS) {
            remove_record(records, known);
        }
    }
}

/* Returns the serial below which the credentials of this name are revoked, or 0 if none is. */
static uint64_t lowest_valid_serial(const selkie_node *node, const struct selkie_credential_info *credential) {
    struct selkie_revocation revocation;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_revocation(node, &cursor, &revocation);) {
        if (strcmp(revocation.name, credential->name) == 0 &&
            strcmp(revocation.authority, credential->authority) == 0) {
            return revocation.before;
        }
    }
    return 0;
}

/* Removes the orphaned records that were signed with a revoked credential, or whose service the member's current
 * credential does not allow. The store cannot do that, because it no longer has them. Waiting until the member's digest
 * matches would be unsafe: the member chooses its digest, and could make the records stay forever. */
static void remove_unauthorized_orphans(const struct catalog *catalog, struct member_records *records,
                                        const struct selkie_row *row) {
    struct selkie_credential_info credential;
    if (!rows_find_credential(catalog, &records->address, &credential)) {
        return;
    }
    uint64_t lowest_valid = UINT64_MAX; /* not looked up yet */
    for (size_t i = records->by_key.count; i > 0; i--) {
        struct known_record *known = records->by_key.items[i - 1];
        if (known->state != RECORD_ORPHANED || known->serial == credential.serial) {
            continue;
        }
        /* If the writer is still the current generation, it has signed its records again with its new credential. The
         * store does not report that, so the serial is updated here. */
        if (row->is_listed && is_written_by(known, row)) {
            known->serial = credential.serial;
        }
        if (lowest_valid == UINT64_MAX) {
            lowest_valid = lowest_valid_serial(catalog->options.node, &credential);
        }
        const bool is_revoked = known->serial != 0 && known->serial < lowest_valid;
        if (is_revoked || !records_is_allowed(known, &credential)) {
            remove_record(records, known);
        }
    }
}

/* Removes all stale records of a member in two cases: the member has left, or the store has all the records that its
 * digest announces. The first case does not apply while this agent is leaving too, because then the members are
 * probably restarting together. */
static void remove_stale_if_left_or_complete(const struct catalog *catalog, struct member_records *records,
                                             const struct selkie_row *row) {
    const bool has_left = selkie_row_is_listed_as_left(row) && !catalog->readiness.is_leaving;
    const bool has_data = row->is_listed && row->standing != SELKIE_STANDING_FAILED && row->has_name;
    const bool is_complete = has_data && matches_digest(records->digest, row->record_digest);
    if (has_left || is_complete) {
        remove_stale(records);
    }
}

/* Removes those stale records of one member that are no longer needed, and returns true if it has removed any. All of
 * them go if the member has left, or if the store has all its records. Otherwise those go that the member has
 * withdrawn, or that its credential no longer allows. */
static bool prune_stale(const struct catalog *catalog, struct member_records *records) {
    const struct selkie_row row = catalog_find_row(catalog, &records->address);
    const size_t count_before = records->by_key.count;
    remove_stale_if_left_or_complete(catalog, records, &row);

    /* An unverified member is not listed, but keeps its records: it is listed again when its signed data arrives. */
    if (has_stale(records) && !selkie_row_is_unverified(&row)) {
        orphan_or_expire_stale(records, &row, catalog->now_ms);
        remove_unauthorized_orphans(catalog, records, &row);
    }
    return records->by_key.count != count_before;
}

/* ---- All members ---- */

struct member_records *records_find(const struct catalog *catalog, const struct selkie_inet *address) {
    return sorted_find(&catalog->records, order_by_address, address);
}

/* Returns true if the instance's member has a record of another instance at the same endpoint. */
bool catalog_shares_endpoint(const struct catalog *catalog, const struct catalog_instance *instance) {
    const struct member_records *records = records_find(catalog, &instance->member->address);
    if (records == NULL) {
        return false;
    }
    const struct sorted *by_endpoint = &records->by_endpoint;
    const struct known_record search_key = {.record = (struct instance_record *)&instance->record,
                                            .endpoint = instance->endpoint};
    size_t index = sorted_search(by_endpoint->items, by_endpoint->count, order_by_endpoint, &search_key, SORTED_AT);
    for (; index < by_endpoint->count && order_by_endpoint(by_endpoint->items[index], &search_key) == 0; index++) {
        const struct known_record *known = by_endpoint->items[index];
        const bool is_its_own = instance->has_record && strcmp(known->record->id, instance->record.id) == 0;
        if (!is_its_own) {
            return true;
        }
    }
    return false;
}

static void free_member_records(struct catalog *catalog, struct member_records *records) {
    sorted_remove(&catalog->records, order_by_address, records, records);
    for (size_t i = 0; i < records->by_key.count; i++) {
        records_release(records->by_key.items[i]);
    }
    free(records->by_key.items);
    free(records->by_id.items);
    free(records->by_endpoint.items);
    free(records);
}

static struct member_records *find_or_add_records(struct catalog *catalog, const struct selkie_inet *address) {
    struct member_records *records = records_find(catalog, address);
    if (records == NULL) {
        records = memory_zeroed(1, sizeof *records);
        records->address = *address;
        sorted_insert(&catalog->records, order_by_address, address, records);
    }
    return records;
}

/* Call it after changing a member's records. It makes the next update merge the member's instances again, and keeps the
 * list of members with stale records up to date. It frees `records` if no record is left. */
static void finish_change(struct catalog *catalog, struct member_records *records) {
    struct tracked_member *tracked = find_tracked_member(catalog, &records->address);
    if (tracked != NULL) {
        set_in_list(&catalog->unmerged, &tracked->unmerged_link, true);
    }
    set_in_list(&catalog->stale, &records->stale_link, has_stale(records));
    if (records->by_key.count == 0) {
        SELKIE_ASSERT(records->cost == 0 && records->digest == 0);
        free_member_records(catalog, records);
    }
}

struct stale_member {
    struct member_records *records;
    uint64_t failure_age_us; /* 0: it has not failed */
};

static int compare_oldest_failure_first(const void *a, const void *b) {
    const struct stale_member *one = a, *other = b;
    if (one->failure_age_us != other->failure_age_us) {
        return one->failure_age_us > other->failure_age_us ? -1 : 1;
    }
    return order_by_address(one->records, other->records);
}

/* Takes all stale records from the members that failed longest ago, until the rest are within STALE_COST_MAX. The
 * latest failures matter most, because those members may only be behind a gossip cut. */
static void limit_stale(struct catalog *catalog, size_t total_cost) {
    const size_t count = list_length(&catalog->stale);
    struct stale_member *members = memory_zeroed(count, sizeof *members), *next = members;
    LIST_EACH (records, &catalog->stale, struct member_records, stale_link) {
        *next++ = (struct stale_member){records, rows_failure_age(catalog, &records->address)};
    }
    qsort(members, count, sizeof *members, compare_oldest_failure_first);
    for (size_t i = 0; i < count && total_cost > STALE_COST_MAX; i++) {
        total_cost -= members[i].records->cost;
        remove_stale(members[i].records);
        finish_change(catalog, members[i].records);
    }
    free(members);
}

/* Removes the stale records that are no longer needed, and limits the memory of the rest. */
void records_review(struct catalog *catalog) {
    size_t total_cost = 0;
    LIST_EACH_SAFE (records, &catalog->stale, struct member_records, stale_link) {
        const bool has_changed = prune_stale(catalog, records);
        if (has_stale(records)) {
            total_cost += records->cost;
        }
        if (has_changed) {
            finish_change(catalog, records);
        }
    }
    if (total_cost > STALE_COST_MAX) {
        limit_stale(catalog, total_cost);
    }
}

void records_review_member(struct catalog *catalog, const struct selkie_inet *address) {
    struct member_records *records = records_find(catalog, address);
    if (records != NULL && prune_stale(catalog, records)) {
        finish_change(catalog, records);
    }
}

/* Adds a record from the file that the previous run has saved. The store does not have it, so it is orphaned from the
 * start. */
void records_add_saved(struct catalog *catalog, const struct selkie_kv_entry *entry) {
    struct member_records *records = find_or_add_records(catalog, &entry->member);
    struct known_record *known = decode_entry(catalog, entry);
    if (put_record(records, known)) {
        mark_vanished(records, known, catalog->now_ms);
        known->state = RECORD_ORPHANED;
    }
    finish_change(catalog, records);
}

/* Applies a change that the store has reported. An entry without a value has disappeared from the store, which makes
 * its record stale. */
void records_follow_entry(struct catalog *catalog, const struct selkie_kv_entry *entry) {
    struct member_records *records = find_or_add_records(catalog, &entry->member);
    if (entry->value != NULL) {
        (void)put_record(records, decode_entry(catalog, entry));
    } else {
        struct known_record *known = sorted_find(&records->by_key, order_by_key, entry->key);
        /* The removal of a former generation's entry must not remove the record of the current generation. */
        if (known != NULL && memcmp(&known->writer, &entry->member, sizeof known->writer) == 0) {
            mark_vanished(records, known, catalog->now_ms);
        }
    }
    /* This is the only test for unneeded stale records that is cheap enough to run for each entry of a burst. The other
     * tests visit all records of the member, so records_review runs them periodically. */
    const struct selkie_row row = catalog_find_row(catalog, &records->address);
    remove_stale_if_left_or_complete(catalog, records, &row);
    finish_change(catalog, records);
}

bool records_are_complete(const struct catalog *catalog, const struct selkie_node_member *member) {
    const struct member_records *records = records_find(catalog, &member->address);
    return matches_digest(records != NULL ? records->digest : 0, selkie_node_record_digest(member));
}

bool records_are_complete_with_stale(const struct catalog *catalog, const struct selkie_node_member *member) {
    const struct member_records *records = records_find(catalog, &member->address);
    uint32_t digest = 0;
    for (size_t i = 0; records != NULL && i < records->by_key.count; i++) {
        digest += record_key_digest(((const struct known_record *)records->by_key.items[i])->key);
    }
    return matches_digest(digest, selkie_node_record_digest(member));
}

void records_free(struct catalog *catalog) {
    while (catalog->records.count > 0) {
        free_member_records(catalog, catalog->records.items[catalog->records.count - 1]);
    }
    free(catalog->records.items);
}

#include "node/kv/stores.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "node/call.h"
#include "node/kv/link_receiver.h"

#define FIRST_DATE_MS INT64_C(1700000000000)

struct stores stores;
static unsigned cut_ends[2];

/* ---- The host ---- */

static unsigned number_of(const void *member) {
    return (unsigned)((const struct member *)member - stores.network.members);
}

/* Returns the size of the part before the value. */
static size_t format_entry(char text[64], const struct selkie_kv_entry *entry) {
    int size = entry->is_ephemeral ? snprintf(text, 32, "%.20s@%u=", entry->key, entry->member.ip[15] - 1u)
                                   : snprintf(text, 32, "%.20s=", entry->key);
    snprintf(text + size, 32, "%s", entry->value != NULL ? (const char *)entry->value : "");
    return (size_t)size;
}

static void on_changed(void *ctx, const struct selkie_kv_entry *entry) {
    struct stores_host *host = &stores.hosts[number_of(ctx)];
    char text[64], *slot = NULL;
    const size_t name_size = format_entry(text, entry);
    for (unsigned i = 0; i < STORES_MIRROR; i++) {
        if (strncmp(host->mirror[i], text, name_size) == 0) {
            host->mirror[i][0] = '\0';
        }
        slot = host->mirror[i][0] == '\0' ? host->mirror[i] : slot;
    }
    if (slot != NULL && entry->value != NULL) {
        memcpy(slot, text, sizeof text);
    }
    host->changes++;
    host->removals += entry->value == NULL;
    if (host->on_changed != NULL) {
        host->on_changed(number_of(ctx), entry);
    }
}

static void on_synced(void *ctx) {
    stores.hosts[number_of(ctx)].synced_calls++;
}

static void on_waited(void *ctx, const struct selkie_kv_wait_result *result) {
    struct stores_host *host = &stores.hosts[number_of(ctx)];
    host->waits++;
    host->waited = *result;
    host->missing = result->missing_count > 0 ? result->missing[0] : (struct selkie_inet){0};
}

void stores_write(void *ctx, const struct selkie_kv_write *write) {
    struct stores_host *host = &stores.hosts[number_of(ctx)];
    struct stores_file *file = write->is_rewrite ? &host->temporary : &host->file;
    const size_t size = host->disk_error != NULL ? write->size / 2 : write->size;
    assert_true(write->size <= 300 << 10 && (write->must_sync || !write->is_last));
    file->size = write->is_first ? 0 : file->size;
    file->bytes = realloc(file->bytes, file->size + size);
    assert_non_null(file->bytes);
    memcpy(file->bytes + file->size, write->bytes, size);
    file->size += size;
    host->writes++;
    if (write->is_last && host->disk_error == NULL) {
        free(host->file.bytes);
        host->file = host->temporary;
        host->temporary = (struct stores_file){0};
        host->rewrites++;
    }
    host->synced_size = write->must_sync && host->disk_error == NULL ? host->file.size : host->synced_size;
}

static void on_write(void *ctx, const struct selkie_kv_write *write) {
    const struct stores_host *host = &stores.hosts[number_of(ctx)];
    stores_write(ctx, write);
    if (!host->is_disk_slow) {
        selkie_node_kv_written(stores_node(number_of(ctx)), host->disk_error);
    }
}

static void on_host(struct member *member, struct selkie_host *host) {
    (void)member;
    host->kv_changed = on_changed;
    host->kv_synced = on_synced;
    host->kv_write = on_write;
    host->kv_waited = on_waited;
}

/* ---- Members ---- */

static bool is_not_cut(struct network *network, struct datagram *datagram) {
    const unsigned from = datagram->from.ip[15] - 1u, to = datagram->to.ip[15] - 1u;
    (void)network;
    return !(from == cut_ends[0] && to == cut_ends[1]) && !(from == cut_ends[1] && to == cut_ends[0]);
}

void stores_cut(unsigned one, unsigned other) {
    cut_ends[0] = one;
    cut_ends[1] = other;
}

void stores_init(unsigned count, uint64_t limit) {
    memset(&stores, 0, sizeof stores);
    stores_cut(0, 0);
    network_init(&stores.network, count, 1);
    stores.network.options.kv_size = limit;
    stores.network.on_host = on_host;
    stores.network.on_datagram = is_not_cut;
}

int stores_free(void **state) {
    size_t leaked = 0;
    (void)state;
    network_free(&stores.network);
    for (unsigned i = 0; i < STORES_MAX; i++) {
        free(stores.hosts[i].file.bytes);
        free(stores.hosts[i].temporary.bytes);
        leaked += stores.hosts[i].memory.blocks;
    }
    memset(&stores, 0, sizeof stores);
    return leaked > 0;
}

void stores_start(unsigned member, int64_t clock_error_s) {
    struct stores_host *host = &stores.hosts[member];
    const struct selkie_allocator allocator = memory_allocator(&host->memory);
    const int64_t date_ms = FIRST_DATE_MS + (int64_t)(stores.network.now / 1000) + 1000 * clock_error_s;
    selkie_inet_set_generation(&stores.network.members[member].address, (uint64_t)date_ms);
    stores.network.options.allocator = stores.allocator != NULL ? stores.allocator : &allocator;
    memset(host->mirror, 0, sizeof host->mirror);
    network_start(&stores.network, member, "10.0.0.1");
    stores.network.options.allocator = stores.allocator = NULL;
    if (stores.network.options.kv_size != 0) {
        assert_int_equal(selkie_node_kv_load(stores_node(member), host->file.bytes, host->file.size, &host->loaded), 0);
        selkie_node_wake(stores_node(member));
    }
}

void stores_form(unsigned count, uint64_t limit) {
    stores_init(count, limit);
    for (unsigned i = 0; i < count; i++) {
        stores_start(i, 0);
    }
    stores_until_equal(SELKIE_S(20));
    stores_run(SELKIE_MS(100));
}

void stores_crash(unsigned member) {
    network_crash(&stores.network, member);
}

void stores_run(uint64_t duration_us) {
    network_run(&stores.network, duration_us);
}

selkie_node *stores_node(unsigned member) {
    return stores.network.members[member].node;
}

struct selkie_kv_status stores_status(unsigned member) {
    struct selkie_kv_status status;
    selkie_node_kv_get_status(stores_node(member), &status);
    return status;
}

struct selkie_node_stats stores_stats(unsigned member) {
    struct selkie_node_stats stats;
    selkie_node_get_stats(stores_node(member), &stats);
    return stats;
}

/* ---- Entries ---- */

int stores_try(unsigned member, const char *key, const char *value, uint64_t ttl_us, bool is_ephemeral) {
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = key,
                                          .value = value,
                                          .value_size = strlen(value),
                                          .ttl_us = ttl_us,
                                          .is_ephemeral = is_ephemeral};
    return selkie_node_kv_set(stores_node(member), &entry);
}

void stores_set(unsigned member, const char *key, const char *value) {
    assert_int_equal(stores_try(member, key, value, 0, false), 0);
}

void stores_delete(unsigned member, const char *key) {
    assert_int_equal(selkie_node_kv_delete(stores_node(member), key, false), 0);
}

const char *stores_key(unsigned number) {
    static char key[16];
    snprintf(key, sizeof key, "k%05u", number);
    return key;
}

void stores_fill(unsigned member, unsigned first, unsigned count, size_t value_size) {
    static char value[SELKIE_KV_VALUE_MAX + 1];
    memset(value, 'v', value_size);
    value[value_size] = '\0';
    for (unsigned i = first; i < first + count; i++) {
        stores_set(member, stores_key(i), value);
    }
}

const char *stores_get(unsigned member, const char *key) {
    struct selkie_kv_entry entry;
    return selkie_node_kv_get(stores_node(member), key, &entry) ? entry.value : "-";
}

const char *stores_list(unsigned member) {
    static char list[STORES_MIRROR * 64];
    struct selkie_kv_entry entry;
    unsigned count = 0, mirrored = 0;
    size_t size = 0;
    list[0] = '\0';
    for (; selkie_node_kv_next(stores_node(member), NULL, count > 0 ? &entry : NULL, &entry); count++) {
        char text[64];
        unsigned matches = 0;
        format_entry(text, &entry);
        for (unsigned i = 0; i < STORES_MIRROR; i++) {
            matches += strcmp(stores.hosts[member].mirror[i], text) == 0;
        }
        assert_int_equal(matches, 1);
        size += (size_t)snprintf(list + size, sizeof list - size, "%s%s", count > 0 ? " " : "", text);
    }
    for (unsigned i = 0; i < STORES_MIRROR; i++) {
        mirrored += stores.hosts[member].mirror[i][0] != '\0';
    }
    assert_int_equal(mirrored, count);
    assert_int_equal(stores_status(member).entries, count);
    return list;
}

void stores_expect_everywhere(const char *list) {
    for (unsigned i = 0; i < stores.network.count; i++) {
        if (stores_node(i) != NULL) {
            assert_string_equal(stores_list(i), list);
        }
    }
}

static bool are_stores_equal(void) {
    struct selkie_kv_status first = {0};
    for (unsigned i = 0; i < stores.network.count; i++) {
        if (stores_node(i) != NULL && stores_node(i)->kv != NULL) {
            first = first.limit == 0 ? stores_status(i) : first;
            if (!stores_status(i).is_synced || stores_status(i).digest != first.digest) {
                return false;
            }
        }
    }
    return true;
}

uint64_t stores_until_equal(uint64_t within_us) {
    const uint64_t start = stores.network.now;
    while (!are_stores_equal()) {
        assert_true(stores.network.now - start < within_us);
        stores_run(SELKIE_MS(10));
    }
    return stores.network.now - start;
}

/* ---- Links ---- */

struct kv_link *stores_link(unsigned member, unsigned other) {
    return kv_link_find(stores_node(member), node_self(stores_node(other)));
}

int stores_parent(unsigned member) {
    const struct kv_link *parent = stores_node(member)->kv->links.parent;
    return parent != NULL ? parent->peer.ip[15] - 1 : -1;
}

void stores_inject(unsigned member, unsigned sender, const void *records, size_t size) {
    static unsigned char frame[1 << 16];
    struct selkie_writer out = {frame, sizeof frame, false};
    struct kv_link *link = stores_link(member, sender);
    selkie_node *node = stores_node(member);
    assert_non_null(link);
    kv_put_number(&out, link->session.received_count);
    assert_true(selkie_put(&out, records, size));
    kv_links_receive(call_begin(node), &link->peer, link->session.id, frame, (size_t)(out.next - frame));
    link->session.received_count--; /* the sender's next frame has the same number */
    call_end(node, 0);
}

void stores_inject_delta(unsigned member, unsigned sender, struct kv_range range, const char *key, const char *value) {
    unsigned char bytes[512];
    struct selkie_writer out = {bytes, sizeof bytes, false};
    struct kv_record delta = {.type = KV_DELTA, .range = range};
    kv_record_write(&out, &delta);
    if (key != NULL) {
        const struct kv_item item = {key, value, strlen(key), strlen(value), .time = range.to};
        kv_delta_add(&out, &delta, &item);
    }
    kv_record_finish(&out, &delta);
    stores_inject(member, sender, bytes, (size_t)(out.next - bytes));
}

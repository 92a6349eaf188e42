#include "node/kv/stores.h"

#define FIRST_DATE_MS INT64_C(1700000000000)

struct stores stores;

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

static void call_hook(void (*hook)(unsigned member), const void *member) {
    if (hook != NULL) {
        hook(number_of(member));
    }
}

static void on_synced(void *ctx) {
    struct stores_host *host = &stores.hosts[number_of(ctx)];
    host->synced_calls++;
    call_hook(host->on_synced, ctx);
}

static void on_waited(void *ctx, const struct selkie_kv_wait_result *result) {
    struct stores_host *host = &stores.hosts[number_of(ctx)];
    host->waits++;
    host->waited = *result;
    host->missing = result->missing_count > 0 ? result->missing[0] : (struct selkie_inet){0};
    call_hook(host->on_waited, ctx);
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
    host->written_bytes += size;
    if (write->must_sync) {
        host->flushes++;
    }
    if (write->is_first) {
        host->begun_rewrites++;
    }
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
    call_hook(host->on_write, ctx);
}

uint64_t stores_wall_clock(unsigned member) {
    const int64_t start_ms = FIRST_DATE_MS + 1000 * stores.hosts[member].clock_error_s;
    return 1000 * (uint64_t)start_ms + stores.network.now;
}

static uint64_t read_wall_clock(void *ctx) {
    return stores_wall_clock(number_of(ctx));
}

static void on_host(struct member *member, struct selkie_host *callbacks) {
    const struct stores_host *host = &stores.hosts[number_of(member)];
    callbacks->kv_changed = host->has_no_mirror ? NULL : on_changed;
    callbacks->kv_synced = on_synced;
    callbacks->kv_write = host->has_no_file ? NULL : on_write;
    callbacks->kv_waited = on_waited;
    callbacks->wall_clock = host->has_no_wall_clock ? NULL : read_wall_clock;
}

/* ---- Members ---- */

static bool is_not_cut(struct network *network, struct datagram *datagram) {
    const unsigned from = datagram->from.ip[15] - 1u, to = datagram->to.ip[15] - 1u;
    const unsigned *ends = stores.cut_ends;
    (void)network;
    return ends[0] == ends[1] || (!(from == ends[0] && to == ends[1]) && !(from == ends[1] && to == ends[0]));
}

void stores_init(unsigned count, uint64_t limit) {
    assert_int_equal(stores_free(NULL), 0);
    network_init(&stores.network, count, 1);
    stores.hosts = calloc(count, sizeof *stores.hosts);
    assert_non_null(stores.hosts);
    stores.seeds = "10.0.0.1";
    stores.network.options.kv_size = limit;
    stores.network.on_host = on_host;
    stores.network.on_datagram = is_not_cut;
}

int stores_free(void **state) {
    const unsigned count = stores.network.count; /* network_free resets it */
    size_t leaked = 0;
    (void)state;
    network_free(&stores.network);
    for (unsigned i = 0; i < count; i++) {
        free(stores.hosts[i].file.bytes);
        free(stores.hosts[i].temporary.bytes);
        leaked += stores.hosts[i].memory.blocks;
    }
    free(stores.hosts);
    memset(&stores, 0, sizeof stores);
    return leaked > 0;
}

void stores_start(unsigned member, int64_t clock_error_s) {
    struct stores_host *host = &stores.hosts[member];
    const struct selkie_allocator allocator = memory_allocator(&host->memory);
    host->clock_error_s = clock_error_s;
    const uint64_t generation = stores_wall_clock(member) / 1000 - 1000; /* network_start adds a second */
    selkie_inet_set_generation(&stores.network.members[member].address, generation);
    stores.network.options.allocator = stores.allocator != NULL ? stores.allocator : &allocator;
    memset(host->mirror, 0, sizeof host->mirror);
    network_start(&stores.network, member, stores.seeds);
    stores.network.options.allocator = stores.allocator = NULL;
    if (stores.network.options.kv_size != 0) {
        assert_int_equal(selkie_node_kv_load(stores_node(member), host->file.bytes, host->file.size, &host->loaded), 0);
        selkie_node_wake(stores_node(member));
    }
}

void stores_restart(unsigned member, int64_t clock_error_s) {
    stores_crash(member);
    stores_run(SELKIE_MS(1)); /* so that the generation is higher */
    stores_start(member, clock_error_s);
}

void stores_start_all(unsigned count, uint64_t limit) {
    stores_init(count, limit);
    for (unsigned i = 0; i < count; i++) {
        stores_start(i, 0);
    }
}

void stores_form(unsigned count, uint64_t limit) {
    stores_start_all(count, limit);
    stores_until_equal(SELKIE_S(20));
    stores_run(SELKIE_MS(100));
}

void stores_crash(unsigned member) {
    network_crash(&stores.network, member);
}

void stores_cut_power(unsigned member) {
    stores_crash(member);
    stores.hosts[member].file.size = stores.hosts[member].synced_size;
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

unsigned stores_logged(unsigned member, const char *text) {
    return network_logged(&stores.network, member, text);
}

struct kv_link *stores_link(unsigned member, unsigned other) {
    return kv_link_find(stores_node(member), node_self(stores_node(other)));
}

int stores_parent(unsigned member) {
    const struct kv_link *parent = stores_node(member)->kv->links.parent;
    return parent != NULL ? parent->peer.ip[15] - 1 : -1;
}

/* ---- Time and the network ---- */

void stores_run(uint64_t duration_us) {
    network_run(&stores.network, duration_us);
}

void stores_skip(uint64_t duration_us) {
    stores.network.now += duration_us - SELKIE_S(1);
    stores_run(SELKIE_S(1));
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

void stores_partition(unsigned from, uint64_t duration_us) {
    stores.network.partition = from;
    stores_run(duration_us);
}

void stores_heal(void) {
    stores.network.partition = 0;
    assert_true(network_until_agreed(&stores.network, SELKIE_S(120)) != UINT64_MAX);
    stores_until_equal(SELKIE_S(3));
}

void stores_cut(unsigned one, unsigned other) {
    stores.cut_ends[0] = one;
    stores.cut_ends[1] = other;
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

void stores_set_ttl(unsigned member, const char *key, const char *value, uint64_t ttl_us) {
    assert_int_equal(stores_try(member, key, value, ttl_us, false), 0);
}

void stores_set_ephemeral(unsigned member, const char *key, const char *value) {
    assert_int_equal(stores_try(member, key, value, 0, true), 0);
}

void stores_delete(unsigned member, const char *key) {
    assert_int_equal(selkie_node_kv_delete(stores_node(member), key, false), 0);
}

const char *stores_key(unsigned number) {
    static char key[16];
    snprintf(key, sizeof key, "k%05u", number);
    return key;
}

const char *stores_long_key(const char *prefix, unsigned number) {
    static char key[SELKIE_KV_KEY_MAX + 1];
    snprintf(key, sizeof key, "%s%0*u", prefix, (int)(SELKIE_KV_KEY_MAX - strlen(prefix)), number);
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

void stores_delete_range(unsigned member, unsigned first, unsigned count) {
    for (unsigned i = first; i < first + count; i++) {
        stores_delete(member, stores_key(i));
    }
}

const char *stores_get(unsigned member, const char *key) {
    struct selkie_kv_entry entry;
    return selkie_node_kv_get(stores_node(member), key, &entry) ? entry.value : "-";
}

struct selkie_kv_entry stores_entry(unsigned member, const char *key) {
    struct selkie_kv_entry entry;
    assert_true(selkie_node_kv_get(stores_node(member), key, &entry));
    return entry;
}

struct kv_update stores_update(unsigned member, const char *key) {
    const struct kv_entry *entry = kv_entries_find(stores_node(member), &(struct kv_name){key, strlen(key), NULL});
    assert_non_null(entry);
    return kv_entry_to_update(stores_node(member), entry);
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
        if (stores_node(i) != NULL && stores_node(i)->kv != NULL) {
            assert_string_equal(stores_list(i), list);
        }
    }
}

int stores_wait(unsigned member, uint32_t disks) {
    const struct stores_host *host = &stores.hosts[member];
    const unsigned waits = host->waits;
    uint64_t id = 0;
    assert_int_equal(selkie_node_kv_wait_disks(stores_node(member), disks, SELKIE_S(2), &id), 0);
    assert_int_equal(host->waits, waits);
    STORES_UNTIL(host->waits > waits, SELKIE_MS(2001));
    assert_int_equal(host->waited.wait, id);
    return host->waited.error;
}

/* ---- Files ---- */

static struct stores_file copy_bytes(const void *bytes, size_t size) {
    const struct stores_file copy = {size > 0 ? malloc(size) : NULL, size};
    if (size > 0) {
        assert_non_null(copy.bytes);
        memcpy(copy.bytes, bytes, size);
    }
    return copy;
}

struct stores_file stores_copy_file(unsigned member) {
    return copy_bytes(stores.hosts[member].file.bytes, stores.hosts[member].file.size);
}

void stores_put_file(unsigned member, const void *bytes, size_t size) {
    struct stores_host *host = &stores.hosts[member];
    free(host->file.bytes);
    host->file = copy_bytes(bytes, size);
    host->synced_size = size;
}

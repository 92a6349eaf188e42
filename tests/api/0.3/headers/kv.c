/* selkie/kv.h, in a simulated cluster. Member 0 has a file, which is kept in memory. */
#include "cluster.h"

#define IS(text, expected) (strcmp((text), (expected)) == 0)

enum { SMALL = 2, WITHOUT = 3 }; /* the members with the smallest store, and with none */

static struct file {
    char bytes[1 << 18];
    size_t size;
} file, temporary;
static bool is_disk_full;
static enum selkie_kv_file loaded;
static unsigned synced[MEMBERS], changes[MEMBERS], deletes[MEMBERS], waits;
static struct selkie_kv_wait_result waited;
static struct selkie_inet missing;

static void write_file(void *ctx, const struct selkie_kv_write *write) {
    struct file *to = write->is_rewrite ? &temporary : &file;
    CHECK(member_of(ctx) == 0 && (write->must_sync || !write->is_last));
    if (write->is_first)
        temporary.size = 0;
    CHECK(to->size + write->size <= sizeof to->bytes);
    if (write->size > 0)
        memcpy(to->bytes + to->size, write->bytes, write->size);
    to->size += write->size;
    if (write->is_last)
        file = temporary;
}

static void on_write(void *ctx, const struct selkie_kv_write *write) {
    if (!is_disk_full)
        write_file(ctx, write);
    selkie_node_kv_written(nodes[0], is_disk_full ? "the disk is full" : NULL);
}

static void on_changed(void *ctx, const struct selkie_kv_entry *entry) {
    (entry->value != NULL ? changes : deletes)[member_of(ctx)]++;
}

static void on_synced(void *ctx) {
    synced[member_of(ctx)]++;
}

static void on_waited(void *ctx, const struct selkie_kv_wait_result *result) {
    CHECK(member_of(ctx) == 0 && result->missing_count <= SELKIE_KV_MISSING_MAX);
    if (result->missing_count > 0)
        missing = result->missing[0];
    waited = *result;
    waits++;
}

static void configure(uint32_t member, struct selkie_host *host, struct selkie_node_options *options) {
    const uint64_t sizes[] = {SELKIE_KV_SIZE_DEFAULT, SELKIE_KV_SIZE_MAX, SELKIE_KV_SIZE_MIN, 0};
    options->kv_size = sizes[member];
    host->kv_changed = on_changed;
    host->kv_synced = on_synced;
    host->kv_waited = on_waited;
    host->kv_write = member == 0 ? on_write : NULL;
}

static struct selkie_kv_entry entry_of(const char *key, const char *value) {
    return (struct selkie_kv_entry){
        .struct_size = sizeof(struct selkie_kv_entry), .key = key, .value = value, .value_size = strlen(value)};
}

static struct selkie_kv_status status_of(uint32_t member) {
    struct selkie_kv_status status;
    selkie_node_kv_get_status(nodes[member], &status);
    return status;
}

static int set_and_wait(const char *value) {
    const struct selkie_kv_entry entry = entry_of("flag", value);
    const unsigned before = waits;
    uint64_t id = 0;
    CHECK(selkie_node_kv_set(nodes[0], &entry) == 0);
    CHECK(selkie_node_kv_wait(nodes[0], SELKIE_S(1), &id) == 0 && id != 0 && waits == before);
    settle();
    CHECK(waits == before + 1 && waited.wait == id);
    return waited.error;
}

static void check_shared_entry(void) {
    struct selkie_kv_entry first, second;
    CHECK(synced[1] == 1 && selkie_node_kv_is_synced(nodes[1]) && !selkie_node_kv_get(nodes[1], "flag", &first));
    CHECK(set_and_wait("on") == 0 && changes[0] == 1 && changes[1] == 1 &&
          selkie_node_kv_get(nodes[1], "flag", &first));
    CHECK(IS(first.key, "flag") && IS(first.value, "on") && first.value_size == 2);
    CHECK(first.ttl_us == 0 && !first.is_ephemeral);
    const struct selkie_kv_status status = status_of(0);
    CHECK(status.entries == 1 && status.size >= SELKIE_KV_ENTRY_COST + 6 && status.limit == SELKIE_KV_SIZE_DEFAULT);
    CHECK(status.writers >= 1 && status.links >= 1 && status.tombstones == 0 && status.digest == status_of(1).digest);
    CHECK(status.is_synced && status.is_flushed && !status.is_stalled && status.file_size == file.size);
    CHECK(status_of(WITHOUT).limit == 0);
    CHECK(set_and_wait("off") == 0 && selkie_node_kv_get(nodes[1], "flag", &second));
    CHECK(second.time > first.time && second.writer == first.writer);
}

static void check_ephemeral_entries_and_ttls(void) {
    struct selkie_kv_entry got, entry = entry_of("room/a", "here");
    entry.ttl_us = SETTLE_US * 3 / 2;
    CHECK(selkie_node_kv_set(nodes[0], &entry) == 0);
    entry.ttl_us = SELKIE_KV_TTL_MAX;
    entry.is_ephemeral = true;
    CHECK(selkie_node_kv_set(nodes[0], &entry) == 0);
    settle();
    CHECK(selkie_node_kv_next(nodes[1], "room/", NULL, &got) && !got.is_ephemeral);
    CHECK(got.ttl_us > 0 && got.ttl_us < SETTLE_US);
    CHECK(selkie_node_kv_next(nodes[1], "room/", &got, &got) && got.is_ephemeral);
    CHECK(memcmp(&got.member, address_of(0), sizeof got.member) == 0);
    CHECK(!selkie_node_kv_next(nodes[1], "room/", &got, &got));
    CHECK(selkie_node_kv_delete(nodes[0], "room/a", true) == 0 && selkie_node_kv_delete(nodes[0], "none", false) == 0);
    settle();
    CHECK(deletes[1] == 2 && !selkie_node_kv_next(nodes[1], "room/", NULL, &got));
}

static void check_limits(void) {
    static char key[SELKIE_KV_KEY_MAX + 1], value[SELKIE_KV_VALUE_MAX + 1], text[SELKIE_KV_COMPLAINT_SIZE];
    struct selkie_kv_entry entry =
        entry_of(memset(key, 'k', SELKIE_KV_KEY_MAX), memset(value, 'v', SELKIE_KV_VALUE_MAX));
    CHECK(selkie_node_kv_complaint(NULL, &entry, text) == NULL);
    CHECK(selkie_node_kv_complaint(nodes[SMALL], &entry, text) != NULL && text[0] != '\0');
    CHECK(selkie_node_kv_set(nodes[SMALL], &entry) == SELKIE_NODE_E_KV_FULL);
    CHECK(selkie_node_kv_set(nodes[WITHOUT], &entry) == SELKIE_NODE_E_NO_KV);
    entry = entry_of(SELKIE_KV_RESERVED_PREFIX "test", "");
    CHECK(selkie_node_kv_set(nodes[0], &entry) == SELKIE_NODE_E_INVALID);
    entry.may_be_reserved = true;
    CHECK(selkie_node_kv_complaint(nodes[0], &entry, text) == NULL);
    CHECK(selkie_node_kv_delete(nodes[0], entry.key, false) == SELKIE_NODE_E_INVALID);
    CHECK(selkie_node_kv_delete_reserved(nodes[WITHOUT], entry.key, false) == SELKIE_NODE_E_NO_KV);
    CHECK(SELKIE_KV_WAITS_MAX >= 4096 && SELKIE_KV_WAIT_TIMEOUT_MAX >= SELKIE_S(3600));
}

static void check_failed_waits(void) {
    is_disk_full = true;
    CHECK(set_and_wait("unstored") == SELKIE_NODE_E_KV_NOT_STORED && status_of(0).is_file_failing);
    is_disk_full = false;
    settle();
    selkie_sim_pause(sim, SMALL);
    CHECK(set_and_wait("unconfirmed") == SELKIE_NODE_E_KV_UNCONFIRMED);
    CHECK(waited.missing_count == 1 && waited.missing_total == 1);
    CHECK(memcmp(&missing, address_of(SMALL), sizeof missing) == 0);
}

static void check_counters(void) {
    struct selkie_node_stats first, small;
    selkie_node_get_stats(nodes[0], &first);
    selkie_node_get_stats(nodes[SMALL], &small);
    CHECK(first.kv_writes >= 7 && first.kv_file_errors >= 1 && first.kv_stalls == 0 && first.kv_restores == 0);
    CHECK(small.kv_writes_refused == 1 && small.kv_writes_received >= 1 && first.kv_entries_repaired == 0);
    CHECK(first.kv_repairs <= first.kv_links_opened);
}

static enum selkie_kv_file restart_with(const void *bytes, size_t size) {
    selkie_sim_crash(sim, 0);
    selkie_sim_start(sim, 0);
    CHECK(selkie_node_kv_load(nodes[0], bytes, size, &loaded) == 0);
    return loaded;
}

static void check_file(void) {
    struct selkie_kv_entry entry = entry_of("flag", "the last value");
    CHECK(selkie_node_kv_set(nodes[0], &entry) == 0);
    selkie_node_kv_drain(nodes[0], write_file, &nodes[0]);
    CHECK(restart_with(file.bytes, file.size) == SELKIE_KV_FILE_INTACT);
    CHECK(selkie_node_kv_get(nodes[0], "flag", &entry) && IS(entry.value, "the last value"));
    CHECK(restart_with(file.bytes, file.size - 1) == SELKIE_KV_FILE_TORN);
    file.bytes[file.size / 2] ^= 1;
    CHECK(restart_with(file.bytes, file.size) != SELKIE_KV_FILE_INTACT);
    CHECK(loaded == SELKIE_KV_FILE_DAMAGED || loaded == SELKIE_KV_FILE_TORN);
    static const char text[] = "This text file is something else than the file of a store.\n";
    CHECK(restart_with(text, sizeof text - 1) == SELKIE_KV_FILE_FOREIGN && loaded != SELKIE_KV_FILE_NEWER);
}

int main(void) {
    form_cluster();
    check_shared_entry();
    check_ephemeral_entries_and_ttls();
    check_limits();
    check_failed_waits();
    check_counters();
    check_file();
    selkie_sim_free(sim);
    return 0;
}

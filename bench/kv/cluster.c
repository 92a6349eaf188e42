/* The program of a simulated member, and the measurements that the cases share. */
#include "cluster.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

enum { SEED = 1, KEY_SIZE = 20, IP_AND_UDP_HEADERS = 28, BYTES_PER_SECOND = 12500000, QUEUE_BYTES = 256 << 10 };

static void *must_have(void *memory) {
    require(memory != NULL, "out of memory");
    return memory;
}

/* ---- The program of a member ---- */

static size_t chunk_size(size_t size) {
    if (size == 0) {
        return 0;
    }
    return size <= 24 ? 32 : (size + 8 + 15) / 16 * 16;
}

static void *resize(void *ctx, void *memory, size_t old_size, size_t new_size) {
    struct cluster *cluster = ctx;
    cluster->memory = cluster->memory + chunk_size(new_size) - chunk_size(old_size);
    if (new_size == 0) {
        free(memory);
        return NULL;
    }
    return must_have(realloc(memory, new_size));
}

static uint32_t write_in(const struct selkie_kv_entry *entry) {
    uint32_t index;
    memcpy(&index, entry->value, sizeof index);
    return index;
}

static void on_changed(void *ctx, const struct selkie_kv_entry *entry) {
    const struct cluster *cluster = ((struct member *)ctx)->cluster;
    struct write *write = entry->value != NULL ? &cluster->writes[write_in(entry)] : NULL;
    if (write != NULL && write->missing > 0 && --write->missing == 0) {
        write->everywhere_at_us = selkie_sim_now(cluster->sim);
    }
}

static void write_file(void *ctx, const struct selkie_kv_write *write) {
    struct member *member = ctx;
    struct buffer *buffer = write->is_rewrite ? &member->temporary : &member->file;
    buffer->size = write->is_first ? 0 : buffer->size;
    if (write->size > 0) {
        buffer->bytes = must_have(realloc(buffer->bytes, buffer->size + write->size));
        memcpy(buffer->bytes + buffer->size, write->bytes, write->size);
        buffer->size += write->size;
    }
    if (write->is_last) {
        free(member->file.bytes);
        member->file = member->temporary;
        member->temporary = (struct buffer){0};
    }
    selkie_node_kv_written(member->node, NULL);
}

static void start(void *ctx, selkie_sim *sim, uint32_t index, selkie_sim_machine *machine) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1, 200, 3, 170, 5, 240, 7};
    struct cluster *cluster = ctx;
    struct member *member = &cluster->members[index];
    const struct selkie_host host = {.struct_size = sizeof host,
                                     .ctx = member,
                                     .kv_changed = on_changed,
                                     .kv_write = cluster->plan.has_files ? write_file : NULL};
    const struct selkie_allocator allocator = {.struct_size = sizeof allocator, .ctx = cluster, .resize = resize};
    const struct selkie_node_options options = {.struct_size = sizeof options,
                                                .host = &host,
                                                .allocator = &allocator,
                                                .keys = key,
                                                .key_count = 1,
                                                .kv_size = cluster->plan.has_no_store ? 0 : SELKIE_KV_SIZE_DEFAULT};
    enum selkie_kv_file state = SELKIE_KV_FILE_INTACT;
    (void)sim;
    member->cluster = cluster;
    cluster->running++;
    require(selkie_sim_start_node(machine, &member->node, &options) == 0, "a node does not start");
    require(member->file.size == 0 ||
                selkie_node_kv_load(member->node, member->file.bytes, member->file.size, &state) == 0,
            "a file does not load");
    require(state == SELKIE_KV_FILE_INTACT, "a file is not intact");
}

static void stop(void *ctx, uint32_t index) {
    struct cluster *cluster = ctx;
    cluster->members[index].node = NULL;
    cluster->running--;
}

static void count_datagram(void *ctx, uint32_t index, const struct selkie_inet *to, size_t size) {
    (void)index;
    (void)to;
    ((struct cluster *)ctx)->bytes_sent += size + IP_AND_UDP_HEADERS;
}

/* ---- The cluster ---- */

struct cluster *cluster_new(struct cluster_plan plan) {
    struct cluster *cluster = must_have(malloc(sizeof *cluster));
    uint32_t size = plan.members + plan.newcomers;
    *cluster = (struct cluster){.plan = plan,
                                .nodes = {.struct_size = sizeof cluster->nodes,
                                          .ctx = cluster,
                                          .start = start,
                                          .stop = stop,
                                          .sent = count_datagram},
                                .members = must_have(calloc(size, sizeof *cluster->members)),
                                .writes = must_have(calloc(WRITES_MAX, sizeof *cluster->writes)),
                                .random = SEED};
    cluster->sim = selkie_sim_new_nodes(SELKIE_SIM_OPTIONS(.members = size, .seed = SEED, .checks_off = UINT32_MAX),
                                        &cluster->nodes);
    selkie_sim_bandwidth(cluster->sim, SELKIE_SIM_ALL, BYTES_PER_SECOND, QUEUE_BYTES);
    selkie_sim_start(cluster->sim, 0);
    for (uint32_t i = 1; i < plan.members; i++) {
        selkie_sim_join(cluster->sim, i, 0);
        selkie_sim_run(cluster->sim, SELKIE_S(1) / plan.members);
    }
    selkie_sim_run(cluster->sim, SELKIE_S(30));
    return cluster;
}

void cluster_free(struct cluster *cluster) {
    selkie_sim_free(cluster->sim);
    for (uint32_t i = 0; i < cluster->plan.members + cluster->plan.newcomers; i++) {
        free(cluster->members[i].file.bytes);
        free(cluster->members[i].temporary.bytes);
    }
    free(cluster->members);
    free(cluster->writes);
    free(cluster);
}

uint32_t cluster_random_member(struct cluster *cluster) {
    for (;;) {
        cluster->random = cluster->random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
        uint32_t member = (uint32_t)(cluster->random >> 33) % cluster->plan.members;
        if (cluster->members[member].node != NULL) {
            return member;
        }
    }
}

struct selkie_kv_status cluster_status(const struct cluster *cluster, uint32_t member) {
    struct selkie_kv_status status;
    selkie_node_kv_get_status(cluster->members[member].node, &status);
    return status;
}

/* ---- Entries ---- */

static const char *format_key(uint32_t key, char text[KEY_SIZE + 1]) {
    snprintf(text, KEY_SIZE + 1, "key/%016" PRIu32, key);
    return text;
}

void cluster_set(struct cluster *cluster, uint32_t member, uint32_t key) {
    char text[KEY_SIZE + 1];
    unsigned char value[ENTRY_SIZE - KEY_SIZE] = {0};
    const struct selkie_kv_entry entry = {
        .struct_size = sizeof entry, .key = format_key(key, text), .value = value, .value_size = sizeof value};
    require(cluster->write_count < WRITES_MAX, "too many writes");
    memcpy(value, &cluster->write_count, sizeof cluster->write_count);
    cluster->writes[cluster->write_count++] =
        (struct write){.at_us = selkie_sim_now(cluster->sim), .missing = cluster->running};
    require(selkie_node_kv_set(cluster->members[member].node, &entry) == 0, "a write is refused");
}

void cluster_delete(struct cluster *cluster, uint32_t member, uint32_t key) {
    char text[KEY_SIZE + 1];
    require(selkie_node_kv_delete(cluster->members[member].node, format_key(key, text), false) == 0,
            "a delete is refused");
}

uint32_t cluster_get(const struct cluster *cluster, uint32_t member, uint32_t key) {
    char text[KEY_SIZE + 1];
    struct selkie_kv_entry entry;
    return selkie_node_kv_get(cluster->members[member].node, format_key(key, text), &entry) ? write_in(&entry)
                                                                                            : UINT32_MAX;
}

void cluster_fill(struct cluster *cluster, uint32_t count) {
    for (uint32_t key = 0; key < count; key++) {
        cluster_set(cluster, cluster_random_member(cluster), key);
        if (key % 500 == 499) {
            selkie_sim_run(cluster->sim, SELKIE_MS(100));
        }
    }
    require(isfinite(cluster_until_converged(cluster)), "the stores do not fill");
    selkie_sim_run(cluster->sim, SELKIE_S(3));
}

/* ---- Measurements ---- */

static bool has_converged(struct cluster *cluster) {
    const struct member *first = NULL;
    uint64_t digest = 0;
    for (uint32_t i = 0; i < cluster->plan.members + cluster->plan.newcomers; i++) {
        if (cluster->members[i].node == NULL) {
            continue;
        }
        if (first == NULL) {
            first = &cluster->members[i];
            digest = cluster_status(cluster, i).digest;
        } else if (cluster_status(cluster, i).digest != digest) {
            return false;
        }
    }
    return true;
}

double cluster_until_converged(struct cluster *cluster) {
    for (uint64_t waited_us = 0; waited_us < SELKIE_S(120); waited_us += SELKIE_MS(5)) {
        if (has_converged(cluster)) {
            return (double)waited_us / 1e6;
        }
        selkie_sim_run(cluster->sim, SELKIE_MS(5));
    }
    return INFINITY;
}

double cluster_traffic(struct cluster *cluster, uint64_t duration_us) {
    uint64_t before = cluster->bytes_sent;
    selkie_sim_run(cluster->sim, duration_us);
    return (double)(cluster->bytes_sent - before) * 1e6 / (double)duration_us;
}

double cluster_latency(const struct cluster *cluster, uint32_t first, double fraction) {
    size_t count = cluster->write_count - first;
    double *latencies = must_have(calloc(count, sizeof *latencies));
    for (size_t i = 0; i < count; i++) {
        const struct write *write = &cluster->writes[first + i];
        latencies[i] = write->missing == 0 ? (double)(write->everywhere_at_us - write->at_us) / 1e3 : (double)INFINITY;
    }
    double latency = quantile(latencies, count, fraction);
    free(latencies);
    return latency;
}

/* Runs a node of another cluster for a moment, to get its file. */
#include "foreign_file.h"

#include "node_swarm/world.h"

#define FOREIGN_KEY UINT32_MAX

struct foreign_host {
    struct world *world;
    struct kv_file_copy *file;
    selkie_node *node;
};

static uint64_t read_clock(void *ctx) {
    (void)ctx;
    return 1;
}

static int drop_datagram(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    (void)ctx, (void)to, (void)bytes, (void)size;
    return 0;
}

static void draw_random(void *ctx, void *bytes, size_t size) {
    const struct foreign_host *host = ctx;
    fill_random(&host->world->kv.draw, bytes, size);
}

static void append_to_file(void *ctx, const struct selkie_kv_write *write) {
    const struct foreign_host *host = ctx;
    host->file->written.size = write->is_first ? 0 : host->file->written.size;
    kv_file_copy_append(host->file, write->bytes, write->size);
}

static int write_keys(struct foreign_host *host) {
    int error = 0;
    for (unsigned key = 0; error == 0 && key < host->world->plan->kv.key_count; key++) {
        char text[KV_KEY_TEXT_SIZE];
        const struct selkie_kv_entry entry = {
            .struct_size = sizeof entry, .key = kv_key_text(key, text), .value = "staging", .value_size = 7};
        error = key % 4 == 1 ? selkie_node_kv_delete(host->node, text, false) : selkie_node_kv_set(host->node, &entry);
    }
    selkie_node_kv_drain(host->node, append_to_file, host);
    return error;
}

void kv_foreign_file_make(struct world *world, const struct machine *machine, struct kv_file_copy *file) {
    struct foreign_host context = {.world = world, .file = file};
    const struct selkie_host host = {.struct_size = sizeof host,
                                     .ctx = &context,
                                     .now = read_clock,
                                     .send = drop_datagram,
                                     .random = draw_random,
                                     .kv_write = append_to_file};
    bool has_other_name = draw_chance(&world->kv.draw, 50);
    unsigned char key[SELKIE_KEY_SIZE];
    process_make_key(has_other_name ? machine->keys[0] : FOREIGN_KEY, key);
    struct selkie_node_options options = {.struct_size = sizeof options,
                                          .host = &host,
                                          .address = network_inet(world, machine->address),
                                          .cluster = has_other_name ? "staging" : NULL,
                                          .keys = key,
                                          .key_count = has_other_name && machine->key_count == 0 ? 0 : 1,
                                          .trusted_network = true,
                                          .kv_size = SELKIE_KV_SIZE_DEFAULT};
    selkie_inet_set_generation(&options.address, (uint64_t)WALL_CLOCK_START_MS + world->now_us / 1000);
    if (selkie_node_new(&context.node, &options) != 0 || write_keys(&context) != 0) {
        violate(world, NODE_CONTRACT, NO_SUBJECTS, "a node of another cluster cannot write its file");
    }
    selkie_node_free(context.node);
    file->synced.size = file->rewritten_size = file->written.size;
    file->is_foreign = true;
}

#include "made_up.h"

#include <stdlib.h>

uint64_t made_up_now_us = SELKIE_S(1);

static uint64_t now(void *context) {
    (void)context;
    return made_up_now_us;
}

static int send_nothing(void *context, const struct selkie_inet *to, const void *bytes, size_t size) {
    (void)context, (void)to, (void)bytes, (void)size;
    return 0;
}

selkie_node *made_up_node(const char *name, const char *address) {
    static const struct selkie_host host = {.struct_size = sizeof host, .now = now, .send = send_nothing};
    struct selkie_node_options options = {.struct_size = sizeof options,
                                          .host = &host,
                                          .name = name,
                                          .trusted_network = true,
                                          .kv_size = SELKIE_KV_SIZE_MIN};
    selkie_node *node;
    if (!selkie_inet_parse(&options.address, address) || selkie_node_new(&node, &options) != 0) {
        abort();
    }
    return node;
}

struct catalog *made_up_catalog(const selkie_node *node) {
    return catalog_new(&(struct catalog_options){.node = node, .has_store = true, .keep_failed_us = SELKIE_S(900)});
}

void made_up_record(struct catalog *catalog, const struct selkie_inet *member, const struct instance_record *record) {
    char key[RECORD_KEY_SIZE];
    unsigned char bytes[SELKIE_KV_VALUE_MAX];
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = record_key(record->service, record->id, key),
                                          .value = bytes,
                                          .value_size = record_encode(record, bytes),
                                          .is_ephemeral = true,
                                          .member = *member};
    catalog_follow_entry(catalog, &entry);
    (void)catalog_update(catalog);
}

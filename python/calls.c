/* Wrappers with plain arguments for the functions that take a struct, so that Python does not have to fill in structs
 * or keep their pointers alive. native.py compiles this file into the extension module. */
#include <string.h>

#include "selkie/thread.h"

static selkie_thread *start(const char *seeds, const char *key_file, const char *bind, const char *advertise,
                            const char *snapshot, const char *name, const char *tags, const char *cluster,
                            bool trusted_network, uint64_t message_timeout_us, uint32_t max_deliveries,
                            char *complaint) {
    const struct selkie_node_options node = {.struct_size = sizeof node,
                                             .cluster = cluster,
                                             .trusted_network = trusted_network,
                                             .message_timeout_us = message_timeout_us,
                                             .max_deliveries = max_deliveries};
    const struct selkie_thread_options options = {.struct_size = sizeof options,
                                                  .bind = bind,
                                                  .advertise = advertise,
                                                  .snapshot_path = snapshot,
                                                  .seeds = seeds,
                                                  .key_file = key_file,
                                                  .name = name,
                                                  .tags = tags,
                                                  .node = &node};
    return selkie_thread_start(&options, complaint);
}

static int send_query(selkie_thread *thread, const char *name, const char *payload, size_t size, const char *names,
                      const char *tags, uint64_t timeout_us, uint64_t *number) {
    const struct selkie_node_query query = {.struct_size = sizeof query,
                                            .name = name,
                                            .payload = payload,
                                            .payload_size = size,
                                            .names = names,
                                            .tags = tags,
                                            .timeout_us = timeout_us};
    return selkie_thread_send_query(thread, &query, number);
}

static struct selkie_node_message message_of(const char *name, const char *payload, size_t size, uint32_t number) {
    return (struct selkie_node_message){.struct_size = sizeof(struct selkie_node_message),
                                        .name = name,
                                        .payload = payload,
                                        .payload_size = size,
                                        .number = number};
}

/* `address` is the bytes of a struct selkie_inet. */
static int send_to(selkie_thread *thread, const char *address, const char *name, const char *payload, size_t size,
                   uint32_t number) {
    const struct selkie_node_message message = message_of(name, payload, size, number);
    struct selkie_inet to;
    memcpy(&to, address, sizeof to);
    return selkie_thread_send(thread, &to, &message);
}

static int send_to_owner(selkie_thread *thread, const char *key, size_t key_size, const char *among, const char *name,
                         const char *payload, size_t size, uint32_t number) {
    const struct selkie_node_message message = message_of(name, payload, size, number);
    return selkie_thread_send_to_owner(thread, key, key_size, among, &message);
}

static int send_to_all(selkie_thread *thread, const char *name, const char *payload, size_t size, uint32_t number) {
    const struct selkie_node_message message = message_of(name, payload, size, number);
    return selkie_thread_send_to_all(thread, &message);
}

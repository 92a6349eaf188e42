#include "agent/events/instance_views.h"

#include "agent/catalog/catalog.h"
#include "agent/events/describe.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

/* ---- One instance ---- */

/* What is shown of an instance, apart from its texts. */
struct instance_state {
    struct selkie_node_instance data;
    uint16_t port, tag_count;
    bool has_record, has_warning, is_left_out;
};

static struct instance_state state_of(const struct catalog *catalog, const struct catalog_instance *instance) {
    return (struct instance_state){.data = catalog_describe_instance(instance),
                                   .port = instance->record.port,
                                   .tag_count = instance->record.tag_count,
                                   .has_record = instance->has_record,
                                   .has_warning = instance->status == STATUS_WARNING,
                                   .is_left_out = catalog_is_left_out(catalog, instance)};
}

/* A dot would end a tag. A host has to be a valid target of an SRV record, as in dns_write_name. */
bool view_is_in_dns(const struct instance_record *record) {
    enum { LABEL_MAX = 63 };
    for (const char *rest = record->host; *rest != '\0';) {
        const size_t label = strcspn(rest, ".");
        if (label == 0 || label > LABEL_MAX) {
            return false;
        }
        rest += label + (rest[label] == '.');
    }
    return strchr(record->service, '.') == NULL;
}

/* Of the record, it reads the identity and the tags. `address` is as in struct catalog_instance. */
static json_t *describe_merged(struct instance_state state, const struct instance_record *record, const char *address) {
    char text[INSTANCE_ID_SIZE];
    state.data.service = record->service;
    state.data.tags = "";
    json_t *object = describe_instance(&state.data);
    for (size_t i = 0; i < record->tag_count; i++) {
        json_append(json_object_get(object, "tags"), json_text(record->tags[i]));
    }
    json_put(object, "left_out", json_boolean(state.is_left_out));
    if (state.has_record) {
        const struct instance_id id = record_identity(record);
        json_put(object, "id", json_text(record->id));
        json_put(object, "address", describe_host_and_port(address, record->port));
        json_put(object, "endpoint", json_string(instance_id_format_endpoint(&id, text)));
        json_put(object, "warning", json_boolean(state.has_warning));
        json_put(object, "in_dns", json_boolean(view_is_in_dns(record)));
    }
    return object;
}

json_t *view_instance(const struct catalog *catalog, const struct catalog_instance *instance) {
    return describe_merged(state_of(catalog, instance), &instance->record, instance->address);
}

/* ---- Packing ----
 *
 * Each instance is its state, followed by its service, ID, host, address and tags, each with a NUL. */

struct packer {
    char *bytes;
    size_t size, capacity;
};

static void pack_bytes(struct packer *packer, const void *bytes, size_t size) {
    if (packer->bytes == NULL || packer->capacity - packer->size < size) {
        packer->capacity = 2 * (packer->size + size);
        packer->bytes = memory_resize(packer->bytes, packer->capacity, 1);
    }
    memcpy(packer->bytes + packer->size, bytes, size);
    packer->size += size;
}

static void pack_text(struct packer *packer, const char *text) {
    pack_bytes(packer, text, strlen(text) + 1);
}

static void pack_instance(struct packer *packer, const struct catalog *catalog,
                          const struct catalog_instance *instance) {
    const struct instance_record *record = &instance->record;
    struct instance_state state = state_of(catalog, instance);
    state.data.service = state.data.tags = NULL;
    pack_bytes(packer, &state, sizeof state);
    pack_text(packer, record->service);
    pack_text(packer, record->id);
    pack_text(packer, record->host);
    pack_text(packer, instance->address);
    for (size_t i = 0; i < record->tag_count; i++) {
        pack_text(packer, record->tags[i]);
    }
}

static bool has_records(const struct catalog_member *member) {
    for (size_t i = 0; i < member->instances.count; i++) {
        if (member->instances.items[i]->has_record) {
            return true;
        }
    }
    return false;
}

struct packed_instances packed_instances_make(const struct catalog *catalog, const struct catalog_member *member) {
    struct packer packer = {.bytes = NULL};
    if (member != NULL && (catalog_is_degraded(member) || member->is_machine_drained || has_records(member))) {
        for (size_t i = 0; i < member->instances.count; i++) {
            pack_instance(&packer, catalog, member->instances.items[i]);
        }
    }
    return (struct packed_instances){packer.bytes, packer.size};
}

struct packed_instances packed_instances_find(const struct catalog *catalog, const struct selkie_inet *address) {
    return packed_instances_make(catalog, catalog_find_member(catalog, address));
}

void packed_instances_free(struct packed_instances instances) {
    free((void *)instances.bytes);
}

/* ---- Unpacking. Each function moves *at to the end of what it has read ---- */

static const char *unpack_text(const char **at) {
    const char *text = *at;
    *at += strlen(text) + 1;
    return text;
}

static json_t *describe_packed(const char **at) {
    struct instance_state state;
    memcpy(&state, *at, sizeof state);
    *at += sizeof state;

    const char **tags = memory_zeroed(state.tag_count + 1u, sizeof *tags);
    struct instance_record record = {.port = state.port, .tag_count = state.tag_count, .tags = tags};
    record.service = unpack_text(at);
    record.id = unpack_text(at);
    record.host = unpack_text(at);
    const char *address = unpack_text(at);
    for (size_t i = 0; i < record.tag_count; i++) {
        tags[i] = unpack_text(at);
    }
    json_t *object = describe_merged(state, &record, address);
    free((void *)tags);
    return object;
}

/* ---- Members ---- */

json_t *view_member_with(const struct selkie_node_member *member, struct packed_instances instances) {
    if (instances.size == 0) {
        return describe_member(member);
    }
    json_t *services = json_array();
    for (const char *at = instances.bytes; at < instances.bytes + instances.size;) {
        json_append(services, describe_packed(&at));
    }
    return describe_member_with(member, services);
}

json_t *view_member(const struct catalog *catalog, const struct selkie_node_member *member, bool with_services) {
    if (!with_services) {
        return describe_member_briefly(member);
    }
    const struct packed_instances instances = packed_instances_find(catalog, &member->address);
    json_t *object = view_member_with(member, instances);
    packed_instances_free(instances);
    return object;
}

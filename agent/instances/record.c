/* The format of a record in the store. Its key is RECORD_PREFIX, the service, a slash, and a hash of the ID. Its value
 * has a version, the lengths of four lists, the fixed fields, and then the lists. Texts end with a NUL. A reader or
 * writer remembers a failure in `failed`, so callers test it once, at the end. */
#include "agent/instances/record.h"

#include "agent/base/text_copy.h"
#include "base/fnv.h"
#include "base/host_port.h"
#include "base/utf8.h"
#include "cli/memory.h"
#include "selkie/bytes.h"

#include <stdlib.h>
#include <string.h>

enum { RECORD_VERSION = 1 };
enum { IS_STRICT = 1, HAS_TAG_OVERRIDE = 2, IS_DRAINING = 4, IS_STRICT_IMPLIED = 8 };

const char *record_status_name(enum check_status status) {
    static const char *const names[] = {"passing", "warning", "starting", "critical"};
    return names[status];
}

const char *record_key(const char *service, const char *id, char key[RECORD_KEY_SIZE]) {
    char lower[SERVICE_NAME_SIZE];
    const uint64_t hash = fnv64_add(FNV64_INIT, id, strlen(id));
    char *end = stpcpy(key, RECORD_PREFIX);
    end = stpcpy(end, service_name_lower(service, lower));
    *end++ = '/';
    for (int shift = 60; shift >= 0; shift -= 4) {
        *end++ = "0123456789abcdef"[(hash >> shift) & 0xf]; /* like %016x, which is much slower */
    }
    *end = '\0';
    return key;
}

bool record_is_entry(const struct selkie_kv_entry *entry) {
    return entry->is_ephemeral && strncmp(entry->key, RECORD_PREFIX, strlen(RECORD_PREFIX)) == 0;
}

/* Returns false if the host is a name, is empty, or is an IP address that no member can have. */
static bool parse_host(struct selkie_inet *address, const char *host) {
    const struct host_port parts = host_port_split(host);
    return parts.port == NULL && host_port_read_ip(parts, address) && selkie_inet_member_validate(address) == NULL;
}

struct instance_id record_identity(const struct instance_record *record) {
    struct instance_id id = {.has_no_port = record->port == 0};
    text_copy(id.service, sizeof id.service, record->service);
    text_copy(id.given, sizeof id.given, record->id);
    if (!parse_host(&id.address, record->host)) {
        id.address = (struct selkie_inet){0};
        text_copy(id.host, sizeof id.host, record->host);
    }
    selkie_inet_set_port(&id.address, record->port);
    return id;
}

enum check_status record_worst_status(const struct instance_record *record) {
    enum check_status worst = STATUS_PASSING;
    for (size_t i = 0; i < record->check_count; i++) {
        if (record->checks[i].status > worst) {
            worst = record->checks[i].status;
        }
    }
    return worst;
}

uint32_t record_key_digest(const char *key) {
    return (uint32_t)(fnv64_add(FNV64_INIT, key, strlen(key) + 1) >> 24);
}

/* Hashes what decides whether and where the instance gets traffic: its ID, host, port and drain, and whether it fails.
 * Other members must compute the same value, so protocol rule P31.57 fixes the format. */
uint32_t record_state_digest(const struct instance_record *record) {
    const bool is_failing = record_worst_status(record) > STATUS_WARNING;
    const unsigned char numbers[] = {(uint8_t)(record->port >> 8), (uint8_t)record->port, record->is_draining,
                                     is_failing};
    uint64_t hash = fnv64_add(FNV64_INIT, numbers, sizeof numbers);
    hash = fnv64_add(hash, record->id, strlen(record->id) + 1);
    hash = fnv64_add(hash, record->host, strlen(record->host) + 1);
    return (uint32_t)(hash >> 24);
}

/* ---- Encoding ---- */

static void put_text(struct selkie_writer *writer, const char *text) {
    text = text != NULL ? text : "";
    selkie_put(writer, text, strlen(text) + 1);
}

static void put_count(struct selkie_writer *writer, size_t count) {
    if (count > RECORD_ITEMS_MAX) {
        writer->failed = true;
    }
    selkie_put_u8(writer, (uint8_t)count);
}

static void put_lists(struct selkie_writer *writer, const struct instance_record *record) {
    for (size_t i = 0; i < record->tag_count; i++) {
        put_text(writer, record->tags[i]);
    }
    for (size_t i = 0; i < record->meta_count; i++) {
        put_text(writer, record->meta[i].key);
        put_text(writer, record->meta[i].value);
    }
    for (size_t i = 0; i < record->tagged_address_count; i++) {
        put_text(writer, record->tagged_addresses[i].tag);
        put_text(writer, record->tagged_addresses[i].host);
        selkie_put_u16(writer, record->tagged_addresses[i].port);
    }
    for (size_t i = 0; i < record->check_count; i++) {
        put_text(writer, record->checks[i].id);
        put_text(writer, record->checks[i].name);
        put_text(writer, record->checks[i].type);
        selkie_put_u8(writer, (uint8_t)record->checks[i].status);
    }
}

/* Returns the size of the encoded record, or 0 if it is too large or a list is too long. */
size_t record_encode(const struct instance_record *record, unsigned char bytes[SELKIE_KV_VALUE_MAX]) {
    struct selkie_writer writer = {bytes, SELKIE_KV_VALUE_MAX, false};
    unsigned flags = record->is_strict ? IS_STRICT : 0;
    flags |= record->has_tag_override ? HAS_TAG_OVERRIDE : 0;
    flags |= record->is_draining ? IS_DRAINING : 0;
    flags |= record->is_strict_implied ? IS_STRICT_IMPLIED : 0;
    selkie_put_u8(&writer, RECORD_VERSION);
    put_count(&writer, record->tag_count);
    put_count(&writer, record->meta_count);
    put_count(&writer, record->tagged_address_count);
    put_count(&writer, record->check_count);
    selkie_put_u8(&writer, (uint8_t)flags);
    selkie_put_u16(&writer, record->port);
    selkie_put_u16(&writer, record->weight);
    selkie_put_u16(&writer, record->warning_weight);
    put_text(&writer, record->id);
    put_text(&writer, record->service);
    put_text(&writer, record->host);
    put_text(&writer, record->drain_reason);
    put_lists(&writer, record);
    return writer.failed ? 0 : SELKIE_KV_VALUE_MAX - writer.left;
}

/* ---- Decoding. After a failure, the functions return harmless values ---- */

static uint8_t get_byte(struct selkie_reader *reader) {
    uint8_t byte = 0;
    selkie_get_u8(reader, &byte);
    return byte;
}

static uint16_t get_number(struct selkie_reader *reader) {
    uint16_t number = 0;
    selkie_get_u16(reader, &number);
    return number;
}

/* Returns the next text, which points into the input. It must be UTF-8, and end with a NUL. */
static const char *get_text(struct selkie_reader *reader) {
    const char *text = (const char *)reader->next;
    while (!reader->failed && reader->left > 0 && *reader->next != '\0') {
        uint32_t character;
        const size_t size = utf8_take(reader->next, reader->left, &character);
        reader->failed = size == 0;
        reader->next += size;
        reader->left -= size;
    }
    (void)get_byte(reader); /* the NUL. At the end of the input, this fails */
    return reader->failed ? "" : text;
}

static size_t size_of_lists(const struct instance_record *record) {
    return record->tag_count * sizeof *record->tags + record->meta_count * sizeof *record->meta +
           record->tagged_address_count * sizeof *record->tagged_addresses +
           record->check_count * sizeof *record->checks;
}

/* Decodes the four lists, whose counts are set already. The caller has allocated room for their arrays directly after
 * the record. */
static void get_lists(struct selkie_reader *reader, struct instance_record *record) {
    const char **tags = (const char **)(record + 1);
    struct record_meta *meta = (struct record_meta *)(tags + record->tag_count);
    struct record_address *addresses = (struct record_address *)(meta + record->meta_count);
    struct record_check *checks = (struct record_check *)(addresses + record->tagged_address_count);
    for (size_t i = 0; i < record->tag_count; i++) {
        tags[i] = get_text(reader);
    }
    for (size_t i = 0; i < record->meta_count; i++) {
        meta[i].key = get_text(reader);
        meta[i].value = get_text(reader);
    }
    for (size_t i = 0; i < record->tagged_address_count; i++) {
        addresses[i].tag = get_text(reader);
        addresses[i].host = get_text(reader);
        addresses[i].port = get_number(reader);
    }
    for (size_t i = 0; i < record->check_count; i++) {
        checks[i].id = get_text(reader);
        checks[i].name = get_text(reader);
        checks[i].type = get_text(reader);
        const uint8_t status = get_byte(reader);
        /* A status of a later version counts as critical. */
        checks[i].status = status < STATUS_CRITICAL ? (enum check_status)status : STATUS_CRITICAL;
    }
    record->tags = tags;
    record->meta = meta;
    record->tagged_addresses = addresses;
    record->checks = checks;
}

static void get_fields(struct selkie_reader *reader, struct instance_record *record) {
    const uint8_t flags = get_byte(reader);
    record->is_strict = (flags & IS_STRICT) != 0;
    record->has_tag_override = (flags & HAS_TAG_OVERRIDE) != 0;
    record->is_draining = (flags & IS_DRAINING) != 0;
    record->is_strict_implied = (flags & IS_STRICT_IMPLIED) != 0;
    record->port = get_number(reader);
    const uint16_t weight = get_number(reader);
    record->weight = weight != 0 ? weight : 1;
    record->warning_weight = get_number(reader);
    record->id = get_text(reader);
    record->service = get_text(reader);
    record->host = get_text(reader);
    record->drain_reason = get_text(reader);
}

static bool is_label_with(const char *text, const char *others, size_t max_size) {
    return strlen(text) <= max_size && text[label_span(text, others)] == '\0';
}

bool record_is_service_name(const char *name) {
    return name[0] != '\0' && is_label_with(name, "_.", SERVICE_NAME_SIZE - 1);
}

static bool is_valid_record(const struct instance_record *record, const char *key) {
    char expected[RECORD_KEY_SIZE];
    if (record->id[0] == '\0' || strlen(record->id) > RECORD_ID_MAX || !utf8_is_text(record->id)) {
        return false;
    }
    if (!record_is_service_name(record->service) || !is_label_with(record->host, "_.:", RECORD_HOST_MAX)) {
        return false;
    }
    /* The store checks the writer's right to the service in the key, so the record must have the same service. */
    return strcmp(record_key(record->service, record->id, expected), key) == 0;
}

/* Returns the record as one allocation, which the caller frees, or NULL if it is invalid or does not belong to this
 * key. Bytes after the lists are ignored, so that later versions can add fields. */
struct instance_record *record_decode(const char *key, const void *bytes, size_t size) {
    struct selkie_reader reader = {bytes, size, false};
    struct instance_record counts = {0};
    const uint8_t version = get_byte(&reader);
    counts.tag_count = get_byte(&reader);
    counts.meta_count = get_byte(&reader);
    counts.tagged_address_count = get_byte(&reader);
    counts.check_count = get_byte(&reader);
    if (reader.failed || version != RECORD_VERSION) {
        return NULL;
    }
    /* The allocation has the record, its arrays, and a copy of the remaining input, into which all texts point. */
    struct instance_record *record = memory_resize(NULL, sizeof counts + size_of_lists(&counts) + reader.left, 1);
    *record = counts;
    reader.next = memcpy((char *)(record + 1) + size_of_lists(record), reader.next, reader.left);
    get_fields(&reader, record);
    get_lists(&reader, record);
    if (reader.failed || !is_valid_record(record, key)) {
        free(record);
        return NULL;
    }
    return record;
}

size_t record_cost(const struct instance_record *record, size_t size) {
    enum { ITEM_COST = 32, CHECK_COST = 256 };
    return size + ITEM_COST * ((size_t)record->tag_count + record->meta_count + record->tagged_address_count) +
           CHECK_COST * (size_t)record->check_count;
}

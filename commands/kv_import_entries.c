#include "commands/kv_import_entries.h"

#include "agent/base/base64.h"
#include "cli/memory.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define EMPTY_VALUE "\"value\":\"\"}"

enum { SYNTAX_SIZE = 100 /* the names of an entry's fields, and its TTL */ };

/* The loop has no branch, so that the compiler can vectorize it. */
static bool needs_escapes(const struct kv_value *value) {
    unsigned char found = 0;
    for (size_t i = 0; i < value->size; i++) {
        const unsigned char byte = (unsigned char)value->bytes[i];
        found |= (unsigned char)((byte < ' ') | (byte > '~') | (byte == '"') | (byte == '\\'));
    }
    return found != 0;
}

/* Returns the end of the text. */
static char *write_head(char *text, const char *quoted_key, const struct kv_write *write) {
    text = stpcpy(stpcpy(stpcpy(text, "{\"key\":"), quoted_key), ",");
    if (write->ttl_us > 0) {
        text += snprintf(text, SYNTAX_SIZE, "\"ttl_s\":%" PRIu64 ".%06" PRIu64 ",", write->ttl_us / SELKIE_S(1),
                         write->ttl_us % SELKIE_S(1));
    }
    return write->is_ephemeral ? stpcpy(text, "\"ephemeral\":true,") : text;
}

void import_entries_add(struct import_entries *entries, const struct kv_write *write) {
    /* Escapes could make a value too long for a request. The agent skips an ephemeral entry, whatever its value is. */
    char *base64 = NULL;
    const char *value = "";
    if (!write->is_ephemeral) {
        base64 = needs_escapes(&write->value) ? base64_encode(write->value.bytes, write->value.size) : NULL;
        value = base64 != NULL ? base64 : write->value.bytes;
    }
    char *quoted_key = json_quote(write->key);
    char *json = memory_resize(NULL, SYNTAX_SIZE + strlen(quoted_key) + strlen(value), 1);
    char *end = write_head(json, quoted_key, write);
    const struct import_entry entry = {.key = memory_copy(write->key),
                                       .json = json,
                                       .head_size = (size_t)(end - json),
                                       .value_size = write->value.size};
    end = stpcpy(end, base64 != NULL ? "\"value_base64\":\"" : "\"value\":\"");
    memcpy(stpcpy(end, value), "\"}", sizeof "\"}");
    import_entries_borrow(entries, &entry);
    free(quoted_key);
    free(base64);
}

void import_entries_borrow(struct import_entries *entries, const struct import_entry *entry) {
    entries->items = memory_for_one_more(entries->items, entries->count, &entries->capacity, sizeof *entry);
    entries->items[entries->count++] = *entry;
}

void import_entries_free(struct import_entries *entries) {
    for (size_t i = 0; i < entries->count; i++) {
        free(entries->items[i].key);
        free(entries->items[i].json);
    }
    free(entries->items);
}

char *import_entries_write_batch(char text[KV_BATCH_SIZE_MAX], const struct import_entries *entries,
                                 enum import_values values, size_t *next) {
    size_t size = 0;
    for (size_t count = 0; *next < entries->count && count < KV_BATCH_ENTRIES_MAX; count++, ++*next) {
        const struct import_entry *entry = &entries->items[*next];
        const bool has_value = values == IMPORT_ALL_VALUES || kv_key_is_reserved(entry->key);
        const char *tail = has_value ? entry->json + entry->head_size : EMPTY_VALUE;
        const size_t tail_size = strlen(tail);
        if (size + strlen(",") + entry->head_size + tail_size >= KV_BATCH_SIZE_MAX) {
            break;
        }
        if (count > 0) {
            text[size++] = ',';
        }
        memcpy(text + size, entry->json, entry->head_size);
        memcpy(text + size + entry->head_size, tail, tail_size + 1);
        size += entry->head_size + tail_size;
    }
    return text + size;
}

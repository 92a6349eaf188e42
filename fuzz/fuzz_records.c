/* Fuzzes the instance records of other members. A record that is accepted survives encoding, and is valid JSON text. */
#include <stdlib.h>
#include <string.h>

#include "agent/instances/record.h"
#include "fuzz/input.h"

enum { FIXED_SIZE = 12 }; /* the ID and the service follow these bytes */

static void must_be_text(const char *text) {
    json_t *string = json_string(text);
    FUZZ_MUST(string != NULL);
    json_decref(string);
}

static void use_record(const struct instance_record *record, const char *key, size_t size) {
    static unsigned char first[SELKIE_KV_VALUE_MAX], second[SELKIE_KV_VALUE_MAX];
    const size_t encoded = record_encode(record, first);
    FUZZ_MUST(encoded > 0 && encoded <= size && record_cost(record, size) >= size);
    struct instance_record *again = record_decode(key, first, encoded);
    FUZZ_MUST(again != NULL && record_encode(again, second) == encoded && memcmp(first, second, encoded) == 0);
    free(again);
    must_be_text(record_status_name(record_worst_status(record)));
    const struct instance_id id = record_identity(record);
    FUZZ_MUST(strcmp(id.given, record->id) == 0 && selkie_inet_port(&id.address) == record->port);
    must_be_text(record->id);
    must_be_text(record->drain_reason);
    for (size_t i = 0; i < record->tag_count; i++) {
        must_be_text(record->tags[i]);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    static char copy[SELKIE_KV_VALUE_MAX + FIXED_SIZE + 2];
    char key[RECORD_KEY_SIZE];
    if (size == 0 || size > SELKIE_KV_VALUE_MAX) {
        return 0;
    }
    memset(copy, 0, sizeof copy);
    memcpy(copy, bytes, size);
    const char *id = copy + FIXED_SIZE;
    const struct selkie_kv_entry entry = {.key = record_key(id + strlen(id) + 1, id, key), .is_ephemeral = true};
    FUZZ_MUST(record_is_entry(&entry) && record_key_digest(key) == record_key_digest(entry.key));
    FUZZ_MUST(record_decode(RECORD_PREFIX "other", bytes, size) == NULL);
    struct instance_record *record = record_decode(key, bytes, size);
    if (record != NULL) {
        use_record(record, key, size);
    }
    free(record);
    return 0;
}

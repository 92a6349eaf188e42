/* Fuzzes the files of `selkie kv import`. What is refused gets one line that says why. Each entry that is accepted is
 * one that the node accepts, and its value is the same after another export. */
#include <string.h>

#include "agent/base/kv_entry.h"
#include "commands/kv_export_file.h"
#include "fuzz/input.h"
#include "selkie/private/kv.h"

static void must_survive_export(json_t *object) {
    static struct kv_write write;
    static struct kv_value again;
    char complaint[SELKIE_ERRMSG_SIZE];
    struct error error;
    FUZZ_MUST(kv_write_read_exported(&write, object, &error));
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = write.key,
                                          .value = write.value.bytes,
                                          .value_size = write.value.size,
                                          .ttl_us = write.ttl_us};
    FUZZ_MUST(selkie_node_kv_validate_reserved(NULL, &entry, complaint) == NULL);
    json_t *exported = json_object();
    kv_value_put(exported, write.value.bytes, write.value.size);
    FUZZ_MUST(kv_value_read(&again, exported, &error));
    FUZZ_MUST(again.size == write.value.size && memcmp(again.bytes, write.value.bytes, again.size) == 0);
    json_decref(exported);
}

static void try_file(const char *text) {
    struct error error = {0};
    bool may_be_base64;
    json_t *entries = kv_export_parse(text, &may_be_base64, &error);
    FUZZ_MUST(entries != NULL || is_one_line(error.text));
    for (size_t i = 0; i < json_array_size(entries); i++) {
        must_survive_export(json_array_get(entries, i));
    }
    json_decref(entries);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    input_each_text((struct input){bytes, size}, try_file);
    return 0;
}

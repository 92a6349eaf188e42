/* Fuzzes the files of `selkie kv import`. What is refused gets one line that says why. Each entry that is accepted is
 * one that the node accepts, and its value is the same after another export. */
#include <stdlib.h>
#include <string.h>

#include "agent/base/kv_entry.h"
#include "commands/kv_export_file.h"
#include "fuzz/input.h"
#include "selkie/private/kv.h"

static bool must_survive_export(void *, const struct kv_write *write, struct error *error) {
    static struct kv_value again;
    char complaint[SELKIE_ERRMSG_SIZE];
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = write->key,
                                          .value = write->value.bytes,
                                          .value_size = write->value.size,
                                          .ttl_us = write->ttl_us};
    FUZZ_MUST(selkie_node_kv_validate_reserved(NULL, &entry, complaint) == NULL);
    struct json_writer text = {};
    json_write_begin(&text, '{');
    kv_value_write(&text, write->value.bytes, write->value.size);
    json_write_end(&text, '}');
    json_t *exported = json_loadb(text.bytes, text.size, 0, NULL);
    free(text.bytes);
    FUZZ_MUST(kv_value_read(&again, exported, error));
    FUZZ_MUST(again.size == write->value.size && memcmp(again.bytes, write->value.bytes, again.size) == 0);
    json_decref(exported);
    return true;
}

enum { MAX_MIB = 64 };

static void try_file(const char *text) {
    struct error error = {0};
    struct kv_export_summary summary;
    if (*text == '\0') { /* some systems cannot open an empty buffer */
        return;
    }
    FILE *in = fmemopen((char *)text, strlen(text), "r");
    FUZZ_MUST(in != NULL);
    FUZZ_MUST(kv_export_read(in, MAX_MIB, must_survive_export, NULL, &summary, &error) || is_one_line(error.text));
    (void)fclose(in);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    input_each_text((struct input){bytes, size}, try_file);
    return 0;
}

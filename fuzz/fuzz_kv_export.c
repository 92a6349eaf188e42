/* Fuzzes the files of `selkie kv import`. What is refused gets one line that says why. Each entry that is accepted is
 * one that the node accepts, and its value is the same after another export. */
#include <string.h>

#include "agent/base/kv_entry.h"
#include "commands/json_stream.h"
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
    json_t *exported = json_object();
    kv_value_put(exported, write->value.bytes, write->value.size);
    FUZZ_MUST(kv_value_read(&again, exported, error));
    FUZZ_MUST(again.size == write->value.size && memcmp(again.bytes, write->value.bytes, again.size) == 0);
    json_decref(exported);
    return true;
}

enum { MAX_MIB = 64 };

/* The stream has its own parser for the usual entries. */
static void must_agree_with_jansson(FILE *in) {
    struct json_stream stream;
    struct error error;
    json_stream_init(&stream, in, MAX_MIB);
    FUZZ_MUST(json_stream_skip_blanks(&stream, &error));
    stream.at += strcspn(stream.at, "{");
    json_auto_t *expected = json_loads(stream.at, JSON_REJECT_DUPLICATES | JSON_DISABLE_EOF_CHECK, NULL);
    json_auto_t *value = json_stream_parse(&stream, JSON_REJECT_DUPLICATES, &error);
    FUZZ_MUST(value == expected || json_equal(value, expected));
    json_stream_free(&stream);
}

static void try_file(const char *text) {
    struct error error = {0};
    struct kv_export_summary summary;
    if (*text == '\0') { /* some systems cannot open an empty buffer */
        return;
    }
    FILE *in = fmemopen((char *)text, strlen(text), "r");
    FUZZ_MUST(in != NULL);
    FUZZ_MUST(kv_export_read(in, MAX_MIB, must_survive_export, NULL, &summary, &error) || is_one_line(error.text));
    rewind(in);
    must_agree_with_jansson(in);
    (void)fclose(in);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    input_each_text((struct input){bytes, size}, try_file);
    return 0;
}

/* Fuzzes the reader of HCL. A result is valid JSON, and the same text means the same inside a block. An error has a line
 * of the text. */
#include "agent/definitions/hcl.h"
#include "cli/memory.h"
#include "fuzz/input.h"

static void check_error(const char *text, const struct error *error) {
    FUZZ_MUST(is_one_line(error->text) && strncmp(error->text, "line ", strlen("line ")) == 0);
    for (unsigned long line = strtoul(error->text + strlen("line "), NULL, 10); line != 1; line--) {
        text = strchr(text, '\n');
        FUZZ_MUST(text != NULL);
        text++;
    }
}

/* jansson refuses null bytes and invalid UTF-8. */
static void check_round_trip(const json_t *file) {
    char *text = json_dumps(file, 0);
    json_t *copy = json_loads(text, 0, NULL);
    FUZZ_MUST(json_equal(file, copy));
    json_decref(copy);
    free(text);
}

static void check_as_block(const char *text, const json_t *file) {
    struct error error = {0};
    char *block = memory_copy("a {");
    memory_append(&block, "", text);
    memory_append(&block, "\n", "}");
    json_t *outer = hcl_parse(block, &error);
    FUZZ_MUST(json_equal(json_object_get(outer, "a"), file) || strstr(error.text, "levels") != NULL);
    json_decref(outer);
    free(block);
}

static void try_text(const char *text) {
    struct error error = {0};
    json_t *file = hcl_parse(text, &error);
    if (file == NULL) {
        check_error(text, &error);
        return;
    }
    FUZZ_MUST(json_is_object(file) && !hcl_is_json(text));
    check_round_trip(file);
    check_as_block(text, file);
    json_decref(file);
}

/* One text per input, so that the sanitizer sees a read beyond its end. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size};
    char *text = input_text(&input);
    try_text(text);
    free(text);
    return 0;
}

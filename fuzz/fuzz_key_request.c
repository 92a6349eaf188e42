/* Fuzzes what other members ask for in queries about keys, and texts of key files: what is read lies within its limits,
 * and a changed file reads as the keys that it should have. */
#include <string.h>

#include "fuzz/host.h"
#include "fuzz/input.h"
#include "node/queries/builtin/key_request.h"
#include "selkie/key_file.h"

enum { TEXT_MOST = 2000 };

static void read_request(const uint8_t *bytes, size_t size) {
    struct key_request request;
    if (key_request_read(&request, bytes, size)) {
        FUZZ_MUST(request.what[0] != '\0' && memchr(request.what, '\0', sizeof request.what) != NULL);
        FUZZ_MUST(memchr(request.key, '\0', sizeof request.key) != NULL);
        FUZZ_MUST(size >= 2 && memchr(bytes, '{', size) != NULL);
    }
}

static bool has(const struct selkie_keys *keys, const unsigned char *key) {
    for (size_t i = 0; i < keys->count; i++) {
        if (memcmp(keys->bytes + i * SELKIE_KEY_SIZE, key, SELKIE_KEY_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

/* The node has the second key of the file, encrypts with a new one, and removes the first of the file. */
static void change_file(const char *text, size_t size) {
    static const unsigned char new_key[SELKIE_KEY_SIZE] = {1, 2, 3};
    char changed[TEXT_MOST + SELKIE_KEYS_TEXT_MORE];
    struct selkie_keys before, after;
    if (size > TEXT_MOST || selkie_keys_read(&before, text, size) != 0 || before.count == SELKIE_KEYS_MAX ||
        has(&before, new_key)) {
        return;
    }
    const struct selkie_node_key_change change = {
        .struct_size = sizeof change, .keys = new_key, .key_count = 1, .removed = before.bytes};
    size_t length = selkie_keys_write(changed, sizeof changed, text, size, &change);
    FUZZ_MUST(length < sizeof changed && changed[length] == '\0');
    FUZZ_MUST(selkie_keys_read(&after, changed, length) == 0);
    FUZZ_MUST(after.count == before.count && memcmp(after.bytes, new_key, SELKIE_KEY_SIZE) == 0);
    FUZZ_MUST(!has(&after, before.bytes));
}

/* The node encrypts with the last key of the file from now on, and has another one that the file lacks. */
static void reorder_file(const char *text, size_t size) {
    unsigned char keys[2 * SELKIE_KEY_SIZE] = {[SELKIE_KEY_SIZE] = 4, 5, 6};
    char changed[TEXT_MOST + SELKIE_KEYS_TEXT_MORE];
    struct selkie_keys before, after;
    if (size > TEXT_MOST || selkie_keys_read(&before, text, size) != 0 || before.count == SELKIE_KEYS_MAX ||
        has(&before, keys + SELKIE_KEY_SIZE)) {
        return;
    }
    memcpy(keys, before.bytes + (before.count - 1) * SELKIE_KEY_SIZE, SELKIE_KEY_SIZE);
    const struct selkie_node_key_change change = {.struct_size = sizeof change, .keys = keys, .key_count = 2};
    size_t length = selkie_keys_write(changed, sizeof changed, text, size, &change);
    FUZZ_MUST(length < sizeof changed && selkie_keys_read(&after, changed, length) == 0);
    FUZZ_MUST(after.count == before.count + 1 && memcmp(after.bytes, keys, SELKIE_KEY_SIZE) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    read_request(bytes, size);
    change_file((const char *)bytes, size);
    reorder_file((const char *)bytes, size);
    return 0;
}

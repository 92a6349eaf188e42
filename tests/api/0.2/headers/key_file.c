/* selkie/key_file.h: the text of a key file is read, and written after a key rotation. */
#include "selkie/key_file.h"

#include "check.h"

#include <string.h>

#define FIRST "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
#define SECOND "F0F1F2F3F4F5F6F7F8F9FAFBFCFDFEFFF0F1F2F3F4F5F6F7F8F9FAFBFCFDFEFF"

static const char text[] = "# a comment\n" FIRST "\n\n" SECOND "\n" FIRST "\n";

static int read_keys(struct selkie_keys *keys, const char *from) {
    return selkie_keys_read(keys, from, strlen(from));
}

static void errors(void) {
    char many[(SELKIE_KEYS_MAX + 1) * 65 + 1];
    struct selkie_keys keys;
    CHECK(read_keys(&keys, "# no key\n") == SELKIE_NODE_E_INVALID && keys.line == 0);
    CHECK(read_keys(&keys, FIRST "\nnonsense\n") == SELKIE_NODE_E_INVALID && keys.line == 2);
    for (unsigned i = 0; i <= SELKIE_KEYS_MAX; i++)
        snprintf(many + i * 65, 66, "%064u\n", i + 1);
    CHECK(read_keys(&keys, many) == SELKIE_NODE_E_TOO_MANY);
}

int main(void) {
    char changed[sizeof text + SELKIE_KEYS_TEXT_MORE], cut[10];
    unsigned char rotated[2 * SELKIE_KEY_SIZE] = {9, 9, 9};
    struct selkie_keys keys, after;
    CHECK(read_keys(&keys, text) == 0 && keys.count == 2 && keys.bytes[1] == 1 && keys.bytes[SELKIE_KEY_SIZE] == 0xf0);

    memcpy(rotated + SELKIE_KEY_SIZE, keys.bytes + SELKIE_KEY_SIZE, SELKIE_KEY_SIZE);
    const struct selkie_node_key_change change = {
        .struct_size = sizeof change, .keys = rotated, .key_count = 2, .removed = keys.bytes};
    size_t size = selkie_keys_write(changed, sizeof changed, text, strlen(text), &change);
    CHECK(size == strlen(changed) && strstr(changed, "# a comment\n") != NULL);
    CHECK(read_keys(&after, changed) == 0 && after.count == 2 && memcmp(after.bytes, rotated, sizeof rotated) == 0);
    CHECK(selkie_keys_write(cut, sizeof cut, text, strlen(text), &change) == size && strlen(cut) < sizeof cut);
    errors();
    return 0;
}

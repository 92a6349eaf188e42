/* Fuzzes the link to a member of version 0.3. The second node has no store, but announces that of version 0.3, and the
 * input has its frames. The first node loses a value only to a higher version, and sends nothing but its opening.
 * fuzz_kv_file.c has the files of version 0.3. */
#include "fuzz/input.h"
#include "fuzz/store.h"
#include "fuzz/wire.h"
#include "node/call.h"

enum { STEPS_MAX = 40, LIMIT = 2048 };

static struct wire wire;

static const struct kv_link *legacy_link(void) {
    const struct selkie_inet peer = wire_identity(2);
    return kv_link_find(wire.hosts[0].node, &peer);
}

static void announce_legacy_store(selkie_node *node) {
    static const unsigned char section[] = {1};
    call_begin(node);
    FUZZ_MUST(call_end(node, tags_set_section(node, SECTION_KV_LEGACY, section, sizeof section)) == 0);
    for (unsigned waited = 0; legacy_link() == NULL; waited++) {
        FUZZ_MUST(waited < 50);
        wire_run(&wire, SELKIE_MS(100));
    }
}

/* The first byte has the flags of store.h. */
static void forge_frame(struct input *input, selkie_node *node) {
    const unsigned flags = input_u8(input);
    size_t size = input_u8(input);
    const uint8_t *records = input_bytes(input, &size);
    const struct selkie_inet sender = wire_identity(2);
    if (legacy_link() != NULL) { /* fuzz_kv.c has the frames without a link */
        struct store_copy before = store_copy(node);
        store_inject_frame(node, &sender, flags, records, size);
        store_must_cover(node, &before);
        store_copy_free(&before);
    }
}

static void write_entry(struct input *input, selkie_node *node) {
    const char key[] = {(char)('a' + input_u8(input) % 16), '\0'};
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry, .key = key};
    (void)!selkie_node_kv_set(node, &entry);
}

static void step(struct input *input) {
    const unsigned what = input_u8(input);
    if (what % 4 == 0) {
        forge_frame(input, wire.hosts[0].node);
    } else if (what % 4 == 1) {
        write_entry(input, wire.hosts[0].node);
    } else if (what % 4 == 2) {
        wire.hosts[0].allocations_until_failure = what / 4;
    } else {
        wire_run(&wire, SELKIE_MS(2) << what / 16 % 12);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size};
    const struct selkie_node_options legacy = {.struct_size = sizeof legacy, .trusted_network = true};
    struct selkie_node_options current = legacy;
    current.kv_size = LIMIT;
    memset(&wire, 0, sizeof wire);
    wire_begin_unlike(&wire, &current, &legacy);
    announce_legacy_store(wire.hosts[1].node);
    for (unsigned i = 0; i < STEPS_MAX && input.left > 0; i++) {
        step(&input);
        const struct kv_link *link = legacy_link();
        FUZZ_MUST(link == NULL || (link->is_legacy && link->session.sent_count <= 1));
    }
    FUZZ_MUST(wire.hosts[0].node->kv->entries.spaces[KV_MAIN_SPACE].size <= UINT64_C(2) * LIMIT);
    store_must_add_up(wire.hosts[0].node);
    wire_end(&wire);
    return 0;
}

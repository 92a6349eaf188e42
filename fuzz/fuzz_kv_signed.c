/* Fuzzes signed records. The first node has all rights. The second is restricted and hostile: it signs anything, sends
 * arbitrary records, and replays changed records of the first. Keys outside its rights keep what the first node wrote,
 * and after its revocation all keys do. */
#include <string.h>

#include "fuzz/input.h"
#include "fuzz/store.h"
#include "fuzz/wire.h"
#include "node/call.h"
#include "node/kv/signing.h"
#include "selkie/private/kv.h"

#define FORBIDDEN_INSTANCE "selkie/services/db/1"

enum { STEPS_MAX = 40, LIMIT = 4 << 10, KEY_COUNT = 8, FIRST_FORBIDDEN_KEY = 4 };

static const char *const keys[KEY_COUNT] = {"a",
                                            "selkie/jobs/af63dc4c8601ec8c/last",
                                            "selkie/lost/web/1",
                                            "members/hostile/a",
                                            "b",
                                            "selkie/jobs/0/last",
                                            "selkie/lost/db",
                                            "members/victim/a"};
static const unsigned char authority[SELKIE_AUTHORITY_SIZE] = {1};

static struct {
    struct wire wire;
    selkie_node *victim, *hostile;
    bool is_revoked;
    unsigned char captured[STORE_RECORDS_MAX];
    size_t captured_size;
} world;

/* ---- The victim ---- */

/* The byte holds the key; 8: ephemeral; 16: a delete; 32: a TTL; 64: the hostile node keeps the record. */
static void write_entry(struct input *input) {
    const unsigned what = input_u8(input);
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = keys[what % KEY_COUNT],
                                          .value = &what,
                                          .value_size = 1,
                                          .ttl_us = what & 32 ? SELKIE_S(2) : 0,
                                          .is_ephemeral = (what & 8) != 0};
    const int error = what & 16 ? selkie_node_kv_delete_reserved(world.victim, entry.key, entry.is_ephemeral)
                                : selkie_node_kv_set_reserved(world.victim, &entry);
    FUZZ_MUST(error == 0 || error == SELKIE_NODE_E_KV_FULL);
    const struct kv_name name = {entry.key, strlen(entry.key), entry.is_ephemeral ? node_self(world.victim) : NULL};
    if (error == 0 && (what & 64)) {
        struct selkie_writer out = {world.captured, sizeof world.captured, false};
        const struct kv_update update = kv_entry_to_update(world.victim, kv_entries_find(world.victim, &name));
        kv_record_write(&out, &(struct kv_record){.type = KV_UPDATE, .update = update}, 0);
        world.captured_size = sizeof world.captured - out.left;
    }
}

static void revoke(struct input *input) {
    char text[SELKIE_CREDENTIAL_SIZE];
    (void)input;
    FUZZ_MUST(selkie_revocation_issue(text, authority, "hostile", 2) == NULL);
    FUZZ_MUST(selkie_node_revoke(world.victim, text) == 0);
    world.is_revoked = true;
}

static void endorse(struct input *input) {
    FUZZ_MUST(selkie_node_kv_endorse(world.victim, keys[input_u8(input) % KEY_COUNT]) == 0);
}

/* ---- The hostile node ---- */

/* The first byte is as above; 64: under the victim's identity; 128: under its name. The second has 1: a copy; 2: it has
 * expired; 4: little time is left; and above that the binary logarithm of its time, times two. */
static void sign_anything(struct input *input) {
    const unsigned what = input_u8(input), how = input_u8(input);
    selkie_node *node = call_begin(world.hostile);
    struct kv_update update = {.key = keys[what % KEY_COUNT],
                               .key_size = strlen(keys[what % KEY_COUNT]),
                               .value = "",
                               .time = (UINT64_C(1) << how / 8 * 2) - 1,
                               .member = *node_self(what & 64 ? world.victim : node),
                               .is_ephemeral = (what & 8) != 0,
                               .signature = {.author = what & 128 ? "victim" : "hostile",
                                             .ttl_us = what & 32 ? SELKIE_S(60) : 0,
                                             .age_us = (what & 32) && (how & 1) ? SELKIE_S(7200) : 0,
                                             .endorsements = how & 1,
                                             .is_delete = (what & 16) != 0}};
    update.tag = kv_ephemeral_tag(&update.member, what);
    update.ttl_us = how & 4 ? update.signature.ttl_us / 60 : update.signature.ttl_us;
    if (update.signature.is_delete || (how & 2)) {
        kv_update_hash_value(&update, update.signature.value_hash);
        kv_update_make_tombstone(node, &update);
    }
    FUZZ_MUST(kv_put_signed(node, kv_entries_find_for(node, &update), update) != NULL);
    call_end(node, 0);
}

/* The rights to the store allow both keys, but only the first describes a service of the hostile node. */
static void publish_instance(struct input *input) {
    const char *key = input_u8(input) % 2 == 0 ? "selkie/services/web/1" : FORBIDDEN_INSTANCE;
    selkie_node *node = call_begin(world.hostile);
    const struct kv_update update = {.key = key,
                                     .key_size = strlen(key),
                                     .value = "",
                                     .time = kv_wall_clock(node),
                                     .tag = kv_ephemeral_tag(node_self(node), 0),
                                     .member = *node_self(node),
                                     .is_ephemeral = true,
                                     .signature = {.author = "hostile"}};
    FUZZ_MUST(kv_put_signed(node, kv_entries_find_for(node, &update), update) != NULL);
    call_end(node, 0);
}

static void send_anything(struct input *input) {
    const unsigned flags = input_u8(input);
    size_t size = input_u8(input);
    const uint8_t *records = input_bytes(input, &size);
    store_inject_frame(world.victim, node_self(world.hostile), flags, records, size);
}

/* The bytes are a position in the record, and the bits to flip there. */
static void replay(struct input *input) {
    unsigned char record[STORE_RECORDS_MAX];
    const unsigned position = input_u8(input);
    memcpy(record, world.captured, sizeof record);
    record[position] = (unsigned char)(record[position] ^ input_u8(input));
    store_inject_frame(world.victim, node_self(world.hostile), 0, record, world.captured_size);
}

static void run(struct input *input) {
    wire_run(&world.wire, SELKIE_MS(20) * input_u8(input));
}

/* ---- Steps ---- */

struct version {
    uint64_t time, tag, expires_at;
    bool is_value;
};

static struct version version_of(unsigned key) {
    const struct kv_entry *entry = kv_entries_find(world.victim, &(struct kv_name){keys[key], strlen(keys[key]), NULL});
    return entry != NULL ? (struct version){entry->time, entry->tag, entry->expires_at, !entry->is_tombstone}
                         : (struct version){0};
}

static void step(struct input *input) {
    static void (*const actions[])(struct input *) = {write_entry,   revoke, endorse, sign_anything,
                                                      send_anything, replay, run,     publish_instance};
    const unsigned action = input_u8(input) % (sizeof actions / sizeof *actions);
    struct version before[KEY_COUNT];
    for (unsigned key = 0; key < KEY_COUNT; key++) {
        before[key] = version_of(key);
    }
    actions[action](input);
    for (unsigned key = world.is_revoked ? 0 : FIRST_FORBIDDEN_KEY; key < KEY_COUNT && action != 0; key++) {
        const struct version after = version_of(key);
        const bool may_have_ended = before[key].expires_at <= world.victim->now;
        FUZZ_MUST(may_have_ended ? !after.is_value : after.time == before[key].time && after.tag == before[key].tag);
        FUZZ_MUST(may_have_ended || after.is_value == before[key].is_value);
    }
    const struct kv_name instance = {FORBIDDEN_INSTANCE, strlen(FORBIDDEN_INSTANCE), node_self(world.hostile)};
    FUZZ_MUST(kv_entries_find(world.victim, &instance) == NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    static const char *const names[] = {"victim", "hostile"};
    static const char *const rights[] = {"all", "store:a,store:selkie/services/*,job:a,service:web"};
    struct input input = {bytes, size};
    char credentials[WIRE_NODES][SELKIE_CREDENTIAL_SIZE];
    struct selkie_node_options options[WIRE_NODES];
    for (unsigned i = 0; i < WIRE_NODES; i++) {
        const unsigned char secret[SELKIE_AUTHORITY_SIZE] = {(uint8_t)i, [32] = (uint8_t)i, 1};
        FUZZ_MUST(selkie_credential_issue(credentials[i], authority, names[i], rights[i], 1, secret) == NULL);
        options[i] = (struct selkie_node_options){
            .struct_size = sizeof *options, .name = names[i], .credential = credentials[i], .kv_size = LIMIT};
    }
    memset(&world, 0, sizeof world);
    wire_begin_unlike(&world.wire, &options[0], &options[1]);
    world.victim = world.wire.hosts[0].node;
    world.hostile = world.wire.hosts[1].node;
    wire_run(&world.wire, SELKIE_S(1));
    FUZZ_MUST(selkie_node_kv_is_synced(world.victim));
    for (unsigned i = 0; i < STEPS_MAX && input.left > 0; i++) {
        step(&input);
    }
    store_must_add_up(world.victim);
    wire_end(&world.wire);
    return 0;
}

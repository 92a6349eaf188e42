/* The files of version 0.3. That version wrote the samples, which are in hexadecimal. */
#include "node/kv/scripted.h"

#include <sodium.h>

/* The first block, of 133 bytes with the header, has kept=1, listed=2, deleted=3, replaced=old, and ttl=4 for an hour.
 * The second has a List that lacks `listed`, and the third has a tombstone for `deleted`, and replaced=new. */
static const char legacy_file[] =
    "73656c6b69656b7601000000642bf83cf50a214fe0869a3e25aa67aa0000000049000000cb9ee353240a0600776144bf430ea851f96d84ba"
    "e6f535d206ecbc7ae6fc351f0100f0c7899fc5c4820304086b657074310106086c69737465643201070864656c6574656433010818726570"
    "6c616365646f6c6401030ab0dcdb0174746c34000001000000300000000f94325a240a06009cfba51fad4d7e91f43ac86249be313206ecbc"
    "7ae6fc351f01f4c7899fc5c4820300c08be40e0cecbc7ae6fc351f0100f0c7899fc5c4820302010100c08be40e020000002e00000006a3de"
    "5f240a0600cbddbab121c7af47f4cbba065cd8b28a06ecbc7ae6fc351f01b4d3edadc5c4820380fd8751070164656c657465640108187265"
    "706c616365646e65770000";
enum { FIRST_BLOCK_END = 133, FILE_AGE_S = 300 };

/* The same after a rewrite. Only its version vector tells that `listed` is deleted. */
static const char rewritten_file[] =
    "73656c6b69656b76010000001eb66ac0eded640670c04a359f0f2f550000000041000000af9f2358240a06007dd0355067c2816309e1711a"
    "d7a9ceba06ecbc7ae6fc351f0100f0c7899fc5c4820304086b6570743102070864656c65746564330108187265706c616365646f6c640103"
    "0aaaafd70174746c3400c0843d010000002e000000c1496b58240a06002b6a1e05fc23f9a83f693bc8d6c8c6ea06ecbc7ae6fc351f01b4cc"
    "c69fc5c48203c0d1e123070164656c657465640108187265706c616365646e65770000";

#define WRITER UINT64_C(0x011f35fce67abcec)
#define FIRST_TIME UINT64_C(1700001002710000) /* of `kept` */

static struct stores_file decode(const char *hex) {
    static unsigned char bytes[512];
    struct stores_file decoded = {bytes, 0};
    assert_int_equal(sodium_hex2bin(bytes, sizeof bytes, hex, strlen(hex), NULL, &decoded.size, NULL), 0);
    return decoded;
}

static void start_from_legacy_file(unsigned member, const char *hex, size_t size) {
    const struct stores_file file = decode(hex);
    stores_put_file(member, file.bytes, (size_t)min_u64(size, file.size));
    stores_start(member, FILE_AGE_S);
}

/* Rules: P39.28 */
STORES_TEST(a_file_of_version_1_is_loaded_in_any_cluster_and_converted) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1};
    stores_init(1, LIMIT);
    stores.network.options.cluster = "other";
    stores.network.options.keys = key;
    stores.network.options.key_count = 1;
    start_from_legacy_file(0, legacy_file, SIZE_MAX);
    assert_string_equal(stores_status(0).backup_suffix, ".v1");
    for (unsigned run = 0; run < 2; run++) {
        assert_int_equal(stores.hosts[0].loaded, SELKIE_KV_FILE_INTACT);
        assert_string_equal(stores_list(0), "kept=1 replaced=new ttl=4");
        assert_int_equal(stores_update(0, "kept").time, FIRST_TIME);
        assert_int_equal(stores_update(0, "kept").tag, WRITER);
        assert_in_range(stores_entry(0, "ttl").ttl_us, SELKIE_S(3600 - FILE_AGE_S), SELKIE_S(3603 - FILE_AGE_S));
        assert_true(stores_update(0, "deleted").ttl_us > DAYS(29) && stores_update(0, "listed").ttl_us > DAYS(29));
        stores_run(SELKIE_MS(100));
        stores_restart(0, FILE_AGE_S);
        assert_null(stores_status(0).backup_suffix);
    }
}

/* Rules: P39.28 */
STORES_TEST(the_deletes_in_a_file_of_version_1_reach_a_member_with_an_older_file) {
    for (unsigned is_rewritten = 0; is_rewritten <= 1; is_rewritten++) {
        stores_init(2, LIMIT);
        start_from_legacy_file(0, legacy_file, FIRST_BLOCK_END);
        assert_string_equal(stores_list(0), "deleted=3 kept=1 listed=2 replaced=old ttl=4");
        start_from_legacy_file(1, is_rewritten ? rewritten_file : legacy_file, SIZE_MAX);
        stores_until_equal(SELKIE_S(5));
        stores_expect_everywhere("kept=1 replaced=new ttl=4");
    }
}

/* Rules: P39.28 */
STORES_TEST(a_version_vector_deletes_only_permanent_values_that_it_covers_and_only_if_it_is_undamaged) {
    enum { REWRITE_END = 125 };
    for (unsigned is_damaged = 0; is_damaged <= 1; is_damaged++) {
        const struct stores_file file = decode(rewritten_file);
        file.bytes[REWRITE_END] ^= (unsigned char)is_damaged;
        stores_init(2, LIMIT);
        stores_put_file(0, file.bytes, file.size);
        stores_start(0, FILE_AGE_S);
        scripted_start(1, 0, FILE_AGE_S);
        scripted_connect(false, 0);
        scripted_send_value("covered", "1", FIRST_TIME + 1, WRITER);
        scripted_send_value("later", "1", FIRST_TIME + HOURS(1), WRITER);
        scripted_send_value("other writer", "1", FIRST_TIME + 1, WRITER - 2);
        scripted_send_update((struct kv_update){"brief", "1", 5, 1, FIRST_TIME + 1, WRITER, .ttl_us = HOURS(1)});
        assert_string_equal(stores_get(0, "covered"), is_damaged ? "1" : "-");
        assert_string_equal(stores_get(0, "later"), "1");
        assert_string_equal(stores_get(0, "other writer"), "1");
        assert_string_equal(stores_get(0, "brief"), "1");
    }
}

/* Rules: P39.28 */
STORES_TEST(a_file_of_version_1_loads_completely_or_fails_and_cannot_be_merged) {
    const struct stores_file file = decode(legacy_file);
    enum selkie_kv_file loaded;
    for (uint32_t position = 1, denied = 1; denied > 0; position++) {
        stores_start_all(1, LIMIT);
        struct memory *memory = &stores.hosts[0].memory;
        memory->fail_at = memory->asked + position;
        const int error = selkie_node_kv_load(stores_node(0), file.bytes, file.size, &loaded);
        memory->fail_at = 0;
        denied = memory->denied;
        assert_int_equal(error, denied > 0 ? SELKIE_NODE_E_NO_MEMORY : 0);
    }
    assert_int_equal(stores_status(0).entries, 3);
    assert_int_equal(selkie_node_kv_merge(stores_node(0), file.bytes, file.size, true, &loaded), SELKIE_NODE_E_INVALID);
}

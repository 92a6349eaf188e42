/* What a handle reports about the files of its options, and about an address that it was given. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/file.h"
#include "selkie/uv.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/authority.h"
#include "common/scratch.h"
#include "common/test.h"

#define OPTIONS(...)                                                                                                   \
    (&(struct selkie_uv_options){.struct_size = sizeof(struct selkie_uv_options), .bind = "127.0.0.1:0", __VA_ARGS__})

static uv_loop_t loop;
static selkie_uv handle;

static int init_handle(void **state) {
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(selkie_uv_init(&loop, &handle), 0);
    return scratch_enter(state);
}

static int close_handle(void **state) {
    selkie_uv_close(&handle, NULL);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
    return scratch_leave(state);
}

static void save(const char *path, const char *text) {
    bool is_in_place;
    assert_int_equal(selkie_file_save(path, text, strlen(text), &is_in_place), 0);
}

static void expect_cause(const struct selkie_uv_options *options, enum selkie_uv_cause cause) {
    assert_int_not_equal(selkie_uv_start(&handle, options), 0);
    assert_int_equal(selkie_uv_start_cause(&handle), cause);
}

#define HANDLE_TEST(name) TEST_WITH(name, init_handle, close_handle)

HANDLE_TEST(the_cause_of_a_failed_start_names_the_file) {
    static const struct selkie_node_options with_store = {.struct_size = sizeof with_store, .kv_size = 1 << 20};
    expect_cause(OPTIONS(.key_file = "missing"), SELKIE_UV_CAUSE_KEY_FILE);
    expect_cause(OPTIONS(.credential_file = "missing"), SELKIE_UV_CAUSE_CREDENTIAL);
    expect_cause(OPTIONS(.node = &with_store, .kv_path = "missing/kv"), SELKIE_UV_CAUSE_KV_FILE);
}

HANDLE_TEST(the_status_of_revocations_repairs_their_file_or_says_why_not) {
    save("credential", authority_credential(1, "db-1", "all", 1));
    save("revocations", authority_revocation(1, "web-1", 2));
    assert_int_equal(
        selkie_uv_start(&handle, OPTIONS(.credential_file = "credential", .revocations_path = "revocations")), 0);

    assert_int_equal(unlink("revocations"), 0);
    assert_int_equal(mkdir("revocations", 0700), 0);
    assert_int_not_equal(selkie_uv_revocations_status(&handle), 0);

    struct stat repaired;
    assert_int_equal(rmdir("revocations"), 0);
    assert_int_equal(selkie_uv_revocations_status(&handle), 0);
    assert_int_equal(stat("revocations", &repaired), 0);
    assert_true(repaired.st_size > 0);
}

HANDLE_TEST(a_given_address_has_a_reason_and_is_no_guess) {
    assert_int_equal(selkie_uv_start(&handle, OPTIONS(.seeds = NULL)), 0);
    assert_true(strlen(selkie_uv_address_reason(&handle)) > 0);
    assert_false(selkie_uv_address_is_guess(&handle));
    assert_null(selkie_uv_address_warning(&handle));
}

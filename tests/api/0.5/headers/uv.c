/* selkie/uv.h: a lone member that expects no cluster, and merges files without blocking its loop. */
#define _POSIX_C_SOURCE 200809L
#define SELKIE_NO_DEPRECATED
#include "selkie/uv.h"

#include "check.h"

static selkie_uv handle;
static unsigned merges;

static void on_merged(selkie_uv *merged, int error, void *ctx) {
    CHECK(merged == &handle && (error == 0 || selkie_uv_errmsg(merged)[0] != '\0'));
    *(int *)ctx = error;
    merges++;
}

/* UV_RUN_ONCE could run a timer, and then block for ever: a lone member has nothing else to do. */
static void run_briefly(void) {
    CHECK(uv_run(uv_default_loop(), UV_RUN_NOWAIT) != 0);
    uv_sleep(1);
}

int main(void) {
    const struct selkie_host host = {.struct_size = sizeof host};
    const struct selkie_node_options node = {
        .struct_size = sizeof node, .host = &host, .kv_size = SELKIE_KV_SIZE_DEFAULT};
    const struct selkie_uv_options options = {.struct_size = sizeof options, .bind = "127.0.0.1:0", .node = &node};
    int of_sample = 1, of_missing = 1;
    CHECK(selkie_uv_init(uv_default_loop(), &handle) == 0 && selkie_uv_start(&handle, &options) == 0);
    CHECK(selkie_uv_revocations_poll(&handle) == 0);

    selkie_node_kv_expect_no_cluster(handle.node);
    CHECK(selkie_node_join(handle.node, "") == 0);
    while (!selkie_node_kv_is_synced(handle.node))
        run_briefly();

    CHECK(selkie_uv_kv_start_merge(&handle, "../0.4/state/keyed.kv", on_merged, &of_sample) == 0);
    CHECK(selkie_uv_kv_start_merge(&handle, "state/missing", on_merged, &of_missing) == 0 && merges == 0);
    while (merges < 2)
        run_briefly();
    CHECK(of_sample == 0 && of_missing < 0 && selkie_node_kv_exists(handle.node, "flags/checkout"));
    selkie_uv_close(&handle, NULL);
    CHECK(uv_run(uv_default_loop(), UV_RUN_DEFAULT) == 0 && merges == 2);
    return 0;
}

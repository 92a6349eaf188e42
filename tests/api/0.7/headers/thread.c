/* What selkie/uv.h and selkie/thread.h have gained in version 0.7, with real sockets. */
#define _POSIX_C_SOURCE 200809L
#define SELKIE_NO_DEPRECATED
#include "selkie/thread.h"
#include "selkie/uv.h"

#include "check.h"

#define LONG_US SELKIE_S(100) /* far more than anything here takes */
#define STANDALONE_MS 10000   /* less than the 15 s for which a member waits without kv_standalone */

static void check_uv(void) {
    static selkie_uv handle;
    const struct selkie_node_options node = {.struct_size = sizeof node, .kv_size = SELKIE_KV_SIZE_DEFAULT};
    const struct selkie_uv_options options = {
        .struct_size = sizeof options, .bind = "127.0.0.1:0", .node = &node, .kv_standalone = true};
    uv_loop_t *loop = uv_default_loop();
    CHECK(selkie_uv_init(loop, &handle) == 0 && selkie_uv_start(&handle, &options) == 0);
    CHECK(selkie_uv_address_reason(&handle)[0] != '\0');
    CHECK(!selkie_uv_address_is_guess(&handle) && selkie_uv_address_warning(&handle) == NULL);
    for (const uint64_t end_ms = uv_now(loop) + STANDALONE_MS; !selkie_node_kv_is_synced(handle.node);) {
        CHECK(uv_now(loop) < end_ms);
        uv_run(loop, UV_RUN_ONCE);
    }
    selkie_uv_close(&handle, NULL);
    CHECK(uv_run(loop, UV_RUN_DEFAULT) == 0);
}

/* Returns the next notification of this kind, and drops others. */
static struct selkie_thread_notification *next(selkie_thread *thread, enum selkie_thread_notification_kind kind,
                                               uint64_t timeout_us) {
    for (struct selkie_thread_notification *found;; selkie_thread_notification_free(found)) {
        CHECK((found = selkie_thread_wait(thread, timeout_us)) != NULL);
        if (found->kind == kind)
            return found;
    }
}

static void check_tenure(selkie_thread *thread) {
    const struct selkie_node_message get = {.struct_size = sizeof get, .name = "get"};
    CHECK(selkie_thread_request_owner(thread, "key", 3, "", &get, LONG_US, NULL) == 0);
    struct selkie_thread_notification *request = next(thread, SELKIE_THREAD_NOTIFY_REQUEST, LONG_US);
    CHECK(request->tenure != 0 && request->tenure == selkie_thread_tenure(thread, "key", 3));
    CHECK(selkie_thread_notification_respond(request, "", 0) == 0);

    const struct selkie_members *members = selkie_thread_members(thread);
    CHECK(selkie_thread_request(thread, &selkie_members_find_name(members, "a")->address, &get, LONG_US, NULL) == 0);
    selkie_members_free(members);
    request = next(thread, SELKIE_THREAD_NOTIFY_REQUEST, LONG_US);
    CHECK(request->tenure == 0 && selkie_thread_notification_respond(request, "", 0) == 0);
}

static void check_thread(void) {
    /* A pause changes the tenures, so only a very long one may count. */
    const struct selkie_node_options node = {.struct_size = sizeof node, .owns_among = "", .failed_after_us = LONG_US};
    struct selkie_thread_options options = {
        .struct_size = sizeof options, .bind = "127.0.0.1:0", .name = "a", .node = &node, .kv_standalone = true};
    selkie_thread *thread;
    CHECK(selkie_thread_new(&thread, &options, NULL) == SELKIE_NODE_E_INVALID); /* it has no store */
    options.kv_size = SELKIE_KV_SIZE_DEFAULT;
    CHECK(selkie_thread_new(&thread, &options, NULL) == 0);
    selkie_thread_notification_free(next(thread, SELKIE_THREAD_NOTIFY_KV_SYNCED, SELKIE_MS(STANDALONE_MS)));
    check_tenure(thread);

    char seed[SELKIE_INET_TEXT_SIZE];
    selkie_thread *second;
    const struct selkie_members *members = selkie_thread_members(thread);
    snprintf(seed, sizeof seed, "127.0.0.1:%u",
             (unsigned)selkie_inet_port(&selkie_members_find_name(members, "a")->address));
    selkie_members_free(members);
    options.seeds = seed;
    CHECK(selkie_thread_new(&second, &options, NULL) == SELKIE_NODE_E_INVALID); /* seeds exclude kv_standalone */
    CHECK(selkie_thread_stop(thread, LONG_US) == 0);
}

int main(void) {
    check_uv();
    check_thread();
    return 0;
}

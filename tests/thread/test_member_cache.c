/* When the node's thread copies the member list. Notifications wait for that copy. */
#include "thread/member_cache.h"

#include "nodes.h"

static uint64_t now_us = SELKIE_S(1);
static uint64_t step_us; /* by which each reading advances the clock, so a copy takes this long */

static uint64_t read_clock(void *ctx) {
    (void)ctx;
    now_us += step_us;
    return now_us;
}

static int discard_datagram(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    (void)ctx, (void)to, (void)bytes, (void)size;
    return 0;
}

/* Returns how long a change waits that directly follows a copy of this duration. */
static uint64_t wait_after_copy(uint64_t duration_us) {
    const struct selkie_host host = {.struct_size = sizeof host, .now = read_clock, .send = discard_datagram};
    struct selkie_node_options options = {.struct_size = sizeof options, .host = &host, .plaintext = true};
    selkie_node *node;
    struct member_cache cache;
    assert_true(selkie_inet_parse(&options.address, "127.0.0.1:7946"));
    assert_int_equal(selkie_node_new(&node, &options), 0);
    member_cache_init(&cache);
    step_us = duration_us;
    assert_int_equal(member_cache_update(&cache, node), 0);
    step_us = 0;
    member_cache_invalidate(&cache);
    const uint64_t wait_us = member_cache_update(&cache, node);
    member_cache_free(&cache);
    selkie_node_free(node);
    return wait_us;
}

TEST(copies_take_a_tenth_of_the_time) {
    assert_int_equal(wait_after_copy(SELKIE_MS(10)), SELKIE_MS(90));
}

TEST(a_pause_during_a_copy_delays_the_next_copy_only_briefly) {
    assert_int_equal(wait_after_copy(SELKIE_S(2)), SELKIE_MS(250));
}

/* ---- The list of peers, which is not cached ---- */

static _Thread_local bool lacks_memory;

void *__real_malloc(size_t size);
void *__wrap_malloc(size_t size);

void *__wrap_malloc(size_t size) {
    return lacks_memory ? NULL : __real_malloc(size);
}

TEST(the_list_of_peers_is_null_if_there_is_no_memory) {
    selkie_thread *thread = start(NULL);
    lacks_memory = true;
    const struct selkie_members *peers = selkie_thread_peers(thread);
    lacks_memory = false;
    assert_null(peers);
    assert_int_equal(selkie_thread_stop(thread, ENOUGH), 0); /* which needs the lock */
}

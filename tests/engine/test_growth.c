/* Tests that an engine keeps working when its memory ends while it grows. */
#include <stdint.h>

#include "common/test.h"

#include "fixture.h"

static struct selkie_allocator unlimited;
static size_t budget;

static void *resize_within_budget(void *ctx, void *memory, size_t old_size, size_t new_size) {
    const struct fixture *f = ctx;
    if (new_size > 0 && f->bytes_out + new_size > budget) {
        return NULL;
    }
    return unlimited.resize(ctx, memory, old_size, new_size);
}

/* The engine first reserves memory as if each member of a batch were new. */
ENGINE_TEST(a_failed_needless_growth_does_not_fail_later_calls) {
    enum { BATCH = 1000, EXTRA_BYTES_MAX = 64 * 1024, STEP = 512 };
    static struct selkie_member batch[BATCH];
    struct fixture *f = *state;
    for (size_t i = 0; i < BATCH; i++) {
        batch[i] = (struct selkie_member){.struct_size = sizeof *batch, .identity = "B1"};
    }
    unlimited = f->engine_allocator;
    f->engine_allocator.resize = resize_within_budget;
    for (size_t extra = 0; extra <= EXTRA_BYTES_MAX; extra += STEP) {
        budget = SIZE_MAX;
        restart(f);
        know(f, "B1@0 alive");
        budget = f->bytes_out + extra;
        assert_int_equal(selkie_apply_many(f->engine, batch, BATCH, false), SELKIE_OK);
        assert_int_equal(hear(f, "ping 1 from C1@0"), SELKIE_OK);
    }
}

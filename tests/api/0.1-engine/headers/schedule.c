/* selkie/schedule.h: timers come back in their order, from memory of every kind. */
#include "selkie/schedule.h"

#include "check.h"

static void *resize(void *ctx, void *memory, size_t old_size, size_t new_size) {
    (void)old_size;
    ++*(unsigned *)ctx;
    if (new_size == 0) {
        free(memory);
        return NULL;
    }
    return malloc(new_size);
}

static void push_and_pop(struct selkie_schedule *schedule) {
    struct selkie_timer first = {.opaque = {1, 2, 3}}, second = {.opaque = {4, 5, 6}}, timer;
    CHECK(selkie_schedule_next_due(schedule) == UINT64_MAX);
    CHECK(selkie_schedule_wait_ms(schedule, 0) == -1);
    CHECK(selkie_schedule_push(schedule, &second, SELKIE_MS(20)));
    CHECK(selkie_schedule_push(schedule, &first, SELKIE_MS(10)));
    CHECK(selkie_schedule_count(schedule) == 2);
    CHECK(selkie_schedule_next_due(schedule) == SELKIE_MS(10));
    CHECK(selkie_schedule_wait_ms(schedule, SELKIE_MS(4)) == 6);
    CHECK(!selkie_schedule_pop(schedule, SELKIE_MS(9), &timer));
    CHECK(selkie_schedule_pop(schedule, SELKIE_MS(30), &timer) && timer.opaque[0] == 1);
    CHECK(selkie_schedule_pop(schedule, SELKIE_MS(30), &timer) && timer.opaque[2] == 6);
    CHECK(selkie_schedule_count(schedule) == 0);
}

int main(void) {
    struct selkie_schedule *schedule;
    unsigned calls = 0;
    struct selkie_allocator allocator = {.struct_size = sizeof allocator, .ctx = &calls, .resize = resize};
    CHECK(selkie_schedule_new(&schedule, NULL, 0) == SELKIE_OK);
    push_and_pop(schedule);
    selkie_schedule_free(schedule);

    CHECK(selkie_schedule_new(&schedule, &allocator, 10) == SELKIE_OK && calls > 0);
    CHECK(selkie_schedule_reserve(schedule, 100));
    push_and_pop(schedule);
    selkie_schedule_free(schedule);

    size_t size = selkie_schedule_memory_size(2);
    void *memory = malloc(size);
    struct selkie_timer timer = {{0}};
    CHECK(memory != NULL);
    CHECK(selkie_schedule_new_in(&schedule, memory, size, 2) == SELKIE_OK);
    push_and_pop(schedule);
    CHECK(selkie_schedule_push(schedule, &timer, 1) && selkie_schedule_push(schedule, &timer, 1));
    CHECK(!selkie_schedule_push(schedule, &timer, 1));
    selkie_schedule_free(schedule);
    free(memory);

    uint64_t now_us = selkie_clock_us();
    CHECK(selkie_clock_us() >= now_us);
    return 0;
}

/* A priority queue for the timers of an engine. It also computes how long an event loop may sleep.
 *
 * The schedule has no clock. You pass the time in microseconds of any clock that never goes back, such as
 * selkie_clock_us. Timers that are due at the same time are ordered by selkie_timer_compare, and otherwise
 * in the order in which they were pushed.
 *
 * Pushing and popping take O(log n). A growing schedule does not move the timers that it holds, so no call takes long,
 * even with millions of them. A timer takes 40 bytes. */
#ifndef SELKIE_SCHEDULE_H
#define SELKIE_SCHEDULE_H

#include "selkie/selkie.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Returns the system's monotonic clock in microseconds. */
SELKIE_API uint64_t selkie_clock_us(void);

/* Like selkie_clock_us, but includes time during which the machine was suspended, if the system has such a clock.
 * Suitable as `now` of struct selkie_host; `ctx` is unused. */
SELKIE_API uint64_t selkie_clock_with_sleep_us(void *ctx);

struct selkie_schedule;

/* Creates an empty schedule with capacity for `reserve` timers. The capacity doubles when the schedule is full, which
 * never happens if you reserve selkie_timers_max of an engine with max_members. The allocator is copied, and is only
 * asked to allocate and to free. NULL selects malloc and free, which bare metal does not have. Errors: NO_MEMORY, also
 * for a NULL allocator on bare metal. */
SELKIE_API int selkie_schedule_new(struct selkie_schedule **schedule, const struct selkie_allocator *allocator,
                                   uint32_t reserve) SELKIE_CHECK;

/* Creates a schedule for at most `timers` timers in your memory, which must be aligned to SELKIE_MEMORY_ALIGN.
 * NO_MEMORY: `size` is less than selkie_schedule_memory_size(timers), or the memory is NULL or misaligned. */
SELKIE_API int selkie_schedule_new_in(struct selkie_schedule **schedule, void *memory, size_t size,
                                      uint32_t timers) SELKIE_CHECK;
SELKIE_API size_t selkie_schedule_memory_size(uint32_t timers); /* SIZE_MAX: too many timers */

/* Reserves capacity for `more` timers, so that pushing them cannot fail. Returns false and changes nothing if out of
 * memory. */
SELKIE_API bool selkie_schedule_reserve(struct selkie_schedule *schedule, uint32_t more) SELKIE_CHECK;

SELKIE_API void selkie_schedule_free(struct selkie_schedule *schedule); /* NULL is allowed */

/* Stores a copy of *timer until `due_us`. Returns false if the schedule is full and cannot grow. */
SELKIE_API bool selkie_schedule_push(struct selkie_schedule *schedule, const struct selkie_timer *timer,
                                     uint64_t due_us) SELKIE_CHECK;

/* Removes the first timer that is due at `now_us`. Returns false and leaves *timer unchanged if none is due. */
SELKIE_API bool selkie_schedule_pop(struct selkie_schedule *schedule, uint64_t now_us, struct selkie_timer *timer);

/* Returns when the next timer is due, or UINT64_MAX if there is none. */
SELKIE_API uint64_t selkie_schedule_next_due(const struct selkie_schedule *schedule);

/* Returns the timeout for poll(2): milliseconds until the next timer, rounded up; 0 if one is due, -1 if there is
 * none. */
SELKIE_API int selkie_schedule_wait_ms(const struct selkie_schedule *schedule, uint64_t now_us);

/* Returns the number of timers in the schedule. */
SELKIE_API uint32_t selkie_schedule_count(const struct selkie_schedule *schedule);

#ifdef __cplusplus
}
#endif
#endif

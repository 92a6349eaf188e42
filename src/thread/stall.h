/* Detects a program that has stopped reading its notifications. Its node still answers probes, so other members cannot
 * tell that the program hangs. */
#ifndef SELKIE_THREAD_STALL_H
#define SELKIE_THREAD_STALL_H

#include <stdbool.h>
#include <stdint.h>

struct selkie_thread;

enum reader_state {
    READER_IDLE,    /* nothing waits for the program */
    READER_PENDING, /* something waits, and the timeout runs */
    READER_STALLED
};

/* Protected by the node's lock. */
struct stall {
    uint64_t timeout_us;
    bool releases;     /* the option release_when_stalled */
    bool is_available; /* as the program set it */
    bool is_released;  /* what the node was told last */
    enum reader_state state;
    uint64_t since_us; /* when the state began, or the program last read */
    uint64_t reads;    /* the queue's count of reads at that time */
};

/* `timeout_us` 0: the default. */
void stall_init(struct stall *stall, uint64_t timeout_us, bool releases);

/* Returns the microseconds until the next call is due, or UINT64_MAX. May add notifications. */
uint64_t stall_check(struct selkie_thread *thread);

/* Implements selkie_thread_set_available. */
int stall_set_available(struct selkie_thread *thread, bool is_available);

#endif

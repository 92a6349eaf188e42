/* The interface between a member's firmware (member.c) and the board that it runs on (board.c). The board does not see
 * selkie.h, so one program can contain members of different builds of the engine. */
#ifndef BENCH_FIRMWARE_MEMBER_H
#define BENCH_FIRMWARE_MEMBER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { PACKET_SIZE = 512 };

struct selkie;
struct selkie_timer;

/* Members are identified by their `number`, the last byte of their IP address. Results are those of the engine. */
struct firmware {
    struct selkie *(*start)(uint8_t number); /* returns NULL if it fails */
    int (*announce)(struct selkie *engine, uint8_t number);
    int (*receive)(struct selkie *engine, const void *bytes, size_t size);
    int (*fire)(struct selkie *engine, const struct selkie_timer *timer);
    int (*broadcast)(struct selkie *engine, const void *bytes, size_t size);
    int (*leave)(struct selkie *engine);
};

void board_send(uint8_t number, const void *bytes, size_t size);
void board_schedule(const void *timer, size_t size, uint64_t delay_us);
void board_member_changed(bool is_up);
bool board_is_new_broadcast(void);
void *board_allocate(size_t size);
void board_free(void *memory, size_t size);

#endif

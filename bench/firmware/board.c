/* Runs a cluster of members in one program, on a virtual clock and a network without loss. They join, one of them
 * broadcasts, one crashes and one leaves. It fails unless all others then have the broadcast and the right view. It
 * prints a hash of all packets, and the peak heap of any member. */
#include <stdio.h>
#include <string.h>

#include "member.h"

#ifndef OTHER_MEMBERS
#define OTHER_MEMBERS 32 /* also the limit in member.c, so more need NO_LIMITS there */
#endif

enum { MEMBERS = OTHER_MEMBERS + 1, SEED = 0, BROADCASTER = 3, CRASHER = 5, LEAVER = 6, SURVIVORS = MEMBERS - 2 };
enum { TIMERS_MAX = 128, PACKETS_MAX = 1024, POOL_WORDS = 1 << 20 };
enum { STEP_US = 50000, STEPS_BETWEEN_JOINS = 3, STEPS_TO_CONVERGE = 1200 };

/* The firmware of the members with even numbers, and with odd numbers. */
extern const struct firmware even_firmware, odd_firmware;

struct timer {
    uint64_t due_us; /* 0: unused */
    uint64_t bytes[3];
};

struct member {
    const struct firmware *firmware;
    struct selkie *engine; /* NULL unless it is running */
    unsigned heap_bytes;
    unsigned members_up;
    bool has_broadcast;
    struct timer timers[TIMERS_MAX];
};

struct packet {
    uint8_t receiver;
    size_t size;
    uint8_t bytes[PACKET_SIZE];
};

static struct member members[MEMBERS];
static struct member *current; /* the member whose engine is being called */
static struct packet packets[PACKETS_MAX];
static unsigned packets_sent, packets_delivered, packet_hash;
static uint64_t pool[POOL_WORDS];
static size_t pool_used;
static unsigned peak_heap_bytes;
static uint64_t now_us;
static const char *failure; /* the first one */

static bool require(bool condition, const char *otherwise) {
    if (!condition && !failure) {
        failure = otherwise;
    }
    return condition;
}

/* ---- what the firmware calls ---- */

void *board_allocate(size_t size) {
    enum { ALIGN = 16 };
    size_t words = (size + ALIGN - 1) / ALIGN * ALIGN / sizeof *pool;
    if (!require(pool_used + words <= POOL_WORDS, "the pool is exhausted")) {
        return NULL;
    }
    current->heap_bytes += size;
    if (current->heap_bytes > peak_heap_bytes) {
        peak_heap_bytes = current->heap_bytes;
    }
    void *memory = pool + pool_used;
    pool_used += words;
    return memory;
}

void board_free(void *memory, size_t size) {
    current->heap_bytes -= size;
    memset(memory, 0xdd, size); /* so that a use after free changes the packets */
}

void board_send(uint8_t number, const void *bytes, size_t size) {
    if (!require(packets_sent - packets_delivered < PACKETS_MAX, "too many packets are in flight")) {
        return;
    }
    struct packet *packet = &packets[packets_sent++ % PACKETS_MAX];
    packet->receiver = number;
    packet->size = size;
    memcpy(packet->bytes, bytes, size);
    for (size_t i = 0; i < size; i++) {
        packet_hash = packet_hash * 31 + packet->bytes[i];
    }
}

void board_schedule(const void *timer, size_t size, uint64_t delay_us) {
    for (struct timer *slot = current->timers; slot < current->timers + TIMERS_MAX; slot++) {
        if (slot->due_us == 0 && size <= sizeof slot->bytes) {
            slot->due_us = now_us + delay_us;
            memcpy(slot->bytes, timer, size);
            return;
        }
    }
    require(false, "there is no space for a timer");
}

void board_member_changed(bool is_up) {
    if (is_up) {
        current->members_up++;
    } else {
        current->members_up--;
    }
}

bool board_is_new_broadcast(void) {
    bool is_new = !current->has_broadcast;
    current->has_broadcast = true;
    return is_new;
}

/* ---- the run ---- */

static void deliver_packets(void) {
    for (; packets_delivered < packets_sent; packets_delivered++) {
        const struct packet *packet = &packets[packets_delivered % PACKETS_MAX];
        current = &members[packet->receiver];
        if (current->engine) {
            require(current->firmware->receive(current->engine, packet->bytes, packet->size) == 0, "a packet failed");
        }
    }
}

static void fire_timers(struct member *member) {
    current = member;
    for (struct timer *slot = member->timers; slot < member->timers + TIMERS_MAX; slot++) {
        if (slot->due_us != 0 && slot->due_us <= now_us) {
            require(member->firmware->fire(member->engine, (const void *)slot->bytes) == 0, "a timer failed");
            slot->due_us = 0;
        }
    }
}

static void run(unsigned steps) {
    for (; steps > 0; steps--, now_us += STEP_US) {
        deliver_packets();
        for (unsigned number = 0; number < MEMBERS; number++) {
            if (members[number].engine) {
                fire_timers(&members[number]);
            }
        }
    }
}

static bool start_members(void) {
    for (uint8_t number = 0; number < MEMBERS; number++) {
        current = &members[number];
        current->firmware = number % 2 == 0 ? &even_firmware : &odd_firmware;
        current->engine = current->firmware->start(number);
        if (!require(current->engine != NULL, "a member did not start")) {
            return false;
        }
        if (number != SEED) {
            require(current->firmware->announce(current->engine, SEED) == 0, "a member could not announce itself");
        }
        run(STEPS_BETWEEN_JOINS);
    }
    return true;
}

static void check_views(unsigned running, bool expects_broadcast) {
    for (const struct member *member = members; member < members + MEMBERS; member++) {
        if (member->engine) {
            require(member->members_up == running - 1, "a member has a wrong view");
            require(member->has_broadcast == expects_broadcast, "a member missed the broadcast");
        }
    }
}

static void disturb_cluster(void) {
    current = &members[BROADCASTER];
    require(current->firmware->broadcast(current->engine, "hello", 5) == 1, "the broadcast was not queued");
    members[CRASHER].engine = NULL;
    current = &members[LEAVER];
    require(current->firmware->leave(current->engine) == 0, "a member could not leave");
    current->engine = NULL;
}

int main(void) {
    if (start_members()) {
        run(STEPS_TO_CONVERGE);
        check_views(MEMBERS, false /* expects_broadcast */);
        disturb_cluster();
        run(STEPS_TO_CONVERGE);
        check_views(SURVIVORS, true /* expects_broadcast */);
    }
    if (failure) {
        printf("%s\n", failure);
        return 1;
    }
    printf("packets %u hash %u heap %u ", packets_sent, packet_hash, peak_heap_bytes);
    return 0;
}

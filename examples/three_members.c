/* Three engines in one process, with a simulated clock and network, and without malloc. They find each other. Then one
 * crashes, and another member starts at its address. */
#if __has_include("selkie/codec.h") || defined(INSTALLED_HEADERS) /* tcc has no __has_include */
#include "selkie/codec.h"
#include "selkie/schedule.h"
#else
#include "selkie.h" /* the amalgamation */
#endif
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MEMBERS = 3, PACKET_SIZE = 256, IN_FLIGHT_MAX = 32 };

struct identity {
    uint8_t address;       /* here an index; in your program an IP address and port, or the ID of a radio */
    uint8_t generation[4]; /* another at each start: the time, or 31 random bits */
    char name[7];
};

static struct member {
    struct identity identity;
    selkie *engine; /* NULL while it does not run */
    struct selkie_schedule *timers;
    /* selkie_memory_size and selkie_timers_max say what the options need */
    _Alignas(SELKIE_MEMORY_ALIGN) unsigned char engine_memory[12288], timer_memory[5120];
} members[MEMBERS];

static struct packet {
    uint8_t to;
    size_t size;
    unsigned char bytes[PACKET_SIZE];
} network[IN_FLIGHT_MAX];

static size_t sent, delivered;
static uint64_t now_us;

/* Only a bug in selkie calls this. On a POSIX system it is optional, because selkie has a default there. */
void selkie_panic(const char *what) {
    printf("bug in selkie: %s\n", what);
    exit(1); /* firmware would reset the device */
}

/* ---- The three callbacks ---- */

/* example: callbacks */
static void send_to(void *ctx, const void *identity, const void *bytes, size_t size) {
    (void)ctx;
    if (sent - delivered == IN_FLIGHT_MAX)
        return; /* the protocol tolerates packet loss */
    struct packet *packet = &network[sent++ % IN_FLIGHT_MAX];
    packet->to = ((const struct identity *)identity)->address;
    packet->size = size;
    memcpy(packet->bytes, bytes, size);
}

static bool submit_after(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    return selkie_schedule_push(((struct member *)ctx)->timers, timer, now_us + delay_us);
}

static void notify(void *ctx, const struct selkie_notification *notification) {
    const struct member *self = ctx;
    const struct identity *other = notification->member.identity, *former = notification->old_identity;
    if (notification->kind == SELKIE_NOTIFY_MEMBER_UP || notification->kind == SELKIE_NOTIFY_MEMBER_DOWN)
        printf("%s: %s %s\n", self->identity.name, selkie_notification_name(notification->kind), other->name);
    if (notification->kind == SELKIE_NOTIFY_RENAME) /* a quick restart causes no MEMBER_DOWN or MEMBER_UP */
        printf("%s: %s replaces %s\n", self->identity.name, other->name, former->name);
}
/* end: callbacks */

/* ---- A member ---- */

/* example: member */
static bool start(struct identity identity) {
    struct member *self = &members[identity.address];
    self->identity = identity;
    struct selkie_identity_type type = SELKIE_IDENTITY_TYPE(struct identity, address, generation);
    struct selkie_runtime runtime = {
        .struct_size = sizeof runtime, .ctx = self, .send_to = send_to, .submit_after = submit_after, .notify = notify};
    struct selkie_codec codec;
    selkie_codec_packed(&codec, sizeof identity);
    struct selkie_config config;
    selkie_config_lan(&config, MEMBERS);
    config.max_packet_size = PACKET_SIZE;
    struct selkie_options options = {.struct_size = sizeof options,
                                     .identity = &identity,
                                     .type = &type,
                                     .runtime = &runtime,
                                     .codec = &codec,
                                     .config = &config,
                                     .seed = {1, identity.address}, /* in your program 16 random bytes */
                                     .max_members = 8};
    const char *error = selkie_options_validate(&options);
    if (error != NULL) {
        printf("invalid options: %s\n", error);
        return false;
    }
    const struct identity seed = {.address = 0}; /* the member through which the others join */
    uint32_t timers = selkie_timers_max(&options);
    if (selkie_schedule_new_in(&self->timers, self->timer_memory, sizeof self->timer_memory, timers) != 0 ||
        selkie_new_in(&self->engine, self->engine_memory, sizeof self->engine_memory, &options) != 0) {
        printf("these options need engine_memory[%u] and timer_memory[%u]\n", (unsigned)selkie_memory_size(&options),
               (unsigned)selkie_schedule_memory_size(timers));
        return false;
    }
    return selkie_join(self->engine, &seed, 1) == 0;
}

/* The event loop: passes in the packets that have arrived, and the timers that are due. */
static void run_for(uint64_t duration_us) {
    for (uint64_t end_us = now_us + duration_us; now_us < end_us; now_us += SELKIE_MS(10)) {
        for (; delivered < sent; delivered++) {
            const struct packet *packet = &network[delivered % IN_FLIGHT_MAX];
            if (members[packet->to].engine != NULL)
                selkie_handle_data(members[packet->to].engine, packet->bytes, packet->size);
        }
        struct selkie_timer timer;
        for (struct member *member = members; member < members + MEMBERS; member++)
            while (member->engine != NULL && selkie_schedule_pop(member->timers, now_us, &timer))
                selkie_handle_timer(member->engine, &timer);
    }
}
/* end: member */

int main(void) {
    if (!start((struct identity){0, {0, 0, 0, 1}, "alice"}) || !start((struct identity){1, {0, 0, 0, 1}, "bob"}) ||
        !start((struct identity){2, {0, 0, 0, 9}, "carol"}))
        return 1;
    run_for(SELKIE_S(5));
    members[2].engine = NULL; /* carol crashes */
    run_for(SELKIE_S(15));
    if (!start((struct identity){2, {0, 0, 0, 1}, "dave"})) /* with a lower generation, which the engine raises */
        return 1;
    run_for(SELKIE_S(5));
    return 0;
}

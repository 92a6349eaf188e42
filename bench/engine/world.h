/* One engine under measurement, with synthetic members and their packets. */
#ifndef BENCH_WORLD_H
#define BENCH_WORLD_H

#include "bench/common.h"
#include "selkie/codec.h"

enum {
    IDENTITY_BYTES = 26,
    ADDRESS_BYTES = 18,
    PACKET_BYTES = 1400,
    PACKET_CAPACITY = 1536,
    UPDATES_MAX = 160,
    BATCH = 125,
    QUEUED_MAX = 4096, /* broadcasts, and their bytes: the limits that a node sets */
    QUEUED_BYTES_MAX = 1 << 20
};

/* A SocketAddr and a u64, as in struct selkie_inet and in foca's example agent. */
struct bench_identity {
    unsigned char bytes[IDENTITY_BYTES];
};

struct bench_packet {
    unsigned char bytes[PACKET_CAPACITY];
    size_t size;
};

struct bench_world {
    struct selkie_codec codec;
    struct selkie_config config;
    selkie *engine;
    uint32_t members; /* that the engine knows */
    size_t allocated;
    bool knows_broadcasts;                          /* the handler finds no broadcast new */
    void (*before_call)(void), (*after_call)(void); /* around each call of the engine; may be NULL */

    struct bench_identity last_to;
    struct selkie_timer last_timer[2]; /* the last two that the engine has submitted */
    uint8_t probe_number;              /* of the last probe */
    struct bench_packet ack;           /* a template for the answer to a probe */
    size_t ack_member, ack_number;     /* offsets in the template */
};

/* ---- world.c ---- */

/* Returns false unless the name is "packed", "bincode1" or "postcard". */
bool bench_codec(struct selkie_codec *codec, const char *name);

struct bench_identity bench_identity(uint32_t n);
uint32_t bench_random(uint64_t *state, uint32_t bound);

/* Creates an engine without members. `config` NULL: the preset `simple`. */
void bench_init(struct bench_world *world, const struct selkie_codec *codec, const struct selkie_config *config);
void bench_free(struct bench_world *world);

/* The part of bench_init that is the engine's work. It can follow bench_free, if the engine had no members. */
void bench_create_engine(struct bench_world *world);

/* Adds members, BATCH per call, until the engine knows `count`. */
void bench_populate(struct bench_world *world, uint32_t count, bool disseminate);

void bench_receive(struct bench_world *world, const struct bench_packet *packet);
void bench_gossip(struct bench_world *world);
void bench_apply(struct bench_world *world, const struct selkie_member *members, size_t count, bool disseminate);

/* A broadcast begins with its key, so it has at least two bytes. It is dropped if the queue is full. */
void bench_broadcast(struct bench_world *world, uint16_t key, size_t size, unsigned priority);

/* Runs a probe cycle. No other timer may have been submitted since the last cycle. */
void bench_probe(struct bench_world *world);

/* Write the header of a packet from a member to the engine, and append updates, and then broadcasts. */
void bench_write(const struct bench_world *world, struct bench_packet *packet, uint8_t message, uint32_t from,
                 uint8_t number);
void bench_write_updates(const struct bench_world *world, struct bench_packet *packet, const uint32_t *members,
                         uint32_t count, uint16_t incarnation);
void bench_write_broadcast(struct bench_packet *packet, uint16_t key, size_t size);
uint32_t bench_updates_per_packet(const struct selkie_codec *codec, uint16_t incarnation);

/* ---- operations.c ---- */

struct bench_operation {
    const char *name;
    void (*init)(const struct selkie_codec *codec, uint32_t members);
    void (*prepare)(void); /* before each run, and not measured; may be NULL */
    uint64_t (*run)(void); /* returns how often it has done the operation */
};

extern const struct bench_operation bench_operations[]; /* the last has no name */
extern uint32_t bench_divisor;                          /* shortens each run */

void bench_operation_free(void);

/* ---- worst.c ---- */

double bench_worst_call_ns(const struct selkie_codec *codec, uint32_t members);
double bench_worst_broadcast_call_ns(const struct selkie_codec *codec, uint32_t members);

#endif

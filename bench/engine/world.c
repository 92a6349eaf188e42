/* The engine under measurement. Its runtime drops what it sends, and its allocator counts bytes. */
#include "world.h"

#include <string.h>

/* The bytes in which the identities of members differ. */
enum { MEMBER_OFFSET = 13, MEMBER_BYTES = 3 };

/* 11.0.0.0:8080 and 10.0.0.0:8080. The generation is a wall-clock time in seconds. */
static const struct bench_identity self = {{[10] = 0xff, 0xff, 11, 0, 0, 0, 0x1f, 0x90, [22] = 0x6b, 0x36, 0xec, 0x80}};
static const struct bench_identity first_member = {
    {[10] = 0xff, 0xff, 10, 0, 0, 0, 0x1f, 0x90, [22] = 0x6b, 0x36, 0xec, 0x80}};

uint32_t bench_random(uint64_t *state, uint32_t bound) {
    *state = *state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)((*state >> 32) * bound >> 32);
}

struct bench_identity bench_identity(uint32_t n) {
    struct bench_identity identity = first_member;
    identity.bytes[MEMBER_OFFSET] = (unsigned char)(n >> 16);
    identity.bytes[MEMBER_OFFSET + 1] = (unsigned char)(n >> 8);
    identity.bytes[MEMBER_OFFSET + 2] = (unsigned char)n;
    return identity;
}

/* ---- The engine ---- */

static const struct selkie_field fields[] = {{SELKIE_FIELD_SOCKADDR, 0}, {SELKIE_FIELD_U64, 0}, {SELKIE_FIELD_END, 0}};

bool bench_codec(struct selkie_codec *codec, const char *name) {
    if (strcmp(name, "packed") == 0) {
        selkie_codec_packed(codec, IDENTITY_BYTES);
        return true;
    }
    if (strcmp(name, "postcard") == 0) {
        return selkie_codec_postcard(codec, fields) == SELKIE_OK;
    }
    return strcmp(name, "bincode1") == 0 && selkie_codec_bincode1(codec, fields) == SELKIE_OK;
}

static void send_to(void *ctx, const void *identity, const void *bytes, size_t size) {
    struct bench_world *world = ctx;
    memcpy(&world->last_to, identity, sizeof world->last_to);
    (void)bytes;
    (void)size;
}

static bool submit_after(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    struct bench_world *world = ctx;
    (void)delay_us;
    world->last_timer[0] = world->last_timer[1];
    world->last_timer[1] = *timer;
    return true;
}

static enum selkie_verdict receive_broadcast(void *ctx, const void *bytes, size_t size, const void *sender, void *key) {
    const struct bench_world *world = ctx;
    (void)size;
    (void)sender;
    memcpy(key, bytes, sizeof(uint16_t));
    return world->knows_broadcasts ? SELKIE_KNOWN : SELKIE_NEW;
}

static void *resize(void *ctx, void *memory, size_t old_size, size_t new_size) {
    struct bench_world *world = ctx;
    world->allocated += new_size - old_size;
    if (new_size == 0) {
        free(memory);
        return NULL;
    }
    return realloc(memory, new_size);
}

static size_t first_difference(const struct bench_packet *a, const struct bench_packet *b) {
    size_t at = 0;
    while (at < a->size && a->bytes[at] == b->bytes[at]) {
        at++;
    }
    return at;
}

/* Encoding the Ack is not the engine's work, so it is done beforehand. */
static void write_ack(struct bench_world *world) {
    struct bench_packet other;
    bench_write(world, &world->ack, SELKIE_ACK, 0, 0);
    bench_write(world, &other, SELKIE_ACK, UINT32_MAX, 0);
    world->ack_member = first_difference(&world->ack, &other);
    bench_write(world, &other, SELKIE_ACK, 0, UINT8_MAX);
    world->ack_number = first_difference(&world->ack, &other);
}

void bench_create_engine(struct bench_world *world) {
    static const struct selkie_identity_type type = {.struct_size = sizeof type,
                                                     .size = IDENTITY_BYTES,
                                                     .addr_size = ADDRESS_BYTES,
                                                     .generation_size = IDENTITY_BYTES - ADDRESS_BYTES};
    struct selkie_runtime runtime = {
        .struct_size = sizeof runtime, .ctx = world, .send_to = send_to, .submit_after = submit_after};
    struct selkie_allocator allocator = {.struct_size = sizeof allocator, .ctx = world, .resize = resize};
    struct selkie_broadcasts handler = {
        .struct_size = sizeof handler, .ctx = world, .key_size = sizeof(uint16_t), .receive = receive_broadcast};
    struct selkie_options options = {.struct_size = sizeof options,
                                     .identity = &self,
                                     .type = &type,
                                     .runtime = &runtime,
                                     .codec = &world->codec,
                                     .config = &world->config,
                                     .broadcasts = &handler,
                                     .max_broadcasts = QUEUED_MAX,
                                     .max_broadcast_bytes = QUEUED_BYTES_MAX,
                                     .seed = {1, 2, 3, 4, 5, 6, 7, 8}};
    require(selkie_new_with(&world->engine, &allocator, &options) == SELKIE_OK, "cannot create an engine");
}

void bench_init(struct bench_world *world, const struct selkie_codec *codec, const struct selkie_config *config) {
    memset(world, 0, sizeof *world);
    world->codec = *codec;
    selkie_config_simple(&world->config);
    if (config != NULL) {
        world->config = *config;
    }
    bench_create_engine(world);
    write_ack(world);
}

void bench_free(struct bench_world *world) {
    selkie_free(world->engine);
    require(world->allocated == 0, "the engine leaks");
}

/* ---- Calls ---- */

static void before_call(const struct bench_world *world) {
    if (world->before_call != NULL) {
        world->before_call();
    }
}

static void after_call(const struct bench_world *world, int result) {
    if (world->after_call != NULL) {
        world->after_call();
    }
    require(result == SELKIE_OK, "a call of the engine has failed");
}

void bench_receive(struct bench_world *world, const struct bench_packet *packet) {
    before_call(world);
    after_call(world, selkie_handle_data(world->engine, packet->bytes, packet->size));
}

static void fire_timer(struct bench_world *world, const struct selkie_timer *timer) {
    struct selkie_timer copy = *timer; /* it may be the world's own, which the call changes */
    before_call(world);
    after_call(world, selkie_handle_timer(world->engine, &copy));
}

void bench_gossip(struct bench_world *world) {
    before_call(world);
    after_call(world, selkie_gossip(world->engine));
}

void bench_apply(struct bench_world *world, const struct selkie_member *members, size_t count, bool disseminate) {
    before_call(world);
    after_call(world, selkie_apply_many(world->engine, members, count, disseminate));
}

void bench_broadcast(struct bench_world *world, uint16_t key, size_t size, unsigned priority) {
    static unsigned char bytes[PACKET_BYTES];
    memcpy(bytes, &key, sizeof key);
    before_call(world);
    int result = selkie_add_broadcast(world->engine, bytes, size, priority);
    after_call(world, result == 1 || result == SELKIE_E_FULL ? SELKIE_OK : result);
}

/* The probe's timer, then the answer, then the timer of the indirect probe, which finds it answered. */
void bench_probe(struct bench_world *world) {
    fire_timer(world, &world->last_timer[1]);
    struct selkie_timer indirect = world->last_timer[0], next = world->last_timer[1];
    memcpy(world->ack.bytes + world->ack_member, world->last_to.bytes + MEMBER_OFFSET, MEMBER_BYTES);
    world->ack.bytes[world->ack_number] = ++world->probe_number;
    bench_receive(world, &world->ack);
    fire_timer(world, &indirect);
    world->last_timer[1] = next;
}

void bench_populate(struct bench_world *world, uint32_t count, bool disseminate) {
    static struct bench_identity identities[BATCH];
    static struct selkie_member members[BATCH];
    while (world->members < count) {
        uint32_t batch = count - world->members < BATCH ? count - world->members : BATCH;
        for (uint32_t i = 0; i < batch; i++) {
            identities[i] = bench_identity(world->members + i);
            members[i].struct_size = sizeof members[i];
            members[i].identity = &identities[i];
        }
        bench_apply(world, members, batch, disseminate);
        world->members += batch;
    }
}

/* ---- Packets ---- */

static struct selkie_writer writer_of(struct bench_packet *packet) {
    struct selkie_writer writer = {packet->bytes + packet->size, PACKET_BYTES - packet->size, false};
    return writer;
}

void bench_write(const struct bench_world *world, struct bench_packet *packet, uint8_t message, uint32_t from,
                 uint8_t number) {
    struct bench_identity source = bench_identity(from);
    struct selkie_header header = {.struct_size = sizeof header,
                                   .source = &source,
                                   .destination = &self,
                                   .message = message,
                                   .probe_number = number};
    packet->size = 0;
    struct selkie_writer writer = writer_of(packet);
    require(world->codec.encode_header(&world->codec, &writer, &header), "a header does not fit");
    packet->size = PACKET_BYTES - writer.left;
}

void bench_write_updates(const struct bench_world *world, struct bench_packet *packet, const uint32_t *members,
                         uint32_t count, uint16_t incarnation) {
    struct selkie_writer writer = writer_of(packet);
    require(selkie_put_u8(&writer, (uint8_t)(count >> 8)) && selkie_put_u8(&writer, (uint8_t)count),
            "the count does not fit");
    for (uint32_t i = 0; i < count; i++) {
        struct bench_identity identity = bench_identity(members[i]);
        struct selkie_member member = {.struct_size = sizeof member, .identity = &identity, .incarnation = incarnation};
        require(world->codec.encode_member(&world->codec, &writer, &member), "an update does not fit");
    }
    packet->size = PACKET_BYTES - writer.left;
}

void bench_write_broadcast(struct bench_packet *packet, uint16_t key, size_t size) {
    unsigned char bytes[PACKET_BYTES] = {(unsigned char)(size >> 8), (unsigned char)size};
    memcpy(bytes + 2, &key, sizeof key);
    struct selkie_writer writer = writer_of(packet);
    require(selkie_put(&writer, bytes, 2 + size), "a broadcast does not fit");
    packet->size = PACKET_BYTES - writer.left;
}

uint32_t bench_updates_per_packet(const struct selkie_codec *codec, uint16_t incarnation) {
    struct bench_world world = {.codec = *codec};
    struct bench_packet packet;
    struct bench_identity identity = bench_identity(0);
    struct selkie_member member = {.struct_size = sizeof member, .identity = &identity, .incarnation = incarnation};
    bench_write(&world, &packet, SELKIE_GOSSIP, 0, 0);
    packet.size += 2;
    struct selkie_writer writer = writer_of(&packet);
    uint32_t count = 0;
    while (world.codec.encode_member(&world.codec, &writer, &member) && !writer.failed) {
        count++;
    }
    return count;
}

/* Fuzzes the growth of an engine: its tables span several pages, its identities have many sizes, its settings change,
 * and its allocator has a budget. The input is a program of such calls. */
#include "fuzz/capacities.h"
#include "fuzz/input.h"
#include "selkie/codec.h"

enum { NAME = 32, MEMBERS = 1024, OPERATIONS_MAX = 64, BUDGET_STEP = 512, PACKET = 1400 };

struct world {
    selkie *engine;
    struct selkie_codec codec;
    size_t bytes_held, budget;
    uint16_t incarnation; /* of the latest batch, so that each batch is news */
};

static const char own_name[NAME] = "self";

/* ---- the engine's surroundings ---- */

static void *resize(void *ctx, void *memory, size_t old_size, size_t new_size) {
    struct world *world = (struct world *)ctx;
    if (new_size == 0) {
        world->bytes_held -= old_size;
        free(memory);
        return NULL;
    }
    if (world->bytes_held + new_size > world->budget) {
        return NULL;
    }
    world->bytes_held += new_size;
    return malloc(new_size);
}

static void send_to(void *ctx, const void *identity, const void *bytes, size_t size) {
    (void)ctx, (void)identity, (void)bytes, (void)size;
}

static bool submit_after(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    (void)ctx, (void)timer, (void)delay_us;
    return true;
}

static enum selkie_verdict receive(void *ctx, const void *bytes, size_t size, const void *sender, void *key) {
    (void)ctx, (void)bytes, (void)size, (void)sender;
    *(unsigned char *)key = 0;
    return SELKIE_NEW;
}

/* Names have 28 different lengths, and so have their updates. */
static void write_name(unsigned number, char name[NAME]) {
    memset(name, 0, NAME);
    (void)snprintf(name, NAME, "%0*u", (int)(4 + number % 28), number % MEMBERS);
}

static void check_call(const struct world *world, int result) {
    FUZZ_MUST(result >= 0 || (result == SELKIE_E_NO_MEMORY && world->budget != SIZE_MAX));
    capacities_must_agree(world->engine);
}

/* ---- operations ---- */

/* Member numbers wrap around, so a large batch names fewer new members than the engine first assumes. */
static void apply_batch(struct world *world, struct input *input) {
    static struct selkie_member members[MEMBERS];
    static char names[MEMBERS][NAME];
    const unsigned first = 4 * input_u8(input), count = 4 * input_u8(input), flags = input_u8(input);
    const unsigned different = flags & 2 ? 16 : MEMBERS;
    world->incarnation++;
    for (unsigned i = 0; i < count; i++) {
        write_name((first + i % different) % MEMBERS, names[i]);
        members[i] = (struct selkie_member){
            .struct_size = sizeof *members, .identity = names[i], .incarnation = world->incarnation};
    }
    check_call(world, selkie_apply_many(world->engine, members, count, (flags & 1) != 0));
}

static void receive_ping(struct world *world, struct input *input) {
    char source[NAME];
    write_name(4 * input_u8(input), source);
    const struct selkie_header header = {
        .struct_size = sizeof header, .source = source, .destination = own_name, .message = SELKIE_PING};
    unsigned char packet[PACKET];
    struct selkie_writer writer = {packet, sizeof packet, false};
    FUZZ_MUST(world->codec.encode_header(&world->codec, &writer, &header));
    check_call(world, selkie_handle_data(world->engine, packet, sizeof packet - writer.left));
}

static void gossip(struct world *world, struct input *input) {
    for (unsigned rounds = input_u8(input); rounds > 0; rounds--) {
        check_call(world, selkie_gossip(world->engine));
    }
}

static void add_broadcasts(struct world *world, struct input *input) {
    static const unsigned char bytes[64];
    for (unsigned count = 2 * input_u8(input); count > 0; count--) {
        check_call(world, selkie_add_broadcast(world->engine, bytes, 1 + count % sizeof bytes, count % 4));
    }
}

static void set_transmissions(struct world *world, struct input *input) {
    struct selkie_config config;
    selkie_get_config(world->engine, &config);
    config.max_transmissions = (uint8_t)(1 + input_u8(input) % UINT8_MAX);
    check_call(world, selkie_set_config(world->engine, &config));
}

static void set_budget(struct world *world, struct input *input) {
    const size_t steps = input_u8(input);
    world->budget = steps == UINT8_MAX ? SIZE_MAX : world->bytes_held + steps * BUDGET_STEP;
}

static void (*const operations[])(struct world *world, struct input *input) = {
    apply_batch, receive_ping, gossip, add_broadcasts, set_transmissions, set_budget,
};

/* ---- the program ---- */

static void open_world(struct world *world, unsigned flags) {
    static const struct selkie_field fields[] = {{SELKIE_FIELD_STRING, NAME}, {SELKIE_FIELD_END, 0}};
    static const struct selkie_identity_type type = {.struct_size = sizeof type, .size = NAME, .addr_size = NAME};
    static const struct selkie_runtime runtime = {
        .struct_size = sizeof runtime, .send_to = send_to, .submit_after = submit_after};
    static const struct selkie_broadcasts broadcasts = {
        .struct_size = sizeof broadcasts, .key_size = 1, .receive = receive};
    *world = (struct world){.budget = SIZE_MAX};
    FUZZ_MUST(selkie_codec_postcard(&world->codec, fields) == SELKIE_OK);
    struct selkie_config config;
    selkie_config_simple(&config);
    config.max_transmissions = 2;
    config.adapt_multiplier = flags & 1 ? 4 : 0;
    const struct selkie_options options = {.struct_size = sizeof options,
                                           .identity = own_name,
                                           .type = &type,
                                           .runtime = &runtime,
                                           .codec = &world->codec,
                                           .config = &config,
                                           .broadcasts = &broadcasts,
                                           .max_members = flags & 2 ? 600 : 0, /* ends within a page */
                                           .seed = {1}};
    const struct selkie_allocator allocator = {sizeof allocator, world, resize};
    FUZZ_MUST(selkie_new_with(&world->engine, &allocator, &options) == SELKIE_OK);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct world world;
    struct input input = {bytes, size};
    open_world(&world, input_u8(&input));
    for (unsigned i = 0; i < OPERATIONS_MAX && input.left > 0; i++) {
        operations[input_u8(&input) % (sizeof operations / sizeof *operations)](&world, &input);
    }
    FUZZ_MUST(selkie_free(world.engine) == SELKIE_OK);
    FUZZ_MUST(world.bytes_held == 0);
    return 0;
}

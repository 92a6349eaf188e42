/* Fuzzes the data of members: an engine hears of members and their data, and is compared with a list of the latest. The
 * input chooses the memory, and is then a program of packets, timers and calls. */
#include <string.h>

#include "fuzz/capacities.h"
#include "fuzz/input.h"
#include "selkie/codec.h"

enum { MEMBERS = 8, IDENTITY = 2, ROOM = 20, PACKET = 1400, TIMERS = 16, MEMORY = 1 << 17 };

/* What is to be held for a member. Of two with the same version either may be. */
struct latest {
    uint32_t version; /* 0: there is none */
    unsigned char fill;
    size_t size;
    bool open; /* something was heard that the list does not follow */
};

struct world {
    selkie *engine;
    struct latest latest[MEMBERS], own;
    unsigned char generation[MEMBERS];
    struct selkie_timer timers[TIMERS];
    size_t timer_count;
    size_t room; /* for the data of each */
};

static union {
    unsigned char bytes[MEMORY];
    long double align;
} memory;

/* ---- the runtime ---- */

static void notify(void *ctx, const struct selkie_notification *notification) {
    struct world *world = (struct world *)ctx;
    size_t size = 1;
    if (world->engine && notification->kind == SELKIE_NOTIFY_MEMBER_DATA) {
        FUZZ_MUST((selkie_member_data(world->engine, notification->member.identity, &size) == NULL) == (size == 0));
        FUZZ_MUST(selkie_set_data(world->engine, "", 0) == SELKIE_E_REENTRANT);
    }
}

static void send_to(void *ctx, const void *identity, const void *bytes, size_t size) {
    (void)ctx;
    (void)identity;
    (void)bytes;
    FUZZ_MUST(size <= PACKET);
}

static bool submit_after(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    struct world *world = (struct world *)ctx;
    (void)delay_us;
    world->timers[world->timer_count++ % TIMERS] = *timer;
    return true;
}

/* ---- packets ---- */

/* From member 1. */
static struct selkie_writer begin(const struct world *world, unsigned char packet[PACKET], unsigned kind) {
    struct selkie_codec codec;
    struct selkie_writer writer = {packet, PACKET, false};
    unsigned char source[IDENTITY] = {1, world->generation[1]};
    struct selkie_header header;
    memset(&header, 0, sizeof header);
    header.struct_size = sizeof header;
    header.source = source;
    header.destination = selkie_identity(world->engine);
    header.message = SELKIE_MEMBER_DATA;
    selkie_codec_packed(&codec, IDENTITY);
    FUZZ_MUST(codec.encode_header(&codec, &writer, &header));
    (void)selkie_put(&writer, "\0\0", 2);
    (void)selkie_put_u8(&writer, (uint8_t)kind);
    return writer;
}

/* Hand over exactly these bytes, so that a sanitizer sees a read past their end. */
static int deliver(const struct world *world, const unsigned char *packet, const struct selkie_writer *writer) {
    size_t size = PACKET - writer->left;
    void *exact = malloc(size);
    FUZZ_MUST(exact);
    memcpy(exact, packet, size);
    int result = selkie_handle_data(world->engine, exact, size);
    free(exact);
    return result;
}

static bool is_here(const struct world *world, unsigned who, unsigned char generation) {
    unsigned char identity[IDENTITY] = {(unsigned char)who, generation};
    struct selkie_member member;
    SELKIE_INIT(&member);
    return selkie_find(world->engine, identity, &member) && member.state != SELKIE_DOWN &&
           memcmp(member.identity, identity, IDENTITY) == 0;
}

/* A member is active, or Down, under this generation. */
static void bring(struct world *world, unsigned char who, unsigned char generation, bool down) {
    unsigned char identity[IDENTITY] = {who, generation};
    struct selkie_member member;
    SELKIE_INIT(&member);
    member.identity = identity;
    member.state = down ? SELKIE_DOWN : SELKIE_ALIVE;
    member.incarnation = down ? UINT16_MAX : 0;
    if (!is_here(world, who, generation)) {
        memset(&world->latest[who], 0, sizeof world->latest[who]);
    }
    world->generation[who] = generation;
    FUZZ_MUST(selkie_apply_many(world->engine, &member, 1, false) == SELKIE_OK);
}

/* One item; the list takes it if the engine has to. */
static void put_item(struct world *world, struct input *input, struct selkie_writer *writer) {
    unsigned owner = input_u8(input), version = input_u8(input), shape = input_u8(input);
    struct latest heard = {version % 16 + 1, (unsigned char)shape, shape % 32, false};
    unsigned char who = owner % MEMBERS, generation = (unsigned char)(world->generation[who] + (owner >= 0xf0));
    unsigned char head[IDENTITY + 3 + 4 + 2] = {who, generation, 0, 0, 0, (unsigned char)heard.version};
    unsigned char data[32];
    head[sizeof head - 2] = (unsigned char)heard.size;
    memset(data, heard.fill, sizeof data);
    (void)selkie_put(writer, head, sizeof head);
    (void)selkie_put(writer, data, heard.size);
    struct latest *latest = &world->latest[who];
    if (who != 0 && is_here(world, who, generation) && heard.size <= world->room) {
        latest->open |= latest->version == heard.version;
        *latest = heard.version > latest->version ? heard : *latest;
    }
}

static void items(struct world *world, struct input *input, bool asked) {
    unsigned char packet[PACKET], fields[8 + 4 + 1 + 1 + 1] = {0};
    unsigned count = input_u8(input) % 8;
    if (!is_here(world, 1, world->generation[1])) { /* its packets would be ignored */
        bring(world, 1, (unsigned char)(world->generation[1] + 1), false);
    }
    struct selkie_writer writer = begin(world, packet, asked ? 2 : 3);
    fields[sizeof fields - 1] = count & 1;
    (void)selkie_put(&writer, fields, asked ? sizeof fields : 0);
    for (unsigned i = 0; i < count; i++) {
        put_item(world, input, &writer);
    }
    FUZZ_MUST(deliver(world, packet, &writer) == SELKIE_OK);
}

/* Of any kind, with any fields. */
static void anything(struct world *world, struct input *input) {
    unsigned char packet[PACKET];
    struct selkie_writer writer = begin(world, packet, input_u8(input) % 5);
    size_t size = input_u8(input);
    const uint8_t *bytes = input_bytes(input, &size);
    (void)selkie_put(&writer, bytes, size);
    (void)deliver(world, packet, &writer);
    for (size_t i = 0; i < MEMBERS; i++) {
        world->latest[i].open = true;
    }
}

/* ---- calls ---- */

static void set_own(struct world *world, struct input *input) {
    unsigned char data[64];
    unsigned shape = input_u8(input);
    struct latest own = {1, (unsigned char)shape, shape % 64, false};
    memset(data, own.fill, sizeof data);
    int result = selkie_set_data(world->engine, data, own.size);
    FUZZ_MUST(result == (own.size <= world->room ? SELKIE_OK : SELKIE_E_DATA_TOO_BIG));
    world->own = result == SELKIE_OK ? own : world->own;
}

/* A member comes, goes, or comes back under another identity. */
static void change_member(struct world *world, struct input *input) {
    unsigned how = input_u8(input), who = how % (MEMBERS - 1) + 1;
    unsigned generation = world->generation[who] + (how >= 0x80 ? 1u : 0u);
    bring(world, (unsigned char)who, (unsigned char)generation, (how & 0x40) != 0);
}

/* ---- what must hold ---- */

static void must_be(const struct world *world, const void *identity, const struct latest *latest) {
    size_t size = 1;
    const unsigned char *data = (const unsigned char *)selkie_member_data(world->engine, identity, &size);
    FUZZ_MUST((data == NULL) == (size == 0) && size <= SELKIE_DATA_MAX);
    FUZZ_MUST(latest->open || size == latest->size);
    for (size_t i = 0; i < size; i++) {
        FUZZ_MUST(latest->open ? data[i] == data[i] : data[i] == latest->fill);
    }
}

static void must_hold_the_latest(struct world *world) {
    must_be(world, selkie_identity(world->engine), &world->own);
    for (unsigned who = 1; who < MEMBERS; who++) {
        unsigned char address = (unsigned char)who;
        if (!is_here(world, who, world->generation[who])) {
            memset(&world->latest[who], 0, sizeof world->latest[who]);
        }
        must_be(world, &address, &world->latest[who]);
    }
}

static void open_world(struct world *world, unsigned choice) {
    static const struct selkie_identity_type type = {
        .struct_size = sizeof type, .size = IDENTITY, .addr_size = 1, .generation_size = IDENTITY - 1};
    unsigned char self[IDENTITY] = {0, 0};
    struct selkie_config config;
    struct selkie_codec codec;
    struct selkie_runtime runtime;
    struct selkie_options options;
    memset(world, 0, sizeof *world);
    selkie_config_lan(&config, MEMBERS);
    config.refutable_down = config.repair = true;
    selkie_codec_packed(&codec, IDENTITY);
    SELKIE_INIT(&runtime);
    SELKIE_INIT(&options);
    runtime.ctx = world;
    runtime.notify = notify;
    runtime.send_to = send_to;
    runtime.submit_after = submit_after;
    options.identity = self;
    options.type = &type;
    options.runtime = &runtime;
    options.codec = &codec;
    options.config = &config;
    options.seed[0] = 1;
    options.max_members = choice & 1 ? 2 * MEMBERS : 0;
    options.max_data_size = ROOM;
    world->room = choice & 1 ? (size_t)ROOM : (size_t)SELKIE_DATA_MAX;
    FUZZ_MUST((choice & 1 ? selkie_new_in(&world->engine, memory.bytes, sizeof memory.bytes, &options)
                          : selkie_new(&world->engine, &options)) == SELKIE_OK);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct world world;
    struct input input = {bytes, size};
    open_world(&world, input_u8(&input));
    while (input.left > 0) {
        switch (input_u8(&input) % 6) {
        case 0:
            items(&world, &input, false);
            break;
        case 1:
            items(&world, &input, true);
            break;
        case 2:
            change_member(&world, &input);
            break;
        case 3:
            set_own(&world, &input);
            break;
        case 4:
            if (world.timer_count > 0) {
                (void)selkie_handle_timer(world.engine, &world.timers[input_u8(&input) % world.timer_count % TIMERS]);
            }
            break;
        default:
            anything(&world, &input);
            break;
        }
        must_hold_the_latest(&world);
        capacities_must_agree(world.engine);
    }
    FUZZ_MUST(selkie_free(world.engine) == SELKIE_OK);
    return 0;
}

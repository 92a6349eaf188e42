/* A minimal member: it joins, broadcasts and leaves, with postcard and the preset `simple`. The figures of foca in
 * docs/firmware.md are those of the same program in Rust, so keep what it does. bench/size compiles it with:
 *
 *   FIRMWARE   the name of its struct firmware
 *   NO_LIMITS  optional: sets no limits on members and broadcasts
 *   PACKED     optional: uses the packed codec
 *   LAN        optional: uses the preset `lan` */
#include "selkie.h"

#include "member.h"

enum { IDENTITY_SIZE = 8, ADDRESS_SIZE = 6, NUMBER_AT = 3, PORT = 7946, OTHER_MEMBERS = 32 };

/* An IPv4 address, a port and a generation. */
#define IDENTITY_OF(number) ((uint8_t[IDENTITY_SIZE]){10, 0, 0, (number), PORT >> 8, PORT & 255, 0, 1})

static void send_to(void *ctx, const void *identity, const void *bytes, size_t size) {
    (void)ctx;
    board_send(((const uint8_t *)identity)[NUMBER_AT], bytes, size);
}

static bool submit_after(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    (void)ctx;
    board_schedule(timer, sizeof *timer, delay_us);
    return true;
}

static void notify(void *ctx, const struct selkie_notification *notification) {
    (void)ctx;
    if (notification->kind == SELKIE_NOTIFY_MEMBER_UP || notification->kind == SELKIE_NOTIFY_MEMBER_DOWN) {
        board_member_changed(notification->kind == SELKIE_NOTIFY_MEMBER_UP);
    }
}

/* The key of a broadcast is its first byte. */
static enum selkie_verdict receive(void *ctx, const void *bytes, size_t size, const void *sender, void *key) {
    (void)ctx, (void)size, (void)sender;
    *(uint8_t *)key = *(const uint8_t *)bytes;
    return board_is_new_broadcast() ? SELKIE_NEW : SELKIE_KNOWN;
}

/* The engine only allocates and frees. */
static void *resize(void *ctx, void *memory, size_t old_size, size_t new_size) {
    (void)ctx;
    if (new_size > 0) {
        return board_allocate(new_size);
    }
    board_free(memory, old_size);
    return NULL;
}

static int init_codec(struct selkie_codec *codec) {
#ifdef PACKED
    selkie_codec_packed(codec, IDENTITY_SIZE);
    return SELKIE_OK;
#else
    static const struct selkie_field fields[] = {
        {SELKIE_FIELD_IPV4, 0}, {SELKIE_FIELD_U16, 0}, {SELKIE_FIELD_U16, 0}, {SELKIE_FIELD_END, 0}};
    return selkie_codec_postcard(codec, fields);
#endif
}

static void init_config(struct selkie_config *config) {
#ifdef LAN
    selkie_config_lan(config, OTHER_MEMBERS);
#else
    selkie_config_simple(config);
#endif
    config->max_packet_size = PACKET_SIZE;
    config->notify_down_members = true;
}

static selkie *start(uint8_t number) {
    static const struct selkie_identity_type type = {.struct_size = sizeof type,
                                                     .size = IDENTITY_SIZE,
                                                     .addr_size = ADDRESS_SIZE,
                                                     .generation_size = IDENTITY_SIZE - ADDRESS_SIZE};
    static const struct selkie_runtime runtime = {
        .struct_size = sizeof runtime, .notify = notify, .send_to = send_to, .submit_after = submit_after};
    static const struct selkie_broadcasts handler = {.struct_size = sizeof handler, .key_size = 1, .receive = receive};
    static const struct selkie_allocator allocator = {.struct_size = sizeof allocator, .resize = resize};
    struct selkie_codec codec;
    if (init_codec(&codec) != SELKIE_OK) {
        return NULL;
    }
    struct selkie_config config;
    init_config(&config);
    struct selkie_options options = {.struct_size = sizeof options,
                                     .identity = IDENTITY_OF(number),
                                     .type = &type,
                                     .runtime = &runtime,
                                     .codec = &codec,
                                     .config = &config,
                                     .broadcasts = &handler,
                                     .seed = {1, number}};
#ifndef NO_LIMITS
    options.max_members = OTHER_MEMBERS;
    options.max_broadcasts = 4;
    options.max_broadcast_bytes = 128;
#endif
    selkie *engine;
    return selkie_new_with(&engine, &allocator, &options) == SELKIE_OK ? engine : NULL;
}

static int announce(selkie *engine, uint8_t number) {
    return selkie_announce(engine, IDENTITY_OF(number));
}

static int broadcast(selkie *engine, const void *bytes, size_t size) {
    return selkie_add_broadcast(engine, bytes, size, 0 /* priority */);
}

const struct firmware FIRMWARE = {start, announce, selkie_handle_data, selkie_handle_timer, broadcast, selkie_leave};

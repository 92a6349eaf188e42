/* selkie/selkie.h: three members live through all that can happen to them, with packets and timers of this program's
 * making. Chapter by chapter, as in the header. */
#include "selkie/selkie.h"

#include "check.h"
#include "selkie/codec.h"

#include <string.h>

/* ---- 1 Basics ---- */

SELKIE_API int own_call(void) SELKIE_CHECK; /* a program may mark its own functions alike */

int own_call(void) {
    return SELKIE_OK;
}

static void basics(void) {
    char version[32];
    snprintf(version, sizeof version, "%d.%d.%d", SELKIE_VERSION_MAJOR, SELKIE_VERSION_MINOR, SELKIE_VERSION_PATCH);
    CHECK(strcmp(selkie_version(), version) == 0 && own_call() == SELKIE_OK);
    CHECK(SELKIE_MS(3) == 3000 && SELKIE_S(3) == 3000000);
    static const struct {
        enum selkie_error error;
        int value;
        const char *name;
        enum selkie_error_class class;
    } errors[] = {
        {SELKIE_OK, 0, "OK", SELKIE_CLASS_NONE},
        {SELKIE_E_DATA_TOO_BIG, -1, "DATA_TOO_BIG", SELKIE_CLASS_PEER},
        {SELKIE_E_DECODE, -2, "DECODE", SELKIE_CLASS_PEER},
        {SELKIE_E_MALFORMED_PACKET, -3, "MALFORMED_PACKET", SELKIE_CLASS_PEER},
        {SELKIE_E_DATA_FROM_OURSELVES, -4, "DATA_FROM_OURSELVES", SELKIE_CLASS_PEER},
        {SELKIE_E_INDIRECT_FOR_OURSELVES, -5, "INDIRECT_FOR_OURSELVES", SELKIE_CLASS_PEER},
        {SELKIE_E_CUSTOM_BROADCAST, -6, "CUSTOM_BROADCAST", SELKIE_CLASS_PEER},
        {SELKIE_E_VERSION, -7, "VERSION", SELKIE_CLASS_PEER},
        {SELKIE_E_NOT_CONNECTED, -8, "NOT_CONNECTED", SELKIE_CLASS_RUNTIME},
        {SELKIE_E_INCOMPLETE_PROBE_CYCLE, -9, "INCOMPLETE_PROBE_CYCLE", SELKIE_CLASS_RUNTIME},
        {SELKIE_E_REENTRANT, -10, "REENTRANT", SELKIE_CLASS_CALLER},
        {SELKIE_E_NOT_UNDEAD, -11, "NOT_UNDEAD", SELKIE_CLASS_CALLER},
        {SELKIE_E_SAME_IDENTITY, -12, "SAME_IDENTITY", SELKIE_CLASS_CALLER},
        {SELKIE_E_INVALID_CONFIG, -13, "INVALID_CONFIG", SELKIE_CLASS_CALLER},
        {SELKIE_E_ENCODE, -14, "ENCODE", SELKIE_CLASS_CALLER},
        {SELKIE_E_NO_MEMORY, -15, "NO_MEMORY", SELKIE_CLASS_RESOURCE},
        {SELKIE_E_FULL, -16, "FULL", SELKIE_CLASS_RESOURCE},
        {SELKIE_E_TIMER_LOST, -17, "TIMER_LOST", SELKIE_CLASS_RESOURCE},
        {SELKIE_E_UNKNOWN_MEMBER, -18, "UNKNOWN_MEMBER", SELKIE_CLASS_CALLER},
    };
    for (size_t i = 0; i < sizeof errors / sizeof *errors; i++) {
        CHECK(errors[i].error == errors[i].value && strcmp(selkie_error_name(errors[i].error), errors[i].name) == 0);
        CHECK(selkie_error_class(errors[i].error) == errors[i].class && selkie_strerror(errors[i].error)[0] != '\0');
    }
    unsigned listed = 0;
#define SELKIE_X(name, value, class_, text) listed += SELKIE_E_##name == (value);
    SELKIE_ERRORS(SELKIE_X)
#undef SELKIE_X
    CHECK(listed >= 18);
}

/* What cannot happen must not: nothing below ends here. */
void selkie_panic(const char *what) {
    fprintf(stderr, "%s\n", what);
    abort();
}

/* ---- 2 Identity: an address of two bytes and a generation ---- */

struct id {
    unsigned char address[2], generation[2];
};

static bool renew(void *ctx, void *identity) {
    return selkie_renew_by_one(ctx, identity);
}

static bool wins(void *ctx, const void *a, const void *b) {
    (void)ctx;
    return memcmp(((const struct id *)a)->generation, ((const struct id *)b)->generation, 2) > 0;
}

static struct selkie_identity_type type;

/* ---- 4 Runtime: packets wait in a ring, timers in an array ---- */

enum { A, B, C, MEMBERS, PACKETS = 1024, TIMERS = 1024, PACKET = 1400 };

struct member {
    selkie *engine;
    struct id first; /* identity */
    bool crashed;
    unsigned heard[SELKIE_NOTIFICATION_COUNT], left, broadcasts, asked, sent, replaced;
};

static struct member members[MEMBERS];
static struct {
    unsigned char to, bytes[PACKET];
    size_t size;
} packets[PACKETS];
static struct {
    struct selkie_timer timer;
    uint64_t due_us;
    struct member *member; /* NULL: free */
} timers[TIMERS];
static unsigned first_packet, next_packet;
static uint64_t now_us;

static void check_fields(const struct selkie_notification *news) {
    const struct selkie_header *header = news->header;
    bool renamed = news->kind == SELKIE_NOTIFY_RENAME || news->kind == SELKIE_NOTIFY_REJOIN;
    bool data = news->kind == SELKIE_NOTIFY_DATA_RECEIVED || news->kind == SELKIE_NOTIFY_DATA_SENT;
    CHECK((news->old_identity != NULL) == renamed && (header != NULL) == data);
    CHECK(news->struct_size > 0 && news->member.struct_size > 0);
    if (renamed)
        CHECK(memcmp(news->old_identity, news->member.identity, 2) == 0);
    if (data) {
        CHECK(header->struct_size > 0 && header->source != NULL && header->destination != NULL);
        CHECK(header->message < SELKIE_MESSAGE_COUNT && header->source_incarnation < 100);
        CHECK((header->peer != NULL) == selkie_message_has_peer(header->message));
    }
}

static void notify(void *ctx, const struct selkie_notification *news) {
    const enum selkie_member_flag left = SELKIE_LEFT;
    struct member *member = ctx;
    check_fields(news);
    CHECK(selkie_gossip(member->engine) == SELKIE_E_REENTRANT);
    if (news->kind == SELKIE_NOTIFY_MEMBER_UP)
        CHECK(news->member.slot != SELKIE_NO_SLOT);
    if (news->kind == SELKIE_NOTIFY_MEMBER_DOWN)
        member->left += (news->member.flags & left) != 0;
    if (news->kind == SELKIE_NOTIFY_PROBE_FAILED)
        CHECK(memcmp(news->member.identity, &member->first, 2) != 0 && news->probe_number <= UINT8_MAX);
    if (news->kind < SELKIE_NOTIFICATION_COUNT) /* there may be others in a later library */
        member->heard[news->kind]++;
}

static void send_to(void *ctx, const void *identity, const void *bytes, size_t size) {
    unsigned at = next_packet++ % PACKETS;
    (void)ctx;
    CHECK(size <= PACKET);
    packets[at].to = ((const struct id *)identity)->address[1];
    packets[at].size = size;
    memcpy(packets[at].bytes, bytes, size);
}

static bool submit_after(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    unsigned at = 0;
    while (timers[at].member != NULL)
        CHECK(++at < TIMERS);
    timers[at].timer = *timer;
    timers[at].due_us = now_us + delay_us;
    timers[at].member = ctx;
    return true;
}

static void deliver(void) {
    for (; first_packet != next_packet; first_packet++) {
        unsigned at = first_packet % PACKETS;
        struct member *to = &members[packets[at].to];
        if (!to->crashed && to->engine != NULL)
            CHECK(selkie_handle_data(to->engine, packets[at].bytes, packets[at].size) == SELKIE_OK);
    }
}

/* Let time pass: packets take none. */
static void run(uint64_t duration_us) {
    uint64_t end_us = now_us + duration_us;
    for (;;) {
        unsigned first = TIMERS;
        deliver();
        for (unsigned i = 0; i < TIMERS; i++)
            if (timers[i].member != NULL && timers[i].due_us <= end_us &&
                (first == TIMERS || timers[i].due_us < timers[first].due_us ||
                 (timers[i].due_us == timers[first].due_us &&
                  selkie_timer_compare(&timers[i].timer, &timers[first].timer) < 0)))
                first = i;
        if (first == TIMERS)
            break;
        struct selkie_timer timer = timers[first].timer;
        struct member *member = timers[first].member;
        now_us = timers[first].due_us;
        timers[first].member = NULL;
        CHECK(member->crashed || selkie_handle_timer(member->engine, &timer) == SELKIE_OK);
    }
    now_us = end_us;
}

static void messages(void) {
    static const char *const names[] = {"ping",         "ack",           "ping-req",    "indirect-ping",
                                        "indirect-ack", "forwarded-ack", "announce",    "feed",
                                        "gossip",       "broadcast",     "turn-undead", "nack"};
    static const enum selkie_message numbers[] = {
        SELKIE_PING,     SELKIE_ACK,  SELKIE_PING_REQ, SELKIE_INDIRECT_PING, SELKIE_INDIRECT_ACK, SELKIE_FORWARDED_ACK,
        SELKIE_ANNOUNCE, SELKIE_FEED, SELKIE_GOSSIP,   SELKIE_BROADCAST,     SELKIE_TURN_UNDEAD,  SELKIE_NACK};
    unsigned listed = 0;
    for (int i = 0; i < 12; i++)
        CHECK((int)numbers[i] == i && strcmp(selkie_message_name(i), names[i]) == 0);
#define SELKIE_X(name, value, text) listed += SELKIE_##name == (value);
    SELKIE_MESSAGES(SELKIE_X)
#undef SELKIE_X
    enum selkie_header_flag wanted = SELKIE_NACK_WANTED;
    CHECK(listed == SELKIE_MESSAGE_COUNT && wanted == 1);
}

/* ---- 5 Broadcasts: the first byte is the key, and another one of the same key replaces it ---- */

static enum selkie_verdict receive(void *ctx, const void *bytes, size_t size, const void *sender, void *key) {
    struct member *member = ctx;
    const unsigned char *text = bytes;
    if (size < 2)
        return SELKIE_REFUSED;
    memcpy(key, text, 1);
    if (sender == NULL)
        return text[1] == '=' ? SELKIE_KNOWN : SELKIE_NEW;
    return member->broadcasts++ == 0 ? SELKIE_NEW : SELKIE_KNOWN;
}

static bool invalidates(void *ctx, const void *newer, const void *queued) {
    (void)ctx;
    return memcmp(newer, queued, 1) == 0;
}

static bool wants(void *ctx, const void *identity) {
    ((struct member *)ctx)->asked += identity != NULL;
    return true;
}

static void done(void *ctx, const void *key, enum selkie_broadcast_end end) {
    struct member *member = ctx;
    CHECK(*(const char *)key == 'k');
    if (end == SELKIE_BROADCAST_SENT)
        member->sent++;
    if (end == SELKIE_BROADCAST_REPLACED)
        member->replaced++;
}

/* ---- 6 Configuration ---- */

/* All by hand, as a program does that takes its values from a file. */
static struct selkie_config all_by_hand(void) {
    const enum selkie_observe suspicions = SELKIE_OBSERVE_MEMBER_SUSPECT;
    struct selkie_config config;
    SELKIE_INIT(&config);
    config.probe_period_us = SELKIE_S(1);
    config.probe_rtt_us = SELKIE_MS(300);
    config.suspect_to_down_after_us = SELKIE_S(4);
    config.remove_down_after_us = SELKIE_S(600);
    config.max_packet_size = PACKET;
    config.num_indirect_probes = 3;
    config.max_transmissions = 8;
    config.notify_down_members = true;
    config.periodic_announce = (struct selkie_periodic){.every_us = SELKIE_S(30), .members = 1};
    config.periodic_announce_to_down_members = (struct selkie_periodic){.every_us = SELKIE_S(60), .members = 2};
    config.periodic_gossip = (struct selkie_periodic){.every_us = SELKIE_MS(200), .members = 3};
    config.observe = SELKIE_OBSERVE_DATA_RECEIVED | SELKIE_OBSERVE_DATA_SENT | SELKIE_OBSERVE_PROBE_FAILED |
                     suspicions | SELKIE_OBSERVE_MEMBER_REFUTED | SELKIE_OBSERVE_MEMBER_REMOVED;
    config.awareness_max = 8;
    config.suspicion_max_factor = 6;
    config.suspicion_confirmations = 3;
    config.suspects_hear_first = true;
    config.broadcast_share_percent = 25;
    config.announce_while_idle = true;
    config.reconnect_at_once = true;
    config.adapt_multiplier = 0;
    CHECK(selkie_config_complaint(&config) == NULL);
    return config;
}

static void configurations(void) {
    struct selkie_config config;
    selkie_config_simple(&config);
    CHECK(config.struct_size == sizeof config && selkie_config_complaint(&config) == NULL);
    selkie_config_lan(&config, 100);
    CHECK(config.probe_period_us > 0 && selkie_config_complaint(&config) == NULL);
    selkie_config_wan(&config, 100);
    CHECK(selkie_config_complaint(&config) == NULL);
    config.suspicion_confirmations = SELKIE_CONFIRMATIONS_MAX + 1;
    CHECK(selkie_config_complaint(&config) != NULL);
}

/* ---- 7 Life ---- */

static void *resize(void *ctx, void *memory, size_t old_size, size_t new_size) {
    (void)ctx, (void)old_size;
    if (new_size == 0) {
        free(memory);
        return NULL;
    }
    return malloc(new_size);
}

/* One engine takes its memory from the C library, one from an allocator, one is given all that it ever has. */
static void *make(unsigned number, const struct selkie_codec *codec, const struct selkie_config *config) {
    struct member *member = &members[number];
    struct selkie_runtime runtime = {.struct_size = sizeof runtime, .ctx = member, .notify = notify};
    struct selkie_broadcasts broadcasts = {.struct_size = sizeof broadcasts, .ctx = member, .key_size = 1};
    struct selkie_options options = {.struct_size = sizeof options, .type = &type, .codec = codec, .config = config};
    struct selkie_allocator allocator = {.struct_size = sizeof allocator, .ctx = NULL, .resize = resize};
    void *memory = NULL;
    runtime.send_to = send_to;
    runtime.submit_after = submit_after;
    broadcasts.receive = receive;
    broadcasts.invalidates = number == A ? invalidates : NULL;
    broadcasts.wants = wants;
    broadcasts.done = done;
    member->first = (struct id){{0, (unsigned char)number}, {0, 1}};
    options.identity = &member->first;
    options.runtime = &runtime;
    options.broadcasts = &broadcasts;
    CHECK(selkie_options_complaint(&options) != NULL && selkie_seed(options.seed));
    memset(options.seed, (int)number + 1, sizeof options.seed); /* each run is the same */
    if (number == A) {
        CHECK(selkie_new(&member->engine, &options) == SELKIE_OK);
    } else if (number == B) {
        CHECK(selkie_new_with(&member->engine, &allocator, &options) == SELKIE_OK);
    } else {
        options.max_members = 16;
        options.max_broadcasts = 16;
        options.max_broadcast_bytes = 1000;
        options.max_suspicions = 8;
        size_t size = selkie_memory_size(&options);
        memory = aligned_alloc(SELKIE_MEMORY_ALIGN, (size + SELKIE_MEMORY_ALIGN - 1) & ~(SELKIE_MEMORY_ALIGN - 1));
        CHECK(size > 0 && memory != NULL && selkie_timers_max(&options) > 0);
        CHECK(selkie_options_complaint(&options) == NULL);
        CHECK(selkie_new_in(&member->engine, memory, size, &options) == SELKIE_OK);
    }
    return memory;
}

/* ---- 8 Input, 9 Inspection ---- */

static struct selkie_member seen_by(unsigned observer, unsigned member) {
    struct selkie_member found = {.struct_size = sizeof found};
    CHECK(selkie_find(members[observer].engine, &members[member].first, &found));
    return found;
}

static void they_meet(void) {
    const enum selkie_state alive = SELKIE_ALIVE;
    CHECK(selkie_connection(members[A].engine) == SELKIE_DISCONNECTED);
    CHECK(selkie_announce(members[B].engine, &members[A].first) == SELKIE_OK);
    CHECK(selkie_announce(members[C].engine, &members[A].first) == SELKIE_OK);
    run(SELKIE_S(10));
    for (unsigned i = 0; i < MEMBERS; i++) {
        const selkie *engine = members[i].engine;
        struct selkie_cursor cursor = {0};
        struct selkie_member member = {.struct_size = sizeof member};
        unsigned count = 0;
        for (; selkie_next(engine, &cursor, &member); count++)
            CHECK(member.state == alive && member.identity != NULL && member.accuser == NULL);
        CHECK(count == 2 && cursor.next_slot >= 2 && selkie_connection(engine) == SELKIE_CONNECTED);
        CHECK(selkie_active_count(engine) == 2 && selkie_member_count(engine) == 2);
        CHECK(memcmp(selkie_identity(engine), &members[i].first, sizeof(struct id)) == 0);
        CHECK(selkie_incarnation(engine) == 0 && selkie_awareness(engine) == 0 && selkie_updates_backlog(engine) == 0);
    }
}

static void they_broadcast(void) {
    selkie *engine = members[A].engine;
    CHECK(selkie_broadcast_limit(engine) > 10 && SELKIE_BROADCAST_KEY_MAX >= 1);
    CHECK(selkie_add_broadcast(engine, "k1", 2, 0) == 1);
    CHECK(selkie_add_broadcast(engine, "k2", 2, 3) == 1 && members[A].replaced == 1);
    CHECK(selkie_add_broadcast(engine, "k=", 2, 0) == 0);
    CHECK(selkie_add_broadcast(engine, "k", 1, 0) == SELKIE_E_CUSTOM_BROADCAST);
    CHECK(selkie_broadcasts_backlog(engine) == 1 && selkie_broadcast(engine) == SELKIE_OK);
    run(SELKIE_S(10));
    CHECK(members[A].sent == 1 && members[A].asked > 0 && selkie_broadcasts_backlog(engine) == 0);
    CHECK(members[B].broadcasts > 0 && members[C].broadcasts > 0);
}

static void one_is_suspected_and_refutes(void) {
    struct selkie_member rumour = {
        .struct_size = sizeof rumour, .identity = &members[C].first, .state = SELKIE_SUSPECT};
    rumour.accuser = &members[B].first;
    CHECK(selkie_apply_many(members[A].engine, &rumour, 1, true) == SELKIE_OK);
    CHECK(seen_by(A, C).state == SELKIE_SUSPECT && seen_by(A, C).accuser != NULL);
    run(SELKIE_S(3));
    CHECK(seen_by(A, C).state == SELKIE_ALIVE && seen_by(A, C).incarnation > 0);
    CHECK(members[A].heard[SELKIE_NOTIFY_MEMBER_SUSPECT] > 0 && members[A].heard[SELKIE_NOTIFY_MEMBER_REFUTED] > 0);
}

static void one_is_evicted_and_rejoins(void) {
    CHECK(selkie_evict(members[A].engine, &members[C].first) == SELKIE_OK);
    CHECK(selkie_evict(members[A].engine, &members[C].first) == SELKIE_E_UNKNOWN_MEMBER);
    run(SELKIE_S(10));
    CHECK(members[C].heard[SELKIE_NOTIFY_REJOIN] == 1 && members[A].heard[SELKIE_NOTIFY_RENAME] > 0);
    CHECK(seen_by(A, C).state == SELKIE_ALIVE && ((const struct id *)seen_by(A, C).identity)->generation[1] == 2);
}

static void one_leaves_and_comes_back(void) {
    selkie *engine = members[B].engine;
    struct id next = members[B].first;
    CHECK(selkie_reuse_down_identity(engine) == SELKIE_E_NOT_UNDEAD);
    CHECK(selkie_change_identity(engine, &next) == SELKIE_E_SAME_IDENTITY);
    CHECK(selkie_leave(engine) == SELKIE_OK && selkie_connection(engine) == SELKIE_UNDEAD);
    for (unsigned i = 0; selkie_farewell_pending(engine); i++)
        CHECK(i < 100 && selkie_gossip(engine) == SELKIE_OK);
    run(SELKIE_S(3));
    CHECK(members[B].heard[SELKIE_NOTIFY_DEFUNCT] == 1 && members[A].left == 1);
    CHECK(seen_by(A, B).state == SELKIE_DOWN && (seen_by(A, B).flags & SELKIE_LEFT) != 0);
    next.generation[1] = 9;
    CHECK(selkie_change_identity(engine, &next) == SELKIE_OK);
    CHECK(selkie_announce(engine, &members[A].first) == SELKIE_OK);
    run(SELKIE_S(10));
    CHECK(seen_by(A, B).state == SELKIE_ALIVE);
    CHECK(selkie_leave(engine) == SELKIE_OK && selkie_reuse_down_identity(engine) == SELKIE_OK);
    CHECK(selkie_connection(engine) != SELKIE_UNDEAD);
}

static void the_others_fail(void) {
    struct selkie_config config = {.struct_size = 0};
    members[B].crashed = members[C].crashed = true;
    CHECK(selkie_paused(members[A].engine, SELKIE_MS(1)) == SELKIE_OK);
    CHECK(selkie_revive(members[A].engine) == SELKIE_OK);
    selkie_get_config(members[A].engine, &config);
    CHECK(config.remove_down_after_us == SELKIE_S(600));
    config.remove_down_after_us = SELKIE_S(60);
    CHECK(selkie_set_config(members[A].engine, &config) == SELKIE_OK);
    run(SELKIE_S(900));
    CHECK(members[A].heard[SELKIE_NOTIFY_PROBE_FAILED] > 0 && members[A].heard[SELKIE_NOTIFY_MEMBER_DOWN] > 1);
    CHECK(members[A].heard[SELKIE_NOTIFY_IDLE] > 0 && members[A].heard[SELKIE_NOTIFY_MEMBER_REMOVED] > 0);
    CHECK(selkie_active_count(members[A].engine) == 0);
}

static void each_notification_was_heard(void) {
    unsigned listed = 0;
#define SELKIE_X(name, text)                                                                                           \
    CHECK(strcmp(selkie_notification_name(SELKIE_NOTIFY_##name), text) == 0);                                          \
    listed++;
    SELKIE_NOTIFICATIONS(SELKIE_X)
#undef SELKIE_X
    CHECK(listed == SELKIE_NOTIFICATION_COUNT);
    static const enum selkie_notification_kind kinds[] = {
        SELKIE_NOTIFY_MEMBER_UP,     SELKIE_NOTIFY_MEMBER_DOWN,    SELKIE_NOTIFY_RENAME,
        SELKIE_NOTIFY_ACTIVE,        SELKIE_NOTIFY_IDLE,           SELKIE_NOTIFY_DEFUNCT,
        SELKIE_NOTIFY_REJOIN,        SELKIE_NOTIFY_DATA_RECEIVED,  SELKIE_NOTIFY_DATA_SENT,
        SELKIE_NOTIFY_PROBE_FAILED,  SELKIE_NOTIFY_MEMBER_SUSPECT, SELKIE_NOTIFY_MEMBER_REFUTED,
        SELKIE_NOTIFY_MEMBER_REMOVED};
    for (unsigned i = 0; i < sizeof kinds / sizeof *kinds; i++)
        CHECK(members[A].heard[kinds[i]] + members[B].heard[kinds[i]] + members[C].heard[kinds[i]] > 0);
}

int main(void) {
    struct selkie_codec codec;
    struct selkie_config config = all_by_hand();
    struct selkie_stats stats = {.struct_size = sizeof stats};
    type = (struct selkie_identity_type){.struct_size = sizeof type, .ctx = &type, .size = 4, .addr_size = 2};
    type.renew = renew;
    type.wins = wins;
    CHECK(type.size <= SELKIE_IDENTITY_MAX);
    basics();
    messages();
    configurations();
    selkie_codec_packed(&codec, sizeof(struct id));
    void *memory[MEMBERS] = {NULL};
    for (unsigned i = 0; i < MEMBERS; i++)
        memory[i] = make(i, &codec, &config);
    they_meet();
    they_broadcast();
    one_is_suspected_and_refutes();
    one_is_evicted_and_rejoins();
    one_leaves_and_comes_back();
    the_others_fail();
    each_notification_was_heard();
    selkie_get_stats(members[A].engine, &stats);
    CHECK(stats.ping_sent > 0);
    for (unsigned i = 0; i < MEMBERS; i++) {
        CHECK(selkie_free(members[i].engine) == SELKIE_OK);
        free(memory[i]);
    }
    return 0;
}

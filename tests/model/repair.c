/* Repair: digests, asks and answers. Whom the engine asks, its salts and what it adds to a pause are its choice. */
#include "model.h"

#include <stdlib.h>
#include <string.h>

enum { ASK_FIELDS = 25, FILTER_MOST = 1200, SHARED_MOST = 128, ACCUSED_MOST = 4, FRUITLESS_MOST = 5, TIMERS_MOST = 4 };

bool repairs(const struct model *model) {
    return model->config.repair && model->codec.can & SELKIE_CAN_SYNC;
}

/* ---- hashes: SipHash-1-3 ---- */

static uint64_t turn_left(uint64_t word, unsigned bits) {
    return word << bits | word >> (64 - bits);
}

static void sip_round(uint64_t v[4]) {
    v[0] += v[1], v[2] += v[3];
    v[1] = turn_left(v[1], 13) ^ v[0], v[3] = turn_left(v[3], 16) ^ v[2];
    v[0] = turn_left(v[0], 32);
    v[2] += v[1], v[0] += v[3];
    v[1] = turn_left(v[1], 17) ^ v[2], v[3] = turn_left(v[3], 21) ^ v[0];
    v[2] = turn_left(v[2], 32);
}

static uint64_t read_number(const unsigned char *bytes, size_t size) {
    uint64_t number = 0;
    while (size-- > 0) {
        number = number << 8 | bytes[size];
    }
    return number;
}

uint64_t repair_hash_of(const struct model *model, const struct id *id) {
    static const unsigned char key[17] = "id eilks10v tseg";
    uint64_t a = read_number(key, 8), b = read_number(key + 8, 8);
    uint64_t v[4] = {a ^ 0x736f6d6570736575, b ^ 0x646f72616e646f6d, a ^ 0x6c7967656e657261, b ^ 0x7465646279746573};
    size_t size = model->type.size;
    for (size_t at = 0; at <= size; at += 8) {
        uint64_t word = size - at >= 8 ? read_number(id->bytes + at, 8)
                                       : read_number(id->bytes + at, size - at) | (uint64_t)size << 56;
        v[3] ^= word;
        sip_round(v);
        v[0] ^= word;
    }
    v[2] ^= 0xff;
    for (int i = 0; i < 3; i++) {
        sip_round(v);
    }
    return v[0] ^ v[1] ^ v[2] ^ v[3];
}

uint64_t model_digest(const struct model *model) {
    uint64_t digest = repair_hash_of(model, &model->self);
    for (size_t i = 0; i < model->member_count; i++) {
        if (is_active(&model->members[i].is)) {
            digest += repair_hash_of(model, &model->members[i].is.id);
        }
    }
    return digest;
}

/* As if this member was active. */
static uint64_t digest_with(const struct model *model, const struct id *id) {
    const struct record *record = model_find(model, id);
    uint64_t former = record && is_active(&record->is) ? repair_hash_of(model, &record->is.id) : 0;
    return model_digest(model) - former + repair_hash_of(model, id);
}

/* ---- filters ---- */

static void bits_of(const struct ask_fields *ask, uint64_t hash, size_t bits[4]) {
    uint64_t x = (hash ^ ask->salt * 0x9e3779b97f4a7c15) * 0xbf58476d1ce4e5b9;
    x = (x ^ x >> 31) * 0x94d049bb133111eb;
    x ^= x >> 32;
    for (int i = 0; i < 4; i++, x >>= 16) {
        bits[i] = (size_t)((x & 0xffff) * ask->filter_size * 8 / 65536);
    }
}

static bool is_asked_for(const struct ask_fields *ask, uint64_t hash) {
    return ask->slices < 2 || (hash >> 32) % ask->slices == ask->slice;
}

void add_to_ask(struct ask_fields *ask, uint64_t hash) {
    size_t bits[4];
    if (!is_asked_for(ask, hash)) {
        return;
    }
    ask->known += hash;
    bits_of(ask, hash, bits);
    for (int i = 0; i < 4; i++) {
        ask->filter[bits[i] / 8] |= (unsigned char)(1 << bits[i] % 8);
    }
}

static bool seems_known(const struct ask_fields *ask, uint64_t hash) {
    size_t bits[4];
    bool all = true;
    bits_of(ask, hash, bits);
    for (int i = 0; i < 4; i++) {
        all &= ask->filter[bits[i] / 8] >> bits[i] % 8 & 1;
    }
    return all;
}

/* ---- fields ---- */

static unsigned char *write_number(unsigned char *at, uint64_t number, size_t size) {
    for (; size > 0; size--, number >>= 8) {
        *at++ = (unsigned char)number;
    }
    return at;
}

size_t write_ask(const struct ask_fields *ask, uint64_t digest, unsigned char *bytes) {
    unsigned char *at = write_number(write_number(bytes, digest, 8), ask->salt, 4);
    at = write_number(write_number(at, ask->known, 8), ask->slices, 2);
    at = write_number(write_number(at, ask->slice, 2), ask->fruitless, 1);
    memcpy(at, ask->filter, ask->filter_size);
    return ASK_FIELDS + ask->filter_size;
}

/* ---- asking ---- */

static void wait_to_ask(struct model *model) {
    struct repair *repair = &model->repair;
    uint64_t pause_us = repair->pause_us, step_us = pause_us / 1024;
    bool waits = repair->timer != 0 && repair->token == model->token;
    if ((waits && repair->waiting_us <= 2 * pause_us) || repair->timers >= TIMERS_MOST) {
        return;
    }
    const struct event *event = tape_peek(model->tape, 0);
    DEMAND(model, event && event->kind == EVENT_SUBMIT, "expected the timer of the next ask");
    uint64_t more_us = event->delay_us - pause_us;
    DEMAND(model, event->delay_us >= pause_us && more_us <= 255 * step_us && more_us % step_us == 0,
           "the next ask after %llu us, not %llu", (unsigned long long)event->delay_us, (unsigned long long)pause_us);
    repair->timer = expect_submit(model, REPAIR, NULL, event->delay_us);
    repair->waiting_us = pause_us;
    repair->token = model->token;
    repair->timers += repair->timer != 0;
}

/* Our view, or the next slice of it. False: there is no room for a filter. */
static bool make_ask(struct model *model, struct ask_fields *ask) {
    struct repair *repair = &model->repair;
    size_t taken = model->codec.header_max + 2u + ASK_FIELDS, wanted = model_active_count(model) + 9;
    size_t room = model->config.max_packet_size > taken ? model->config.max_packet_size - taken : 0;
    if (room > FILTER_MOST) {
        room = FILTER_MOST;
    }
    if (room == 0) {
        return false;
    }
    repair->slices = (unsigned)((wanted + room - 1) / room);
    repair->slice = (repair->slice + 1) % repair->slices;
    *ask = (struct ask_fields){.salt = repair->salt,
                               .slices = repair->slices,
                               .slice = repair->slice,
                               .fruitless = repair->fruitless,
                               .filter_size = wanted / repair->slices < room ? wanted / repair->slices : room};
    return true;
}

static void ask(struct model *model, struct id to) {
    struct repair *repair = &model->repair;
    struct ask_fields ask;
    unsigned char body[2 + ASK_FIELDS + FILTER_MOST] = {0};
    bool announce = !repair->understood && repair->fruitless % 2 == 1 && repair->fruitless < UINT8_MAX;
    repair->fruitless += repair->fruitless < UINT8_MAX;
    if (announce || !make_ask(model, &ask)) {
        expect_send(model, SELKIE_ANNOUNCE, &to, NULL, 0);
        return;
    }
    const struct event *event = tape_peek(model->tape, 0);
    size_t at = 4u + 2u * model->type.size + 2u + 8u; /* where the packed codec leaves the salt */
    DEMAND(model, event && event->kind == EVENT_SEND && event->size >= at + 4, "expected an ask");
    ask.salt = repair->salt = (uint32_t)read_number(event->bytes + at, 4);
    add_to_ask(&ask, repair_hash_of(model, &model->self));
    for (size_t i = 0; i < model->member_count; i++) {
        if (is_active(&model->members[i].is)) {
            add_to_ask(&ask, repair_hash_of(model, &model->members[i].is.id));
        }
    }
    size_t size = 2 + write_ask(&ask, model_digest(model), body + 2);
    expect_body(model, SELKIE_SYNC, &to, body, size);
}

static void expect_ask(struct model *model) {
    if (model_active_count(model) == 0) {
        return;
    }
    const struct id *to = next_recipient(model);
    const struct record *record = to ? model_find(model, to) : NULL;
    DEMAND(model, record && is_active(&record->is), "expected to ask an active member");
    check_suspects(model, record->is.state == SELKIE_SUSPECT, 1, NULL);
    ask(model, record->is.id);
}

void repair_due(struct model *model, const struct timer *timer) {
    struct repair *repair = &model->repair;
    bool due = timer->token == model->token && timer->serial == repair->timer;
    repair->timers -= repair->timers > 0;
    if (due) {
        repair->timer = 0;
    }
    if (model->connection != SELKIE_CONNECTED || repair->settled) {
        return;
    }
    if (due && repair->has_partner) {
        repair->has_partner = false;
        ask(model, repair->partner);
    } else if (due) {
        expect_ask(model);
    }
    if (due) {
        repair->pause_us = 2 * repair->pause_us < SELKIE_S(10) ? 2 * repair->pause_us : SELKIE_S(10);
    }
    wait_to_ask(model);
}

/* ---- beginning and ending ---- */

void begin_repair(struct model *model) {
    model->repair = (struct repair){.settled = true, .pause_us = SELKIE_MS(300), .quiet = 40};
}

void repair_when_connected(struct model *model) {
    struct repair *repair = &model->repair;
    if (!repairs(model)) {
        return;
    }
    repair->settled = repair->has_partner = false;
    repair->fruitless = repair->age = 0;
    repair->pause_us = SELKIE_MS(20);
    wait_to_ask(model);
}

void revive_repair(struct model *model) {
    model->repair.timers = 0;
    model->repair.timer = 0;
    if (repairs(model) && model->connection == SELKIE_CONNECTED && !model->repair.settled) {
        wait_to_ask(model);
    }
}

static void settle(struct model *model) {
    model->repair.settled = model->repair.agreed = true;
    model->repair.fruitless = 0;
    model->repair.pause_us = SELKIE_MS(300);
}

static void differ(struct model *model, const struct id *from) {
    struct repair *repair = &model->repair;
    if (repair->settled) {
        repair->has_partner = true;
        repair->partner = *from;
    }
    repair->settled = false;
    wait_to_ask(model);
}

/* The source knows a member that we do not know. */
static void lack(struct model *model, const struct id *from) {
    struct repair *repair = &model->repair;
    repair->settled = false;
    repair->has_partner = true;
    repair->partner = *from;
    if (repair->pause_us > SELKIE_MS(300)) {
        repair->pause_us = SELKIE_MS(300);
    }
    wait_to_ask(model);
}

/* ---- what we may have missed ---- */

static bool doubts_unknown_members(const struct model *model) {
    return repairs(model) && model->connection == SELKIE_CONNECTED && model->repair.agreed;
}

void may_have_missed(struct model *model) {
    struct repair *repair = &model->repair;
    if (!doubts_unknown_members(model)) {
        return;
    }
    repair->missed = true;
    repair->verified_count = 0;
    repair->salt++;
    repair->settled = false;
    repair->pause_us = SELKIE_MS(20);
    wait_to_ask(model);
}

bool may_name(const struct model *model, const struct id *id) {
    bool may = !model->repair.missed;
    for (unsigned i = 0; i < 8 && i < model->repair.verified_count; i++) {
        may |= same_id(model, &model->repair.verified[i], id);
    }
    return may;
}

void confirm(struct model *model, const struct id *id) {
    if (!may_name(model, id) && model_find(model, id)) {
        model->repair.verified[model->repair.verified_count++ % 8] = *id;
    }
}

/* ---- telling our digest ---- */

void tell_digest(struct model *model, size_t count) {
    bool *told = calloc(model->member_count + 1, sizeof *told);
    unsigned char body[10] = {0};
    size_t suspects = 0;
    if (!told) {
        abort();
    }
    write_number(body + 2, model_digest(model), 8);
    if (count > model_active_count(model)) {
        count = model_active_count(model);
    }
    for (size_t left = count; left > 0; left--) {
        const struct id *to = next_recipient(model);
        const struct record *record = to ? model_find(model, to) : NULL;
        DEMAND(model, record && is_active(&record->is) && !told[record - model->members], "expected another Sync");
        told[record - model->members] = true;
        suspects += record->is.state == SELKIE_SUSPECT;
        expect_body(model, SELKIE_SYNC, &record->is.id, body, sizeof body);
    }
    check_suspects(model, suspects, count, NULL);
    free(told);
}

/* How many members are told in this PeriodicGossip: as newcomers do, and because there is nothing else to tell. */
struct digests_due digests_due(struct model *model) {
    struct repair *repair = &model->repair;
    struct digests_due due = {0, 0};
    if (!repairs(model)) {
        return due;
    }
    if (repair->age < 60) {
        due.as_newcomer = ++repair->age % 3 == 0;
    }
    if (model->update_count > 0) {
        repair->quiet = 0;
    } else if (repair->quiet < 40) {
        repair->quiet++, due.when_quiet = repair->quiet == 1 || repair->quiet == 10 || repair->quiet == 40 ? 3 : 0;
    }
    return due;
}

/* ---- answering ---- */

/* The member in the next slot from `*slot` on. */
static const struct record *next_record(const struct model *model, uint32_t *slot) {
    for (; *slot < model->most_members; ++*slot) {
        for (size_t i = 0; i < model->member_count; i++) {
            if (model->members[i].slot == *slot) {
                ++*slot;
                return &model->members[i];
            }
        }
    }
    return NULL;
}

static bool is_gone(const struct update *update) {
    return update->flags || update->incarnation == UINT16_MAX;
}

/* What a Share says, as far as there is room. */
struct share {
    unsigned char bytes[PACKET_MAX];
    size_t size, room;
    unsigned count;
};

static bool put_into(struct share *share, const unsigned char *member, size_t size) {
    if (size > share->room - share->size) {
        return false;
    }
    memcpy(share->bytes + share->size, member, size);
    share->size += size;
    share->count++;
    return true;
}

static void put_accused(const struct model *model, struct share *share, const struct update *is, unsigned fruitless) {
    unsigned char member[PACKET_MAX];
    struct update accused = {.id = is->id, .incarnation = is->incarnation, .state = SELKIE_SUSPECT};
    if (is_gone(is)) {
        put_into(share, member, write_record(model, is, NULL, member));
    } else if (fruitless >= FRUITLESS_MOST) {
        put_into(share, member, write_record(model, &accused, &model->self, member));
    }
}

static void answer(struct model *model, struct id asker, const struct ask_fields *ask, bool same) {
    struct update accused[ACCUSED_MOST];
    size_t accused_count = 0, lacking = 0;
    uint64_t known = 0, own = repair_hash_of(model, &model->self);
    const struct record *record;
    if (is_asked_for(ask, own) && seems_known(ask, own)) {
        known += own;
    }
    for (uint32_t slot = 0; (record = next_record(model, &slot)) != NULL;) {
        uint64_t hash = repair_hash_of(model, &record->is.id);
        bool there = seems_known(ask, hash), active = is_active(&record->is);
        if (!is_asked_for(ask, hash)) {
            continue;
        }
        known += active && there ? hash : 0;
        lacking += active && !there;
        if (!active && there && accused_count < ACCUSED_MOST) {
            accused[accused_count++] = record->is;
        }
    }
    if (known == ask->known) {
        accused_count = 0;
    }
    struct share share = {.size = 2, .room = model->config.max_packet_size - 4u - 2u * model->type.size - 12u};
    for (size_t i = 0; i < accused_count; i++) {
        put_accused(model, &share, &accused[i], ask->fruitless);
    }
    unsigned shared = 0;
    for (uint32_t slot = 0; (record = next_record(model, &slot)) != NULL && shared < SHARED_MOST;) {
        unsigned char member[PACKET_MAX];
        uint64_t hash = repair_hash_of(model, &record->is.id);
        if (!is_active(&record->is) || !is_asked_for(ask, hash) || seems_known(ask, hash)) {
            continue;
        }
        if (!may_name(model, &record->is.id)) {
            continue;
        }
        if (!put_into(&share, member,
                      write_record(model, &record->is, accuser_for_others(model, &record->is), member))) {
            break;
        }
        shared++;
    }
    share.bytes[0] = (unsigned char)(share.count >> 8);
    share.bytes[1] = (unsigned char)share.count;
    write_number(write_number(share.bytes + share.size, digest_with(model, &asker), 8), ask->salt, 4);
    expect_body(model, SELKIE_SHARE, &asker, share.bytes, share.size + 12);
    for (size_t i = 0; i < accused_count; i++) {
        if (!is_gone(&accused[i])) {
            expect_notice(model, &accused[i].id);
        }
    }
    if (lacking == 0 && !same && (known != ask->known || ask->fruitless < FRUITLESS_MOST)) {
        lack(model, &asker);
    }
}

/* ---- what comes ---- */

static void take_sync(struct model *model, const struct id *source, struct selkie_reader fields) {
    bool same = fields.left >= 8 && read_number(fields.next, 8) == digest_with(model, source);
    struct ask_fields ask = {0};
    if (same && !model->repair.missed) {
        settle(model);
    }
    if (fields.left < 8 || (fields.left > 8 && fields.left <= ASK_FIELDS) || fields.left > ASK_FIELDS + FILTER_MOST) {
        model_error(model, SELKIE_E_MALFORMED_PACKET);
    } else if (fields.left > 8) {
        ask.salt = (uint32_t)read_number(fields.next + 8, 4);
        ask.known = read_number(fields.next + 12, 8);
        ask.slices = (unsigned)read_number(fields.next + 20, 2);
        ask.slice = (unsigned)read_number(fields.next + 22, 2);
        ask.fruitless = fields.next[24];
        ask.filter_size = fields.left - ASK_FIELDS;
        memcpy(ask.filter, fields.next + ASK_FIELDS, ask.filter_size);
        answer(model, *source, &ask, same);
    } else if (!same) {
        differ(model, source);
    }
}

static void take_share(struct model *model, const struct id *source, struct selkie_reader fields, uint64_t news) {
    struct repair *repair = &model->repair;
    if (fields.left != 12) {
        model_error(model, SELKIE_E_MALFORMED_PACKET);
        return;
    }
    if (read_number(fields.next + 8, 4) != repair->salt) {
        return;
    }
    confirm(model, source);
    repair->understood = true;
    if (news > 0 && repair->agreed) { /* a newcomer tells nobody what it has learned */
        repair->learned = true;
    }
    if (news > 0) {
        repair->fruitless = 0;
    }
    if (read_number(fields.next, 8) != model_digest(model) && repair->fruitless >= FRUITLESS_MOST) {
        accuse_all_fully(model);
        model_adjust(model);
    }
    if (read_number(fields.next, 8) == model_digest(model)) {
        settle(model);
        repair->missed = false;
        if (repair->learned) {
            tell_digest(model, 3);
        }
        repair->learned = false;
        return;
    }
    bool introduced = repair->introduced && repair->fruitless < repair->slices + 2 * FRUITLESS_MOST;
    bool more = repair->fruitless < repair->slices;
    repair->introduced = false;
    if (introduced || more) {
        repair->settled = false;
        repair->pause_us = SELKIE_MS(20);
    }
    if (!introduced && more) {
        expect_ask(model);
    }
    wait_to_ask(model);
}

void take_repair(struct model *model, const struct header *header, struct selkie_reader fields, uint64_t news) {
    if (!repairs(model) || model->connection != SELKIE_CONNECTED) {
        return;
    }
    model->stats.repairs += model->repair.agreed ? news : 0;
    if (header->message == SELKIE_SYNC) {
        take_sync(model, &header->source, fields);
    } else {
        take_share(model, &header->source, fields, news);
    }
}

static bool has_room(const struct model *model) {
    return model->max_members == 0 || model->member_count < model->max_members;
}

static void expect_introduction(struct model *model, const struct id *id) {
    expect_send(model, SELKIE_PING, id, NULL, (uint8_t)(model->probe_number + 128));
}

/* Is the source of a packet a new identity, and has it yet to answer a Ping? Not if it says that its former one is
 * Down. */
bool is_doubtful_source(struct model *model, const struct header *header, const struct update *updates, size_t count) {
    const struct record *record = model_find(model, &header->source);
    unsigned late = (unsigned)(model->probe_number + 128 - header->number) % 256;
    if (!doubts_unknown_members(model) || header->message == SELKIE_ANNOUNCE ||
        (header->message == SELKIE_ACK && late < 16)) {
        return false;
    }
    if (record ? same_id(model, &record->is.id, &header->source) || wins(model, &record->is.id, &header->source)
               : !has_room(model)) {
        return false;
    }
    for (size_t i = 0; record && i < count; i++) {
        if (updates[i].state == SELKIE_DOWN && same_id(model, &updates[i].id, &record->is.id)) {
            return false;
        }
    }
    if (model->strangers < 16) {
        model->strangers++;
        expect_introduction(model, &header->source);
    }
    return true;
}

/* Is this an unknown member that the source only remembers? It may have left long ago, so we ask that member itself. */
bool is_doubtful(struct model *model, const struct update *update) {
    bool unknown = model_find(model, &update->id) == NULL;
    if (unknown && !model->second_hand) {
        return model->source && repairs(model) && model->connection == SELKIE_CONNECTED &&
               update->state == SELKIE_SUSPECT;
    }
    if (!unknown) {
        return false;
    }
    if (!doubts_unknown_members(model)) {
        bool by_third_party = update->accused && !same_id(model, &update->accuser, model->source);
        return repairs(model) && model->from_share && update->state == SELKIE_SUSPECT && !by_third_party;
    }
    if (is_active(update) && (has_room(model) || model_active_count(model) < model->member_count)) {
        expect_introduction(model, &update->id);
        model->repair.introduced = true;
        if (model->repair.fruitless >= FRUITLESS_MOST && model->strangers < 16) {
            model->strangers++;
            expect_send(model, SELKIE_PING_REQ, model->source, &update->id, (uint8_t)(model->probe_number + 128));
        }
    }
    return true;
}

void note_verified(struct model *model) {
    if (model->repair.fruitless > FRUITLESS_MOST) {
        model->repair.fruitless = FRUITLESS_MOST;
    }
}

/* Does a helper say that an unknown member has answered? */
bool is_introduced_by_helper(struct model *model, const struct header *header) {
    unsigned late = (unsigned)(model->probe_number + 128 - header->number) % 256;
    return header->message == SELKIE_FORWARDED_ACK && doubts_unknown_members(model) && late < 16 &&
           !same_address(model, &header->peer, &model->self) && !model_find(model, &header->peer);
}

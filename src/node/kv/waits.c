#include "node/kv/waits.h"

#include "node/core/codec.h"
#include "node/kv/ephemeral.h"
#include "node/kv/settling.h"
#include "node/kv/store.h"
#include "node/transport/envelope.h"

#define KV_WAIT_DEFAULT_US SELKIE_S(5)
#define KV_ASK_FIRST_US SELKIE_MS(10)
#define KV_ASK_MAX_US SELKIE_MS(250)
#define KV_ASK_PACING_US SELKIE_MS(2)
#define KV_FORMER_WRITER_US SELKIE_S(60) /* after that, members may forget a former writer */

enum { KV_ASKS_PER_BURST = 32, KV_ANSWERS_FIRST = 16 };

struct kv_wait {
    struct kv_wait *next;
    uint64_t id, ends_at;
    uint64_t time;     /* it waits for the writes before this time */
    uint64_t revision; /* and for this revision of the file */
    int error;
};

struct kv_answer {
    struct selkie_inet member;
    uint64_t times[KV_ROLES];
};

static void push_wait(struct kv_wait_list *list, struct kv_wait *wait) {
    wait->next = NULL;
    *(list->first != NULL ? &list->last->next : &list->first) = wait;
    list->last = wait;
}

static struct kv_wait *pop_wait(struct kv_wait_list *list) {
    struct kv_wait *wait = list->first;
    list->first = wait != NULL ? wait->next : NULL;
    return wait;
}

int kv_waits_add(selkie_node *node, uint64_t timeout_us, uint64_t *id) {
    struct kv_waits *waits = &node->kv->waits;
    if (node->host.kv_waited == NULL || timeout_us > SELKIE_KV_WAIT_TIMEOUT_MAX) {
        return SELKIE_NODE_E_INVALID;
    }
    if (node_is_leaving(node) || waits->count == SELKIE_KV_WAITS_MAX) {
        return node_is_leaving(node) ? SELKIE_NODE_E_LEAVING : SELKIE_NODE_E_BUSY;
    }
    struct kv_wait *wait = node_allocate(node, sizeof *wait);
    if (wait == NULL) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    *wait = (struct kv_wait){.id = ++waits->last_id,
                             .ends_at = node->now + (timeout_us != 0 ? timeout_us : KV_WAIT_DEFAULT_US),
                             .time = kv_max(kv_clock_tick(node), node->kv->clock.latest),
                             .revision = node->kv->own.revision};
    waits->ask_at = kv_min(waits->open.first != NULL ? waits->ask_at : NEVER, node->now + KV_ASK_FIRST_US);
    waits->review_at = waits->open.first != NULL ? kv_min(waits->review_at, waits->ask_at) : node->now;
    waits->backoff_us = KV_ASK_FIRST_US;
    push_wait(&waits->open, wait);
    waits->count++;
    kv_file_want(node, wait->revision);
    kv_wake(node);
    if (id != NULL) {
        *id = wait->id;
    }
    return 0;
}

/* ---- Who has the writes ---- */

/* If there are later writes, the wait includes the next of them, which saves it from keeping times of its own. */
static bool covers_wait(const selkie_node *node, const uint64_t times[KV_ROLES], const struct kv_wait *wait) {
    const struct kv_own *own = &node->kv->own;
    for (unsigned role = 0; role < KV_ROLES; role++) {
        const bool is_needed = role != KV_FORMER || wait->time <= own->retired_time + KV_FORMER_WRITER_US;
        if (is_needed && times[role] < kv_min(wait->time, own->roles[role].latest)) {
            return false;
        }
    }
    return true;
}

static bool next_awaited(const selkie_node *node, struct selkie_cursor *cursor, struct selkie_member *member) {
    while (selkie_next(node->engine, cursor, member)) {
        if (member->state != SELKIE_DOWN && kv_may_have_store(node, member)) {
            return true;
        }
    }
    return false;
}

static const uint64_t *answered_times(const selkie_node *node, const struct selkie_member *member) {
    static const uint64_t none[KV_ROLES];
    const struct kv_waits *waits = &node->kv->waits;
    const bool has_answered =
        member->slot < waits->capacity &&
        memcmp(&waits->answers[member->slot].member, member->identity, sizeof(struct selkie_inet)) == 0;
    return has_answered ? waits->answers[member->slot].times : none;
}

static void forget_answers(selkie_node *node) {
    struct kv_waits *waits = &node->kv->waits;
    node_release(node, waits->answers, waits->capacity * sizeof *waits->answers);
    waits->answers = NULL;
    waits->capacity = 0;
    waits->reviewed_id = 0;
}

static void follow_own_writers(selkie_node *node) {
    struct kv_waits *waits = &node->kv->waits;
    for (unsigned role = 0; role < KV_ROLES; role++) {
        if (waits->writers[role] != node->kv->own.roles[role].id) {
            waits->writers[role] = node->kv->own.roles[role].id;
            forget_answers(node);
        }
    }
}

static void review_answers(selkie_node *node) {
    struct kv_waits *waits = &node->kv->waits;
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    for (unsigned role = 0; role < KV_ROLES; role++) {
        waits->reached[role] = node_is_joining(node) ? 0 : NEVER;
    }
    while (next_awaited(node, &cursor, &member)) {
        const uint64_t *times = answered_times(node, &member);
        for (unsigned role = 0; role < KV_ROLES; role++) {
            waits->reached[role] = kv_min(waits->reached[role], times[role]);
        }
    }
    waits->reviewed_id = waits->last_id;
    waits->review_at = NEVER;
}

/* ---- Asking and answering. A question is as large as its answer. ---- */

static void send_times(selkie_node *node, const struct selkie_inet *to, const uint64_t writers[KV_ROLES],
                       bool is_answer) {
    unsigned char payload[PAYLOAD_MAX];
    struct selkie_writer out = {payload, sizeof payload, false};
    selkie_put_u8(&out, PAYLOAD_KV_TIMES);
    selkie_put_u8(&out, is_answer);
    codec_put_marked_identity(&out, node_self(node));
    for (unsigned role = 0; role < KV_ROLES; role++) {
        selkie_put_u64(&out, writers[role]);
        selkie_put_u64(&out, is_answer && kv_is_settled(node) ? kv_writer_time(node, writers[role]) : 0);
    }
    envelope_send(node, to, payload, (size_t)(out.next - payload));
}

/* In bursts, so that the answers fit our socket's buffer. */
static void ask_members(selkie_node *node) {
    struct kv_waits *waits = &node->kv->waits;
    struct selkie_member member;
    for (unsigned asked = 0; next_awaited(node, &waits->cursor, &member);) {
        const struct selkie_inet identity = node_identity_of(&member);
        if (kv_has_store(node, &member) && !covers_wait(node, answered_times(node, &member), waits->open.last)) {
            send_times(node, &identity, waits->writers, false);
            asked++;
        }
        if (asked == KV_ASKS_PER_BURST) {
            waits->ask_at = node->now + KV_ASK_PACING_US;
            return;
        }
    }
    waits->cursor = (struct selkie_cursor){0};
    waits->review_at = node->now; /* members may have left */
    waits->backoff_us = kv_min(2 * waits->backoff_us, KV_ASK_MAX_US);
    waits->ask_at = node->now + waits->backoff_us;
}

static void note_member_times(selkie_node *node, const struct selkie_member *member, const uint64_t times[KV_ROLES]) {
    struct kv_waits *waits = &node->kv->waits;
    struct kv_answer answer = {.member = node_identity_of(member)};
    for (unsigned role = 0; role < KV_ROLES; role++) {
        answer.times[role] = kv_max(times[role], answered_times(node, member)[role]);
    }
    struct kv_answer *answers =
        node_grow_array(node, waits->answers, &waits->capacity, sizeof *answers, member->slot, KV_ANSWERS_FIRST);
    if (answers != NULL) { /* otherwise the member is asked again */
        waits->answers = answers;
        answers[member->slot] = answer;
        waits->review_at = kv_min(waits->review_at, node->now + KV_ASK_PACING_US + 10 * (uint64_t)waits->capacity);
        kv_wake_at(node, waits->review_at);
    }
}

void kv_waits_receive_times(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                            size_t size) {
    struct selkie_reader in = {payload + 1, size - 1, false};
    uint64_t writers[KV_ROLES] = {0}, times[KV_ROLES] = {0};
    struct selkie_member member;
    struct selkie_inet sender;
    uint8_t is_answer = 0;
    const bool has_sender = selkie_get_u8(&in, &is_answer) && codec_get_marked_identity(&in, &sender);
    for (unsigned role = 0; role < KV_ROLES; role++) {
        selkie_get_u64(&in, &writers[role]);
        selkie_get_u64(&in, &times[role]);
    }
    if (!has_sender || in.failed) {
        problem_report(node, PROBLEM_BAD_PACKET, from, "times of the key-value store");
    } else if (node->kv == NULL || !kv_find_active(node, &sender, &member)) {
        return;
    } else if (is_answer == 0) {
        send_times(node, &sender, writers, true);
    } else if (node->kv->waits.open.first != NULL && memcmp(writers, node->kv->waits.writers, sizeof writers) == 0) {
        for (unsigned role = 0; role < KV_ROLES; role++) { /* a time from another history confirms nothing */
            kv_own_verify(node, writers[role], kv_min(times[role], KV_TIME_END - 1));
        }
        note_member_times(node, &member, times);
    }
}

/* ---- Ending ---- */

/* Returns true if a wait has ended, and sets its error. */
static bool has_wait_ended(selkie_node *node, struct kv_wait *wait) {
    const struct kv *kv = node->kv;
    const bool is_stored = !kv->file.exists || kv->file.synced_revision >= wait->revision;
    if (wait->time <= kv->own.void_time || kv->own.has_unreported_loss) {
        wait->error = SELKIE_NODE_E_RESET;
    } else if (is_stored && wait->id <= kv->waits.reviewed_id && covers_wait(node, kv->waits.reached, wait)) {
        wait->error = 0;
    } else if (kv_has_come(node, wait->ends_at) || (!is_stored && kv->file.wanted_revision < wait->revision)) {
        wait->error = is_stored ? SELKIE_NODE_E_KV_UNCONFIRMED : SELKIE_NODE_E_KV_NOT_STORED;
    } else {
        return false;
    }
    return true;
}

void kv_waits_run(selkie_node *node) {
    struct kv_waits *waits = &node->kv->waits;
    if (waits->open.first == NULL) {
        return;
    }
    follow_own_writers(node);
    if (kv_has_come(node, waits->ask_at)) {
        ask_members(node);
        kv_wake_at(node, waits->ask_at);
    }
    if (kv_has_come(node, waits->review_at)) {
        review_answers(node);
    }
    struct kv_wait_list open = waits->open;
    waits->open.first = NULL;
    for (struct kv_wait *wait; (wait = pop_wait(&open)) != NULL;) {
        push_wait(has_wait_ended(node, wait) ? &waits->ended : &waits->open, wait);
    }
    node->kv->own.has_unreported_loss = false; /* as with fsync, a loss is reported once */
}

static size_t list_missing(const selkie_node *node, const struct kv_wait *wait, struct selkie_inet *missing) {
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    size_t total = 0;
    while (next_awaited(node, &cursor, &member)) {
        if (!covers_wait(node, answered_times(node, &member), wait) && total++ < SELKIE_KV_MISSING_MAX) {
            missing[total - 1] = node_identity_of(&member);
        }
    }
    return total;
}

static void free_wait(selkie_node *node, struct kv_wait *wait) {
    node_release(node, wait, sizeof *wait);
    if (--node->kv->waits.count == 0) {
        forget_answers(node);
    }
}

bool kv_waits_deliver(selkie_node *node) {
    struct kv_waits *waits = &node->kv->waits;
    struct kv_wait *wait = pop_wait(&waits->ended);
    if (wait == NULL && node->life_cycle == NODE_LEFT && (wait = pop_wait(&waits->open)) != NULL) {
        wait->error = SELKIE_NODE_E_LEAVING;
    }
    if (wait == NULL) {
        return false;
    }
    struct selkie_inet missing[SELKIE_KV_MISSING_MAX];
    struct selkie_kv_wait_result result = {
        .struct_size = sizeof result, .wait = wait->id, .error = wait->error, .missing = missing};
    if (wait->error == SELKIE_NODE_E_KV_UNCONFIRMED) {
        result.missing_total = list_missing(node, wait, missing);
        result.missing_count = (size_t)kv_min(result.missing_total, SELKIE_KV_MISSING_MAX);
        result.error = result.missing_total > 0 || node_is_joining(node) ? wait->error : 0; /* since the last review */
    }
    free_wait(node, wait);
    node->host.kv_waited(node->host.ctx, &result);
    return true;
}

void kv_waits_free(selkie_node *node) {
    struct kv_waits *waits = &node->kv->waits;
    for (struct kv_wait *wait; (wait = pop_wait(waits->open.first != NULL ? &waits->open : &waits->ended)) != NULL;) {
        free_wait(node, wait);
    }
}

#include "node/kv/confirmations.h"

#include "node/core/codec.h"
#include "node/kv/store.h"
#include "node/kv/tally.h"
#include "node/transport/envelope.h"

#define KV_ASK_FIRST_US SELKIE_MS(10)
#define KV_ASK_MAX_US SELKIE_MS(250)
#define KV_SLOW_DISK_US SELKIE_MS(100) /* each time that this passes without enough disks, further members flush */
#define KV_ASK_PACING_US SELKIE_MS(2)
#define KV_COUNT_US_PER_MEMBER 10      /* counting goes through all members, so large clusters do it less often */
#define KV_RAISE_EVERY_US SELKIE_S(10) /* because members forget marks */

enum { KV_ASKS_PER_BURST = 32, KV_CONFIRMATIONS_FIRST = 16 };
enum {
    KV_IS_ANSWER = 1,
    KV_MUST_FLUSH = 2,
    KV_HAS_FILE = 4,
    KV_HAS_NO_STORE = 8,
    KV_IS_LEAVING = 16,
    KV_TAKE_OVER = 32
};

/* A request is as large as its answer, so that it cannot amplify traffic. A second answer takes a flush. */
struct kv_confirmation_payload {
    uint8_t flags;
    struct selkie_inet sender;
    uint64_t origin, number, stored;
};

static void send_confirmation_payload(selkie_node *node, const struct selkie_inet *to,
                                      struct kv_confirmation_payload fields) {
    unsigned char payload[PAYLOAD_MAX];
    struct selkie_writer out = {payload, sizeof payload, false};
    selkie_put_u8(&out, PAYLOAD_KV_CONFIRMATION);
    selkie_put_u8(&out, fields.flags);
    codec_put_marked_identity(&out, node_self(node));
    selkie_put_u64(&out, fields.origin);
    selkie_put_u64(&out, fields.number);
    selkie_put_u64(&out, fields.stored);
    envelope_send(node, to, payload, (size_t)(out.next - payload));
}

/* ---- Our mark ---- */

void kv_confirmations_free(selkie_node *node) {
    struct kv_confirmations *state = &node->kv->confirmations;
    node_release(node, state->by_slot, state->capacity * sizeof *state->by_slot);
    state->by_slot = NULL;
    state->capacity = 0;
    state->ask_at = NEVER;
}

void kv_confirmations_restart(selkie_node *node) {
    struct kv_confirmations *state = &node->kv->confirmations;
    node_random(node, &state->origin, sizeof state->origin);
    state->origin ^= kv_mix(kv_wall_clock(node) ^ kv_mix(node->now)); /* a restored VM may repeat its random numbers */
    kv_confirmations_free(node);
    state->raise_at = node->now;
    state->ask_at = node->now;
    kv_wake(node);
}

/* Floods our mark with a higher number. The number grows by the time since the last raise, on the wall clock or on the
 * host's clock, whichever is more. A simple counter would repeat its numbers after a restore from a VM snapshot. */
static void raise_own_mark(selkie_node *node) {
    struct kv_confirmations *state = &node->kv->confirmations;
    const uint64_t wall_clock = kv_wall_clock(node);
    const uint64_t wall_clock_growth = wall_clock - min_u64(wall_clock, state->raised_wall_clock);
    state->number += 1 + max_u64(wall_clock_growth, node->now - state->raised_at);
    state->is_raise_deferred = false;
    state->raised_at = node->now;
    state->raised_wall_clock = wall_clock;
    state->raise_at = node->now + KV_RAISE_EVERY_US;
    struct kv_mark_record mark = {.member = *node_self(node), .origin = state->origin, .number = state->number};
    mark.scope = kv_scope_of(&node->kv->own.keys); /* P43.16: the keys that we have written */
    kv_marks_raise(node, &mark, 0);
}

static void check_echo(selkie_node *node) {
    struct kv_confirmations *state = &node->kv->confirmations;
    const struct kv_mark *mark = kv_marks_find(node, state->origin);
    if (mark != NULL && mark->awaited == 0) {
        state->echoed = min_u64(mark->record.number, state->number);
    }
}

uint64_t kv_confirmations_request(selkie_node *node) {
    struct kv_confirmations *state = &node->kv->confirmations;
    const uint64_t number = state->number + 1;
    check_echo(node);
    /* A higher mark restarts the echo. So while a wait needs the echo, a stream of further waits must not raise the
     * mark. */
    if (node->kv->own.early_revision != 0 && node->kv->waits.count > 0 && state->echoed < state->number) {
        state->is_raise_deferred = true;
    } else {
        raise_own_mark(node);
    }
    kv_topology_replace_lost_parent(node);
    state->backoff_us = KV_ASK_FIRST_US;
    if (node->kv->waits.count == 0) {
        state->tally_at = node->now; /* there may be nobody to ask */
        state->ask_at = NEVER;
        state->cursor = (struct selkie_cursor){0}; /* the last wait may have ended before its round did */
    } else {
        kv_marks_keep_batching(node);
    }
    state->ask_at = min_u64(state->ask_at, node->now + KV_ASK_FIRST_US);
    return max_u64(number, state->number);
}

/* ---- Asking ---- */

/* Returns true if we may send this member a request. A member without a store should get none, so we ask a member whose
 * data is missing only once the confirmations are overdue. */
static bool may_ask(const selkie_node *node, const struct selkie_member *member, bool is_overdue) {
    const enum kv_peer_kind kind = kv_peer_of_member(node, member).kind;
    return kind == KV_PEER_WITH_STORE || (kind == KV_PEER_UNKNOWN && is_overdue);
}

/* Returns how many members to ask for a flush. In case a disk is slow, that number grows with the backoff. Each new
 * wait resets the backoff, so it also grows with the time for which disks have been lacking. */
static uint64_t count_flushes_to_request(const selkie_node *node, const struct kv_needs *needs) {
    if (kv_tally_count_disks(node, needs->number) >= needs->disks) {
        return 0;
    }
    const uint64_t by_backoff = node->kv->confirmations.backoff_us / KV_ASK_FIRST_US;
    const uint64_t by_age = 1 + needs->disk_wait_us / KV_SLOW_DISK_US;
    return needs->disks * max_u64(by_backoff, by_age);
}

/* Asks the members that have not confirmed our mark, and asks some to flush their files. Asks in bursts, so that the
 * answers fit into our socket's buffer. After each round through the members the backoff doubles. */
static void ask_members(selkie_node *node, const struct kv_needs *needs) {
    struct kv_confirmations *state = &node->kv->confirmations;
    const uint64_t number = needs->number;
    uint64_t flushes_left = count_flushes_to_request(node, needs);
    const bool is_overdue = needs->overdue_number != 0;
    unsigned asked = 0;
    state->asks_for_takeover = needs->takeover;
    struct selkie_member member;
    while (asked < KV_ASKS_PER_BURST && kv_next_active(node, &state->cursor, &member)) {
        const struct kv_confirmation confirmation = kv_confirmation_of(node, &member);
        const bool may_have_file =
            (confirmation.has_file || !confirmation.has_answered) && kv_is_further_disk(node, &confirmation.member);
        const bool must_flush = flushes_left > 0 && may_have_file && confirmation.stored < number;
        const bool may_take_over = needs->takeover && !confirmation.has_taken_over && !confirmation.is_leaving;
        const bool has_all_we_need = confirmation.number >= number && !must_flush && !may_take_over;
        if (has_all_we_need || !may_ask(node, &member, is_overdue)) {
            continue;
        }
        /* A member that lacks the overdue number checks the link to its parent. */
        struct kv_confirmation_payload request = {.origin = state->origin, .number = needs->overdue_number};
        if (must_flush) {
            request.flags = KV_MUST_FLUSH;
            flushes_left--;
        }
        if (needs->takeover) {
            request.flags |= KV_TAKE_OVER;
        }
        send_confirmation_payload(node, &confirmation.member, request);
        asked++;
    }
    if (asked == KV_ASKS_PER_BURST) {
        state->ask_at = node->now + KV_ASK_PACING_US;
        return;
    }
    state->cursor = (struct selkie_cursor){0};
    state->rounds++;
    state->tally_at = node->now; /* members may have left */
    state->backoff_us = min_u64(2 * state->backoff_us, KV_ASK_MAX_US);
    state->ask_at = node->now + state->backoff_us;
}

void kv_confirmations_run(selkie_node *node, const struct kv_needs *needs) {
    struct kv_confirmations *state = &node->kv->confirmations;
    const uint64_t echoed_before = state->echoed;
    check_echo(node);
    const bool is_first_round = state->backoff_us == KV_ASK_FIRST_US;
    if (state->echoed > echoed_before && is_first_round && kv_marks_have_lone_writer(node)) {
        state->ask_at = node->now; /* the whole tree has the mark, so no request comes too early */
    }
    const bool may_end_deferral = state->is_raise_deferred && state->echoed == state->number;
    if (kv_due_or_wake_at(node, state->raise_at) || may_end_deferral) {
        raise_own_mark(node);
    }
    if (kv_due_or_wake_at(node, state->ask_at)) {
        ask_members(node, needs);
        kv_wake_at(node, state->ask_at);
    }
    if (kv_due_or_wake_at(node, state->tally_at)) {
        kv_tally_renew(node);
    }
}

/* The delay lets several answers share one tally. Among few members, a tally costs less than receiving an answer. */
static uint64_t tally_delay_us(const selkie_node *node) {
    const uint64_t slots = node->kv->confirmations.capacity;
    if (selkie_active_count(node->engine) <= KV_ASKS_PER_BURST && kv_marks_have_lone_writer(node)) {
        return 0;
    }
    return KV_ASK_PACING_US + KV_COUNT_US_PER_MEMBER * slots;
}

void kv_confirmations_count_soon(selkie_node *node) {
    struct kv_confirmations *state = &node->kv->confirmations;
    state->tally_at = min_u64(state->tally_at, node->now + tally_delay_us(node));
    kv_wake_at(node, state->tally_at);
}

/* Stores a member's answer about our mark, and schedules a new tally. */
static void receive_confirmation(selkie_node *node, const struct selkie_member *member,
                                 const struct kv_confirmation_payload *answer) {
    struct kv_confirmations *state = &node->kv->confirmations;
    if (node->kv->waits.count == 0 || answer->origin != state->origin) {
        return;
    }
    if (answer->number > state->number) {
        /* P39.24: we raised this number and have forgotten it, as after a restore from a VM snapshot. */
        kv_confirmations_restart(node);
        return;
    }
    struct kv_confirmation confirmation = kv_confirmation_of(node, member);
    confirmation.number = max_u64(confirmation.number, answer->number);
    confirmation.stored = max_u64(confirmation.stored, answer->stored);
    confirmation.has_answered = true;
    confirmation.has_no_store = (answer->flags & KV_HAS_NO_STORE) != 0;
    confirmation.has_file = (answer->flags & KV_HAS_FILE) != 0;
    if ((answer->flags & KV_IS_LEAVING) != 0) {
        confirmation.is_leaving = true;
    }
    confirmation.has_taken_over = state->asks_for_takeover;
    struct kv_confirmation *by_slot =
        node_grow_array(node, state->by_slot, &state->capacity, sizeof *by_slot, member->slot, KV_CONFIRMATIONS_FIRST);
    if (by_slot == NULL) {
        return; /* the member is asked again */
    }
    state->by_slot = by_slot;
    by_slot[member->slot] = confirmation;
    kv_confirmations_count_soon(node);
}

/* ---- Answering ---- */

/* Advances mark->stored, the highest number of this mark whose writes our file has flushed. mark->storing is the next
 * goal, which is reached once the file has flushed mark->storing_revision. We set a new goal only then. Otherwise a
 * mark that keeps rising would keep moving the goal, and no number would ever count as stored. */
static void advance_stored_number(selkie_node *node, struct kv_mark *mark) {
    while (mark->stored < mark->record.number && node->kv->file.flushed_revision >= mark->storing_revision) {
        mark->stored = mark->storing;
        mark->storing = mark->record.number;
        mark->storing_revision = kv_file_revision_to_flush(node);
    }
}

static void flush_for_request(selkie_node *node, const struct kv_confirmation_payload *request, uint64_t revision) {
    kv_file_request_flush(node, revision);
    if (revision > node->kv->file.flushed_revision && kv_marks_have_lone_writer(node)) {
        node->kv->confirmations.owed = (struct kv_owed_answer){request->sender, request->origin, revision};
    }
}

/* Tells a waiting member which number of its mark we have, in memory and in our file, and starts a flush if it asks for
 * one. request->number is 0 at first. Once the member has waited for long, it is the number that we should have by
 * now. */
static void answer_confirmation_request(selkie_node *node, const struct kv_confirmation_payload *request) {
    struct kv_confirmation_payload answer = {.flags = KV_IS_ANSWER, .origin = request->origin};
    struct kv_mark *mark = kv_marks_find(node, request->origin);
    if (kv_file_is_working(node)) {
        answer.flags |= KV_HAS_FILE;
    }
    /* P39.31: our own handover may have begun without these writes, so the member must not count on us. */
    if (node_is_leaving(node)) {
        answer.flags |= KV_IS_LEAVING;
    } else if ((request->flags & KV_TAKE_OVER) != 0) {
        kv_handover_take_over(node);
    }
    if (mark != NULL && node->kv->file.exists) {
        advance_stored_number(node, mark);
        if ((request->flags & KV_MUST_FLUSH) != 0) {
            flush_for_request(node, request, mark->storing_revision);
        }
    }
    if (mark != NULL) {
        answer.number = mark->record.number;
        answer.stored = mark->stored;
    }
    if (answer.number < request->number && !node->kv->stall.is_stalled) {
        kv_repair_check_parent(node); /* our end of the link may be stuck, as after a restore from a VM snapshot */
    }
    kv_topology_replace_lost_parent(node);
    send_confirmation_payload(node, &request->sender, answer);
}

void kv_confirmations_send_owed_answer(selkie_node *node) {
    struct kv_owed_answer *owed = &node->kv->confirmations.owed;
    if (owed->revision == 0 || node->kv->file.flushed_revision < owed->revision) {
        return;
    }
    owed->revision = 0;
    struct selkie_member member;
    if (kv_is_announced(node) && kv_find_active(node, &owed->writer, &member)) {
        const struct kv_confirmation_payload request = {.sender = owed->writer, .origin = owed->origin};
        answer_confirmation_request(node, &request);
    }
}

/* Handles a payload about confirmations from an active member: either its question which number of its mark we have, or
 * its answer to our own question. */
void kv_confirmations_receive(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                              size_t size) {
    struct selkie_reader in = {payload + 1, size - 1, false};
    struct kv_confirmation_payload fields = {0};
    struct selkie_member member;
    selkie_get_u8(&in, &fields.flags);
    kv_require(&in, codec_get_marked_identity(&in, &fields.sender));
    selkie_get_u64(&in, &fields.origin);
    selkie_get_u64(&in, &fields.number);
    selkie_get_u64(&in, &fields.stored);
    if (in.failed) {
        problem_report(node, PROBLEM_BAD_PACKET, from, "a confirmation of the key-value store");
        return;
    }
    /* A pairwise session authenticates the sender's address, so the payload must name that address. */
    const bool is_forged = node->peer != NULL && !selkie_inet_same_address(&fields.sender, from);
    if (is_forged || !kv_find_active(node, &fields.sender, &member)) {
        return;
    }
    const bool is_answer = (fields.flags & KV_IS_ANSWER) != 0;
    if (!kv_is_announced(node) && !is_answer) { /* P39.25: we have no store, so it need not wait for us */
        const struct kv_confirmation_payload answer = {
            .flags = KV_IS_ANSWER | KV_HAS_NO_STORE, .origin = fields.origin, .number = fields.number};
        send_confirmation_payload(node, &fields.sender, answer);
    } else if (node->kv != NULL && is_answer) {
        receive_confirmation(node, &member, &fields);
    } else if (node->kv != NULL) {
        answer_confirmation_request(node, &fields);
    }
}

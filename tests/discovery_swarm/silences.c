/* Keeps each silence of a run, and applies the signs of a cut to them. The signs have the numbers of the protocol. */
#include "silences.h"

#include <stdlib.h>
#include <string.h>

#include "selkie/private/census.h"
#include "state.h"

static constexpr int64_t TOGETHER_US = SELKIE_S(30);
static constexpr int64_t RETURN_US = SELKIE_S(10); /* a doubt outlasts the first two signs by this time */
static constexpr int64_t BEFORE_START_US = MINUTES(15);
static constexpr int64_t LISTED_US = HOURS(24);
static constexpr int64_t TICK_US = SELKIE_MS(1100);  /* until the catalog has seen an answer, or that a time is over */
static constexpr int64_t ROUNDING_US = SELKIE_MS(1); /* the catalog counts milliseconds */

#define FOR_EACH_SILENCE(reader, name)                                                                                 \
    for (struct silence *name = (reader)->guest->silences.items;                                                       \
         name != nullptr && name < (reader)->guest->silences.items + (reader)->guest->silences.count; name++)

static int64_t now_of(const struct process *reader) {
    return (int64_t)process_monotonic_clock(reader);
}

/* Returns for how long a lack of memory may still delay the reports that the catalog gets. */
static int64_t find_report_delay_us(const struct process *reader) {
    const uint64_t until_us = reader->machine->allocations_fail_until_us;
    const int64_t left_us = (int64_t)until_us + TICK_US - (int64_t)reader->world->now_us;
    return until_us != 0 && left_us > 0 ? left_us : 0;
}

static bool has_same_ip(const struct selkie_inet *one, const struct selkie_inet *other) {
    return memcmp(one->ip, other->ip, sizeof one->ip) == 0;
}

static bool is_on_own_machine(const struct process *reader, const struct selkie_inet *address) {
    return has_same_ip(address, selkie_identity(selkie_node_engine(reader->node)));
}

static bool is_on_third_machine(const struct process *reader, const struct silence *subject,
                                const struct selkie_row *row) {
    return !has_same_ip(&row->identity, &subject->row.identity) && !is_on_own_machine(reader, &row->identity);
}

/* ---- Following the node ---- */

static struct silence *append_silence(struct silences *silences, struct silence silence) {
    silences->items = grow_array(silences->items, silences->count, &silences->capacity, sizeof silence);
    silences->items[silences->count] = silence;
    return &silences->items[silences->count++];
}

void silences_init(struct process *reader) {
    const struct silences *saved = &site_of(reader)->saved_silences;
    struct silences *silences = &reader->guest->silences;
    *silences = (struct silences){.started_us = now_of(reader), .left_us = INT64_MIN, .answered_us = now_of(reader)};
    for (size_t i = 0; i < saved->count; i++) {
        const struct silence inherited = {
            .row = {.identity = saved->items[i].row.identity, .standing = SELKIE_STANDING_FORGOTTEN},
            .earliest_us = silences->started_us - BEFORE_START_US,
            .latest_us = silences->started_us - 1,
            .failed_us = silences->started_us,
            .answered_us = NOT_YET,
            .ended_us = NOT_YET,
            .is_current = true};
        append_silence(silences, inherited);
    }
}

void silences_free(struct process *reader) {
    free(reader->guest->silences.items);
}

void silences_note_answers(struct process *reader) {
    struct silences *silences = &reader->guest->silences;
    const uint64_t answer_count = selkie_node_remote_answer_count(reader->node);
    if (answer_count == silences->answer_count) {
        return;
    }
    silences->answer_count = answer_count;
    silences->answered_us = now_of(reader);
    FOR_EACH_SILENCE(reader, silence) {
        /* The answer to a probe can come in the millisecond in which the previous probe has failed. */
        if (silence->answered_us == NOT_YET && silences->answered_us >= silence->latest_us + ROUNDING_US) {
            silence->answered_us = silences->answered_us;
        }
    }
}

static struct silence *find_current(const struct process *reader, const struct selkie_inet *address) {
    FOR_EACH_SILENCE(reader, silence) {
        if (silence->is_current && selkie_inet_same_address(&silence->row.identity, address)) {
            return silence;
        }
    }
    return nullptr;
}

const struct silence *silences_find(const struct process *reader, const struct selkie_inet *address) {
    return find_current(reader, address);
}

/* Gossip can name a member as alive that is gone, so only its data shows that it is back. */
static bool is_back(const struct selkie_row *row) {
    return row->standing == SELKIE_STANDING_ALIVE && row->has_data;
}

static bool is_beside_alive_agent(const struct process *reader, const struct selkie_row *program) {
    for (size_t i = 0; is_worker(&program->identity) && i < reader->mirror.count; i++) {
        const struct selkie_row *row = &reader->mirror.items[i];
        if (is_numbered(&row->identity) && has_same_ip(&row->identity, &program->identity) && is_back(row)) {
            return true;
        }
    }
    return false;
}

static void end_silence(const struct process *reader, struct silence *silence) {
    if (silence->ended_us == NOT_YET) {
        silence->ended_us = now_of(reader) + find_report_delay_us(reader);
    }
}

static void end_silences_of_programs(struct process *reader, const struct selkie_inet *agent) {
    FOR_EACH_SILENCE(reader, silence) {
        if (is_worker(&silence->row.identity) && has_same_ip(&silence->row.identity, agent)) {
            end_silence(reader, silence);
        }
    }
}

static struct silence *begin_silence(struct process *reader, const struct selkie_row_change *change) {
    struct silences *silences = &reader->guest->silences;
    const bool is_from_before_start = change->row.source >= SELKIE_SOURCE_AWAITED;
    const struct silence silence = {.earliest_us =
                                        is_from_before_start ? silences->started_us - BEFORE_START_US : now_of(reader),
                                    .latest_us = is_from_before_start ? silences->started_us - 1 : now_of(reader),
                                    .failed_us = NOT_YET,
                                    .answered_us = NOT_YET,
                                    .ended_us = now_of(reader),
                                    .answers_at_silence = silences->answer_count,
                                    .is_current = true};
    return append_silence(silences, silence);
}

static void continue_silence(struct process *reader, struct silence *silence, const struct selkie_row_change *change) {
    const struct selkie_row *row = &change->row;
    const bool was_live = selkie_standing_is_live(change->former_standing);
    const bool is_suspected = row->standing == SELKIE_STANDING_SUSPECT && change->former_standing != row->standing;
    const bool is_heard_late =
        change->reported != nullptr && !silence->is_reported && row->source != SELKIE_SOURCE_SNAPSHOT;
    silence->is_reported |= change->reported != nullptr;
    const bool is_listed_anew =
        change->reported != nullptr && (change->kind == SELKIE_NODE_RESTARTED || change->kind == SELKIE_NODE_JOINED);
    if (is_suspected || is_heard_late || is_listed_anew || change->former_standing == SELKIE_STANDING_ALIVE) {
        /* It seemed to return, or the agent hears of it only now. So its silence may begin anew. */
        silence->latest_us = now_of(reader);
        silence->answers_at_silence = reader->guest->silences.answer_count;
        silence->answered_us = NOT_YET;
    }
    const bool is_down = row->standing >= SELKIE_STANDING_FAILED;
    const bool was_awaited = change->former_source == SELKIE_SOURCE_AWAITED;
    if (is_down && (silence->failed_us == NOT_YET || was_live || was_awaited)) {
        silence->failed_us = now_of(reader);
        silence->answers_at_failure = reader->guest->silences.answer_count;
    }
    if (row->standing != change->former_standing && !is_beside_alive_agent(reader, row)) {
        silence->ended_us = NOT_YET;
    }
    silence->is_delayed |= find_report_delay_us(reader) > 0;
    silence->row = *row;
}

void silences_follow(struct process *reader, const struct selkie_row_change *change) {
    const struct selkie_row *row = &change->row;
    silences_note_answers(reader);
    if (is_back(row) && is_numbered(&row->identity)) {
        end_silences_of_programs(reader, &row->identity);
    }
    if (change->reported != nullptr && change->kind == SELKIE_NODE_JOINED) {
        reader->guest->silences.joined_us = now_of(reader);
    }
    struct silence *silence = find_current(reader, &row->identity);
    const bool has_failed = silence != nullptr && silence->failed_us != NOT_YET;
    const bool has_moved = change->reported != nullptr && change->kind == SELKIE_NODE_MOVED;
    const bool has_left = row->standing == SELKIE_STANDING_LEFT || row->standing == SELKIE_STANDING_NONE;
    if (has_left && selkie_standing_is_live(change->former_standing)) {
        reader->guest->silences.left_us = now_of(reader);
    }
    if (is_back(row) || has_moved || (has_left && !has_failed)) {
        if (silence != nullptr) {
            end_silence(reader, silence);
            silence->is_current = false;
        }
        return;
    }
    if (silence == nullptr && row->standing == SELKIE_STANDING_ALIVE) {
        return;
    }
    continue_silence(reader, silence != nullptr ? silence : begin_silence(reader, change), change);
}

/* ---- What may be doubtful ---- */

static bool may_have_failed_together(const struct silence *one, const struct silence *other) {
    return one->earliest_us - TOGETHER_US - TICK_US < other->failed_us &&
           other->earliest_us - TOGETHER_US - TICK_US < one->failed_us;
}

static bool may_be_first_sign(const struct silence *subject, const struct silence *third) {
    if (third->failed_us != NOT_YET && may_have_failed_together(subject, third)) {
        return true;
    }
    const bool is_pending = third->row.standing < SELKIE_STANDING_FAILED || third->row.source == SELKIE_SOURCE_AWAITED;
    return is_pending && third->earliest_us <= subject->failed_us + ROUNDING_US;
}

static bool may_be_second_sign(const struct silence *subject, const struct silence *third) {
    return third->failed_us != NOT_YET && third->answers_at_failure >= subject->answers_at_silence &&
           third->failed_us <= subject->answered_us;
}

/* Returns the earliest time at which a sign must have held for the doubt to last. A pause delays the catalog. */
static int64_t find_sign_since_us(const struct process *reader, int64_t outlasts_us) {
    const bool was_paused = reader->paused_until_us != 0 &&
                            reader->paused_until_us + (uint64_t)(outlasts_us + TICK_US) > reader->world->now_us;
    return was_paused ? INT64_MIN : now_of(reader) - outlasts_us - TICK_US;
}

static bool may_have_third_sign(const struct process *reader, const struct silence *subject) {
    if (subject->answered_us < find_sign_since_us(reader, 0)) {
        return false;
    }
    if (reader->guest->silences.left_us > find_sign_since_us(reader, 0)) {
        return true; /* the third machine may have been live at the catalog's last review */
    }
    for (size_t i = 0; i < reader->mirror.count; i++) {
        const struct selkie_row *row = &reader->mirror.items[i];
        if (selkie_standing_is_live(row->standing) && is_on_third_machine(reader, subject, row)) {
            return true;
        }
    }
    return false;
}

static bool can_outlast_limit(const struct process *reader, const struct silence *subject) {
    return reader->world->guest->dns.keep_failed_us >= KEEP_FAILED_DEFAULT_US && subject->row.forget_after_us == 0;
}

static bool may_be_doubtful(const struct process *reader, const struct silence *subject) {
    const int64_t keep_us = (int64_t)reader->world->guest->dns.keep_failed_us;
    const int64_t since_us = find_sign_since_us(reader, RETURN_US);
    const bool is_unanswered = subject->answered_us >= since_us;
    const bool is_within_limit = keep_us > 0 && now_of(reader) < subject->failed_us + keep_us + TICK_US;
    if (!is_within_limit && !(is_unanswered && can_outlast_limit(reader, subject))) {
        return false;
    }
    FOR_EACH_SILENCE(reader, third) {
        const bool was_silent = third->ended_us >= since_us && third->ended_us >= subject->failed_us;
        if (!was_silent || !is_on_third_machine(reader, subject, &third->row)) {
            continue;
        }
        if (may_be_first_sign(subject, third) || (is_unanswered && may_be_second_sign(subject, third))) {
            return true;
        }
    }
    return is_within_limit && may_have_third_sign(reader, subject);
}

/* ---- What must be doubtful ---- */

/* Returns true for the agent of a machine that the reader has met in this run. Programs and former addresses are left
 * to the generous rules. */
static bool is_plain_agent(const struct process *reader, const struct selkie_row *row) {
    if (!is_numbered(&row->identity) || row->source != SELKIE_SOURCE_THIS_RUN || !row->is_listed) {
        return false;
    }
    const unsigned address = network_address(&row->identity);
    const struct machine *machine = reader->world->network.machine_at[address];
    return machine != reader->machine && machine->address == address;
}

/* Returns true if the agent has seen the whole silence, without a delay. */
static bool is_plain_silence(const struct process *reader, const struct silence *silence) {
    const bool is_of_this_run = silence->earliest_us >= reader->guest->silences.started_us;
    const bool is_reported_in_time = silence->is_reported && !silence->is_delayed;
    return silence->is_current && is_of_this_run && is_reported_in_time && is_plain_agent(reader, &silence->row);
}

static bool is_first_sign(const struct silence *subject, const struct silence *third) {
    if (third->row.standing == SELKIE_STANDING_SUSPECT) {
        return third->latest_us + ROUNDING_US < subject->failed_us;
    }
    return third->row.standing == SELKIE_STANDING_FAILED &&
           third->latest_us - TOGETHER_US + TICK_US < subject->failed_us &&
           subject->latest_us - TOGETHER_US + TICK_US < third->failed_us;
}

static bool was_unanswered_since(const struct process *reader, int64_t since_us) {
    const struct silences *silences = &reader->guest->silences;
    return silences->answer_count == selkie_node_remote_answer_count(reader->node) &&
           silences->answered_us + TICK_US < since_us;
}

/* The sign is a machine that *still* seems live, and so not one that has joined since. */
static bool has_live_third_agent(const struct process *reader, const struct silence *subject) {
    if (reader->guest->silences.joined_us + TICK_US > subject->failed_us || find_report_delay_us(reader) > 0) {
        return false;
    }
    for (size_t i = 0; i < reader->mirror.count; i++) {
        const struct selkie_row *row = &reader->mirror.items[i];
        if (row->has_data && is_plain_agent(reader, row) && is_on_third_machine(reader, subject, row)) {
            return true;
        }
    }
    return false;
}

static bool must_be_doubtful(const struct process *reader, const struct silence *subject) {
    if (subject->row.standing != SELKIE_STANDING_FAILED || !is_plain_silence(reader, subject)) {
        return false;
    }
    const int64_t age_us = now_of(reader) - subject->failed_us + TICK_US;
    const bool is_unanswered = was_unanswered_since(reader, subject->earliest_us);
    const bool is_within_limit = age_us < (int64_t)reader->world->guest->dns.keep_failed_us;
    if (!is_within_limit && !(is_unanswered && can_outlast_limit(reader, subject) && age_us < LISTED_US)) {
        return false;
    }
    FOR_EACH_SILENCE(reader, third) {
        if (third == subject || !is_plain_silence(reader, third)) {
            continue;
        }
        const bool is_second_sign = is_unanswered && third->row.standing == SELKIE_STANDING_FAILED &&
                                    was_unanswered_since(reader, third->failed_us);
        if (is_first_sign(subject, third) || is_second_sign) {
            return true;
        }
    }
    return is_within_limit && is_unanswered && has_live_third_agent(reader, subject);
}

enum doubt silences_judge(const struct process *reader, const struct selkie_inet *address) {
    const struct silence *subject = find_current(reader, address);
    if (is_on_own_machine(reader, address)) {
        return NOT_DOUBTFUL;
    }
    if (subject == nullptr || subject->failed_us == NOT_YET) {
        return MAY_BE_DOUBTFUL; /* the node has not reported all of its return yet */
    }
    if (must_be_doubtful(reader, subject)) {
        return DOUBTFUL;
    }
    return may_be_doubtful(reader, subject) ? MAY_BE_DOUBTFUL : NOT_DOUBTFUL;
}

void silences_save(const struct process *reader) {
    struct silences *saved = &site_of(reader)->saved_silences;
    saved->count = 0;
    FOR_EACH_SILENCE(reader, silence) {
        if (silence->is_current && silence->failed_us != NOT_YET && may_be_doubtful(reader, silence)) {
            append_silence(saved, *silence);
        }
    }
}

bool silences_has_third_returned(const struct process *reader, const struct selkie_inet *address) {
    const struct silence *subject = find_current(reader, address);
    FOR_EACH_SILENCE(reader, third) {
        const bool has_returned = !third->is_current && third->failed_us != NOT_YET;
        if (subject != nullptr && has_returned && is_on_third_machine(reader, subject, &third->row) &&
            may_have_failed_together(subject, third)) {
            return true;
        }
    }
    return false;
}

#include "agent/runtime/loss_causes.h"

#include "agent/base/lower_case.h"
#include "agent/base/text_copy.h"
#include "agent/discovery/lost_records.h"

#include <string.h>

/* The age of a loss omits the time that its entry has spent on the network. */
enum { TRAVEL_US = 1000000 };

static const char *format_key(char key[LOSS_KEY_SIZE], const struct agent_event *event) {
    const struct instance_id id = agent_event_instance_id(event);
    return loss_format_key(key, &event->member.address, &id);
}

/* Returns the latest service event before *index that is about the instance of this key, or NULL. Formatting the key
 * of each event would pause the agent for seconds when thousands of instances are lost, so an entry keeps its hash. */
static struct past *find_previous_event(struct history *history, const char *key, size_t *index) {
    char other_key[LOSS_KEY_SIZE];
    const uint64_t hash = lower_case_hash(FNV64_INIT, key);
    while (*index > 0) {
        struct past *past = (struct past *)ring_get(&history->parts[HISTORY_SERVICE_EVENTS], --*index);
        if (past->loss_key_hash == 0) {
            past->loss_key_hash = lower_case_hash(FNV64_INIT, format_key(other_key, &past->event));
        }
        if (past->loss_key_hash == hash && strcmp(format_key(other_key, &past->event), key) == 0) {
            return past;
        }
    }
    return nullptr;
}

/* The end of a loss can arrive after the instance has returned and has been removed again. */
static bool explains_earlier_removal(struct history *history, const char *key, const char *since) {
    size_t index = history->parts[HISTORY_SERVICE_EVENTS].count;
    for (const struct past *past; (past = find_previous_event(history, key, &index)) != nullptr;) {
        if (past->event.loss_cause != nullptr) {
            return strcmp(past->event.lost_since, since) == 0;
        }
    }
    return false;
}

/* A failed member has an event of its own, and a closed entry has no cause. */
void loss_cause_add(const struct lost_instances *lost, struct history *history, struct agent_event *event) {
    static const char *const causes[] = {"command-failed", "ttl-expired", "check-failed"};
    char key[LOSS_KEY_SIZE];
    if (strcmp(event->kind, "service-removed") != 0 || event->loss_cause != nullptr) {
        return;
    }
    const char *text = loss_find(lost, format_key(key, event)).text;
    json_auto_t *record = text != nullptr ? json_loads(text, 0, nullptr) : nullptr;
    const char *cause = json_text_of(record, "cause"), *since = json_text_of(record, "since");
    for (size_t i = 0; i < sizeof causes / sizeof *causes; i++) {
        if (strcmp(cause, causes[i]) == 0 && !explains_earlier_removal(history, key, since)) {
            event->loss_cause = causes[i];
            text_copy(event->lost_since, sizeof event->lost_since, since);
        }
    }
}

/* Only the latest event of the instance can be about this loss. A member announces a loss before it removes the
 * instance, so an earlier removal is another one: the loss has overtaken the instance's new registration. */
void loss_cause_amend_history(const struct lost_instances *lost, struct history *history, const char *key) {
    char service[SERVICE_NAME_SIZE];
    if (lost->node == nullptr || loss_parse_key(key, service) == nullptr) {
        return; /* the store reports the entries of its file before the losses are set up */
    }
    const struct loss_record record = loss_find(lost, key);
    size_t index = history->parts[HISTORY_SERVICE_EVENTS].count;
    struct past *past = record.text != nullptr ? find_previous_event(history, key, &index) : nullptr;
    if (past == nullptr) {
        return;
    }
    char earliest[LOG_TIME_SIZE];
    if (strcmp(past->time, log_time_ago(earliest, record.age_us + TRAVEL_US)) >= 0) {
        loss_cause_add(lost, history, &past->event);
    }
}

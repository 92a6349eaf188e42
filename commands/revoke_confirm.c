/* `selkie revoke`: asks the members whether they have stored the revocations. The query can overtake them, so it is
 * repeated until all live members have confirmed. */
#include "commands/member_list.h"
#include "commands/revoke.h"
#include "selkie/basics.h"
#include "selkie/schedule.h"

#include <inttypes.h>
#include <string.h>

#define CONFIRM_TIMEOUT_US SELKIE_S(10)
#define CONFIRMED "confirmed"
#define SILENT "it does not answer"
#define MISSING "it lacks the revocation"
#define NOT_STORED "it has applied the revocation, but cannot store it"
#define CHANGING "it has a credential that this agent has not seen yet"
#define UNTRUSTED "it does not trust the authority"

enum { PAUSE_FIRST_MS = 10, PAUSE_MAX_MS = 500, PAYLOAD_SIZE = 128 };

struct confirmations {
    struct revoking *revoking;
    char payload[PAYLOAD_SIZE]; /* "": there are several revocations, so whole sets are compared */
    json_t *states;             /* one of the texts above, by address */
    json_t *answers;            /* the latest of each member, by address */
    json_t *view;               /* the latest */
};

/* ---- Answers ---- */

static bool begins_with(const char *text, const char *start) {
    return text != NULL && strncmp(text, start, strlen(start)) == 0;
}

static const char *judge_revocation(const char *answer) {
    const char *state = credential_answer_find(answer, "revocation ");
    if (begins_with(state, "stored")) {
        return CONFIRMED;
    }
    if (begins_with(state, "held")) {
        return NOT_STORED;
    }
    return begins_with(state, "untrusted") ? UNTRUSTED : MISSING;
}

/* Compares "COUNT DIGEST STATE" of an authority with that of the local agent. */
static const char *judge_set(const char *answer, const char *own_answer, const char *authority) {
    char start[PAYLOAD_SIZE];
    snprintf(start, sizeof start, "authority %s ", authority);
    const char *theirs = credential_answer_find(answer, start), *ours = credential_answer_find(own_answer, start);
    const char *digest = ours != NULL ? strchr(ours, ' ') : NULL;
    const char *state = digest != NULL ? strchr(digest + 1, ' ') : NULL;
    if (theirs == NULL) {
        return UNTRUSTED;
    }
    if (state == NULL || strncmp(theirs, ours, (size_t)(state - ours)) != 0) {
        return MISSING;
    }
    return begins_with(theirs + (state - ours), " stored") ? CONFIRMED : NOT_STORED;
}

static const char *judge_sets(const struct revoking *revoking, const char *answer, const char *own_answer) {
    size_t i;
    const json_t *trusted;
    json_array_foreach(json_object_get(revoking->view, "trusted"), i, trusted) {
        const char *state = judge_set(answer, own_answer, json_string_value(trusted));
        if (strcmp(state, CONFIRMED) != 0 && revocations_count_of(revoking->plan, json_string_value(trusted)) > 0) {
            return state;
        }
    }
    return CONFIRMED;
}

static void record_answers(struct confirmations *all, json_t *answers) {
    const char *address,
        *own_answer = json_text_of(answers, json_text_of(credential_view_self(all->revoking->view), "address"));
    const json_t *value;
    json_object_foreach(answers, address, value) {
        const char *answer = json_string_value(value);
        if (answer[0] != '\0') {
            json_put(all->answers, address, json_text(answer));
        }
        if (answer[0] != '\0' && strcmp(json_text_of(all->states, address), CONFIRMED) != 0) {
            json_put(all->states, address,
                     json_string(all->payload[0] != '\0' ? judge_revocation(answer)
                                                         : judge_sets(all->revoking, answer, own_answer)));
        }
    }
}

/* ---- Rounds ---- */

/* An answer can overtake the member's new certificate, which the revocation may miss. */
static bool is_view_outdated(const struct confirmations *all, const json_t *member) {
    const json_t *certificate = json_object_get(member, "certificate");
    const char *serial = credential_answer_find(json_text_of(all->answers, json_text_of(member, "address")), "serial ");
    char known[SERIAL_TEXT_SIZE];
    snprintf(known, sizeof known, "%" PRIu64 "\n", json_count_of(certificate, "serial"));
    return serial != NULL && !begins_with(serial, known) && revocations_find(all->revoking->plan, certificate) != NULL;
}

/* Returns NULL for a member that is revoked itself. */
static const char *state_of(const struct confirmations *all, const json_t *member) {
    const char *state = json_text_of(all->states, json_text_of(member, "address"));
    if (view_member_is_revoked(member) || revocations_cover(all->revoking->plan, member)) {
        return NULL;
    }
    if (is_view_outdated(all, member)) {
        return CHANGING;
    }
    return state[0] != '\0' ? state : SILENT;
}

static bool is_pending(const struct confirmations *all) {
    size_t i;
    const json_t *member;
    json_array_foreach(json_object_get(all->view, "members"), i, member) {
        const char *state = state_of(all, member);
        if (member_is_live(member) && state != NULL && strcmp(state, CONFIRMED) != 0 && strcmp(state, UNTRUSTED) != 0) {
            return true;
        }
    }
    return false;
}

static bool run_round(struct confirmations *all, struct error *error) {
    struct revoking *revoking = all->revoking;
    const struct member_query query = {.name = CREDENTIAL_QUERY, .payload = all->payload};
    json_t *answers = member_query_send(revoking->options, &query, &revoking->code, error);
    if (answers == NULL) {
        return false;
    }
    record_answers(all, answers);
    json_decref(answers);
    json_decref(all->view);
    all->view = client_request(revoking->options, "GET", "/v1/credentials", NULL, &revoking->code, error);
    return all->view != NULL;
}

static void add_to_report(const struct confirmations *all) {
    json_t *unconfirmed = json_array();
    size_t i, confirmed = 0;
    const json_t *member;
    json_array_foreach(json_object_get(all->view, "members"), i, member) {
        const char *state = state_of(all, member);
        if (state != NULL && strcmp(state, CONFIRMED) == 0) {
            confirmed++;
        } else if (state != NULL) {
            json_t *item = json_object();
            json_put(item, "name", json_text(json_text_of(member, "name")));
            json_put(item, "address", json_text(json_text_of(member, "address")));
            json_put(item, "status", json_text(json_text_of(member, "status")));
            json_put(item, "reason",
                     json_string(member_is_live(member) ? state : "it gets the revocation when it returns"));
            json_append(unconfirmed, item);
        }
    }
    json_put(all->revoking->report, "confirmed", json_count(confirmed));
    json_put(all->revoking->report, "unconfirmed", unconfirmed);
}

/* The agent may not list a machine that is off, for example after its own restart. Returns the members that the
 * answers name, in the form of a view. */
static json_t *collect_holders(const struct confirmations *all, const json_t *single) {
    json_t *holders = json_array();
    const char *sender, *name = json_text_of(single, "name");
    const json_t *answer;
    json_object_foreach(all->answers, sender, answer) {
        json_t *holder = credential_answer_holder(json_string_value(answer), name);
        if (holder != NULL) {
            json_append(holders, holder);
        }
    }
    return holders;
}

bool revoke_confirm(struct revoking *revoking, struct error *error) {
    struct confirmations all = {.revoking = revoking, .states = json_object(), .answers = json_object()};
    const json_t *single = revocations_single(revoking->plan);
    const uint64_t deadline_us = selkie_clock_us() + CONFIRM_TIMEOUT_US;
    if (single != NULL) {
        snprintf(all.payload, sizeof all.payload, "%s %s %" PRIu64, json_text_of(single, "authority"),
                 json_text_of(single, "name"), json_count_of(single, "before"));
    }
    bool good = run_round(&all, error);
    for (unsigned pause_ms = PAUSE_FIRST_MS; good && is_pending(&all) && client_pause_before(deadline_us, pause_ms);) {
        good = run_round(&all, error);
        pause_ms = 3 * pause_ms < PAUSE_MAX_MS ? 3 * pause_ms : PAUSE_MAX_MS;
    }
    if (good) {
        add_to_report(&all);
        json_t *holders = collect_holders(&all, single);
        revoke_find_misses(revoking, all.view, holders);
        json_decref(holders);
    } else {
        error_prefix(error, "the agent has the revocation, but cannot ask the members: ");
    }
    json_decref(all.states);
    json_decref(all.answers);
    json_decref(all.view);
    return good;
}

/* `selkie revoke`: which revocations need --force, whom they miss, and the records of revoked members. */
#include "cli/human.h"
#include "cli/memory.h"
#include "commands/authority/ledger.h"
#include "commands/kv_request.h"
#include "commands/member_list.h"
#include "commands/revoke.h"

#include <stdlib.h>
#include <string.h>

#define CLOCK_TOLERANCE_US SELKIE_S(3600)

enum { PLAN_KEY_SIZE = SELKIE_FINGERPRINT_SIZE + AUTHORITY_NAME_SIZE, REVOCATIONS_ADVISED_MAX = 16384 };

/* ---- Plans ---- */

static const char *format_key(char key[PLAN_KEY_SIZE], const char *authority, const char *name) {
    snprintf(key, PLAN_KEY_SIZE, "%s %s", authority, name);
    return key;
}

const json_t *revocations_find(const json_t *plan, const json_t *item) {
    char key[PLAN_KEY_SIZE];
    return json_object_get(plan, format_key(key, json_text_of(item, "authority"), json_text_of(item, "name")));
}

void revocations_add(json_t *plan, const char *authority, const char *name, uint64_t before) {
    char key[PLAN_KEY_SIZE];
    const json_t *known = json_object_get(plan, format_key(key, authority, name));
    if (known == NULL || json_count_of(known, "before") < before) {
        json_t *revocation = json_object();
        json_put(revocation, "name", json_text(name));
        json_put(revocation, "before", json_count(before));
        json_put(revocation, "authority", json_text(authority));
        json_put(plan, key, revocation);
    }
}

bool revocations_cover(const json_t *plan, const json_t *member) {
    const json_t *certificate = json_object_get(member, "certificate");
    return json_count_of(certificate, "serial") < json_count_of(revocations_find(plan, certificate), "before");
}

size_t revocations_count_live(const json_t *plan, const json_t *view) {
    size_t i, count = 0;
    const json_t *member;
    json_array_foreach(json_object_get(view, "members"), i, member) {
        count += member_is_live(member) && revocations_cover(plan, member);
    }
    return count;
}

size_t revocations_count_of(json_t *plan, const char *authority) {
    const char *key;
    const json_t *revocation;
    size_t count = 0;
    json_object_foreach(plan, key, revocation) {
        count += strcmp(json_text_of(revocation, "authority"), authority) == 0;
    }
    return count;
}

json_t *revocations_single(json_t *plan) {
    return json_object_size(plan) == 1 ? json_object_iter_value(json_object_iter(plan)) : NULL;
}

/* Returns the part of a plan that the agent lacks. */
static json_t *select_new(const struct revoking *revoking, json_t *whole) {
    json_t *plan = json_copy(whole);
    size_t i;
    const json_t *held;
    json_array_foreach(json_object_get(revoking->view, "revocations"), i, held) {
        char key[PLAN_KEY_SIZE];
        if (json_count_of(held, "before") >= json_count_of(revocations_find(plan, held), "before")) {
            (void)json_object_del(plan, format_key(key, json_text_of(held, "authority"), json_text_of(held, "name")));
        }
    }
    return plan;
}

/* ---- What a plan keeps, and what it misses ---- */

bool revocation_has_keep(const json_t *revocation) {
    return revocation != NULL && json_count_of(revocation, "before") % SELKIE_SERIAL_STEP == 0;
}

/* Returns true if a member of this name has a certificate that the plan spares. */
static bool has_spared_member(const json_t *plan, const json_t *view, const json_t *revocation) {
    size_t i;
    const json_t *member;
    json_array_foreach(json_object_get(view, "members"), i, member) {
        if (revocations_find(plan, json_object_get(member, "certificate")) == revocation &&
            !revocations_cover(plan, member)) {
            return true;
        }
    }
    return false;
}

/* A member that is away may be a group's replaced machine. It is not if no member has the new credential. */
bool revoke_check_keep(const struct revoking *revoking, json_t *plan, struct error *error) {
    size_t i;
    const json_t *member, *away = NULL;
    if (!credential_view_check_joined(revoking->options, error)) {
        error_prefix(error, "--keep cannot check the members, so use another member, or add --force: ");
        return false;
    }
    json_array_foreach(json_object_get(revoking->view, "members"), i, member) {
        if (member_is_live(member) && revocations_cover(plan, member)) {
            return error_set(error,
                             "older credentials are still in use on %zu of the live members, such as %s at %s: "
                             "install the new one there, or add --force if they are to be locked out",
                             revocations_count_live(plan, revoking->view), member_title(member),
                             json_text_of(member, "address"));
        }
        away = revocations_cover(plan, member) && !view_member_is_revoked(member) ? member : away;
    }
    json_t *added = select_new(revoking, plan);
    const bool is_held = json_object_size(added) == 0;
    json_decref(added);
    if (has_spared_member(plan, revoking->view, revocations_single(plan))) {
        return true;
    }
    if (away == NULL) {
        return is_held || error_set(error,
                                    "this agent knows no member with the kept credential of %s, which may be unable to "
                                    "rejoin: wait until it runs with the new one, or add --force",
                                    json_text_of(revocations_single(plan), "name"));
    }
    return error_set(error,
                     "%s has %s with an older credential, and could not rejoin: wait until it runs with the new one, "
                     "or add --force",
                     member_title(away), json_text_of(away, "status"));
}

/* An older ledger, a fast clock or another authority has issued such a certificate. */
static bool is_missed(const json_t *plan, const json_t *view, const json_t *member) {
    const json_t *certificate = json_object_get(member, "certificate"),
                 *revocation = revocations_find(plan, certificate);
    size_t i;
    const json_t *trusted;
    if (view_member_is_revoked(member) || !credential_view_trusts(view, json_text_of(certificate, "authority"))) {
        return false;
    }
    if (revocation != NULL) {
        return json_count_of(certificate, "serial") > json_count_of(revocation, "before");
    }
    json_array_foreach(json_object_get(view, "trusted"), i, trusted) {
        char key[PLAN_KEY_SIZE];
        if (json_object_get(plan, format_key(key, json_string_value(trusted), json_text_of(certificate, "name")))) {
            return true;
        }
    }
    return false;
}

static void add_misses(json_t *misses, const json_t *plan, const json_t *view, const json_t *members) {
    size_t i;
    json_t *member;
    json_t *listed = json_object();
    json_array_foreach(misses, i, member) {
        json_put(listed, json_text_of(member, "address"), json_true());
    }
    json_array_foreach(members, i, member) {
        if (!json_flag_of(listed, json_text_of(member, "address")) && is_missed(plan, view, member)) {
            json_put(listed, json_text_of(member, "address"), json_true());
            json_append(misses,
                        json_pack("{sOsOsOsO}", "name", json_object_get(member, "name"), "address",
                                  json_object_get(member, "address"), "status", json_object_get(member, "status"),
                                  "certificate", json_object_get(member, "certificate")));
        }
    }
    json_decref(listed);
}

static void warn_of_unknown_names(json_t *plan, const json_t *view) {
    json_t *unknown = json_object(), *item;
    const char *key;
    size_t i;
    json_object_foreach(plan, key, item) {
        json_put(unknown, json_text_of(item, "name"), json_true());
    }
    json_array_foreach(json_object_get(view, "members"), i, item) {
        (void)json_object_del(unknown, json_text_of(json_object_get(item, "certificate"), "name"));
    }
    if (json_object_size(unknown) > 0) {
        const char *first = json_object_iter_key(json_object_iter(unknown));
        const char *others = json_object_size(unknown) > 1 ? " and others" : "";
        const char *reason = json_object_size(plan) > 1
                                 ? "this agent does not know it: import one line at a time to ask all members"
                                 : "no member reports that name: a credential with a later date still works";
        fprintf(stderr, "selkie revoke: warning: the credential of %s%s could not be checked, because %s\n", first,
                others, reason);
    }
    json_decref(unknown);
}

void revoke_find_misses(struct revoking *revoking, const json_t *view, const json_t *holders) {
    json_t *misses = json_array();
    add_misses(misses, revoking->plan, view, json_object_get(view, "members"));
    add_misses(misses, revoking->plan, view, holders);
    json_put(revoking->report, "not_revoked", misses);
    if (json_array_size(holders) == 0 && !revoking->is_ledger) {
        warn_of_unknown_names(revoking->plan, view);
    }
}

/* ---- Records ---- */

static bool has_store(const struct revoking *revoking) {
    return json_is_integer(json_object_get(revoking->view, "unendorsed_records"));
}

/* Returns the records of one revocation, or with NULL all that need an endorsement. NULL after an error. */
static json_t *request_records(struct revoking *revoking, const json_t *revocation, bool is_dry_run,
                               struct error *error) {
    json_t *body = json_object();
    json_put(body, "dry_run", json_boolean(is_dry_run));
    if (revocation != NULL) {
        json_put(body, "signer", json_text(json_text_of(revocation, "name")));
        json_put(body, "before", json_count(json_count_of(revocation, "before")));
    }
    struct client_options patient = *revoking->options;
    patient.takes_long = !is_dry_run;
    return kv_request_endorsement(&patient, body, &revoking->code, error);
}

/* Returns the keys of the records that the agent may, or may not, endorse. */
static json_t *select_keys(const json_t *records, bool is_allowed) {
    json_t *keys = json_array();
    size_t i;
    const json_t *record;
    json_array_foreach(records, i, record) {
        if (json_flag_of(record, "allowed") == is_allowed) {
            json_append(keys, json_text(json_text_of(record, "key")));
        }
    }
    return keys;
}

static bool may_write(const char *rights) {
    char *list = memory_copy(",");
    memory_append(&list, "", rights);
    const bool may =
        selkie_rights_allow(rights, "store:*") || strstr(list, ",store:") != NULL || strstr(list, ",job:") != NULL;
    free(list);
    return may;
}

/* Returns true if the agent has seen the revoked certificates, and none of them may write to the store. */
static bool has_only_readers(const struct revoking *revoking, const json_t *plan) {
    size_t i, readers = 0;
    const json_t *member;
    json_array_foreach(json_object_get(revoking->view, "members"), i, member) {
        if (revocations_cover(plan, member) &&
            may_write(json_text_of(json_object_get(member, "certificate"), "rights"))) {
            return false;
        }
        readers += revocations_cover(plan, member);
    }
    return readers >= json_object_size(plan);
}

/* The recovery has a line of its own, because it does not fit into an error beside a long key. */
static void print_recovery(void) {
    fputs("selkie revoke: with --force, the records become orphans. " REVOKE_RECOVERY_TEXT "\n", stderr);
}

/* An agent that may hold the store, but has it off, is taken as a sign that the cluster has none. */
static bool check_records(struct revoking *revoking, json_t *plan, struct error *error) {
    const char *rights = json_text_of(credential_view_own(revoking->view), "rights"), *key;
    const json_t *revocation;
    if (!has_store(revoking)) {
        if (rights[0] == '\0' || selkie_rights_allow(rights, "store-read") || has_only_readers(revoking, plan)) {
            return true;
        }
        print_recovery();
        return error_set(error, "this agent lacks store-read, so it cannot endorse the records of the revoked members: "
                                "run this on a member with store:*, or add --force");
    }
    json_object_foreach(selkie_rights_allow(rights, "store:*") ? NULL : plan, key, revocation) {
        json_t *records = request_records(revoking, revocation, true, error), *keys = select_keys(records, false);
        const bool good = records != NULL && json_array_size(keys) == 0;
        if (json_array_size(keys) > 0) {
            print_recovery();
            error_set(error,
                      "this agent cannot endorse %zu of the records of %s, because it lacks rights such as "
                      "store:%s: run this on a member with store:*, or add --force",
                      json_array_size(keys), json_text_of(revocation, "name"),
                      json_string_value(json_array_get(keys, 0)));
        }
        json_decref(records);
        json_decref(keys);
        if (!good) {
            return false;
        }
    }
    return true;
}

/* An agent that is not synced may lack records of the revoked members, and accepts them no longer. */
static void warn_if_unsynced(const struct revoking *revoking) {
    json_t *agent = client_try_agent_info(revoking->options);
    const bool is_alone = json_array_size(json_object_get(revoking->view, "members")) <= 1;
    if (json_is_false(json_object_get(json_object_get(agent, "kv"), "synced")) && !is_alone &&
        !has_only_readers(revoking, revoking->plan)) {
        fprintf(stderr, "selkie revoke: warning: this agent has just started, and may lack records: also run "
                        "`selkie kv endorse` on another member\n");
    }
    json_decref(agent);
}

/* Endorsing waits until the store is synced, so a dry run first tells whether there is anything to wait for. */
static json_t *endorse_records(struct revoking *revoking, const json_t *revocation, struct error *error) {
    warn_if_unsynced(revoking);
    json_t *records = request_records(revoking, revocation, true, error);
    if (json_array_size(records) == 0) {
        return records;
    }
    json_decref(records);
    records = request_records(revoking, revocation, false, error);
    const struct kv_options waiting = {.common = *revoking->options, .wait = true};
    if (records != NULL && !kv_confirm(&waiting, &revoking->code, error)) {
        json_decref(records);
        return NULL;
    }
    return records;
}

bool revoke_endorse(struct revoking *revoking, struct error *error) {
    json_t *added = select_new(revoking, revoking->plan), *single = revocations_single(revoking->plan);
    const bool is_needed = has_store(revoking) && (single != NULL || json_object_size(added) > 0);
    json_t *records = is_needed ? endorse_records(revoking, single, error) : json_array();
    json_put(revoking->report, "endorsed", select_keys(records, true));
    json_put(revoking->report, "not_endorsed", select_keys(records, false));
    const bool good = records != NULL;
    json_decref(records);
    json_decref(added);
    if (!good) {
        error_prefix(error, "run `selkie kv endorse`, because endorsing the records failed: ");
    }
    return good;
}

/* ---- Other checks ---- */

static bool check_members(const struct revoking *revoking, const json_t *plan, struct error *error) {
    const json_t *self = credential_view_self(revoking->view);
    if (revocations_cover(plan, self)) {
        return error_set(error, "this revokes the local agent, %s: run it on another member, or add --force",
                         member_title(self));
    }
    const size_t live = revocations_count_live(plan, revoking->view);
    return live <= 1 || error_set(error, "this revokes %zu live members: add --force if that is intended", live);
}

static bool check_clock(const struct revoking *revoking, json_t *plan, bool has_old_times, struct error *error) {
    const uint64_t clock = json_count_of(revoking->view, "clock"), now = credential_clock_us();
    const uint64_t offset = now > clock ? now - clock : clock - now;
    const char *key;
    const json_t *revocation;
    char text[HUMAN_TEXT_SIZE];
    if (!has_old_times) {
        return offset < CLOCK_TOLERANCE_US ||
               error_set(error, "this machine's clock is %s %s the agent's: correct it, or add --force",
                         human_duration(text, (double)offset), now > clock ? "ahead of" : "behind");
    }
    json_object_foreach(plan, key, revocation) {
        const uint64_t before = json_count_of(revocation, "before");
        if (before >= clock + CLOCK_TOLERANCE_US) {
            return error_set(error,
                             "the revocation of %s is %s ahead of the agent's clock: check the clocks, or add --force",
                             json_text_of(revocation, "name"), human_duration(text, (double)(before - clock)));
        }
    }
    return true;
}

static bool check_count(const struct revoking *revoking, json_t *plan, struct error *error) {
    json_t *all = json_copy(plan);
    size_t i;
    const json_t *item;
    bool good = true;
    json_array_foreach(json_object_get(revoking->view, "revocations"), i, item) {
        revocations_add(all, json_text_of(item, "authority"), json_text_of(item, "name"), 0);
    }
    json_array_foreach(json_object_get(revoking->view, "trusted"), i, item) {
        const char *authority = json_string_value(item);
        if (revocations_count_of(plan, authority) > 0 &&
            revocations_count_of(all, authority) > REVOCATIONS_ADVISED_MAX) {
            good = error_set(error, "the authority would have more than 16,384 revoked names, and members hold at most "
                                    "32,768: move the cluster to a new authority soon, and add --force for now");
        }
    }
    json_decref(all);
    return good;
}

bool revoke_check(struct revoking *revoking, bool has_old_times, struct error *error) {
    json_t *plan = select_new(revoking, revoking->plan);
    const bool good = check_members(revoking, plan, error) && check_clock(revoking, plan, has_old_times, error) &&
                      check_count(revoking, plan, error) && check_records(revoking, plan, error);
    json_decref(plan);
    return good;
}

/* `selkie credentials --check`: what blocks the next pass of a migration from a shared key or an old authority.
 *
 * In pass 1 all members trust the new authority, in pass 2 they get its credentials, and in pass 3 they stop trusting
 * anything else. A pass is the next one as soon as one member has finished the previous pass. */
#include "agent/catalog/catalog.h"
#include "cli/printable.h"
#include "commands/authority/authority.h"
#include "commands/credential_view.h"
#include "commands/member_list.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SHUT_OUT_TEXT "was shut out in the last minute: make all three passes there, or stop its agent if it is retired"
#define NO_STORE_TEXT                                                                                                  \
    "this agent has no store, so it cannot check the records: run the check on a member with the store"

enum {
    SIGNATURE_SECTION_SIZE = 213, /* at most: what a signature adds to member data, without the name and the rights */
    RIGHTS_MIN = 3,               /* "all" */
    RIGHTS_MAX = 400,
    QUERY_ATTEMPTS = 3,
    ABSENT_NOTES_MAX = 20,
    JOB_LINES_MAX = 20
};

struct migration {
    const char *authority; /* the fingerprint of the new authority; "": the agent trusts none yet */
    json_t *answers;       /* to CREDENTIAL_QUERY, by address */
    json_t *refused; /* by each address that a member has refused in the last minute: is it a member that is down? */
    json_t *jobs;    /* the response to GET /v1/jobs; NULL: the agent has no store */
    unsigned pass;   /* the next one */
    bool is_complete;
    json_t *blockers, *notes;
};

static void add_line(json_t *lines, const json_t *member, const char *text) {
    struct error line;
    error_set(&line, "%s %s", member_title(member), text);
    json_append(lines, json_text(line.text));
}

/* ---- Answers ---- */

static bool has_fact(const char *answer, const char *fact, const char *fingerprint) {
    char start[64];
    snprintf(start, sizeof start, "%s %s", fact, fingerprint);
    return credential_answer_find(answer, start) != NULL;
}

static bool trusts_more(const char *answer) {
    const char *first = credential_answer_find(answer, "authority ");
    return credential_answer_find(answer, "key yes") != NULL ||
           (first != NULL && credential_answer_find(first, "authority ") != NULL);
}

/* Asks again while a member is silent, since one lost datagram should not block a migration. */
static bool collect_answers(struct migration *migration, const struct client_options *options, int *code,
                            struct error *error) {
    const struct member_query query = {.name = CREDENTIAL_QUERY};
    bool has_silent = true;
    for (unsigned attempt = 0; has_silent && attempt < QUERY_ATTEMPTS; attempt++) {
        const char *address;
        json_t *answers = member_query_send(options, &query, code, error), *answer;
        if (answers == NULL) {
            return false;
        }
        has_silent = false;
        json_object_foreach(answers, address, answer) {
            if (json_text_of(migration->answers, address)[0] == '\0') {
                json_put(migration->answers, address, json_incref(answer));
                has_silent |= json_string_length(answer) == 0;
            }
        }
        json_decref(answers);
    }
    return true;
}

/* A machine that is shut out reaches only its seeds and the members of its snapshot, so every answer counts. */
static void collect_refusals(struct migration *migration) {
    const char *member;
    json_t *answer;
    json_object_foreach(migration->answers, member, answer) {
        for (const char *rest = json_string_value(answer); (rest = credential_answer_find(rest, "refused ")) != NULL;) {
            char text[SELKIE_INET_TEXT_SIZE];
            struct selkie_inet address;
            const size_t length = strcspn(rest, " \n");
            const bool is_member = strncmp(rest + length, " down\n", strlen(" down\n")) == 0;
            snprintf(text, sizeof text, "%.*s", (int)length, rest);
            if (selkie_inet_parse(&address, text) &&
                !json_flag_of(migration->refused, selkie_inet_format(&address, text))) {
                json_put(migration->refused, text, json_boolean(is_member));
            }
        }
    }
}

static void find_next_pass(struct migration *migration) {
    const char *address;
    json_t *value;
    migration->pass = 1;
    json_object_foreach(migration->answers, address, value) {
        const char *answer = json_string_value(value);
        if (has_fact(answer, "certificate", migration->authority)) {
            migration->pass = 3;
        } else if (has_fact(answer, "authority", migration->authority) && migration->pass == 1) {
            migration->pass = 2;
        }
    }
}

/* ---- Checks ---- */

/* In both cases, the view can lack members. */
static void check_agent(struct migration *migration, const json_t *agent) {
    if (json_flag_of(agent, "may_be_isolated")) {
        json_append(migration->blockers, json_string(ISOLATED_TEXT));
    } else if (json_flag_of(agent, "awaits_members")) {
        json_append(migration->blockers, json_string("the agent has restarted, and a former member is neither back nor "
                                                     "listed as failed: repeat the check in 2 minutes"));
    }
}

static void check_name(struct migration *migration, const json_t *member) {
    const char *name = json_text_of(member, "name"), *dot = strchr(name, '.');
    char certified[AUTHORITY_NAME_SIZE], dotless[AUTHORITY_NAME_SIZE];
    struct error text;
    if (name[0] == '\0') {
        add_line(migration->blockers, member, "has no name: give it a lower-case host name of up to 64 bytes first");
        return;
    }
    if (name[0] != '*' && authority_choose_name(certified, name, "", &text)) {
        return;
    }
    snprintf(dotless, sizeof dotless, "%.*s", dot != NULL ? (int)(dot - name) : 0, name);
    if (dot != NULL && strlen(name) < AUTHORITY_NAME_SIZE && authority_choose_name(certified, dotless, "", &text) &&
        authority_choose_name(certified, "", dot + 1, &text)) {
        error_set(&text, "will change its name, for example to %s: one dot marks a member of a group", dotless);
        add_line(migration->notes, member, text.text);
    } else {
        add_line(migration->blockers, member,
                 "will change its name: rename it to a lower-case host name of up to 64 bytes first");
    }
}

static void check_size(struct migration *migration, const json_t *member) {
    const uint64_t free_bytes = json_count_of(member, "free_bytes");
    const uint64_t needed = SIGNATURE_SECTION_SIZE + strlen(json_text_of(member, "name"));
    struct error text;
    if (!json_is_integer(json_object_get(member, "free_bytes")) || free_bytes >= needed + RIGHTS_MAX) {
        return;
    }
    if (free_bytes < needed + RIGHTS_MIN) {
        error_set(&text,
                  "has too much member data for a certificate: remove at least %" PRIu64 " bytes of tags or services",
                  needed + RIGHTS_MIN - free_bytes);
        add_line(migration->blockers, member, text.text);
    } else {
        error_set(&text, "has space for only %" PRIu64 " bytes of rights in its member data", free_bytes - needed);
        add_line(migration->notes, member, text.text);
    }
}

static void check_live_member(struct migration *migration, const json_t *member) {
    const char *answer = json_text_of(migration->answers, json_text_of(member, "address"));
    if (answer[0] == '\0') {
        add_line(migration->blockers, member, "does not answer: is it stopped?");
    } else if (migration->pass >= 2 && !has_fact(answer, "authority", migration->authority)) {
        add_line(migration->blockers, member, "does not trust the new authority");
    } else if (migration->pass == 3 && !has_fact(answer, "certificate", migration->authority)) {
        add_line(migration->blockers, member, "has no credential from the new authority");
    } else if (migration->pass == 3 && trusts_more(answer)) {
        add_line(migration->notes, member, "still trusts the shared key or another authority");
    }
    if (!json_is_object(json_object_get(member, "certificate"))) {
        check_name(migration, member);
        check_size(migration, member);
    }
}

static bool has_new_certificate(const struct migration *migration, const json_t *member) {
    const char *issuer = json_text_of(json_object_get(member, "certificate"), "authority");
    return issuer[0] != '\0' && strcmp(issuer, migration->authority) == 0;
}

/* A live member is judged by its answer, which is newer than any refusal. A revoked member is meant to be shut out,
 * but a rebuilt machine may have its address. */
static void check_member(struct migration *migration, const json_t *member) {
    const bool is_refused = json_object_del(migration->refused, json_text_of(member, "address")) == 0;
    const bool is_migrated = has_new_certificate(migration, member);
    const bool has_failed = member_has_status(member, "failed");
    if (view_member_is_revoked(member)) {
        if (is_refused) {
            json_put(migration->refused, json_text_of(member, "address"), json_false());
        }
        return;
    }
    if (member_is_live(member)) {
        check_live_member(migration, member);
    } else if (is_refused && migration->pass == 3) {
        add_line(migration->blockers, member, SHUT_OUT_TEXT);
    } else if (has_failed && !is_migrated) {
        add_line(migration->blockers, member,
                 "has failed: wait for it to return, or run `selkie force-leave` if it is gone for good");
    } else if (has_failed) {
        add_line(migration->notes, member, "has failed, so it is not known whether it has finished pass 3");
    }
}

/* The view lacks a member whose data the agent no longer trusts. */
static void check_unlisted_members(struct migration *migration) {
    const char *address;
    const json_t *is_member;
    struct error line;
    json_object_foreach(migration->refused, address, is_member) {
        if (json_is_true(is_member)) {
            error_set(&line, "the member at %s " SHUT_OUT_TEXT, address);
            json_append(migration->blockers, json_text(line.text));
        }
    }
}

static bool may_read_store(const json_t *member) {
    return selkie_rights_allow(json_text_of(json_object_get(member, "certificate"), "rights"), "store-read");
}

/* Only the rights of other members are known. An agent that may hold the store, but has it off, is taken as a sign that
 * the cluster has none. When all members have made pass 3, there is nothing left to block. */
static void check_without_store(struct migration *migration, const json_t *view) {
    const bool is_pending = json_array_size(migration->notes) > 0;
    const bool blocks = is_pending && !may_read_store(credential_view_self(view));
    size_t i;
    const json_t *member;
    struct error line;
    json_array_foreach(json_object_get(view, "members"), i, member) {
        if (member_is_live(member) && !view_member_is_revoked(member) && !json_flag_of(member, "self") &&
            may_read_store(member)) {
            error_set(&line, NO_STORE_TEXT ", such as %s", member_title(member));
            json_append(blocks ? migration->blockers : migration->notes, json_text(line.text));
            return;
        }
    }
    if (is_pending) {
        json_append(migration->notes, json_string(NO_STORE_TEXT));
    }
}

static void check_records(struct migration *migration, const json_t *view) {
    const uint64_t count = json_count_of(view, "unendorsed_records");
    struct error line;
    if (count > 0) {
        error_set(&line,
                  "records in the store that are unsigned or from another authority: %" PRIu64
                  ": run `selkie kv endorse` on a member with store:*",
                  count);
        json_append(migration->blockers, json_text(line.text));
    }
    if (json_is_null(json_object_get(view, "unendorsed_records"))) {
        check_without_store(migration, view);
    }
}

static void check_jobs(const struct migration *migration, json_t *lines) {
    size_t i, count = 0;
    const json_t *job;
    struct error line;
    json_array_foreach(json_object_get(migration->jobs, "jobs"), i, job) {
        const char *name = json_text_of(job, "name");
        const bool needs_right = json_is_false(json_object_get(job, "allowed")) && !json_flag_of(job, "left_behind");
        if (needs_right && count++ < JOB_LINES_MAX) {
            error_set(&line,
                      "no live member may run the job %s: add the right job:%s to the credentials of its machines, or "
                      "run `selkie jobs forget` if the job no longer exists",
                      name, name);
            json_append(lines, json_text(line.text));
        }
    }
    if (count > JOB_LINES_MAX) {
        error_set(&line, "no live member may run %zu more jobs", count - JOB_LINES_MAX);
        json_append(lines, json_text(line.text));
    }
}

/* These may be gone for good, or belong to another cluster, so they do not keep a migration from being complete. */
static void note_absent_machines(struct migration *migration, const json_t *view) {
    size_t i, count = 0;
    const char *address;
    const json_t *item;
    struct error line;
    json_array_foreach(json_object_get(view, "members"), i, item) {
        if (member_has_status(item, "left") && !has_new_certificate(migration, item) && !view_member_is_revoked(item) &&
            count++ < ABSENT_NOTES_MAX) {
            add_line(migration->notes, item, "has left, and needs all three passes if it returns");
        }
    }
    json_object_foreach(migration->refused, address, item) {
        if (json_is_false(item) && count++ < ABSENT_NOTES_MAX) {
            error_set(&line,
                      "packets from %s were refused: if it is a machine of this cluster, it needs all three passes",
                      address);
            json_append(migration->notes, json_text(line.text));
        }
    }
    if (count > ABSENT_NOTES_MAX) {
        error_set(&line, "%zu more machines have left or are refused", count - ABSENT_NOTES_MAX);
        json_append(migration->notes, json_text(line.text));
    }
}

/* ---- The report ---- */

static void print_lines(const char *prefix, const json_t *lines) {
    for (size_t i = 0; i < json_array_size(lines); i++) {
        printable_print(prefix, json_string_value(json_array_get(lines, i)));
        printf("\n");
    }
}

static void print_report(const struct migration *migration) {
    static const char *const passes[] = {"trust the new authority", "install the new credentials",
                                         "remove the shared key or the old authority"};
    if (migration->is_complete) {
        printf("the migration is complete: all members trust only the authority %s\n", migration->authority);
        print_lines("  note: ", migration->notes);
        return;
    }
    if (migration->authority[0] != '\0') {
        printf("the new authority is %s\n", migration->authority);
    }
    printf("%s pass %u: %s\n", json_array_size(migration->blockers) == 0 ? "ready for" : "not ready for",
           migration->pass, passes[migration->pass - 1]);
    print_lines("  ", migration->blockers);
    print_lines("  note: ", migration->notes);
}

static json_t *describe_report(const struct migration *migration) {
    json_t *report = json_object();
    json_put(report, "authority", json_text_or_null(migration->authority[0] != '\0' ? migration->authority : NULL));
    json_put(report, "next_pass", migration->is_complete ? json_null() : json_count(migration->pass));
    json_put(report, "blockers", json_incref(migration->blockers));
    json_put(report, "notes", json_incref(migration->notes));
    return report;
}

static void check_cluster(struct migration *migration, const json_t *view) {
    size_t i;
    const json_t *member;
    find_next_pass(migration);
    collect_refusals(migration);
    json_array_foreach(json_object_get(view, "members"), i, member) {
        check_member(migration, member);
    }
    if (migration->pass == 3) {
        const bool have_all_finished = json_array_size(migration->notes) == 0;
        check_unlisted_members(migration);
        check_records(migration, view);
        migration->is_complete = have_all_finished && json_array_size(migration->blockers) == 0;
        check_jobs(migration, migration->is_complete ? migration->notes : migration->blockers);
        note_absent_machines(migration, view);
    }
}

static bool collect_jobs(struct migration *migration, const struct client_options *options, const json_t *view,
                         int *code, struct error *error) {
    const bool has_store = !json_is_null(json_object_get(view, "unendorsed_records"));
    if (!has_store) {
        return true;
    }
    migration->jobs = client_request(options, "GET", "/v1/jobs", NULL, code, error);
    return migration->jobs != NULL;
}

/* The new authority is the last one in the agent's file, because `selkie credential install` appends. */
static int check_view(const struct client_options *options, const json_t *agent, const json_t *view,
                      struct error *error) {
    const json_t *trusted = json_object_get(view, "trusted");
    const char *last = json_string_value(json_array_get(trusted, json_array_size(trusted) - 1));
    struct migration migration = {.authority = last != NULL ? last : "",
                                  .answers = json_object(),
                                  .refused = json_object(),
                                  .blockers = json_array(),
                                  .notes = json_array()};
    int code;
    check_agent(&migration, agent);
    if (collect_answers(&migration, options, &code, error) && collect_jobs(&migration, options, view, &code, error)) {
        check_cluster(&migration, view);
        if (options->json) {
            json_print(stdout, describe_report(&migration));
        } else {
            print_report(&migration);
        }
        code = json_array_size(migration.blockers) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
    }
    json_decref(migration.answers);
    json_decref(migration.refused);
    json_decref(migration.jobs);
    json_decref(migration.blockers);
    json_decref(migration.notes);
    return code;
}

int credentials_check(const struct client_options *options, struct error *error) {
    int code;
    /* This comes first, since the agent could list a member just after it has sent a view without that member. */
    json_t *agent = client_request(options, "GET", "/v1/agent", NULL, &code, error);
    if (agent == NULL) {
        return code;
    }
    json_t *view = credential_view_get(options, &code, error);
    if (view != NULL) {
        code = check_view(options, agent, view, error);
    }
    json_decref(view);
    json_decref(agent);
    return code;
}

/* `selkie revoke`: issues a revocation or imports some, and passes them to the agent. */
#include "commands/revoke.h"
#include "base/minmax.h"

#include "cli/memory.h"
#include "cli/plain_text.h"
#include "cli/printable.h"
#include "commands/authority/ledger.h"
#include "commands/commands.h"
#include "commands/member_list.h"
#include "selkie/basics.h"
#include "selkie/schedule.h"

#include <stdlib.h>
#include <string.h>

#define KEEP_LATEST "latest"
#define KEEP_COMMENT "# --keep: no live member is meant to be revoked by the next line\n"
#define KEEP_WAIT_US SELKIE_S(3) /* for the data of members that have just installed the new credential */

enum { KEEP_PAUSE_MS = 50, BATCH_LINES = 150 /* fit into the body of a request */, AWAY_SHOWN = 20 };

struct revoke_options {
    struct client_options common;
    char group[256], keep[AUTHORITY_PATH_SIZE], authority[AUTHORITY_PATH_SIZE], ledger[AUTHORITY_PATH_SIZE];
    bool print, import, force;
};

/* ---- The agent ---- */

static bool fetch_view(struct revoking *revoking, struct error *error) {
    json_decref(revoking->view);
    revoking->view = credential_view_get(revoking->options, &revoking->code, error);
    if (revoking->view == NULL) {
        return false;
    }
    return !json_flag_of(credential_view_own(revoking->view), "revoked") ||
           error_set(error, "the local agent is revoked, so no member listens to it: run this on another member");
}

static bool post_lines(struct revoking *revoking, const char *text, struct error *error) {
    json_t *body = json_object();
    json_put(body, "text", json_text(text));
    const int code = client_post(revoking->options, "/v1/revoke", body, error);
    revoking->code = code == EXIT_NO_AGENT ? code : EXIT_FAILURE;
    return code == EXIT_SUCCESS;
}

/* ---- The report ---- */

static void print_keys(const char *heading, const json_t *keys) {
    printf("%s", json_array_size(keys) > 0 ? heading : "");
    for (size_t i = 0; i < json_array_size(keys); i++) {
        printable_print("  ", json_string_value(json_array_get(keys, i)));
        printf("\n");
    }
}

static void print_unconfirmed(const json_t *members) {
    size_t i, away = 0;
    const json_t *member;
    json_array_foreach(members, i, member) {
        if (member_is_live(member) || ++away <= AWAY_SHOWN) {
            printable_print("not confirmed by ", member_title(member));
            printf(" (%s): %s\n", json_text_of(member, "status"), json_text_of(member, "reason"));
        }
    }
    if (away > AWAY_SHOWN) {
        printf("not confirmed by %zu more members that have failed or left: --json lists them\n", away - AWAY_SHOWN);
    }
}

/* Says "revoked NAME" only if that is the whole truth. */
static void print_confirmations(const struct revoking *revoking) {
    const json_t *report = revoking->report, *single = revocations_single(revoking->plan);
    const size_t confirmed = (size_t)json_count_of(report, "confirmed");
    const bool has_misses = json_array_size(json_object_get(report, "not_revoked")) > 0;
    char before[SERIAL_TEXT_SIZE];
    serial_format(before, json_count_of(single, "before"));
    if (single == NULL) {
        printf("imported %zu revocations", json_object_size(revoking->plan));
    } else if (has_misses) {
        printf("the revocation covers only credentials of %s from before %s", json_text_of(single, "name"), before);
    } else if (revocation_has_keep(single)) {
        printf("%s keeps its credential of %s, and older ones no longer work", json_text_of(single, "name"), before);
    } else {
        printf("revoked %s", json_text_of(single, "name"));
    }
    printf(": %zu %s confirmed\n", confirmed, confirmed == 1 ? "member has" : "members have");
    print_unconfirmed(json_object_get(report, "unconfirmed"));
    (void)fflush(stdout); /* endorsing may take a while */
}

/* Returns how many members of the view lose their credential, in any status. With --keep, that is worth a warning. */
static size_t warn_of_shut_out_members(const struct revoking *revoking) {
    size_t i, count = 0;
    const json_t *member;
    const bool has_keep = revocation_has_keep(revocations_single(revoking->plan));
    json_array_foreach(json_object_get(revoking->view, "members"), i, member) {
        if (revocations_cover(revoking->plan, member) && !view_member_is_revoked(member) && count++ < AWAY_SHOWN &&
            has_keep) {
            fprintf(stderr,
                    "selkie revoke: warning: %s (%s) has an older credential, and needs the new one to rejoin\n",
                    member_title(member), json_text_of(member, "status"));
        }
    }
    return count;
}

/* A change of rights shuts out no member, and is no sign of a compromise. */
static void print_records(const json_t *report, bool is_change_of_rights) {
    print_keys(is_change_of_rights
                   ? "These keys were last written with an older credential, and are now endorsed:\n"
                   : "These keys were last written by a revoked member, and are now endorsed. Review them:\n",
               json_object_get(report, "endorsed"));
    print_keys("These keys remain orphans. Run `selkie kv endorse` on a member with store:*, or set or "
               "delete them there:\n",
               json_object_get(report, "not_endorsed"));
    if (json_array_size(json_object_get(report, "not_endorsed")) > 0) {
        puts(REVOKE_RECOVERY_TEXT);
    }
}

static void print_misses(const struct revoking *revoking) {
    const json_t *misses = json_object_get(revoking->report, "not_revoked");
    for (size_t i = 0; i < json_array_size(misses) && i < AWAY_SHOWN; i++) {
        const json_t *member = json_array_get(misses, i), *certificate = json_object_get(member, "certificate");
        char issued[SERIAL_TEXT_SIZE];
        fprintf(stderr, "selkie revoke: %s%s (%s) stays a member, with a credential of %s from the authority %s\n",
                revoking->is_ledger ? "warning: " : "", member_title(member), json_text_of(member, "status"),
                serial_format(issued, json_count_of(certificate, "serial")), json_text_of(certificate, "authority"));
    }
}

static bool check_misses(const struct revoking *revoking, struct error *error) {
    return json_array_size(json_object_get(revoking->report, "not_revoked")) == 0 || revoking->is_ledger ||
           error_set(error,
                     "the revocation misses a credential that is newer, or from another authority. To keep that "
                     "one, use --keep FILE. To revoke it, repeat this with its authority and the current ledger, or "
                     "after its date; with --keep, first issue and install another credential in the same way");
}

static bool is_key_trusted(const json_t *view) {
    size_t i;
    const json_t *member;
    json_array_foreach(json_object_get(view, "members"), i, member) {
        const json_t *certificate = json_object_get(member, "certificate");
        if (member_is_live(member) && (json_is_null(certificate) || json_flag_of(certificate, "trusts_key"))) {
            return true;
        }
    }
    return false;
}

/* During a migration, a revocation closes only one of the ways into the cluster. */
static void warn_of_other_trust(const json_t *view) {
    if (is_key_trusted(view)) {
        fprintf(stderr, "selkie revoke: warning: a revoked machine can return with the shared key: set `key off` on "
                        "all members, as `selkie credentials --check` advises\n");
    }
    if (json_array_size(json_object_get(view, "trusted")) > 1) {
        fprintf(stderr, "selkie revoke: warning: a revoked machine can return with a credential from another trusted "
                        "authority: revoke it with each --authority, or remove the old authority from all members\n");
    }
}

static bool is_confirmed(const struct revoking *revoking, struct error *error) {
    size_t i;
    const json_t *member;
    if (!credential_view_check_joined(revoking->options, error)) {
        error_prefix(error, "only this agent has the revocation, so repeat this on another member: ");
        return false;
    }
    json_array_foreach(json_object_get(revoking->report, "unconfirmed"), i, member) {
        if (member_is_live(member)) {
            return error_set(error, "some live members have not confirmed the revocation");
        }
    }
    return true;
}

/* Follows the agent's acceptance of the plan. Records are endorsed even if the members cannot be asked. */
static bool finish(struct revoking *revoking, struct error *error) {
    if (revocations_cover(revoking->plan, credential_view_self(revoking->view))) {
        return error_set(error, "the local agent is now revoked, so it can neither collect confirmations nor endorse "
                                "records: check `selkie credentials` on another member");
    }
    const bool shuts_out = warn_of_shut_out_members(revoking) > 0;
    warn_of_other_trust(revoking->view);
    const bool is_asked = revoke_confirm(revoking, error);
    if (is_asked && !revoking->options->json) {
        print_confirmations(revoking);
    }
    const bool is_endorsed = revoke_endorse(revoking, error);
    if (revoking->options->json) {
        json_print(stdout, json_incref(revoking->report));
    } else {
        print_records(revoking->report, !shuts_out && revocation_has_keep(revocations_single(revoking->plan)));
    }
    print_misses(revoking);
    return is_asked && is_endorsed && check_misses(revoking, error) && is_confirmed(revoking, error);
}

/* ---- Issuing ---- */

struct issuing {
    const struct revoke_options *options;
    struct authority_file authority;
    char name[AUTHORITY_NAME_SIZE];
    struct selkie_credential_info kept; /* from --keep FILE */
    char *kept_text;
    char line[SELKIE_CREDENTIAL_SIZE];
};

static bool read_kept(struct issuing *issuing, struct error *error) {
    const char *path = issuing->options->keep;
    if (path[0] == '\0' || strcmp(path, KEEP_LATEST) == 0) {
        return true;
    }
    const char *text = issuing->kept_text = secret_file_read(path, error);
    if (text == NULL) {
        error_prefix(error, "--keep: ");
        return false;
    }
    const char *failure = selkie_credential_read(&issuing->kept, text, NULL);
    if (failure != NULL) {
        return error_set(error, "--keep %s: %s", path, failure);
    }
    if (strcmp(issuing->kept.name, issuing->name) != 0) {
        return error_set(error, "--keep %s: it is the credential of \"%s\", not of \"%s\"", path, issuing->kept.name,
                         issuing->name);
    }
    return strcmp(issuing->kept.authority, issuing->authority.fingerprint) == 0 ||
           error_set(error, "--keep %s: another authority has issued it", path);
}

static bool choose_before(const struct issuing *issuing, const struct name_history *history, uint64_t *before,
                          struct error *error) {
    const struct revoke_options *options = issuing->options;
    if (options->keep[0] == '\0') {
        *before = name_history_next_before(history);
        return history->is_known || options->force ||
               error_set(error, "neither the ledger nor the agent knows \"%s\": check the name, or add --force",
                         history->name);
    }
    *before = issuing->kept.name[0] != '\0' ? issuing->kept.serial : history->serial;
    if (issuing->kept.name[0] == '\0' && history->serial == 0) {
        return error_set(error, "--keep: neither the ledger nor the agent knows a certificate of \"%s\"",
                         history->name);
    }
    /* A fast clock may have dated that credential, so the one in the ledger can be the later one. */
    if (issuing->kept.name[0] == '\0' && history->ledger_serial != 0 && history->ledger_serial < history->serial &&
        !options->force) {
        return error_set(error,
                         "--keep: a member has a credential of \"%s\" that the ledger lacks, so it is not known "
                         "which is the latest: name the file, as in --keep FILE",
                         history->name);
    }
    return *before >= history->before || error_set(error, "--keep: that credential is already revoked. If the ledger "
                                                          "has a revocation that you have given up, delete it there");
}

/* A revocation cannot reach a credential that is as new as the kept one. A file may be an older one on purpose. */
static bool check_rivals(const struct issuing *issuing, const struct ledger *ledger, uint64_t before,
                         struct error *error) {
    const uint64_t rival = ledger_find_rival(ledger, issuing->name, issuing->kept_text, before);
    char issued[SERIAL_TEXT_SIZE];
    if (rival == 0) {
        return true;
    }
    serial_format(issued, rival);
    if (issuing->kept_text == NULL && !issuing->options->force) {
        return error_set(error,
                         "--keep: it is not known which credential of \"%s\" is the latest, because the ledger's last "
                         "one is not dated after another of %s. Name the file, as in --keep FILE; --force keeps all "
                         "of that date",
                         issuing->name, issued);
    }
    if (issuing->kept_text != NULL) {
        fprintf(stderr,
                "selkie revoke: warning: the ledger has another credential of \"%s\", dated %s, which stays valid: "
                "issue a new one with this ledger, install it, and keep that\n",
                issuing->name, issued);
    }
    return true;
}

/* Fails only if the agent does not respond. */
static bool wait_for_roll(struct revoking *revoking, const json_t *plan, struct error *error) {
    const uint64_t deadline_us = selkie_clock_us() + KEEP_WAIT_US;
    while (revocations_count_live(plan, revoking->view) > 0 && client_pause_before(deadline_us, KEEP_PAUSE_MS)) {
        if (!fetch_view(revoking, error)) {
            return false;
        }
    }
    return true;
}

static bool check_issue(const struct revoke_options *options, struct revoking *revoking, struct error *error) {
    if (options->keep[0] != '\0' &&
        !(wait_for_roll(revoking, revoking->plan, error) && revoke_check_keep(revoking, revoking->plan, error))) {
        return false;
    }
    return revoke_check(revoking, false, error);
}

/* With --print, the check of --keep is left to the import, of the output or of the ledger. */
static bool defers_keep(const struct revoke_options *options) {
    return options->keep[0] != '\0' && options->print && !options->force;
}

/* Nothing reaches the ledger before all checks have passed, because importing the ledger would apply it. */
static bool issue_into_ledger(struct issuing *issuing, struct revoking *revoking, struct ledger *ledger,
                              struct error *error) {
    const struct revoke_options *options = issuing->options;
    const char *fingerprint = issuing->authority.fingerprint;
    const struct name_history history = name_history_find(issuing->name, ledger, revoking->view, fingerprint);
    uint64_t before;
    char group[AUTHORITY_NAME_SIZE + sizeof "certificate *. "];
    snprintf(group, sizeof group, "certificate *.%s ", issuing->name);
    if (!history.is_known && !options->force && strstr(ledger->text, group) != NULL) {
        return error_set(error, "\"%s\" is a group: use --group %s", issuing->name, issuing->name);
    }
    if (!choose_before(issuing, &history, &before, error) ||
        (options->keep[0] != '\0' && !check_rivals(issuing, ledger, before, error))) {
        return false;
    }
    revocations_add(revoking->plan, fingerprint, issuing->name, before);
    if (!options->print && !options->force && !check_issue(options, revoking, error)) {
        return false;
    }
    const char *failure = selkie_revocation_issue(issuing->line, issuing->authority.secret, issuing->name, before);
    if (failure != NULL) {
        return error_set(error, "%s", failure);
    }
    return (!defers_keep(options) || ledger_append(ledger, KEEP_COMMENT, error)) &&
           ledger_append(ledger, issuing->line, error);
}

static bool find_agent(const struct issuing *issuing, struct revoking *revoking, struct error *error) {
    if (issuing->options->print) {
        revoking->view = credential_view_try(revoking->options);
        return true;
    }
    if (!fetch_view(revoking, error)) {
        if (revoking->code == EXIT_NO_AGENT) {
            error_set(error, "no agent is running here: add --print, and pass the output to `selkie revoke --import` "
                             "on a member");
        }
        return false;
    }
    return credential_view_trusts(revoking->view, issuing->authority.fingerprint) ||
           error_set(error, "the local agent does not trust the authority %s: see `selkie credentials`",
                     issuing->authority.fingerprint);
}

static bool choose_name(char certified[AUTHORITY_NAME_SIZE], const char *name, const char *group, struct error *error) {
    const char *dot = strchr(name, '.');
    if (authority_choose_name(certified, name, group, error)) {
        return true;
    }
    if (group[0] == '\0' && dot != NULL && authority_choose_name(certified, "", dot + 1, &(struct error){0})) {
        error_set(error, "\"%s\" is a member of a group, whose members are revoked together: use --group %s", name,
                  dot + 1);
    }
    return false;
}

static bool revoke_name(const struct revoke_options *options, struct revoking *revoking, const char *name,
                        struct error *error) {
    struct issuing issuing = {.options = options};
    struct ledger ledger = {0};
    revoking->code = EXIT_USAGE;
    if (!choose_name(issuing.name, name, options->group, error) ||
        !authority_open(&issuing.authority, options->authority, error) || !read_kept(&issuing, error)) {
        free(issuing.kept_text);
        return false;
    }
    revoking->code = EXIT_FAILURE;
    const bool is_issued = find_agent(&issuing, revoking, error) &&
                           ledger_open(&ledger, issuing.authority.path, options->ledger, error) &&
                           issue_into_ledger(&issuing, revoking, &ledger, error);
    ledger_close(&ledger);
    free(issuing.kept_text);
    if (is_issued && options->print) {
        printf("%s%s", defers_keep(options) ? KEEP_COMMENT : "", issuing.line);
        return true;
    }
    if (is_issued && !post_lines(revoking, issuing.line, error)) {
        error_prefix(error, "the revocation is in the ledger, but the agent has not accepted it: ");
        return false;
    }
    return is_issued && finish(revoking, error);
}

/* ---- Importing ---- */

struct importing {
    const char *title;
    struct numbered_line {
        struct ledger_line line;
        unsigned number;
        bool has_keep; /* it follows KEEP_COMMENT */
    } *lines;          /* the revocations of trusted authorities */
    size_t count, capacity, untrusted, skipped;
    json_t *keeping; /* the part of the plan that was printed with --keep */
};

static void skip_line(struct importing *importing, unsigned number, const char *reason) {
    if (importing->skipped++ < LEDGER_WARNINGS_MAX) {
        fprintf(stderr, "selkie revoke: %s:%u: %s\n", importing->title, number, reason);
    }
}

static void add_line(struct importing *importing, struct revoking *revoking, const struct numbered_line *next) {
    if (next->line.kind == LEDGER_DAMAGED) {
        skip_line(importing, next->number, "this line is damaged");
    } else if (next->line.kind == LEDGER_REVOCATION && !credential_view_trusts(revoking->view, next->line.authority)) {
        importing->untrusted++;
    } else if (next->line.kind == LEDGER_REVOCATION) {
        importing->lines = memory_for_one_more(importing->lines, importing->count, &importing->capacity, sizeof *next);
        importing->lines[importing->count++] = *next;
        revocations_add(revoking->plan, next->line.authority, next->line.name, next->line.number);
        if (next->has_keep) {
            revocations_add(importing->keeping, next->line.authority, next->line.name, next->line.number);
        }
    }
}

static bool read_lines(struct importing *importing, struct revoking *revoking, const char *text, struct error *error) {
    if (!ledger_has_line(text, LEDGER_REVOCATION)) {
        return error_set(error, "%s has no revocation: a ledger, or the output of `selkie revoke --print`, is expected",
                         importing->title);
    }
    revoking->is_ledger = ledger_is_whole(text);
    for (struct numbered_line next = {.number = 1}; ledger_next_line(&text, &next.line); next.number++) {
        add_line(importing, revoking, &next);
        next.has_keep = strncmp(next.line.text, KEEP_COMMENT, strlen(KEEP_COMMENT) - 1) == 0;
    }
    if (importing->count == 0 && importing->untrusted > 0) {
        return error_set(error,
                         "the local agent does not trust the authority of these revocations: see `selkie credentials`");
    }
    if (importing->untrusted > 0) {
        fprintf(stderr,
                "selkie revoke: warning: skipped the revocations of authorities that the agent does not trust: %zu\n",
                importing->untrusted);
    }
    return true;
}

static bool post_batch(struct revoking *revoking, const struct numbered_line *lines, size_t count,
                       struct error *error) {
    char *text = memory_copy("");
    for (size_t i = 0; i < count; i++) {
        char *line = plain_trimmed(lines[i].line.text, lines[i].line.length);
        memory_append(&text, "\n", line);
        free(line);
    }
    const bool good = post_lines(revoking, text, error);
    free(text);
    return good;
}

/* The agent refuses a batch as a whole. Its lines are then sent one by one, so that one bad line stops no other. */
static bool post_all(struct importing *importing, struct revoking *revoking, struct error *error) {
    (void)json_object_clear(revoking->plan); /* from now on it has only what the agent has accepted */
    for (size_t at = 0, singles = 0; at < importing->count;) {
        const struct numbered_line *first = &importing->lines[at];
        const size_t count = singles > 0 ? 1 : min_size(importing->count - at, BATCH_LINES);
        struct error refusal;
        const bool is_accepted = post_batch(revoking, first, count, &refusal);
        if (!is_accepted && !client_agent_responds(revoking->options)) {
            return error_set(error, "%s", refusal.text);
        }
        if (!is_accepted && count > 1) {
            singles = count; /* posts these lines one by one, to find those that are refused */
            continue;
        }
        if (!is_accepted) {
            skip_line(importing, first->number, refusal.text);
        }
        for (size_t i = 0; is_accepted && i < count; i++) {
            revocations_add(revoking->plan, first[i].line.authority, first[i].line.name, first[i].line.number);
        }
        at += count;
        if (singles > 0) {
            singles--;
        }
    }
    if (json_object_size(revoking->plan) == 0) {
        return error_set(error, "nothing was imported");
    }
    return true;
}

static bool check_line_rolled(const struct revoking *revoking, const struct ledger_line *line, struct error *error) {
    json_t *plan = json_object();
    revocations_add(plan, line->authority, line->name, line->number);
    const bool good = revoke_check_keep(revoking, plan, error);
    json_decref(plan);
    return good;
}

/* Returns true if a later line revokes the kept credential too. */
static bool is_superseded(const struct numbered_line *lines, size_t count) {
    for (size_t i = 1; i < count; i++) {
        if (!lines[i].has_keep && lines[i].line.number > lines->line.number &&
            strcmp(lines[i].line.name, lines->line.name) == 0 &&
            strcmp(lines[i].line.authority, lines->line.authority) == 0) {
            return true;
        }
    }
    return false;
}

/* A ledger keeps the line of a change of rights that was given up. That line must not hold up the others. */
static void skip_premature_lines(struct importing *importing, struct revoking *revoking) {
    const size_t count = importing->count;
    importing->count = 0;
    (void)json_object_clear(revoking->plan);
    for (size_t i = 0; i < count; i++) {
        const struct numbered_line next = importing->lines[i];
        struct error refusal;
        if (next.has_keep && !is_superseded(&importing->lines[i], count - i) &&
            !check_line_rolled(revoking, &next.line, &refusal)) {
            struct error reason;
            error_set(&reason, "%s. If you have given up this change, delete it from the ledger", refusal.text);
            skip_line(importing, next.number, reason.text);
        } else {
            importing->lines[importing->count++] = next;
            revocations_add(revoking->plan, next.line.authority, next.line.name, next.line.number);
        }
    }
}

static bool check_import(struct importing *importing, struct revoking *revoking, struct error *error) {
    if (!wait_for_roll(revoking, importing->keeping, error)) {
        return false;
    }
    skip_premature_lines(importing, revoking);
    return revoke_check(revoking, true, error);
}

static bool import_text(struct importing *importing, struct revoking *revoking, char *text, bool force,
                        struct error *error) {
    if (!fetch_view(revoking, error) || !read_lines(importing, revoking, text, error)) {
        return false;
    }
    if (!force && !check_import(importing, revoking, error)) {
        return false;
    }
    if (!post_all(importing, revoking, error) || !finish(revoking, error)) {
        return false;
    }
    if (importing->skipped > 0) {
        return error_set(error, "lines that were not imported: %zu", importing->skipped);
    }
    return true;
}

static bool import_file(const struct revoke_options *options, struct revoking *revoking, const char *path,
                        struct error *error) {
    struct importing importing = {.title = strcmp(path, "-") == 0 ? "standard input" : path, .keeping = json_object()};
    revoking->code = EXIT_USAGE;
    char *text = secret_file_read(path, error);
    const bool good = text != NULL && import_text(&importing, revoking, text, options->force, error);
    json_decref(importing.keeping);
    free(importing.lines);
    free(text);
    return good;
}

/* ---- The command ---- */

static int run_revoke(void *values, const struct arguments *arguments, struct error *error) {
    const struct revoke_options *options = values;
    const char *word = arguments->word_count > 0 ? arguments->words[0].text : "";
    if (arguments->word_count > 1) { /* not quoted, since the words may be the contents of a credential */
        error_set(error, "too many arguments: one NAME is expected, or with --import one FILE");
        return EXIT_USAGE;
    }
    const bool has_issuing_flags = options->print || options->group[0] != '\0' || options->keep[0] != '\0';
    if (options->import && has_issuing_flags) {
        error_set(error, "--print, --group and --keep do not apply to --import");
        return EXIT_USAGE;
    }
    struct revoking revoking = {.options = &options->common, .plan = json_object(), .report = json_object()};
    bool good;
    if (options->import) {
        good = import_file(options, &revoking, word[0] != '\0' ? word : "-", error);
    } else {
        good = revoke_name(options, &revoking, word, error);
    }
    json_decref(revoking.view);
    json_decref(revoking.plan);
    json_decref(revoking.report);
    return good ? EXIT_SUCCESS : revoking.code;
}

#define FIELD(field, kind) SETTING_FIELD(struct revoke_options, field, kind, 0, 1)

static const struct setting revoke_flags[] = {
    {"group", "GROUP", "instead of NAME, revoke the credentials of this group", FIELD(group, SETTING_TEXT)},
    {"keep", "FILE",
     "revoke only what is older than this credential; `" KEEP_LATEST "` keeps the latest one that was issued",
     FIELD(keep, SETTING_TEXT)},
    {"print", NULL, "print the revocation instead of passing it to the local agent", FIELD(print, SETTING_SWITCH)},
    {"import", NULL, "apply the revocations in FILE or standard input: the output of --print, or a ledger",
     FIELD(import, SETTING_SWITCH)},
    {"force", NULL, "revoke even an unknown name, several live members, or the local agent",
     FIELD(force, SETTING_SWITCH)},
    {"authority", "FILE", "the file from `selkie authority new` (SELKIE_AUTHORITY)", FIELD(authority, SETTING_TEXT)},
    {"ledger", "FILE", "the authority's ledger, if it is not beside the authority", FIELD(ledger, SETTING_TEXT)},
    SETTING_END};

const struct command revoke_command = {
    .name = "revoke",
    .summary = "revoke the credentials of a member or a group",
    .main = client_main,
    .words = "[NAME | FILE]",
    .description =
        "Revokes all credentials that were issued for NAME so far, and waits until all live members have stored the\n"
        "revocation. It then endorses the records that the revoked members wrote to the store, and prints their "
        "keys.\n",
    .flags = {.title = "Flags of revocations", .settings = revoke_flags},
    .most_words = SIZE_MAX,
    .options = &(struct revoke_options){.force = false},
    .run = run_revoke};

/* Parses and applies the options of a health check. An option that is 0 or empty has not been given. A status is an
 * HTTP status code. */
#include "agent/instances/check_options.h"

#include "cli/suggestion.h"
#include "cli/value.h"

#include <stdlib.h>
#include <string.h>

#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

enum { EVERY_MIN_MS = 100, RUNS_MAX = 1000, STATUS_MIN = 200, STATUS_MAX = 599 };

const char *const check_option_names[] = {"every",     "timeout",        "failures", "grace",      "host", "status",
                                          "successes", "warning-status", "method",   "verify-tls", NULL};

/* ---- Statuses ---- */

struct status_range {
    unsigned first, last;
};

static bool read_status(const char **rest, unsigned *status) {
    size_t length = strspn(*rest, DIGITS);
    if (length != 3) {
        return false;
    }
    *status = (unsigned)strtoul(*rest, NULL, 10);
    *rest += length;
    return *status >= STATUS_MIN && *status <= STATUS_MAX;
}

/* Reads "200" or "200-299", and a comma if more follows. Returns false at the end, and for invalid text. */
static bool read_range(const char **rest, struct status_range *range) {
    const char *text = *rest;
    if (!read_status(&text, &range->first)) {
        return false;
    }
    range->last = range->first;
    if (*text == '-') {
        text++;
        if (!read_status(&text, &range->last) || range->last < range->first) {
            return false;
        }
    }
    if (text[0] == ',' && text[1] != '\0') { /* a trailing comma stays, so that set_statuses refuses it */
        text++;
    }
    *rest = text;
    return true;
}

static bool lists_status(const char *rest, unsigned status) {
    for (struct status_range range; read_range(&rest, &range);) {
        if (status >= range.first && status <= range.last) {
            return true;
        }
    }
    return false;
}

bool check_options_accept(const struct check_options *options, unsigned status) {
    return lists_status(options->statuses[0] != '\0' ? options->statuses : "200-299", status);
}

bool check_options_warn(const struct check_options *options, unsigned status) {
    return lists_status(options->warning_statuses, status);
}

/* ---- Parsing ---- */

static bool refuse_repetition(struct error *error) {
    return error_set(error, "it is given twice");
}

static bool set_duration(uint64_t *ms, const char *value, uint64_t min_ms, struct error *error) {
    char min[VALUE_TEXT_SIZE];
    uint64_t us;
    if (*ms != 0) {
        return refuse_repetition(error);
    }
    if (!parse_duration(value, &us, error)) {
        return false;
    }
    *ms = us / 1000;
    if (*ms < min_ms) {
        return error_set(error, "%s is too short: at least %s is expected", value, format_duration(min, min_ms * 1000));
    }
    return true;
}

static bool set_runs(unsigned *runs, const char *value, struct error *error) {
    uint64_t count;
    if (*runs != 0) {
        return refuse_repetition(error);
    }
    if (!parse_count(value, 1, RUNS_MAX, &count, error)) {
        return false;
    }
    *runs = (unsigned)count;
    return true;
}

static bool set_text(char *text, size_t size, const char *value, struct error *error) {
    if (text[0] != '\0') {
        return refuse_repetition(error);
    }
    if (strlen(value) >= size) {
        return error_set(error, "at most %zu characters are expected", size - 1);
    }
    memcpy(text, value, strlen(value) + 1);
    return true;
}

/* The value becomes part of a request, so it must not be able to end its line. */
static bool set_host(struct check_options *options, const char *value, struct error *error) {
    if (value[0] == '\0' || value[strspn(value, DIGITS LETTERS "-._:[]")] != '\0') {
        return error_set(error, "a host name is expected, such as example.com or example.com:8080");
    }
    return set_text(options->host, sizeof options->host, value, error);
}

static bool set_statuses(char statuses[CHECK_STATUSES_SIZE], const char *value, struct error *error) {
    const char *rest = value;
    struct status_range ignored;
    while (read_range(&rest, &ignored)) {
        /* `rest` moves to the first invalid character, or to the end. */
    }
    if (rest == value || *rest != '\0') {
        return error_set(error, "\"%s\" is not a list of statuses from %d to %d, such as 200-299,404", value,
                         STATUS_MIN, STATUS_MAX);
    }
    return set_text(statuses, CHECK_STATUSES_SIZE, value, error);
}

static bool set_method(struct check_options *options, const char *value, struct error *error) {
    if (strcmp(value, "GET") != 0 && strcmp(value, "HEAD") != 0) {
        return error_set(error, "GET or HEAD is expected");
    }
    return set_text(options->method, sizeof options->method, value, error);
}

static bool set_verify_tls(struct check_options *options, const char *value, struct error *error) {
    bool verifies;
    if (!parse_yes_or_no(value, &verifies, error)) {
        return false;
    }
    return set_text(options->verify_tls, sizeof options->verify_tls, verifies ? "yes" : "no", error);
}

bool check_options_set(struct check_options *options, const char *name, const char *value, struct error *error) {
    if (strcmp(name, "every") == 0) {
        return set_duration(&options->every_ms, value, EVERY_MIN_MS, error);
    }
    if (strcmp(name, "timeout") == 0) {
        return set_duration(&options->timeout_ms, value, CHECK_TIMEOUT_MIN_MS, error);
    }
    if (strcmp(name, "grace") == 0) {
        return set_duration(&options->grace_ms, value, 0, error);
    }
    if (strcmp(name, "failures") == 0) {
        return set_runs(&options->failures, value, error);
    }
    if (strcmp(name, "successes") == 0) {
        return set_runs(&options->successes, value, error);
    }
    if (strcmp(name, "host") == 0) {
        return set_host(options, value, error);
    }
    if (strcmp(name, "status") == 0) {
        return set_statuses(options->statuses, value, error);
    }
    if (strcmp(name, "warning-status") == 0) {
        return set_statuses(options->warning_statuses, value, error);
    }
    if (strcmp(name, "method") == 0) {
        return set_method(options, value, error);
    }
    if (strcmp(name, "verify-tls") == 0) {
        return set_verify_tls(options, value, error);
    }
    return suggestion_refuse("option", name, check_option_names, error);
}

/* A client chooses the port to which the agent sends the name, so the name must not be a command of another
 * protocol. */
bool check_validate_grpc_service(const char *name, size_t length, struct error *error) {
    if (length <= GRPC_SERVICE_MAX && strspn(name, DIGITS LETTERS "._-/") >= length) {
        return true;
    }
    return error_set(error, "a gRPC service name of at most %d letters, digits and the characters ._-/ is expected",
                     GRPC_SERVICE_MAX);
}

/* ---- Using ---- */

static void inherit_text(char *text, const char *of_defaults) {
    if (text[0] == '\0') {
        memcpy(text, of_defaults, strlen(of_defaults) + 1);
    }
}

/* Gives each option that was not given its value in `defaults`. */
void check_options_inherit(struct check_options *options, const struct check_options *defaults) {
    options->every_ms = options->every_ms != 0 ? options->every_ms : defaults->every_ms;
    options->timeout_ms = options->timeout_ms != 0 ? options->timeout_ms : defaults->timeout_ms;
    options->grace_ms = options->grace_ms != 0 ? options->grace_ms : defaults->grace_ms;
    options->failures = options->failures != 0 ? options->failures : defaults->failures;
    options->successes = options->successes != 0 ? options->successes : defaults->successes;
    options->remove_after_ms = options->remove_after_ms != 0 ? options->remove_after_ms : defaults->remove_after_ms;
    inherit_text(options->host, defaults->host);
    inherit_text(options->statuses, defaults->statuses);
    inherit_text(options->warning_statuses, defaults->warning_statuses);
    inherit_text(options->method, defaults->method);
    inherit_text(options->verify_tls, defaults->verify_tls);
}

bool check_options_suit(const struct check_options *options, enum check_kind kind) {
    const bool needs_request = options->host[0] != '\0' || options->verify_tls[0] != '\0';
    const bool needs_status =
        options->statuses[0] != '\0' || options->warning_statuses[0] != '\0' || options->method[0] != '\0';
    if (needs_request && !check_kind_sends_request(kind)) {
        return false;
    }
    return !needs_status || check_kind_judges_status(kind);
}

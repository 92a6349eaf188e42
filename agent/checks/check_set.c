/* The set of an instance's checks: which of them a new definition keeps, their IDs, and their limits. */
#include "agent/checks/check.h"
#include "agent/checks/check_id.h"
#include "base/panic.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

static void read_target(struct check *check, const struct check_set *set) {
    struct error ignored; /* the definition was validated */
    (void)(check->text != NULL ? target_read(&check->target, check->text, &ignored)
                               : named_check_read(&check->target, check->object, &ignored));
    check_options_inherit(&check->target.options, &set->defaults);
    /* The initial status described the server when it registered. A TTL check gets its saved status instead. */
    const bool has_initial_status = check->target.initial_state != STATUS_STARTING;
    if (set->is_restored && has_initial_status && !check_kind_is_reported(check->target.kind)) {
        check->target.initial_state = STATUS_CRITICAL;
    }
    check->is_registered = set->is_registered;
    check->target.hides_body = set->is_registered || check->target.headers != NULL; /* it may repeat a header */
}

static struct check *find_by_id(const struct list *list, const char *id) {
    LIST_EACH (check, list, struct check, link) {
        if (strcmp(check->id, id) == 0) {
            return check;
        }
    }
    return NULL;
}

static struct check *find_by_text(const struct list *list, const char *text) {
    LIST_EACH (check, list, struct check, link) {
        if (check->text != NULL && strcmp(check->text, text) == 0) {
            return check;
        }
    }
    return NULL;
}

/* The state of checks_replace. */
struct replacement {
    struct checks *checks;
    const struct check_set *set;
    struct list before; /* the checks that have not been kept so far */
    uint64_t delay_ms;
    size_t number; /* the last in a default ID; SIZE_MAX: there is only one check, which needs none */
};

static char *make_id(struct replacement *replacement, const char *given) {
    if (given[0] != '\0') {
        return memory_copy(given);
    }
    return check_id_make(replacement->set->instance_id, replacement->set->named, &replacement->number);
}

static bool is_named_tls(const struct check *check) {
    return check->is_counted && check->target.uses_tls;
}

static void uncount_check(const struct check *check) {
    check->checks->host->named_count -= check->is_counted;
    check->checks->host->named_tls_count -= is_named_tls(check);
}

/* Adds the check with this target, or else with this object. */
static void add_check(struct replacement *replacement, const char *text, json_t *object) {
    struct checks *checks = replacement->checks;
    char *id = make_id(replacement, json_text_of(object, "id"));
    struct check *old = text != NULL ? find_by_text(&replacement->before, text) : find_by_id(&replacement->before, id);
    bool is_kept = old != NULL && (text != NULL || json_equal(old->object, object));
    struct check *check = is_kept ? old : memory_zeroed(1, sizeof *check);
    checks->version += !is_kept || strcmp(old->id, id) != 0;
    free(check->id);
    check->id = id;
    if (is_kept) {
        list_remove(&replacement->before, &check->link);
        uncount_check(check);
    } else {
        check->checks = checks;
        check->text = text != NULL ? memory_copy(text) : NULL;
        check->object = json_incref(object);
    }
    list_append(&checks->list, &check->link);
    read_target(check, replacement->set);
    check->is_counted = text == NULL && !replacement->set->is_of_client;
    checks->host->named_count += check->is_counted;
    checks->host->named_tls_count += is_named_tls(check);
    if (is_kept) {
        check_reschedule(check);
    } else {
        check_start(check, find_by_id(&replacement->before, id), replacement->set, replacement->delay_ms);
    }
}

static void close_checks(struct list *list) {
    for (struct check *check; (check = LIST_POP(list, struct check, link)) != NULL;) {
        check->checks->version++;
        uncount_check(check);
        check_close(check);
    }
}

static size_t count_set_targets(const struct check_set *set) {
    size_t count = 0;
    while (set->targets[count] != NULL) {
        count++;
    }
    return count;
}

void checks_replace(struct checks *checks, const struct check_set *set, uint64_t delay_ms) {
    const size_t target_count = count_set_targets(set), named_count = json_array_size(set->named);
    struct replacement replacement = {checks, set, checks->list, delay_ms,
                                      target_count + named_count == 1 ? SIZE_MAX : 0};
    SELKIE_ASSERT(set->defaults.every_ms > 0);
    checks->list = (struct list){0};
    for (size_t i = 0; i < target_count; i++) {
        add_check(&replacement, set->targets[i], NULL);
    }
    for (size_t i = 0; i < named_count; i++) {
        add_check(&replacement, NULL, json_array_get(set->named, i));
    }
    close_checks(&replacement.before);
}

void checks_preview(const struct check_set *set, void (*visit)(void *context, struct check_view view), void *context) {
    const size_t target_count = count_set_targets(set);
    const size_t count = target_count + json_array_size(set->named);
    struct replacement replacement = {.set = set, .number = count == 1 ? SIZE_MAX : 0};
    for (size_t i = 0; i < count; i++) {
        struct check check = {.text = NULL};
        if (i < target_count) {
            check.text = memory_copy(set->targets[i]);
        } else {
            check.object = json_array_get(set->named, i - target_count);
        }
        check.id = make_id(&replacement, json_text_of(check.object, "id"));
        read_target(&check, set);
        check.health.state = check.target.initial_state;
        visit(context, check_describe(&check));
        free(check.id);
        free(check.text);
    }
}

bool checks_admit(const struct check_host *host, const struct checks *checks, const json_t *named, bool is_of_client,
                  struct error *error) {
    const size_t new_tls_count = named_checks_count_tls(named);
    size_t count = host->named_count + json_array_size(named), tls_count = host->named_tls_count + new_tls_count;
    for (const struct check *check = NULL; checks != NULL && (check = checks_next(checks, check)) != NULL;) {
        count -= check->is_counted;
        tls_count -= is_named_tls(check);
    }
    return is_of_client || named_checks_are_within_limits(count, tls_count, error);
}

void checks_stop(struct checks *checks) {
    close_checks(&checks->list);
}

struct check *checks_find(const struct checks *checks, const char *id) {
    return find_by_id(&checks->list, id);
}

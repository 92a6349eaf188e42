/* The operations of the table (own_table.h), and their commit.
 *
 * Operations put the rows that they change into the list `changed`. The lifecycle of a row is CURRENT until it is
 * REPLACED by a new row with its ID, REMOVED on request, or EVICTED by a conflict. It is WITHDRAWING if a commit has
 * ended it, but the node still has its entry or record. The file is the one that stores registrations and drains across
 * a restart. */
#include "agent/base/own_member.h"
#include "agent/instances/own_index.h"
#include "agent/instances/own_records.h"
#include "agent/instances/own_rules.h"
#include "agent/instances/own_states.h"
#include "base/panic.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* ---- Rows ---- */

static enum instance_origin origin_of(const struct definition *registration) {
    return registration->client_socket[0] != '\0' ? ORIGIN_CLIENT : ORIGIN_REGISTRATION;
}

/* `replaced` may be NULL. */
static struct own_instance *add_row(struct own_table *table, const struct definition *definition,
                                    enum instance_origin origin, struct own_instance *replaced) {
    struct own_instance *row = memory_zeroed(1, sizeof *row);
    row->origin = origin;
    row->definition = *definition;
    (void)json_incref(definition->spec.details);
    row->state_text = memory_copy(replaced != NULL ? replaced->state_text : "");
    own_index_add(table, row, replaced);
    return row;
}

/* `replaced` may be NULL. */
static struct own_instance *add_tentative_row(struct own_table *table, const struct definition *definition,
                                              enum instance_origin origin, struct own_instance *replaced) {
    struct own_instance *row = add_row(table, definition, origin, replaced);
    row->is_new = true;
    own_index_mark_stale(table, row);
    return row;
}

static void free_row(struct own_table *table, struct own_instance *row) {
    own_index_remove(table, row);
    instance_spec_free(&row->definition.spec);
    free(row->drain);
    free(row->checks);
    free(row->state_text);
    free(row->file_entry);
    free(row);
}

void own_table_free(struct own_table *table) {
    own_records_free(&table->records);
    LIST_EACH_SAFE (row, &table->rows, struct own_instance, link) {
        free_row(table, row);
    }
    hash_table_free(&table->groups, NULL);
    json_decref(table->held_states);
    table->held_states = NULL;
}

static bool has_same_words(const struct instance_spec *a, const struct instance_spec *b) {
    char *a_words = instance_spec_format(a);
    char *b_words = instance_spec_format(b);
    const bool is_same = strcmp(a_words, b_words) == 0;
    free(a_words);
    free(b_words);
    return is_same;
}

static bool has_same_spec(const struct instance_spec *a, const struct instance_spec *b) {
    if (!has_same_words(a, b) || a->is_strict_implied != b->is_strict_implied) {
        return false;
    }
    return a->details == b->details || json_equal(a->details, b->details); /* to json_equal, two NULLs differ */
}

bool definition_equal(const struct definition *a, const struct definition *b) {
    if (a->ttl_us != b->ttl_us || a->is_attached != b->is_attached) {
        return false;
    }
    return strcmp(a->client_socket, b->client_socket) == 0 && has_same_spec(&a->spec, &b->spec);
}

/* ---- Checks and drains ---- */

static const char *append_text(char **end, const char *text) {
    const char *copy = *end;
    *end = stpcpy(*end, text) + 1;
    return copy;
}

/* Replaces the checks of the instance by a copy of these, and updates the index of check IDs. The array and the three
 * texts of each check, with their NULs, are one allocation. */
static void copy_checks(struct own_table *table, struct own_instance *instance, const struct record_check *checks,
                        size_t count) {
    size_t size = count * sizeof *checks + 1;
    for (size_t i = 0; i < count; i++) {
        size += strlen(checks[i].id) + strlen(checks[i].name) + strlen(checks[i].type) + 3;
    }
    struct record_check *copy = memory_zeroed(size, 1);
    char *end = (char *)(copy + count);
    for (size_t i = 0; i < count; i++) {
        copy[i].id = append_text(&end, checks[i].id);
        copy[i].name = append_text(&end, checks[i].name);
        copy[i].type = append_text(&end, checks[i].type);
        copy[i].status = checks[i].status;
    }
    own_index_remove_checks(table, instance);
    free(instance->checks);
    instance->checks = copy;
    instance->check_count = count;
    own_index_add_checks(table, instance);
}

/* Returns the health that the checks give, or `while_starting` if none is critical but one has no result yet. */
static enum selkie_health health_of_checks(const struct own_instance *instance, enum selkie_health while_starting) {
    enum selkie_health health = SELKIE_HEALTH_PASSING;
    for (size_t i = 0; i < instance->check_count; i++) {
        if (instance->checks[i].status == STATUS_CRITICAL) {
            return SELKIE_HEALTH_FAILING;
        }
        if (instance->checks[i].status == STATUS_STARTING) {
            health = while_starting;
        }
    }
    return health;
}

void own_table_set_checks(struct own_table *table, struct own_instance *instance, const struct record_check *checks,
                          size_t count) {
    SELKIE_ASSERT(own_instance_is_offered(instance));
    copy_checks(table, instance, checks, count);
    instance->health = health_of_checks(instance, instance->health);
    own_index_mark_stale(table, instance);
    own_states_update(table, instance);
}

void own_table_recheck(struct own_table *table, struct own_instance *instance) {
    for (size_t i = 0; i < instance->check_count; i++) {
        if (strcmp(instance->checks[i].type, "ttl") != 0) {
            instance->checks[i].status = STATUS_STARTING;
        }
    }
    instance->health = health_of_checks(instance, SELKIE_HEALTH_UNCHECKED);
    own_index_mark_stale(table, instance);
}

void own_table_drain(struct own_table *table, struct own_instance *instance, const char *reason) {
    SELKIE_ASSERT(own_instance_is_offered(instance));
    char *before = instance->drain;
    if (before != NULL && reason == NULL) { /* the drain ends, and the server has probably been restarted meanwhile */
        own_table_recheck(table, instance);
    }
    instance->drain = reason != NULL ? memory_copy(reason) : NULL;
    own_index_mark_stale(table, instance);
    free(before);
    own_states_update(table, instance);
}

/* ---- Adding and removing ---- */

void own_table_remove(struct own_table *table, struct own_instance *instance) {
    SELKIE_ASSERT(instance->lifecycle == OWN_CURRENT);
    own_index_set_lifecycle(table, instance, OWN_REMOVED);
}

/* Makes `row` the replacement of `old`, which has the same ID. The row takes over the health, the drain, the check
 * results and the runner of the checks, so that a new definition does not move the instance into or out of rotation. */
static void inherit_from_row(struct own_table *table, struct own_instance *row, struct own_instance *old) {
    SELKIE_ASSERT(old->origin == row->origin && old->stream == NULL);
    own_index_set_lifecycle(table, old, OWN_REPLACED);
    row->health = row->check_count > 0 ? old->health : SELKIE_HEALTH_PASSING;
    row->drain = old->drain != NULL ? memory_copy(old->drain) : NULL;
    row->is_in_member_data = old->is_in_member_data && instance_id_same_endpoint(own_id(old), own_id(row));
    if (old->has_record) {
        row->has_record = true; /* an instance keeps its record until it is removed: see own_table.h */
    }
    own_index_set_pending(table, row, old->is_pending);
    row->runner = old->runner;
    for (size_t i = 0; i < row->check_count; i++) {
        const struct record_check *check = own_instance_find_check(old, row->checks[i].id);
        if (check != NULL && strcmp(check->type, row->checks[i].type) == 0) {
            row->checks[i].status = check->status;
        }
    }
}

/* For a row that replaces no offered instance. */
static void init_row_state(struct own_table *table, struct own_instance *row) {
    if (!table->is_dry_run) {
        own_states_resume(table, row);
    }
    if (row->drain == NULL && row->origin == ORIGIN_SETTINGS && own_index_removes_only_drained(row)) {
        row->drain = memory_copy(""); /* a new port must not put a drained service back into rotation */
    }
    row->health = health_of_checks(row, SELKIE_HEALTH_UNCHECKED);
}

/* Adds a tentative row for the request, unless it conflicts with another instance. The row takes its state from the
 * instance with the same ID, which it replaces, or else from the previous run. */
enum service_result own_table_put(struct own_table *table, const struct own_request *request, struct error *error) {
    const struct instance_spec *spec = &request->definition->spec;
    const enum instance_origin origin = request->is_setting ? ORIGIN_SETTINGS : origin_of(request->definition);
    const enum service_result result = own_rules_admit(table, request, origin, error);
    if (result != SERVICE_OK) {
        return result;
    }
    /* `old` is the offered instance with this ID. `stored` is the registration with this ID, which may be inactive. */
    struct own_instance *old = own_table_find(table, &spec->id);
    struct own_instance *stored = request->is_setting ? NULL : own_table_find_registration(table, &spec->id);
    struct own_instance *row = add_tentative_row(table, request->definition, origin, old != NULL ? old : stored);
    row->has_record = request->needs_record || instance_spec_needs_record(spec);
    copy_checks(table, row, request->checks, request->check_count);
    if (old != NULL) {
        inherit_from_row(table, row, old);
    } else {
        init_row_state(table, row);
    }
    if (stored != NULL && stored->is_inactive) {
        /* A row replaces only one of its own origin. So if the operator takes the ID of a client's registration, that
         * registration is evicted. */
        own_index_set_lifecycle(table, stored, stored->origin == origin ? OWN_REPLACED : OWN_EVICTED);
    }
    return SERVICE_OK;
}

/* Adds an inactive row for a stored registration that could not be restored, so that it stays in the file. If the ID is
 * registered already, it returns that row instead. */
struct own_instance *own_table_put_inactive(struct own_table *table, const struct definition *definition) {
    struct own_instance *row = own_table_find_registration(table, &definition->spec.id);
    if (row != NULL) {
        return row;
    }
    row = add_row(table, definition, origin_of(definition), NULL);
    row->is_inactive = true;

    /* Takes over the drain of the previous run, which only the snapshot may have. But if an offered instance now has
     * this ID, the drain belongs to that instance. */
    if (own_table_find(table, own_id(row)) == NULL) {
        own_states_resume(table, row);
    }
    return row;
}

/* ---- Committing ---- */

static bool is_stored(const struct own_instance *row) {
    return row->origin >= ORIGIN_REGISTRATION && !row->definition.is_attached;
}

static bool is_dropped(const struct own_instance *row) {
    return row->lifecycle == OWN_REMOVED || row->lifecycle == OWN_EVICTED;
}

/* Returns true if committing this row adds, changes or removes something in the file of registrations. A changed state
 * of a row that stays is left to own_states_update. */
static bool changes_file(const struct own_instance *row) {
    if (is_dropped(row)) {
        return is_stored(row) || row->state_text[0] != '\0';
    }
    if (!row->is_new || !is_stored(row)) {
        return false;
    }
    const struct own_instance *old = own_index_predecessor(row);
    return old == NULL || !definition_equal(&old->definition, &row->definition);
}

/* Ends a commit or an abort: no row is new any more, and the rows that have ended are freed, unless the node still has
 * their entry or record. Overflowed instances then move into the room that this has made in member data. */
static void end_change(struct own_table *table) {
    bool has_freed_room = false;
    LIST_EACH_SAFE (row, &table->changed, struct own_instance, changed_link) {
        SELKIE_ASSERT(!own_instance_is_offered(row) || row->is_in_member_data || row->has_record || row->is_pending);
        SELKIE_ASSERT(!row->is_inactive || (!row->is_in_member_data && !row->has_record));
        row->is_new = false;
        if (row->is_stale && own_instance_is_offered(row)) {
            SELKIE_ASSERT(table->has_backlog); /* a limited commit has left it for the next one, so it stays listed */
        } else if (row->lifecycle == OWN_CURRENT) {
            row->is_stale = false;
            list_remove(&table->changed, &row->changed_link);
        } else if (row->is_in_member_data || row->written != NULL) {
            own_index_set_lifecycle(table, row, OWN_WITHDRAWING); /* the next commit tries to withdraw it again */
        } else {
            free_row(table, row);
            has_freed_room = true;
        }
    }
    if (has_freed_room) {
        own_table_fill_member_data(table);
    }
}

/* Undoes the tentative changes: the new rows go, and the rows that they were to end return. If the node has seen the
 * changes (`were_published`), the returning rows must be published again. */
static void drop_changes(struct own_table *table, bool were_published) {
    struct error ignored; /* the rows are then pending */
    OWN_CHANGED_EACH (row, table) {
        if (row->is_new) {
            own_index_set_lifecycle(table, row, OWN_REMOVED);
        } else if (row->lifecycle != OWN_CURRENT && row->lifecycle != OWN_WITHDRAWING) {
            own_index_set_lifecycle(table, row, OWN_CURRENT);
            row->is_stale = were_published;
        }
    }
    /* If a new row gives way to a returning one with its ID, it counts as replaced. The publisher withdraws replaced
     * rows only after it has published the others, so the instance is never missing. */
    OWN_CHANGED_EACH (row, table) {
        if (row->is_new && own_table_find(table, own_id(row)) != NULL) {
            own_index_set_lifecycle(table, row, OWN_REPLACED);
        }
    }
    (void)own_table_publish(table, &ignored);
    end_change(table);
}

void own_table_abort(struct own_table *table) {
    drop_changes(table, true);
}

void own_table_begin_dry_run(struct own_table *table) {
    table->is_dry_run = true;
}

void own_table_end_dry_run(struct own_table *table) {
    table->is_dry_run = false;
    drop_changes(table, false);
}

/* Publishes the changed rows, and makes the changes final, or undoes them if the node refuses. A committed new row
 * replaces its held state by its current state. `records_max` limits how many existing records are rewritten now. */
static enum service_result commit_rows(struct own_table *table, size_t records_max, struct error *error) {
    const enum service_result result = own_table_publish_up_to(table, records_max, error);
    if (result != SERVICE_OK) {
        own_table_abort(table);
        return result;
    }
    OWN_CHANGED_EACH (row, table) {
        if (!table->is_unsaved && changes_file(row)) {
            table->is_unsaved = true;
        }
        if (row->is_new && row->lifecycle == OWN_CURRENT) {
            own_states_release(table, row);
            own_states_update(table, row);
        } else if (is_dropped(row) && table->host.removed != NULL) {
            table->host.removed(table->host.context, row);
        }
    }
    end_change(table);
    return SERVICE_OK;
}

static struct own_instance *find_row_of_tags(const struct own_table *table) {
    OWN_ROWS_OF_ORIGIN (each, table, ORIGIN_TAGS) {
        if (own_instance_is_offered(each)) {
            return each;
        }
    }
    return NULL;
}

/* Returns true if the tags name a service that no other row describes or hides. `service` is the tag, or NULL. */
static bool is_only_in_tags(const struct own_table *table, const char *service) {
    if (service == NULL || !service_name_is_valid(service)) {
        return false;
    }
    OWN_INSTANCES_WITH_KEY (each, table, OWN_BY_LOCAL_SERVICE, service) {
        if (each->origin != ORIGIN_TAGS) {
            return false;
        }
    }
    return true;
}

/* Adds, replaces or removes the row for the service in the tags. That service needs a row to hold its drain, unless
 * another row describes or hides it. Returns true if the table has changed. */
static bool follow_tags(struct own_table *table) {
    const struct selkie_node_member self = own_member(table->node);
    const char *service = selkie_node_tag(&self, "service");
    const bool needs_row = is_only_in_tags(table, service);
    struct own_instance *row = find_row_of_tags(table);
    if (row != NULL && needs_row && strcasecmp(own_id(row)->service, service) == 0) {
        return false; /* the row is up to date */
    }
    if (row != NULL) {
        own_table_remove(table, row);
    }
    if (needs_row) {
        struct definition definition = {.is_resumed = true};
        snprintf(definition.spec.id.service, sizeof definition.spec.id.service, "%s", service);
        struct own_instance *added = add_tentative_row(table, &definition, ORIGIN_TAGS, NULL);
        init_row_state(table, added);
    }
    return row != NULL || needs_row;
}

static enum service_result commit_up_to(struct own_table *table, size_t records_max, struct error *error) {
    struct error ignored; /* the next commit tries again */
    const enum service_result result = commit_rows(table, records_max, error);
    /* Whether the service in the tags needs a row depends on the rows that have just been committed. */
    if (follow_tags(table)) {
        (void)commit_rows(table, records_max, &ignored);
    }
    return result;
}

enum service_result own_table_commit(struct own_table *table, struct error *error) {
    return commit_up_to(table, SIZE_MAX, error);
}

enum service_result own_table_commit_step(struct own_table *table, struct error *error) {
    return commit_up_to(table, OWN_STEP_MAX, error);
}

bool own_table_is_published(const struct own_table *table) {
    const struct selkie_node_member self = own_member(table->node);
    return table->pending_count == 0 && list_is_empty(&table->changed) &&
           selkie_node_record_digest(&self) == table->records.digest;
}

void own_table_mark_all_stale(struct own_table *table) {
    OWN_INSTANCES_EACH (each, table) {
        own_index_mark_stale(table, each);
    }
}

void own_table_retry(struct own_table *table) {
    struct error ignored;
    OWN_INSTANCES_EACH (each, table) {
        if (each->is_pending) {
            own_index_mark_stale(table, each);
        }
    }
    (void)own_table_commit(table, &ignored);
}

#include "agent/discovery/lost_file.h"

#include "agent/base/own_member.h"
#include "agent/discovery/lost_records.h"
#include "agent/settings/options.h"
#include "base/minmax.h"
#include "cli/json_density.h"

#include <stdlib.h>
#include <string.h>

enum {
    FORMAT_VERSION = 1,
    INTERVAL_MS = 1000, /* between two writes, plus the time for the bytes */
    BYTES_PER_MS = 100
};

/* ---- Reading ---- */

static bool is_intact(const json_t *contents) {
    char service[SERVICE_NAME_SIZE];
    json_t *losses = json_object_get(contents, "losses"), *value;
    const char *key;
    json_object_foreach(losses, key, value) {
        const char *rest = loss_parse_key(key, service);
        if (rest == NULL || *rest != '/' || strlen(key) >= LOSS_KEY_SIZE ||
            !loss_is_valid(json_object_get(value, "record"))) {
            return false;
        }
    }
    return json_is_object(losses);
}

static void restore_contents(struct lost_instances *lost, const json_t *contents) {
    const uint64_t kept_ms = LOSS_KEPT_US / 1000;
    const uint64_t now_ms = selkie_inet_generation_now(), saved_ms = json_count_of(contents, "saved_ms");
    const uint64_t elapsed_ms = now_ms > saved_ms ? now_ms - saved_ms : 0; /* the clock may not be set yet */
    const char *key;
    json_t *value;
    json_object_foreach(json_object_get(contents, "losses"), key, value) {
        const uint64_t age_ms = min_u64(json_count_of(value, "age_ms"), kept_ms) + elapsed_ms;
        if (age_ms >= kept_ms) {
            continue;
        }
        char *text = json_line(json_incref(json_object_get(value, "record")));
        struct loss_record record = loss_parse(text, 1000 * age_ms);
        record.generation = json_count_of(value, "generation");
        record.count = json_count_of(value, LOSS_COUNT_FIELD);
        loss_remember(lost, key, record);
        free(text);
    }
    lost->earlier_counts = json_incref(json_object_get(contents, LOSS_COUNT_FIELD));
}

static const char *load_losses(void *context, const char *text, size_t size) {
    struct lost_file *file = context;
    if (json_is_too_dense(text, size)) {
        return "it is damaged (" JSON_TOO_DENSE_TEXT ")";
    }
    json_t *contents = json_loadb(text, size, JSON_REJECT_DUPLICATES, NULL);
    const char *problem = NULL;
    if (contents == NULL) {
        problem = "it is damaged (not valid JSON)";
    } else if (json_count_of(contents, "version") != FORMAT_VERSION) {
        problem = "it has an unknown version";
    } else if (!is_intact(contents)) {
        problem = "it is damaged (a field is missing or invalid)";
    } else if (strcmp(json_text_of(contents, "cluster"), file->file.context->options->cluster) == 0) {
        restore_contents(file->lost, contents);
    }
    json_decref(contents);
    return problem;
}

/* ---- Writing ---- */

static json_t *describe_losses(const struct lost_instances *lost) {
    json_t *losses = json_object(), *records, *fields;
    const char *service, *key;
    json_object_foreach(lost->records, service, records) {
        json_object_foreach(records, key, fields) {
            const struct loss_record record = loss_read(lost, fields);
            if (record.is_stored) {
                continue;
            }
            json_t *loss = json_object();
            json_put(loss, "age_ms", json_count(record.age_us / 1000));
            json_put(loss, "generation", json_count(record.generation));
            json_put(loss, LOSS_COUNT_FIELD, json_count(record.count));
            json_put(loss, "record", json_loads(record.text, 0, NULL));
            json_put(losses, key, loss);
        }
    }
    return losses;
}

static json_t *describe_known(const struct lost_instances *lost) {
    char key[LOSS_KEY_SIZE];
    json_t *known = json_object(), *records;
    const char *name;
    json_object_foreach(lost->records, name, records) {
        const struct catalog_service *service = catalog_find_service(lost->catalog, name);
        for (size_t i = 0; service != NULL && i < service->instances.count; i++) {
            const struct catalog_member *member = service->instances.items[i]->member;
            const struct instance_id id = record_identity(&service->instances.items[i]->record);
            struct selkie_inet address = member->address;
            if (!member->is_agent) {
                selkie_inet_set_port(&address, 0); /* version 0.15 knows a program by its IP address */
            }
            if (!member->is_failed) {
                json_put(known, loss_format_key(key, &address, &id), json_true());
            }
        }
    }
    return known;
}

static json_t *describe_endpoints(const struct lost_instances *lost) {
    const struct catalog_services services = catalog_view(lost->catalog)->services;
    json_t *counts = json_object();
    for (size_t i = 0; i < services.count; i++) {
        struct service_losses losses = service_losses_collect(lost, services.items[i]->name);
        json_put(counts, services.items[i]->name, json_count(losses.endpoint_count));
        service_losses_free(&losses);
    }
    return counts;
}

/* Takes ownership of `endpoints`. */
static void save_losses(struct lost_file *file, json_t *endpoints) {
    loss_prune_records(file->lost);
    const struct selkie_inet self = own_address(file->lost->node);
    json_t *contents = json_object(), *losses = describe_losses(file->lost);
    json_put(contents, "version", json_count(FORMAT_VERSION));
    json_put(contents, "cluster", json_text(file->file.context->options->cluster));
    /* The generation is ahead of a clock that went backwards, and `saved_ms` must not precede it: see lost_file.h. */
    json_put(contents, "saved_ms", json_count(max_u64(selkie_inet_generation_now(), selkie_inet_generation(&self))));
    json_put(contents, "losses", losses);
    json_put(contents, "known", describe_known(file->lost));
    json_put(contents, LOSS_COUNT_FIELD, endpoints);
    if (!file->file.exists && json_object_size(losses) == 0 && json_object_size(endpoints) == 0) {
        json_decref(contents);
        return;
    }
    char *text = json_line(contents);
    file->allowed_ms = uv_now(file->timer.loop) + INTERVAL_MS + strlen(text) / BYTES_PER_MS;
    saved_file_write(&file->file, text);
}

static void on_timer(uv_timer_t *timer) {
    save_losses(timer->data, json_object());
}

static void on_changed(void *context) {
    struct lost_file *file = context;
    const uint64_t now_ms = uv_now(file->timer.loop);
    if (!uv_is_active((uv_handle_t *)&file->timer)) {
        (void)uv_timer_start(&file->timer, on_timer, max_u64(file->allowed_ms, now_ms) - now_ms, 0);
    }
}

void lost_file_open(struct lost_file *file, struct lost_instances *lost, const struct agent_context *context) {
    *file = (struct lost_file){.lost = lost};
    saved_file_open(&file->file, context, LOST_FILE_SUFFIX, load_losses, file);
    if (file->file.path == NULL) {
        return;
    }
    (void)uv_timer_init(context->loop, &file->timer);
    file->timer.data = file;
    lost->changed = on_changed;
    lost->changed_context = file;
    if (file->file.exists) {
        on_changed(file); /* replaces a damaged file, of which the next run would warn again, and renews `saved_ms` */
    }
}

void lost_file_close(struct lost_file *file) {
    if (file->file.path == NULL) {
        return;
    }
    save_losses(file, lost_can_count(file->lost) ? describe_endpoints(file->lost) : json_object());
    file->lost->changed = NULL;
    saved_file_close(&file->file);
    uv_close((uv_handle_t *)&file->timer, NULL);
}

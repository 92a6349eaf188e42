#include "agent/discovery/discovery.h"

#include "agent/catalog/catalog.h"
#include "agent/discovery/lost.h"
#include "agent/settings/options.h"
#include "base/fnv.h"

#include <stdlib.h>
#include <string.h>

enum {
    INTERVAL_MS = 10000, /* between two writes, plus the time for the bytes */
    BYTES_PER_MS = 100
};

/* ---- The file ---- */

static const char *load_catalog(void *catalog, const char *text, size_t size) {
    return catalog_load(catalog, text, size);
}

static void save_changes(struct discovery *discovery) {
    const uint64_t version = catalog_view(discovery->catalog)->version;
    if (discovery->file.path == NULL || version == discovery->version) {
        return;
    }
    char *text = catalog_save(discovery->catalog);
    if (text == NULL) {
        return; /* the file of the previous run is still needed */
    }
    const size_t size = strlen(text);
    const uint64_t hash = fnv64_add(FNV64_INIT, text, size);
    if (hash != discovery->hash) { /* many changes of the catalog do not concern the file */
        saved_file_write(&discovery->file, text);
    } else {
        free(text);
    }
    discovery->hash = hash;
    discovery->version = version;
    discovery->allowed_ms = uv_now(discovery->context->loop) + INTERVAL_MS + size / BYTES_PER_MS;
}

static void on_lacks_saved(void *discovery, const char *member) {
    log_write(((struct discovery *)discovery)->context->log, SELKIE_LOG_WARNING,
              "the catalog lacks instances of the failed member %s until it returns: its saved records are missing or "
              "out of date",
              member);
}

/* ---- The timer ---- */

static void on_timer(uv_timer_t *timer);

static void tick_catalog(void *context) {
    struct discovery *discovery = context;
    uv_timer_t *timer = &discovery->timer;
    (void)uv_timer_start(timer, on_timer, catalog_tick(discovery->catalog), 0);
    after_poll_stop(&discovery->requested_tick); /* the timer covers what the tick itself has asked for */
    if (discovery->lost != NULL && !uv_is_closing((uv_handle_t *)timer)) {
        lost_review(discovery->lost);
    }
    if (uv_now(timer->loop) >= discovery->allowed_ms && !uv_is_closing((uv_handle_t *)timer)) {
        save_changes(discovery);
    }
}

static void on_timer(uv_timer_t *timer) {
    const struct discovery *discovery = timer->data;
    if (!after_poll_is_pending(&discovery->requested_tick)) {
        tick_catalog(timer->data);
    }
}

/* After a long turn of the loop, such as a large reload, the tick is long too. The agent answers probes in between. */
static void on_wake(void *context) {
    struct discovery *discovery = context;
    after_poll_start(&discovery->requested_tick);
}

struct catalog *discovery_open(struct discovery *discovery, const struct agent_context *context) {
    const struct agent_options *options = context->options;
    const struct catalog_options catalog = {.node = context->member->node,
                                            .has_store = options->kv.is_on,
                                            .keep_failed_us = options->dns_settings.keep_failed_us,
                                            .wake = on_wake,
                                            .lacks_saved = on_lacks_saved,
                                            .context = discovery};
    *discovery = (struct discovery){.context = context, .catalog = catalog_new(&catalog)};
    (void)uv_timer_init(context->loop, &discovery->timer);
    uv_unref((uv_handle_t *)&discovery->timer);
    discovery->timer.data = discovery;
    after_poll_init(&discovery->requested_tick, context->loop, tick_catalog, discovery);
    selkie_node_follow_rows(context->member->node, catalog_follow, discovery->catalog);
    return discovery->catalog;
}

void discovery_start(struct discovery *discovery) {
    const struct agent_context *context = discovery->context;
    saved_file_open(&discovery->file, context, CATALOG_FILE_SUFFIX, load_catalog, discovery->catalog);
    catalog_start(discovery->catalog);
}

static void on_closed(uv_handle_t *timer) {
    struct discovery *discovery = timer->data;
    catalog_free(discovery->catalog);
}

void discovery_close(struct discovery *discovery) {
    save_changes(discovery);
    saved_file_close(&discovery->file);
    after_poll_close(&discovery->requested_tick);
    uv_close((uv_handle_t *)&discovery->timer, on_closed);
}

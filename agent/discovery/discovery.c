#include "agent/discovery/discovery.h"

#include "agent/base/path.h"
#include "agent/base/writer.h"
#include "agent/catalog/catalog.h"
#include "agent/settings/options.h"
#include "base/fnv.h"
#include "cli/memory.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    INTERVAL_MS = 10000, /* between two writes, plus the time for the bytes */
    BYTES_PER_MS = 100
};

/* ---- The file ---- */

/* Returns why the file is unusable, or NULL. A missing file is no problem. */
static const char *load_file(struct discovery *discovery) {
    struct stat about;
    if (stat(discovery->path, &about) == 0 && !S_ISREG(about.st_mode)) {
        return "it is not a regular file";
    }
    FILE *in = fopen(discovery->path, "re");
    if (in == NULL) {
        discovery->is_denied = errno == EACCES;
        return errno == ENOENT ? NULL : strerror(errno);
    }
    char *text = NULL;
    size_t capacity = 0;
    const ssize_t result = getdelim(&text, &capacity, '\0', in);
    const size_t size = result > 0 ? (size_t)result : 0; /* an empty file gives -1 */
    const char *problem = ferror(in) ? strerror(errno) : catalog_load(discovery->catalog, text, size);
    (void)fclose(in);
    free(text);
    return problem;
}

static void open_writer(struct discovery *discovery) {
    if (discovery->is_denied) { /* a write would keep the owner and the mode that deny this agent access */
        char *target = path_resolve(discovery->path);
        (void)unlink(target);
        free(target);
    }
    discovery->writer = writer_new(discovery->context->loop, discovery->path, discovery->context->log);
}

static void save_changes(struct discovery *discovery) {
    const uint64_t version = catalog_view(discovery->catalog)->version;
    if (discovery->path == NULL || version == discovery->version) {
        return;
    }
    char *text = catalog_save(discovery->catalog);
    if (text == NULL) {
        return; /* the file of the previous run is still needed */
    }
    if (discovery->writer == NULL) {
        open_writer(discovery);
    }
    const size_t size = strlen(text);
    const uint64_t hash = fnv64_add(FNV64_INIT, text, size);
    if (hash != discovery->hash) { /* many changes of the catalog do not concern the file */
        writer_set(discovery->writer, text);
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
    return discovery->catalog;
}

void discovery_start(struct discovery *discovery) {
    const struct agent_context *context = discovery->context;
    const struct agent_options *options = context->options;
    if (options->snapshot[0] != '\0' && context->snapshot_conflict == NULL) {
        discovery->path = path_with_suffix(options->snapshot, CATALOG_FILE_SUFFIX);
        const char *problem = load_file(discovery);
        if (problem != NULL) {
            log_write(context->log, SELKIE_LOG_WARNING, "cannot use %s: %s", discovery->path, problem);
        }
    }
    catalog_start(discovery->catalog, context->remembers_members);
}

static void on_closed(uv_handle_t *timer) {
    struct discovery *discovery = timer->data;
    catalog_free(discovery->catalog);
    free(discovery->path);
}

void discovery_close(struct discovery *discovery) {
    save_changes(discovery);
    if (discovery->writer != NULL) {
        writer_close(discovery->writer);
    }
    after_poll_close(&discovery->requested_tick);
    uv_close((uv_handle_t *)&discovery->timer, on_closed);
}

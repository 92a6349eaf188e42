#include "node/kv/file_writer.h"

#include "base/panic.h"
#include "node/kv/anti_entropy.h"
#include "node/kv/deltas.h"
#include "node/kv/file_format.h"
#include "node/kv/store.h"

#define KV_APPEND_DELAY_US SELKIE_MS(80)
#define KV_FILE_RETRY_MIN_US SELKIE_S(1)
#define KV_FILE_RETRY_MAX_US SELKIE_S(16) /* each retry writes the whole store */
#define KV_DATE_LAG_MAX_US SELKIE_S(2)

enum {
    KV_BLOCK_FULL = 4 << 10, /* damage costs the whole block that it is in */
    KV_WRITE_MIN = 4 << 10,
    KV_WRITE_MAX = 256 << 10,
    KV_FILE_SLACK = 64 << 10, /* so that a small store is not rewritten all the time */
    KV_WRITER_BYTES = 24      /* an empty delta */
};

bool kv_file_init(selkie_node *node) {
    struct kv_file *file = &node->kv->file;
    *file = (struct kv_file){.backlog = {.is_file = true, .is_broken = true}, .append_at = NEVER};
    file->exists = node->host.kv_write != NULL && kv_backlog_init(node, &file->backlog);
    return file->exists || node->host.kv_write == NULL;
}

void kv_file_free(selkie_node *node) {
    struct kv_file *file = &node->kv->file;
    if (file->exists) {
        kv_backlog_free(node, &file->backlog);
    }
    node_release(node, file->buffer, file->capacity);
}

/* ---- When to write ---- */

static uint64_t needed_file_size(const struct kv *kv) {
    return kv->entries.file_bytes + (uint64_t)kv->writers.count * KV_WRITER_BYTES;
}

/* If our wall clock is behind and is right at the next start, dates from it would make all TTLs seem to have run out.
 * So the file has the dates of the latest wall clock that we know. */
static bool needs_rewrite(const struct kv *kv) {
    const struct kv_file *file = &kv->file;
    return file->backlog.has_missed_delete || kv->clock.date_lag > file->date_lag + KV_DATE_LAG_MAX_US ||
           (!file->is_rewriting && file->size > 2 * needed_file_size(kv) + KV_FILE_SLACK);
}

void kv_file_want(selkie_node *node, uint64_t revision) {
    struct kv_file *file = &node->kv->file;
    if (file->exists && revision > file->synced_revision) {
        file->wanted_revision = kv_max(file->wanted_revision, revision);
        file->retry_at = kv_min(file->retry_at, file->failed_at + KV_FILE_RETRY_MIN_US);
        kv_wake(node);
    }
}

void kv_file_run(selkie_node *node) {
    struct kv *kv = node->kv;
    struct kv_file *file = &kv->file;
    if (!file->exists) {
        return;
    }
    if (!file->backlog.is_broken && needs_rewrite(kv)) {
        file->backlog.is_broken = true;
        kv->revision++;
    }
    if (file->append_at == NEVER && kv->revision > file->written_revision) {
        file->append_at = node->now + KV_APPEND_DELAY_US;
    }
    file->is_due = file->buffer == NULL && kv_has_come(node, file->retry_at) &&
                   (file->wanted_revision > file->synced_revision || kv_has_come(node, file->append_at));
}

/* ---- Writing ---- */

static void start_rewrite(selkie_node *node) {
    struct kv_file *file = &node->kv->file;
    kv_backlog_restart(node, &file->backlog);
    node_random(node, &file->salt, sizeof file->salt);
    file->is_rewriting = true;
    file->size = file->block_count = 0;
    file->date_lag = node->kv->clock.date_lag;
}

static bool must_restart_file(const struct kv_file *file) {
    return file->backlog.is_broken || file->backlog.has_missed_delete;
}

/* Returns true if the file lacks nothing after this block. */
static bool encode_block(selkie_node *node, struct selkie_writer *out) {
    struct kv_file *file = &node->kv->file;
    SELKIE_ASSERT(out->left >= KV_BLOCK_HEADER_SIZE + KV_RECORD_MAX);
    unsigned char *header = out->next, *first = header + KV_BLOCK_HEADER_SIZE;
    const size_t room = (size_t)kv_min(out->left - KV_BLOCK_HEADER_SIZE, KV_BLOCK_FULL + KV_RECORD_MAX);
    struct selkie_writer records = {first, room, false};
    const bool is_complete =
        kv_deltas_write(node, &file->backlog, &records) && kv_lists_write(node, &file->backlog, &records);
    SELKIE_ASSERT(!records.failed);
    const struct kv_block block = {.number = file->block_count++,
                                   .date = kv_min(kv_clock_date(node) + file->date_lag, KV_TIME_END - 1),
                                   .records = {first, room - records.left, false},
                                   .is_continued = file->is_rewriting && !is_complete};
    kv_block_header_write(header, file->salt, &block);
    out->next = records.next;
    out->left -= KV_BLOCK_HEADER_SIZE + block.records.left;
    return is_complete;
}

/* Encodes as many blocks as fit, and advances the state as if they were written. */
static struct selkie_kv_write encode_write(selkie_node *node, unsigned char *buffer, size_t capacity) {
    struct kv_file *file = &node->kv->file;
    struct selkie_kv_write write = {.struct_size = sizeof write, .bytes = buffer, .is_first = must_restart_file(file)};
    if (write.is_first) {
        start_rewrite(node);
        kv_file_header_write(buffer, file->salt);
    }
    const size_t start = write.is_first ? KV_FILE_HEADER_SIZE : 0;
    struct selkie_writer out = {buffer + start, capacity - start, false};
    bool is_complete;
    do {
        is_complete = encode_block(node, &out);
    } while (!is_complete && out.left >= KV_BLOCK_HEADER_SIZE + KV_RECORD_MAX);
    write.size = capacity - out.left;
    write.is_rewrite = file->is_rewriting;
    write.is_last = file->is_rewriting && is_complete;
    write.must_sync = write.is_last || (is_complete && file->wanted_revision > file->synced_revision);
    file->size += write.size;
    file->is_rewriting = file->is_rewriting && !is_complete;
    file->written_revision = is_complete ? node->kv->revision : file->written_revision;
    file->append_at = is_complete ? NEVER : node->now;
    return write;
}

static size_t write_capacity(const struct kv *kv) {
    const struct kv_file *file = &kv->file;
    const uint64_t expected = file->is_rewriting || must_restart_file(file)
                                  ? needed_file_size(kv)
                                  : 2 * (kv->entries.added_bytes - file->backlog.drained_bytes);
    return (size_t)kv_min(KV_WRITE_MIN + expected, KV_WRITE_MAX) + KV_RECORD_MAX;
}

bool kv_file_deliver(selkie_node *node) {
    struct kv_file *file = &node->kv->file;
    if (!file->is_due) {
        return false;
    }
    file->is_due = false;
    file->capacity = write_capacity(node->kv);
    file->buffer = node_allocate(node, file->capacity);
    if (file->buffer == NULL) {
        problem_report(node, PROBLEM_MEMORY, NULL, "the file of the key-value store falls behind");
        file->retry_at = node->now + KV_RETRY_US;
        kv_wake_at(node, file->retry_at);
        return false;
    }
    const struct selkie_kv_write write = encode_write(node, file->buffer, file->capacity);
    file->is_syncing = write.must_sync;
    node->host.kv_write(node->host.ctx, &write);
    return true;
}

static void note_file_failure(selkie_node *node, const char *why) {
    struct kv_file *file = &node->kv->file;
    problem_report(node, PROBLEM_KV_FILE, NULL, why);
    file->retry_delay_us =
        file->is_failing ? kv_min(2 * file->retry_delay_us, KV_FILE_RETRY_MAX_US) : KV_FILE_RETRY_MIN_US;
    file->is_failing = file->backlog.is_broken = true;
    file->failed_at = node->now;
    file->retry_at = node->now + file->retry_delay_us;
    file->written_revision = file->wanted_revision = file->synced_revision;
}

/* The next write starts from the timer, so that a host that writes synchronously gets back to its loop in between. */
void kv_file_written(selkie_node *node, const char *why) {
    struct kv_file *file = &node->kv->file;
    if (file->buffer == NULL) {
        return;
    }
    node_release(node, file->buffer, file->capacity);
    file->buffer = NULL;
    if (why != NULL) {
        note_file_failure(node, why);
    } else if (file->is_syncing) {
        file->synced_revision = file->written_revision;
        file->is_failing = false;
    }
    kv_wake(node);
}

/* It borrows the buffer of the links, so it cannot fail. */
void kv_file_drain(selkie_node *node, void (*write)(void *ctx, const struct selkie_kv_write *write), void *ctx) {
    struct kv *kv = node->kv;
    struct kv_file *file = &kv->file;
    if (!file->exists) {
        return;
    }
    file->wanted_revision = kv->revision;
    while (file->synced_revision < kv->revision) {
        const struct selkie_kv_write next = encode_write(node, kv->links.buffer, sizeof kv->links.buffer);
        file->synced_revision = next.must_sync ? file->written_revision : file->synced_revision;
        write(ctx, &next);
    }
    kv_backlog_free(node, &file->backlog);
    file->exists = file->is_due = false;
}

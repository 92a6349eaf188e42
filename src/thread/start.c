/* Starts and stops a node on a background thread. */
#include "selkie/thread.h"

#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/versioned.h"
#include "thread/host.h"
#include "thread/inner.h"
#include "thread/key_store.h"
#include "thread/loop.h"

/* Writes an error message, unless `message` is NULL. Returns false. */
static bool fail_with(char *message, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    if (message != NULL) {
        vsnprintf(message, SELKIE_THREAD_COMPLAINT_SIZE, format, arguments);
    }
    va_end(arguments);
    return false;
}

/* ---- The struct ---- */

/* Returns 0 or a libuv error. After success, loop_close closes the handles. */
static int open_loop(selkie_thread *thread) {
    int error = uv_loop_init(&thread->loop);
    if (error != 0) {
        return error;
    }
    error = uv_async_init(&thread->loop, &thread->wake, NULL);
    if (error == 0) {
        error = selkie_uv_init(&thread->loop, &thread->member);
        thread->member.data = thread;
        if (error == 0) {
            return 0;
        }
        uv_close((uv_handle_t *)&thread->wake, NULL);
        (void)uv_run(&thread->loop, UV_RUN_DEFAULT);
    }
    (void)uv_loop_close(&thread->loop);
    return error;
}

/* The loop must be closed. */
static void free_thread(selkie_thread *thread) {
    member_cache_free(&thread->member_cache);
    notifications_free(&thread->queue);
    ticket_lock_free(&thread->lock);
    free(thread->key_file);
    free(thread);
}

static selkie_thread *make_thread(char *message) {
    selkie_thread *thread = (selkie_thread *)calloc(1, sizeof *thread);
    int error = thread != NULL ? -notifications_init(&thread->queue) : UV_ENOMEM;
    if (error != 0) {
        free(thread);
        fail_with(message, "%s", uv_strerror(error));
        return NULL;
    }
    thread->process = getpid();
    thread->stop_us = UINT64_MAX;
    ticket_lock_init(&thread->lock);
    member_cache_init(&thread->member_cache);
    error = open_loop(thread);
    if (error != 0) {
        free_thread(thread);
        fail_with(message, "%s", uv_strerror(error));
        return NULL;
    }
    return thread;
}

/* ---- The node ---- */

static bool read_keys(selkie_thread *thread, const char *path, struct selkie_node_options *node,
                      struct selkie_keys *keys, char *message) {
    char text[SELKIE_THREAD_COMPLAINT_SIZE];
    if (path == NULL) {
        return true;
    }
    if (node->key_count > 0) {
        return fail_with(message, "key_file: `node` has keys, too: give one of them");
    }
    if (!key_store_read(path, keys, text, sizeof text)) {
        return fail_with(message, "%s", text);
    }
    node->keys = keys->bytes;
    node->key_count = keys->count;
    thread->key_file = strdup(path);
    return thread->key_file != NULL || fail_with(message, "%s", uv_strerror(UV_ENOMEM));
}

static bool start_member(selkie_thread *thread, const struct selkie_thread_options *options, char *message) {
    struct selkie_keys keys = {.count = 0};
    struct selkie_node_options node = {.struct_size = sizeof node};
    if (options->node != NULL && !versioned_take(&node, sizeof node, options->node, VERSIONED_ANY)) {
        return fail_with(message, "node: struct_size is not set, or a field that this version does not know is set");
    }
    node.host = &host_of_thread;
    node.name = options->name != NULL ? options->name : node.name;
    struct selkie_uv_options uv = {.struct_size = sizeof uv,
                                   .bind = options->bind,
                                   .advertise = options->advertise,
                                   .snapshot_path = options->snapshot_path,
                                   .node = &node,
                                   .wait_for_address = true};
    bool is_started = read_keys(thread, options->key_file, &node, &keys, message);
    if (is_started && selkie_uv_start(&thread->member, &uv) != 0) {
        is_started = fail_with(message, "%s", selkie_uv_complaint(&thread->member));
    }
    key_store_wipe(&keys);
    return is_started;
}

/* `tag` is key=value. */
static int set_tag(selkie_node *node, const char *tag) {
    const char *value = strchr(tag, '=');
    if (value == NULL) {
        return SELKIE_NODE_E_INVALID;
    }
    char *key = strndup(tag, (size_t)(value - tag));
    int error = key != NULL ? selkie_node_set_tag(node, key, value + 1) : SELKIE_NODE_E_NO_MEMORY;
    free(key);
    return error;
}

static bool set_tags(selkie_node *node, const char *tags, char *message) {
    for (const char *tag = tags; tag != NULL && *tag != '\0'; tag += strlen(tag) + 1) {
        int error = set_tag(node, tag);
        if (error != 0) {
            return fail_with(message, "tags: \"%s\": %s", tag,
                             error == SELKIE_NODE_E_INVALID ? "expected key=value, in UTF-8 without control characters"
                                                            : selkie_node_strerror(error));
        }
    }
    return true;
}

static bool join(selkie_node *node, const char *seeds, char *message) {
    int error = selkie_node_join(node, seeds);
    return error == 0 || fail_with(message, "seeds: \"%s\": %s", seeds, selkie_node_strerror(error));
}

/* ---- The thread ---- */

static void find_socket(uv_handle_t *handle, void *socket) {
    if (handle->type == UV_POLL) {
        (void)uv_fileno(handle, (uv_os_fd_t *)socket);
    }
}

/* Blocks signals, so that they go to the program's threads. Faults stay unblocked, so that the program's handlers can
 * report them. */
static void block_signals(sigset_t *before) {
    static const int faults[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL};
    sigset_t others;
    sigfillset(&others);
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
        sigdelset(&others, faults[i]);
    }
    (void)pthread_sigmask(SIG_SETMASK, &others, before);
}

static bool start(selkie_thread *thread, const struct selkie_thread_options *options, char *message) {
    if (!start_member(thread, options, message) || !set_tags(thread->member.node, options->tags, message) ||
        !join(thread->member.node, options->seeds, message)) {
        return false;
    }
    thread->socket = -1;
    uv_walk(&thread->loop, find_socket, &thread->socket);
    (void)member_cache_update(&thread->member_cache, thread->member.node);
    int error = pthread_create(&thread->thread, NULL, loop_run, thread);
    return error == 0 || fail_with(message, "cannot start a thread: %s", uv_strerror(-error));
}

selkie_thread *selkie_thread_start(const struct selkie_thread_options *given,
                                   char complaint[SELKIE_THREAD_COMPLAINT_SIZE]) {
    struct selkie_thread_options options;
    if (!versioned_take(&options, sizeof options, given, VERSIONED_ANY)) {
        fail_with(message, "options: struct_size is not set, or a field that this version does not know is set");
        return NULL;
    }
    sigset_t signals;
    block_signals(&signals); /* new threads inherit the mask, including those of libuv */
    selkie_thread *thread = make_thread(message);
    if (thread != NULL && !start(thread, &options, message)) {
        loop_close(thread);
        (void)uv_run(&thread->loop, UV_RUN_DEFAULT);
        (void)uv_loop_close(&thread->loop);
        free_thread(thread);
        thread = NULL;
    }
    (void)pthread_sigmask(SIG_SETMASK, &signals, NULL);
    return thread;
}

/* The child of a fork cannot use the loop, and the memory may be in any state. Only the file descriptors are closed,
 * because they would keep the port in use. */
static void close_in_child(const selkie_thread *thread) {
    close(uv_backend_fd(&thread->loop));
    close(thread->socket);
    close(thread->queue.fds[0]);
    close(thread->queue.fds[1]);
}

void selkie_thread_stop(selkie_thread *thread, uint64_t timeout_us) {
    if (thread == NULL) {
        return;
    }
    if (thread->process != getpid()) {
        close_in_child(thread);
        return;
    }
    ticket_lock_acquire(&thread->lock);
    uv_update_time(&thread->loop);
    uint64_t now = selkie_node_now(thread->member.node);
    thread->stop_us = timeout_us < UINT64_MAX - 1 - now ? now + timeout_us : UINT64_MAX - 1;
    thread->leave_us = now + (thread->stop_us - now) / 2;
    (void)uv_async_send(&thread->wake); /* before the thread can close it */
    ticket_lock_release(&thread->lock);
    (void)pthread_join(thread->thread, NULL);
    (void)uv_loop_close(&thread->loop);
    free_thread(thread);
}

#define _GNU_SOURCE /* for the platform layer */

#include "thread/fork.h"

#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

#include "platform/threads.h"
#include "thread/inner.h"

static pthread_mutex_t registry_lock = PTHREAD_MUTEX_INITIALIZER;
static struct list registry; /* of selkie_thread */
static int handlers_error;   /* of process_on_fork */

/* 0 during a fork, because the program's own fork handlers may call a node before ours have run. */
static _Atomic pid_t cached_process_id;

pid_t fork_process_id(void) {
    pid_t id = atomic_load_explicit(&cached_process_id, memory_order_relaxed);
    return id != 0 ? id : getpid();
}

static void lock_registry(void) {
    pthread_mutex_lock(&registry_lock);
}

static void prepare_fork(void) {
    lock_registry();
    cached_process_id = 0;
}

void fork_unblock(void) {
    cached_process_id = getpid();
    pthread_mutex_unlock(&registry_lock);
}

static void close_sockets_in_child(void) {
    LIST_EACH (thread, &registry, selkie_thread, registration) {
        socket_close(thread->socket);
        if (selkie_uv_kv_lock_fd(&thread->member) >= 0) {
            close(selkie_uv_kv_lock_fd(&thread->member));
        }
        thread->process = 0; /* in a new PID namespace, the child can have the ID of its parent */
    }
    registry = (struct list){0};
    fork_unblock();
}

static void install_handlers(void) {
    handlers_error = process_on_fork(prepare_fork, fork_unblock, close_sockets_in_child);
}

int fork_block(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, install_handlers);
    if (handlers_error == 0) {
        lock_registry();
    }
    return handlers_error;
}

void fork_register(selkie_thread *thread) {
    list_append(&registry, &thread->registration);
}

void fork_unregister(selkie_thread *thread) {
    if (list_contains(&registry, &thread->registration)) {
        list_remove(&registry, &thread->registration);
    }
}

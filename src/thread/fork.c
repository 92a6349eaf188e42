#include "thread/fork.h"

#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

#include "thread/inner.h"

static pthread_mutex_t registry_lock = PTHREAD_MUTEX_INITIALIZER;
static selkie_thread *registry; /* linked by next_registered */
static int handlers_error;      /* of pthread_atfork */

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
    for (; registry != NULL; registry = registry->next_registered) {
        close(registry->socket);
        if (selkie_uv_kv_lock_fd(&registry->member) >= 0) {
            close(selkie_uv_kv_lock_fd(&registry->member));
        }
        registry->process = 0; /* in a new PID namespace, the child can have the ID of its parent */
    }
    fork_unblock();
}

static void install_handlers(void) {
    handlers_error = pthread_atfork(prepare_fork, fork_unblock, close_sockets_in_child);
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
    thread->next_registered = registry;
    registry = thread;
}

void fork_unregister(selkie_thread *thread) {
    selkie_thread **link = &registry;
    while (*link != NULL && *link != thread) {
        link = &(*link)->next_registered;
    }
    if (*link != NULL) {
        *link = thread->next_registered;
    }
}

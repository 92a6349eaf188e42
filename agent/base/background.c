#include "agent/base/background.h"

#include "agent/base/handle.h"
#include "base/list.h"
#include "cli/memory.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>

struct background {
    struct background_job job;
    uv_async_t finished;
    atomic_bool has_worked; /* publishes what the job has written. libuv does not promise that of uv_async_send */
    struct list_link link;  /* in the queue */
};

int background_run_detached(void *(*function)(void *argument), void *argument) {
    sigset_t all, before;
    pthread_attr_t attributes;
    pthread_t thread;
    int failed = pthread_attr_init(&attributes);
    if (failed != 0) {
        return failed;
    }
    (void)pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    failed = pthread_create(&thread, &attributes, function, argument);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    pthread_attr_destroy(&attributes);
    return failed;
}

/* uv_close waits until uv_async_send has returned, so the loop cannot free the handle too early. */
static void *run_job(void *argument) {
    struct background *background = argument;
    background->job.work(background->job.context);
    atomic_store_explicit(&background->has_worked, true, memory_order_release);
    (void)uv_async_send(&background->finished);
    return NULL;
}

static void on_finished(uv_async_t *finished) {
    struct background *background = finished->data;
    while (!atomic_load_explicit(&background->has_worked, memory_order_acquire)) {
        /* The thread has set the flag, and this processor is about to see it. */
    }
    uv_close((uv_handle_t *)finished, free_handle_data);
    background->job.done(background->job.context);
}

static struct background *new_background(uv_loop_t *loop, struct background_job job) {
    struct background *background = memory_zeroed(1, sizeof *background);
    background->job = job;
    /* Only the first async handle of a loop needs a descriptor, and uv_loop_init has opened one. */
    (void)uv_async_init(loop, &background->finished, on_finished);
    background->finished.data = background;
    return background;
}

void background_run(uv_loop_t *loop, struct background_job job) {
    struct background *background = new_background(loop, job);
    if (background_run_detached(run_job, background) != 0) {
        (void)run_job(background);
    }
}

int background_try(uv_loop_t *loop, struct background_job job) {
    struct background *background = new_background(loop, job);
    uv_unref((uv_handle_t *)&background->finished);
    const int why = background_run_detached(run_job, background);
    if (why != 0) {
        uv_close((uv_handle_t *)&background->finished, free_handle_data);
    }
    return uv_translate_sys_error(why);
}

/* ---- The queue ---- */

static struct {
    pthread_mutex_t lock;
    pthread_cond_t has_jobs;
    struct list jobs;
    bool has_thread; /* only the loop uses it */
} queue = {.lock = PTHREAD_MUTEX_INITIALIZER, .has_jobs = PTHREAD_COND_INITIALIZER};

static struct background *wait_for_job(void) {
    pthread_mutex_lock(&queue.lock);
    while (list_is_empty(&queue.jobs)) {
        pthread_cond_wait(&queue.has_jobs, &queue.lock);
    }
    struct background *background = LIST_POP(&queue.jobs, struct background, link);
    pthread_mutex_unlock(&queue.lock);
    return background;
}

static void *run_queue(void *unused) {
    for (struct background *background; (background = wait_for_job()) != NULL;) {
        (void)run_job(background);
    }
    return unused;
}

int background_queue(uv_loop_t *loop, struct background_job job) {
    const int why = queue.has_thread ? 0 : background_run_detached(run_queue, NULL);
    if (why != 0) {
        return uv_translate_sys_error(why);
    }
    queue.has_thread = true;
    struct background *background = new_background(loop, job);
    uv_unref((uv_handle_t *)&background->finished);
    pthread_mutex_lock(&queue.lock);
    list_append(&queue.jobs, &background->link);
    pthread_mutex_unlock(&queue.lock);
    pthread_cond_signal(&queue.has_jobs);
    return 0;
}

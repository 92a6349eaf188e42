/* A server on libuv that needs a quarter of a second for each request, and rejects what it cannot finish in time:
 * `overload_uv cluster.key 127.0.0.1:7000`. Send it requests with the filter role=renderer. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/uv.h"
#include <err.h>
#include <stdlib.h>
#include <time.h>

#define WORK_US SELKIE_MS(250)

static void render(uv_work_t *work) { /* stands for the real work */
    (void)work;
    nanosleep(&(struct timespec){.tv_nsec = WORK_US * 1000}, NULL);
}

enum { THREADS = 4 }; /* of libuv's pool */

struct job {
    uv_work_t work;
    selkie_node *node;
    uint64_t request;
};

static unsigned open_jobs;

static void on_rendered(uv_work_t *work, int status) {
    struct job *job = work->data;
    (void)status;
    open_jobs--;
    selkie_node_respond(job->node, job->request, 0, "done", 4);
    free(job);
}

static void on_request(void *ctx, const struct selkie_node_message *request) { /* host.request */
    const selkie_uv *member = ctx;
    const uint64_t wait_us = open_jobs / THREADS * WORK_US;
    if (request->timeout_us < wait_us + 2 * WORK_US) {
        selkie_node_respond(member->node, request->id, SELKIE_NODE_E_REJECTED, "overloaded", 10);
        return;
    }
    struct job *job = malloc(sizeof *job);
    if (job == NULL)
        errx(1, "out of memory");
    *job = (struct job){.work.data = job, .node = member->node, .request = request->id};
    open_jobs++;
    uv_queue_work(uv_default_loop(), &job->work, render, on_rendered);
}

int main(int argc, char **argv) {
    if (argc < 3)
        errx(2, "usage: overload_uv KEY_FILE ADDRESS [SEEDS]");
    struct selkie_host host = {.struct_size = sizeof host, .request = on_request};
    struct selkie_node_options node = {.struct_size = sizeof node, .host = &host};
    struct selkie_uv_options options = {
        .struct_size = sizeof options, .key_file = argv[1], .bind = argv[2], .seeds = argv[3], .node = &node};
    selkie_uv member;
    if (selkie_uv_init(uv_default_loop(), &member) != 0 || selkie_uv_start(&member, &options) != 0)
        errx(1, "%s", selkie_uv_errmsg(&member));
    const int error = selkie_node_set_tag(member.node, "role", "renderer");
    if (error != 0)
        errx(1, "%s", selkie_node_strerror(error));
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}

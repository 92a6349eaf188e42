#include "agent/programs/program.h"

#include "agent/programs/lifeline.h"
#include "cli/memory.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define ABORT_MS 100

enum { INPUT, OUTPUT, ERRORS, PIPES };

struct program_run {
    struct program program;
    struct program_end end;
    struct output output;
    uv_process_t process;
    uv_pipe_t pipes[PIPES];
    struct lifeline lifeline;
    uv_timer_t timer;
    uv_write_t write;
    unsigned open_handles;
    bool is_running;
    char bytes[4096];
    char answer[];
};

/* ---- Output ---- */

static void keep_last(struct output *output, const char *bytes, size_t size) {
    if (size >= OUTPUT_MAX) {
        memcpy(output->last, bytes + size - OUTPUT_MAX, OUTPUT_MAX);
        output->last_size = OUTPUT_MAX;
        return;
    }
    size_t kept = output->last_size < OUTPUT_MAX - size ? output->last_size : OUTPUT_MAX - size;
    memmove(output->last, output->last + output->last_size - kept, kept);
    memcpy(output->last + kept, bytes, size);
    output->last_size = kept + size;
}

static void keep_error(struct output *output, const char *bytes, size_t size) {
    for (size_t i = 0; i < size && !output->has_error; i++) {
        if (bytes[i] == '\n' || output->error_size == ERROR_SIZE - 1) {
            output->has_error = output->error_size > 0;
        } else {
            output->error[output->error_size++] = bytes[i];
        }
    }
}

static void keep(struct program_run *run, const uv_pipe_t *pipe, size_t size) {
    struct output *output = &run->output;
    if (pipe == &run->pipes[OUTPUT]) {
        size_t capacity = run->program.answer_max - output->first_size, more = size < capacity ? size : capacity;
        memcpy(output->first + output->first_size, run->bytes, more);
        output->first_size += more;
        output->size += size;
    } else {
        keep_error(output, run->bytes, size);
    }
    keep_last(output, run->bytes, size);
}

/* The program has exited, and its output is in the pipe. Its children may keep writing, so the amount read is
 * limited. */
static void read_rest(struct program_run *run, const uv_pipe_t *pipe) {
    uv_os_fd_t file;
    int waiting = 0;
    if (uv_is_closing((const uv_handle_t *)pipe) || uv_fileno((const uv_handle_t *)pipe, &file) != 0 ||
        ioctl(file, FIONREAD, &waiting) != 0) {
        return;
    }
    while (waiting > 0) {
        ssize_t size = read(file, run->bytes, sizeof run->bytes);
        if (size <= 0) {
            return;
        }
        keep(run, pipe, (size_t)size);
        waiting -= (int)size;
    }
}

/* ---- Exit ---- */

static void report_end(struct program_run *run) {
    run->end.output = &run->output;
    run->program.ended(run->program.context, &run->end);
}

static void on_closed(uv_handle_t *handle) {
    struct program_run *run = handle->data;
    if (--run->open_handles == 0) {
        if (run->end.error != 0) {
            report_end(run);
        }
        free(run);
    }
}

static void close_handle(uv_handle_t *handle) {
    if (!uv_is_closing(handle)) {
        uv_close(handle, on_closed);
    }
}

/* Children that outlive the program keep their output pipes. The agent does not wait for them when it stops. */
static void detach_children(struct program_run *run) {
    for (unsigned i = OUTPUT; i <= ERRORS; i++) {
        uv_unref((uv_handle_t *)&run->pipes[i]);
    }
}

/* Children are in the program's process group, unless they created their own. Those lose their output pipes. */
static void end_children(struct program_run *run) {
    (void)kill(-run->process.pid, SIGKILL);
    for (unsigned i = OUTPUT; i <= ERRORS; i++) {
        close_handle((uv_handle_t *)&run->pipes[i]);
    }
}

static void on_exit(uv_process_t *process, int64_t exit_code, int signal) {
    struct program_run *run = process->data;
    run->end.exit_code = exit_code;
    run->end.signal = signal;
    run->is_running = false;
    lifeline_close(&run->lifeline);
    close_handle((uv_handle_t *)process);
    close_handle((uv_handle_t *)&run->timer);
    close_handle((uv_handle_t *)&run->pipes[INPUT]);
    for (unsigned i = OUTPUT; i <= ERRORS; i++) {
        read_rest(run, &run->pipes[i]);
    }
    if (run->program.ends_children) {
        end_children(run);
    } else {
        detach_children(run);
    }
    report_end(run);
}

/* The program leads its own process group, so its children are killed with it. */
static void on_grace_period_over(uv_timer_t *timer) {
    struct program_run *run = timer->data;
    (void)kill(-run->process.pid, SIGKILL);
}

static void on_timeout(uv_timer_t *timer) {
    struct program_run *run = timer->data;
    run->end.was_stopped = true;
    (void)kill(-run->process.pid, SIGTERM);
    (void)uv_timer_start(timer, on_grace_period_over, PROGRAM_GRACE_MS, 0);
}

/* ---- Pipes ---- */

static void on_written(uv_write_t *write, int status) {
    struct program_run *run = write->data;
    bool wants_more =
        status == 0 && run->is_running && run->program.more_input != NULL; /* it need not read its input */
    const char *more = wants_more ? run->program.more_input(run->program.context) : NULL;
    uv_buf_t input = uv_buf_init((char *)more, more != NULL ? (unsigned)strlen(more) : 0);
    if (more == NULL || uv_write(write, (uv_stream_t *)&run->pipes[INPUT], &input, 1, on_written) != 0) {
        close_handle((uv_handle_t *)&run->pipes[INPUT]);
    }
}

static void provide_buffer(uv_handle_t *handle, size_t size, uv_buf_t *buffer) {
    struct program_run *run = handle->data;
    (void)size;
    *buffer = uv_buf_init(run->bytes, sizeof run->bytes);
}

static void on_output(uv_stream_t *pipe, ssize_t size, const uv_buf_t *buffer) {
    struct program_run *run = pipe->data;
    (void)buffer; /* run->bytes */
    if (size < 0) {
        close_handle((uv_handle_t *)pipe);
    } else if (run->is_running) {
        keep(run, (uv_pipe_t *)pipe, (size_t)size);
    }
}

/* ---- Starting ---- */

/* With UV_CREATE_PIPE, libuv makes sockets, and then a script cannot open /dev/stdin or /dev/stderr. Writes the
 * program's end of each pipe to `ends`. */
static int open_pipes(struct program_run *run, uv_file ends[PIPES]) {
    int error = 0;
    for (unsigned i = 0; i < PIPES && error == 0; i++) {
        unsigned ours = i == INPUT ? 1 : 0;
        uv_file both[2];
        error = uv_pipe(both, ours == 0 ? UV_NONBLOCK_PIPE : 0, ours == 1 ? UV_NONBLOCK_PIPE : 0);
        if (error == 0) {
            ends[i] = both[1 - ours];
            error = uv_pipe_open(&run->pipes[i], both[ours]);
            if (error != 0) {
                close(both[ours]);
            }
        }
    }
    return error;
}

static int spawn(struct program_run *run, uv_loop_t *loop) {
    const struct program *program = &run->program;
    uv_stdio_container_t stdio[LIFELINE_FILE + 1] = {{.flags = UV_IGNORE}};
    uv_file ends[PIPES] = {-1, -1, -1};
    int error = open_pipes(run, ends);
    for (unsigned i = 0; i < PIPES; i++) {
        stdio[i].flags = UV_INHERIT_FD;
        stdio[i].data.fd = ends[i == ERRORS && program->answers_with_errors ? OUTPUT : i];
    }
    if (error == 0 && program->dies_with_agent) {
        error = lifeline_open(&run->lifeline);
        stdio[LIFELINE_FILE] = (uv_stdio_container_t){.flags = UV_INHERIT_FD, .data.fd = run->lifeline.ends[0]};
    }
    const uv_process_options_t options = {.exit_cb = on_exit,
                                          .file = program->arguments[0],
                                          .args = program->arguments,
                                          .env = program->environment,
                                          .flags = UV_PROCESS_DETACHED,
                                          .stdio = stdio,
                                          .stdio_count = program->dies_with_agent ? LIFELINE_FILE + 1 : PIPES};
    if (error == 0) {
        run->open_handles++;
        error = uv_spawn(loop, &run->process, &options);
        run->is_running = error == 0;
        if (error != 0) {
            close_handle((uv_handle_t *)&run->process);
            lifeline_close(&run->lifeline);
        } else if (program->dies_with_agent) {
            lifeline_attach(&run->lifeline, run->process.pid);
        }
    }
    for (unsigned i = 0; i < PIPES; i++) {
        if (ends[i] >= 0) {
            close(ends[i]);
        }
    }
    return error;
}

static void close_all(struct program_run *run) {
    for (unsigned i = 0; i < PIPES; i++) {
        close_handle((uv_handle_t *)&run->pipes[i]);
    }
    close_handle((uv_handle_t *)&run->timer);
}

struct program_run *program_start(uv_loop_t *loop, const struct program *program) {
    size_t answer_max = program->answer_max > 0 ? program->answer_max : OUTPUT_MAX;
    struct program_run *run = memory_zeroed(1, sizeof *run + answer_max);
    run->program = *program;
    run->program.answer_max = answer_max;
    run->output.first = run->answer;
    for (unsigned i = 0; i < PIPES; i++) {
        (void)uv_pipe_init(loop, &run->pipes[i], 0);
        run->pipes[i].data = run;
    }
    (void)uv_timer_init(loop, &run->timer);
    run->timer.data = run->process.data = run->write.data = run;
    run->open_handles = PIPES + 1;
    run->end.error = spawn(run, loop);
    if (run->end.error != 0) {
        close_all(run);
        return run;
    }
    uv_buf_t input = uv_buf_init((char *)program->input, (unsigned)program->input_size);
    if (program->timeout_ms > 0) {
        (void)uv_timer_start(&run->timer, on_timeout, program->timeout_ms, 0);
    }
    (void)uv_read_start((uv_stream_t *)&run->pipes[OUTPUT], provide_buffer, on_output);
    (void)uv_read_start((uv_stream_t *)&run->pipes[ERRORS], provide_buffer, on_output);
    if (uv_write(&run->write, (uv_stream_t *)&run->pipes[INPUT], &input, 1, on_written) != 0) {
        close_handle((uv_handle_t *)&run->pipes[INPUT]);
    }
    return run;
}

void program_stop(struct program_run *run) {
    if (run->is_running) {
        on_timeout(&run->timer);
    }
}

void program_abort(struct program_run *run) {
    if (run->is_running) {
        run->program.ends_children = true;
        on_timeout(&run->timer);
        (void)uv_timer_start(&run->timer, on_grace_period_over, ABORT_MS, 0);
    }
}

/* Fuzzes what checks and handlers print before they fail. The agent keeps a bounded part, and neither the check's error
 * nor the log repeats the program's secret argument. The input is printed on standard output and on standard error. */
#include <signal.h>
#include <unistd.h>

#include "agent/checks/attempt.h"
#include "agent/handlers/run.h"
#include "fuzz/input.h"

#define SECRET "hunter2"

static void on_log(void *context, const char *time, const struct log_line *line) {
    const char *message = line->message;
    (void)context, (void)time;
    FUZZ_MUST(strstr(message, SECRET) == NULL);
    for (; *message != '\0'; message++) {
        FUZZ_MUST((unsigned char)*message >= ' ' && *message != 0x7f);
    }
}

static void on_check_ended(void *context, enum health_result outcome, const char *error, const char *quote) {
    FUZZ_MUST((outcome == RESULT_PASSED) == (error == NULL));
    (void)context;
    FUZZ_MUST(error != NULL && strstr(error, SECRET) == NULL && strpbrk(error, "\r\n") == NULL);
    FUZZ_MUST(strstr(quote, SECRET) == NULL && strpbrk(quote, "\r\n") == NULL);
}

static void on_handler_ended(void *run, const struct program_end *end) {
    const struct output *output = end->output;
    FUZZ_MUST(end->exit_code == 1 && output->first_size <= OUTPUT_MAX && output->last_size <= OUTPUT_MAX);
    FUZZ_MUST(strlen(output->error) < ERROR_SIZE && strchr(output->error, '\n') == NULL);
    run_log_failure(run, end);
}

/* The pipes of a handler that has ended are unreferenced, and a loop without a referenced handle reads nothing. */
static void reference_handle(uv_handle_t *handle, void *context) {
    (void)context;
    uv_ref(handle);
}

static void run_programs(const char *command) {
    static const struct log log = {.level = SELKIE_LOG_ERROR}; /* only the listener gets warnings */
    struct handlers handlers = {.context = &(struct agent_context){.log = &log}};
    struct run run = {.handlers = &handlers, .invocation = invocation_make(command, false)};
    const struct program handler = {
        .arguments = run.invocation.words, .input = "", .ended = on_handler_ended, .context = &run};
    const struct target target = {.kind = CHECK_PROGRAM, .program = command};
    uv_loop_t loop;
    FUZZ_MUST(uv_loop_init(&loop) == 0);
    (void)attempt_run(&loop, &target, environment_make(""), on_check_ended, NULL);
    (void)program_start(&loop, &handler);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    uv_walk(&loop, reference_handle, NULL);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    FUZZ_MUST(uv_loop_close(&loop) == 0);
    invocation_free(&run.invocation);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    char path[] = "/tmp/selkie-output-XXXXXX", command[200];
    int file = mkstemp(path);
    FUZZ_MUST(file >= 0 && write(file, bytes, size) == (ssize_t)size && close(file) == 0);
    (void)signal(SIGPIPE, SIG_IGN); /* as in the agent */
    log_listen(on_log, NULL);
    snprintf(command, sizeof command, "sh -c 'cat $0; cat $0 >&2; exit 1' %s --token=" SECRET, path);
    run_programs(command);
    (void)unlink(path);
    return 0;
}

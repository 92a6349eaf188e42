/* Fuzzes the frames that a service sends to an HTTPS or gRPC check. The response only grows, and both the response and
 * what the agent sends stay small. The first byte chooses the kind of check and the size of reads. */
#include "agent/checks/grpc.h"
#include "agent/checks/http2.h"
#include "fuzz/input.h"

enum { SENT_MAX = 32768 };

static void count_sent(void *context, const void *bytes, size_t size) {
    size_t *sent = context;
    (void)bytes;
    *sent += size;
    FUZZ_MUST(size > 0 && *sent <= SENT_MAX);
}

static void judge_response(const struct http2 *http2) {
    const struct http2_response *response = http2_response(http2);
    char failure[GRPC_FAILURE_SIZE];
    const enum grpc_verdict verdict = grpc_judge_response(response, failure);
    FUZZ_MUST(verdict != GRPC_FAILING || (is_one_line(failure) && strstr(failure, "hunter2") == NULL));
    FUZZ_MUST(verdict != GRPC_SERVING || (response->status == 200 && response->call_status == 0));
    FUZZ_MUST(response->location == NULL || strpbrk(response->location, "\r\n") == NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size};
    const unsigned options = input_u8(&input);
    struct target target;
    struct error error;
    size_t sent = 0, response_size = 0;
    FUZZ_MUST(target_read(&target, options % 2 == 1 ? "grpc://a:1/b" : "https://a/b?c", &error));
    struct http2 *http2 = http2_start(&target, count_sent, &sent);
    FUZZ_MUST(http2 != NULL && sent > 0);
    for (enum http2_progress progress = HTTP2_INCOMPLETE; progress == HTTP2_INCOMPLETE && input.left > 0;) {
        const size_t size_before = response_size;
        size_t part_size = 1 + (size_t)options * options / 2;
        const uint8_t *part = input_bytes(&input, &part_size);
        progress = http2_read(http2, (const char *)part, part_size);
        response_size = http2_response(http2)->body_size;
        FUZZ_MUST(progress != HTTP2_NO_MEMORY && response_size >= size_before && response_size <= HTTP2_RESPONSE_MAX);
    }
    judge_response(http2);
    http2_free(http2);
    return 0;
}

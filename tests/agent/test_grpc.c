/* Responses to a gRPC check that no gRPC library sends. long_grpc_checks.py has the others. */
#include "agent/checks/grpc.h"

#include <string.h>

#include "common/test.h"

#define HEAD "HTTP/2 200 \r\ncontent-type: application/grpc\r\n\r\n"
#define SERVING "\0\0\0\0\2\10\1"
#define OK "grpc-status: 0\r\n"
#define CASE(bytes, verdict, failure)                                                                                  \
    { bytes, sizeof(bytes) - 1, verdict, failure }

TEST(a_check_passes_only_with_a_message_and_a_status) {
    static const struct {
        const char *bytes;
        size_t size;
        enum grpc_verdict verdict;
        const char *failure;
    } cases[] = {
        CASE(HEAD SERVING OK, GRPC_SERVING, ""),
        CASE(HEAD SERVING, GRPC_INCOMPLETE, ""),
        CASE(HEAD SERVING "grpc-status: 0x\r\n", GRPC_INCOMPLETE, ""),
        CASE(HEAD OK, GRPC_FAILING, "no valid message"),
        CASE(HEAD "\1\0\0\0\2\10\1" OK, GRPC_FAILING, "no valid message"),
        CASE(HEAD "\0\377\377\377\377\10\1" OK, GRPC_FAILING, "no valid message"),
        CASE("HTTP/2 200 \r\ncontent-type: text/html\r\n\r\n" OK, GRPC_FAILING, "not gRPC: HTTP 200"),
        CASE("HTTP/2 503 \r\n\r\n" SERVING OK, GRPC_FAILING, "not gRPC: HTTP 503"),
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char failure[GRPC_FAILURE_SIZE] = "";
        assert_int_equal(grpc_judge_response(cases[i].bytes, cases[i].size, failure), cases[i].verdict);
        assert_non_null(strstr(failure, cases[i].failure));
    }
}

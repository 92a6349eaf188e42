/* Connections of checks, to a service in the same loop that answers with given bytes. */
#define _POSIX_C_SOURCE 200809L
#include "agent/checks/connection.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "common/test.h"

struct service {
    uv_loop_t loop;
    uv_tcp_t listener;
    const char *answer; /* NULL: none, and the connection stays open */
    char request[1000];
    uint16_t port;
    bool stays_open; /* after the answer */
    unsigned ended;
    enum health_result result;
    char complaint[400];
};

struct client {
    uv_tcp_t tcp;
    uv_write_t write;
    struct service *service;
};

/* ---- The service ---- */

static void on_closed(uv_handle_t *handle) {
    free(handle->data);
}

static void on_written(uv_write_t *write, int status) {
    struct client *client = write->data;
    assert_int_equal(status, 0);
    if (!client->service->stays_open) {
        uv_close((uv_handle_t *)&client->tcp, on_closed);
    }
}

static void provide_buffer(uv_handle_t *handle, size_t size, uv_buf_t *buffer) {
    struct service *service = ((struct client *)handle->data)->service;
    size_t length = strlen(service->request);
    (void)size;
    *buffer = uv_buf_init(service->request + length, (unsigned)(sizeof service->request - length - 1));
}

static void on_request(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer) {
    struct client *client = stream->data;
    const struct service *service = client->service;
    (void)buffer;
    if (size < 0) {
        uv_close((uv_handle_t *)stream, on_closed);
    } else if (service->answer != NULL && strstr(service->request, "\r\n\r\n") != NULL) {
        uv_buf_t answer = uv_buf_init((char *)service->answer, (unsigned)strlen(service->answer));
        if (!service->stays_open) {
            (void)uv_read_stop(stream);
        }
        assert_int_equal(uv_write(&client->write, stream, &answer, 1, on_written), 0);
    }
}

static void on_client(uv_stream_t *listener, int status) {
    struct service *service = listener->data;
    assert_int_equal(status, 0);
    struct client *client = calloc(1, sizeof *client);
    assert_non_null(client);
    client->service = service;
    (void)uv_tcp_init(&service->loop, &client->tcp);
    client->tcp.data = client->write.data = client;
    memset(service->request, 0, sizeof service->request);
    assert_int_equal(uv_accept(listener, (uv_stream_t *)&client->tcp), 0);
    assert_int_equal(uv_read_start((uv_stream_t *)&client->tcp, provide_buffer, on_request), 0);
}

static struct service *start_service(void) {
    struct service *service = calloc(1, sizeof *service);
    struct sockaddr_in at;
    int size = sizeof at;
    assert_non_null(service);
    assert_int_equal(uv_loop_init(&service->loop), 0);
    (void)uv_tcp_init(&service->loop, &service->listener);
    service->listener.data = service;
    (void)uv_ip4_addr("127.0.0.1", 0, &at);
    assert_int_equal(uv_tcp_bind(&service->listener, (struct sockaddr *)&at, 0), 0);
    assert_int_equal(uv_listen((uv_stream_t *)&service->listener, 8, on_client), 0);
    assert_int_equal(uv_tcp_getsockname(&service->listener, (struct sockaddr *)&at, &size), 0);
    service->port = ntohs(at.sin_port);
    return service;
}

static void end_service(struct service *service) {
    if (!uv_is_closing((uv_handle_t *)&service->listener)) {
        uv_close((uv_handle_t *)&service->listener, NULL);
    }
    assert_int_equal(uv_run(&service->loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&service->loop), 0);
    free(service);
}

/* ---- Checks ---- */

static void on_ended(void *context, enum health_result result, const char *complaint, const char *quote) {
    struct service *service = context;
    assert_int_equal(result == RESULT_PASSED, complaint == NULL);
    service->result = result;
    service->ended++;
    const bool has_quote = complaint != NULL && quote[0] != '\0';
    snprintf(service->complaint, sizeof service->complaint, "%s%s%s", complaint != NULL ? complaint : "passed",
             has_quote ? " | " : "", has_quote ? quote : "");
}

/* Returns "passed", or the complaint, with its quote after a bar. `format` has a place for the port. */
static const char *check(struct service *service, const char *format) {
    char text[100];
    struct target target;
    struct error error;
    snprintf(text, sizeof text, format, service->port);
    assert_true(target_read(&target, text, &error));
    service->ended = 0;
    (void)connection_start(&service->loop, &target, on_ended, service);
    assert_int_equal(service->ended, 0);
    while (service->ended == 0) {
        (void)uv_run(&service->loop, UV_RUN_ONCE);
    }
    assert_int_equal(service->ended, 1);
    return service->complaint;
}

TEST(the_status_decides) {
    static const char *const cases[][2] = {
        {"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", "passed"},
        {"HTTP/1.1 204 No Content\r\n\r\n", "passed"},
        {"HTTP/1.0 299 Fine\r\n\r\nuntil the end", "passed"},
        {"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nok", "passed"},
        {"HTTP/1.1 200 OK\r\nContent-Length: 99999999\r\n\r\nok", "passed"},
        {"HTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", "passed"},
        {"HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n", "HTTP 500"},
        {"HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1:1/\r\nContent-Length: 0\r\n\r\n", "HTTP 302"},
        {"HTTP/1.1 503 No\r\nContent-Length: 22\r\n\r\nno database\r\nask Peter", "HTTP 503 | no database"},
        {"HTTP/1.1 404 No\r\nContent-Length: 15\r\n\r\n<html>No</html>", "HTTP 404"},
        {"HTTP/1.1 200 OK\r\nContent-Length: 2\r\nContent-Length: 2\r\n\r\nok", "passed"},
        {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nContent-Length: 2\r\n\r\n2\r\nok\r\n0\r\n\r\n", "passed"},
        {"HTTP/1.1 500 No\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nno\r\n", "HTTP 500 | no"},
        {"HTTP/1.1 500 No\r\ncontent-length: 2, 2\r\nA (b): \1\r\n\r\nnot", "HTTP 500 | no"},
        {"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n", "closed the connection without a response"},
        {"HTTP/1.1 200 OK\n\nok", "passed"},
        {"HTTP/1.1 103\nA b : c\n\nHTTP/1.1 200\n\n", "passed"},
        {"HTTP/1.1 503 No\nContent-Length: 2\n\nno", "HTTP 503 | no"},
        {"\r\nHTTP/1.2  200\r\n\r\n", "passed"},
        {"HTTP/2 200 \1\r\n\r\n", "passed"},
        {"HTTP/1.1 2000 OK\r\n\r\n", "the response is not HTTP"},
        {"HTTP/1.1 20 OK\r\n\r\n", "the response is not HTTP"},
        {"HTTP/ 200 OK\r\n\r\n", "the response is not HTTP"},
        {"HTTP\r\n\r\n", "the response is not HTTP"},
        {"RTSP/1.0 200 OK\r\n\r\n", "the response is not HTTP"},
        {"SSH-2.0-OpenSSH_9.2\r\n", "the response is not HTTP"},
        {"", "closed the connection without a response"},
        {"HTTP/1.1 200", "closed the connection without a response"},
    };
    struct service *service = start_service();
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        service->answer = cases[i][0];
        assert_string_equal(check(service, "http://127.0.0.1:%u/health?a=1"), cases[i][1]);
    }
    end_service(service);
}

TEST(a_body_need_not_end) {
    struct service *service = start_service();
    service->stays_open = true;
    service->answer = "HTTP/1.1 200 OK\r\n\r\ndata: 1\n";
    assert_string_equal(check(service, "http://127.0.0.1:%u/"), "passed");
    service->answer = "HTTP/1.1 503 No\r\n\r\nbusy\n";
    assert_string_equal(check(service, "http://127.0.0.1:%u/"), "HTTP 503 | busy");
    end_service(service);
}

TEST(options_set_the_host_and_the_accepted_statuses) {
    struct service *service = start_service();
    service->answer = "HTTP/1.1 401 No\r\nContent-Length: 0\r\n\r\n";
    assert_string_equal(check(service, "http://127.0.0.1:%u/a host=shop.example status=401"), "passed");
    assert_non_null(strstr(service->request, "GET /a HTTP/1.1\r\nHost: shop.example\r\n"));
    service->answer = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
    assert_string_equal(check(service, "http://127.0.0.1:%u/a status=401"), "HTTP 200");
    end_service(service);
}

TEST(a_lack_of_descriptors_is_no_result) {
    struct service *service = start_service();
    struct rlimit usual;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &usual), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){3, usual.rlim_max}), 0);
    (void)check(service, "tcp:localhost:%u");
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &usual), 0);
    assert_int_equal(service->result, RESULT_NONE);
    end_service(service);
}

TEST(requests_name_path_and_host) {
    struct service *service = start_service();
    char expected[100];
    service->answer = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
    assert_string_equal(check(service, "http://localhost:%u/a?b#c"), "passed");
    snprintf(expected, sizeof expected, "GET /a?b HTTP/1.1\r\nHost: localhost:%u\r\n", service->port);
    assert_memory_equal(service->request, expected, strlen(expected));
    assert_string_equal(check(service, "http://127.0.0.1:%u?b"), "passed");
    assert_memory_equal(service->request, "GET /?b HTTP/1.1\r\n", 18);
    end_service(service);
}

TEST(a_port_passes_if_somebody_listens) {
    struct service *service = start_service();
    assert_string_equal(check(service, "tcp:localhost:%u"), "passed");
    assert_string_equal(check(service, "tcp:127.0.0.1:%u"), "passed");
    uv_close((uv_handle_t *)&service->listener, NULL);
    (void)uv_run(&service->loop, UV_RUN_DEFAULT);
    assert_string_equal(check(service, "tcp:localhost:%u"), "connection refused");
    assert_string_equal(check(service, "http://localhost:%u/"), "connection refused");
    end_service(service);
}

TEST(a_connection_can_be_stopped) {
    static const char *const texts[] = {"http://localhost:%u/", "http://127.0.0.1:%u/"};
    struct service *service = start_service();
    for (size_t i = 0; i < 2; i++) {
        char text[100];
        struct target target;
        struct error error;
        snprintf(text, sizeof text, texts[i], service->port);
        assert_true(target_read(&target, text, &error));
        service->ended = 0;
        struct connection *connection = connection_start(&service->loop, &target, on_ended, service);
        while (i == 1 && strstr(service->request, "\r\n\r\n") == NULL) { /* the service has the request, and hangs */
            (void)uv_run(&service->loop, UV_RUN_ONCE);
        }
        connection_stop(connection);
        while (service->ended == 0) {
            (void)uv_run(&service->loop, UV_RUN_ONCE);
        }
        assert_string_not_equal(service->complaint, "passed");
    }
    end_service(service);
}

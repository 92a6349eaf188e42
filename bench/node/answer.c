/* Datagrams that are answered: a process serves them, and this one sends them and counts the answers. */
#include "measure.h"
#include "selkie/schedule.h"
#include "selkie/uv.h"

#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { QUESTIONS = 50000, QUESTION_MOST = 120, WINDOW = 32, WAIT_MS = 50 };

static const unsigned char key[SELKIE_KEY_SIZE] = {7};

/* ---- The process that answers ---- */

static void give_buffer(uv_handle_t *handle, size_t size, uv_buf_t *buffer) {
    static char bytes[65536];
    (void)handle, (void)size;
    *buffer = uv_buf_init(bytes, sizeof bytes);
}

static void echo(uv_udp_t *handle, ssize_t size, const uv_buf_t *buffer, const struct sockaddr *from, unsigned flags) {
    (void)flags;
    if (size > 0) {
        uv_buf_t answer = uv_buf_init(buffer->base, (unsigned)size);
        (void)uv_udp_try_send(handle, &answer, 1, from);
    }
}

static uint16_t start_echo(uv_loop_t *loop, uv_udp_t *handle) {
    struct sockaddr_in address;
    int size = sizeof address;
    demand(uv_ip4_addr("127.0.0.1", 0, &address) == 0 && uv_udp_init(loop, handle) == 0 &&
               uv_udp_bind(handle, (struct sockaddr *)&address, 0) == 0 &&
               uv_udp_recv_start(handle, give_buffer, echo) == 0 &&
               uv_udp_getsockname(handle, (struct sockaddr *)&address, &size) == 0,
           "cannot start the echo");
    return ntohs(address.sin_port);
}

static uint16_t start_node(uv_loop_t *loop, selkie_uv *member, bool encrypted) {
    struct selkie_node_options node = {
        .struct_size = sizeof node, .keys = encrypted ? key : NULL, .key_count = encrypted};
    struct selkie_uv_options options = {.struct_size = sizeof options, .bind = "127.0.0.1:0", .node = &node};
    demand(selkie_uv_init(loop, member) == 0 && selkie_uv_start(member, &options) == 0, "cannot start a node");
    struct selkie_inet bound = selkie_uv_bound(member);
    return selkie_inet_port(&bound);
}

/* Tell the port, and answer until killed. */
static _Noreturn void serve(enum service service, int port_to) {
    uv_loop_t *loop = uv_default_loop();
    uv_udp_t handle;
    selkie_uv member;
    uint16_t port =
        service == SERVICE_ECHO ? start_echo(loop, &handle) : start_node(loop, &member, service == SERVICE_ENCRYPTED);
    demand(write(port_to, &port, sizeof port) == sizeof port, "cannot tell the port");
    uv_run(loop, UV_RUN_DEFAULT);
    _exit(0);
}

/* ---- Questions ---- */

struct questions {
    int socket;    /* connected to the service */
    bool is_kept;  /* what the node sends is kept, and not sent */
    bool answered; /* the node got an answer */
    unsigned count;
    size_t sizes[QUESTIONS];
    unsigned char bytes[QUESTIONS][QUESTION_MOST];
};

static uint64_t now(void *ctx) {
    (void)ctx;
    return selkie_clock_us();
}

static int keep_or_send(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    struct questions *questions = ctx;
    (void)to;
    if (!questions->is_kept) {
        return send(questions->socket, bytes, size, 0) < 0;
    }
    demand(size <= QUESTION_MOST && questions->count < QUESTIONS, "a question is too large");
    memcpy(questions->bytes[questions->count], bytes, size);
    questions->sizes[questions->count++] = size;
    return 0;
}

static void on_answer(void *ctx, const struct selkie_inet *address, uint64_t round_trip_us) {
    (void)address, (void)round_trip_us;
    ((struct questions *)ctx)->answered = true;
}

/* A node writes the questions. Those of an encrypted one differ, and count only after the two have greeted each
 * other. */
static void write_questions(struct questions *questions, const struct selkie_inet *service, bool encrypted) {
    struct selkie_host host = {
        .struct_size = sizeof host, .ctx = questions, .now = now, .send = keep_or_send, .ping_reply = on_answer};
    struct selkie_node_options options = {
        .struct_size = sizeof options, .host = &host, .keys = encrypted ? key : NULL, .key_count = encrypted};
    selkie_node *node = NULL;
    unsigned char bytes[1500];
    demand(selkie_inet_parse(&options.address, "127.0.0.1:1") && selkie_node_new(&node, &options) == 0,
           "cannot make a node");
    demand(selkie_node_ping(node, service) == 0, "cannot ping");
    while (!questions->answered) {
        struct pollfd readable = {.fd = questions->socket, .events = POLLIN};
        demand(poll(&readable, 1, 5000) == 1, "the service does not answer");
        ssize_t size = recv(questions->socket, bytes, sizeof bytes, 0);
        selkie_node_receive(node, service, bytes, size > 0 ? (size_t)size : 0);
    }
    questions->is_kept = true;
    while (questions->count < QUESTIONS) {
        demand(selkie_node_ping(node, service) == 0, "cannot ping");
    }
    selkie_node_free(node);
}

/* The echo gets questions as long as those of a node. */
static void fill_questions(struct questions *questions) {
    for (; questions->count < QUESTIONS; questions->count++) {
        questions->sizes[questions->count] = 15;
    }
}

/* ---- Measuring ---- */

/* Wait for as many answers; less come if some are lost. */
static unsigned count_answers(int socket, unsigned wanted) {
    char bytes[1500];
    unsigned count = 0;
    struct pollfd readable = {.fd = socket, .events = POLLIN};
    while (count < wanted && poll(&readable, 1, WAIT_MS) == 1) {
        while (count < wanted && recv(socket, bytes, sizeof bytes, MSG_DONTWAIT) > 0) {
            count++;
        }
    }
    return count;
}

static double seconds_of(pid_t process) {
    struct timespec time = {0};
    clockid_t clock;
    demand(clock_getcpuclockid(process, &clock) == 0 && clock_gettime(clock, &time) == 0, "cannot read its clock");
    return (double)time.tv_sec + (double)time.tv_nsec * 1e-9;
}

static double ask_all(const struct questions *questions, pid_t process) {
    unsigned answers = 0;
    double before = seconds_of(process);
    for (unsigned i = 0; i < QUESTIONS; i += WINDOW) {
        unsigned sent = 0;
        for (; sent < WINDOW && i + sent < QUESTIONS; sent++) {
            (void)send(questions->socket, questions->bytes[i + sent], questions->sizes[i + sent], 0);
        }
        answers += count_answers(questions->socket, sent);
    }
    demand(answers > QUESTIONS / 100 * 99, "answers are missing");
    return (seconds_of(process) - before) / answers * 1e6;
}

static pid_t start(enum service service, struct selkie_inet *address) {
    int ports[2];
    uint16_t port;
    demand(pipe(ports) == 0, "cannot make a pipe");
    pid_t process = fork();
    demand(process >= 0, "cannot fork");
    if (process == 0) {
        serve(service, ports[1]);
    }
    close(ports[1]);
    demand(read(ports[0], &port, sizeof port) == sizeof port, "the service does not start");
    close(ports[0]);
    demand(selkie_inet_parse(address, "127.0.0.1:1"), "the address is not valid");
    selkie_inet_set_port(address, port);
    return process;
}

double answer_us(enum service service) {
    static struct questions questions;
    struct sockaddr_storage to;
    struct selkie_inet address;
    pid_t process = start(service, &address);
    questions.socket = socket(AF_INET, SOCK_DGRAM, 0);
    questions.count = 0;
    questions.is_kept = questions.answered = false;
    demand(connect(questions.socket, (struct sockaddr *)&to, selkie_inet_to_sockaddr(&address, AF_INET, &to)) == 0,
           "cannot connect");
    if (service == SERVICE_ECHO) {
        fill_questions(&questions);
    } else {
        write_questions(&questions, &address, service == SERVICE_ENCRYPTED);
    }
    double us = ask_all(&questions, process);
    close(questions.socket);
    kill(process, SIGKILL);
    waitpid(process, NULL, 0);
    return us;
}

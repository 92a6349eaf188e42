/* selkie/inet.h and selkie/schedule.h: loopback, the placeholder, refused datagrams, and the clock for hosts. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/inet.h"

#include "check.h"
#include "selkie/schedule.h"

#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static bool is_loopback(const char *text) {
    struct selkie_inet inet;
    CHECK(selkie_inet_parse(&inet, text));
    return selkie_inet_is_loopback(&inet);
}

static int open_socket(struct selkie_inet *address) {
    struct sockaddr_in bound;
    socklen_t size = sizeof bound;
    CHECK(selkie_inet_parse(address, "127.0.0.1:0"));
    int descriptor = selkie_inet_open(address);
    CHECK(descriptor >= 0 && getsockname(descriptor, (struct sockaddr *)&bound, &size) == 0);
    selkie_inet_set_port(address, ntohs(bound.sin_port));
    return descriptor;
}

/* A socket that is connected to itself keeps its port, and refuses the datagrams of all others. */
static void refusals(void) {
    struct selkie_inet own, other, by;
    struct pollfd sender = {open_socket(&own), POLLIN, 0};
    int refuser = open_socket(&other);
    const struct sockaddr_in itself = {
        .sin_family = AF_INET, .sin_port = htons(selkie_inet_port(&other)), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    CHECK(connect(refuser, (const struct sockaddr *)&itself, sizeof itself) == 0);
    if (selkie_inet_hear_refusals(sender.fd)) {
        CHECK(!selkie_inet_next_refusal(sender.fd, &by));
        CHECK(selkie_inet_send(sender.fd, &other, "hello", 5) && poll(&sender, 1, 60000) == 1);
        CHECK(selkie_inet_next_refusal(sender.fd, &by) && selkie_inet_port(&by) == selkie_inet_port(&other));
    }
    CHECK(close(sender.fd) == 0 && close(refuser) == 0);
}

int main(void) {
    char text[SELKIE_INET_TEXT_SIZE];
    const struct selkie_inet placeholder = selkie_inet_placeholder(7946);
    CHECK(is_loopback("127.1.2.3:1") && is_loopback("[::1]:1") && !is_loopback("10.0.0.1:1"));
    CHECK(selkie_inet_is_placeholder(&placeholder) && selkie_inet_generation(&placeholder) == 0);
    CHECK(strcmp(selkie_inet_format(&placeholder, text), "192.0.0.8:7946") == 0);
    uint64_t before = selkie_clock_with_sleep_us(NULL);
    refusals();
    CHECK(before > 0 && selkie_clock_with_sleep_us(NULL) >= before);
    return 0;
}

/* selkie/inet.h: an identity is made of text, fields and socket addresses, and two sockets on loopback reach each other. */
#include "selkie/inet.h"

#include "check.h"

#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

static void text_and_fields(void) {
    struct selkie_inet inet, other;
    char text[SELKIE_INET_TEXT_SIZE];
    CHECK(selkie_inet_parse(&inet, "127.0.0.1:7946"));
    CHECK(!selkie_inet_parse(&other, "nowhere") && selkie_inet_complaint("nowhere") != NULL);
    CHECK(selkie_inet_complaint("127.0.0.1:7946") == NULL);
    CHECK(strcmp(selkie_inet_format(&inet, text), "127.0.0.1:7946") == 0);
    CHECK(memcmp(inet.ip, "\0\0\0\0\0\0\0\0\0\0\xff\xff\x7f\0\0\1", sizeof inet.ip) == 0);
    CHECK(inet.port[0] == 7946 / 256 && inet.port[1] == 7946 % 256 && selkie_inet_port(&inet) == 7946);
    CHECK(selkie_inet_is_v4(&inet) && !selkie_inet_is_unspecified(&inet));
    other = inet;
    selkie_inet_set_generation(&other, selkie_inet_generation_now());
    CHECK(other.generation[7] == (unsigned char)selkie_inet_generation(&other));
    CHECK(selkie_inet_generation(&other) > UINT64_C(1700000000000) && selkie_inet_same_address(&inet, &other));
    selkie_inet_set_port(&other, 1);
    CHECK(!selkie_inet_same_address(&inet, &other));
    CHECK(selkie_inet_type()->size == sizeof inet && selkie_inet_type()->addr_size == SELKIE_INET_ADDR_SIZE);
}

static void socket_addresses(void) {
    struct selkie_inet inet, back;
    struct sockaddr_storage storage;
    CHECK(selkie_inet_parse(&inet, "127.0.0.1:7946"));
    socklen_t size = selkie_inet_to_sockaddr(&inet, AF_UNSPEC, &storage);
    CHECK(size == sizeof(struct sockaddr_in) && storage.ss_family == AF_INET);
    CHECK(selkie_inet_from_sockaddr(&back, (const struct sockaddr *)&storage, size));
    CHECK(memcmp(&inet, &back, sizeof inet) == 0);
    CHECK(selkie_inet_to_sockaddr(&inet, AF_INET6, &storage) == sizeof(struct sockaddr_in6));
}

static void packets(void) {
    struct selkie_inet a, b, from;
    char bytes[16];
    CHECK(selkie_inet_parse(&a, "127.0.0.1:0") && selkie_inet_parse(&b, "127.0.0.1:0"));
    struct pollfd receiver = {.fd = selkie_inet_open(&a), .events = POLLIN};
    int sender = selkie_inet_open(&b);
    CHECK(receiver.fd >= 0 && sender >= 0 && selkie_inet_port(&a) != 0);
    CHECK(selkie_inet_receive(receiver.fd, bytes, sizeof bytes, &from) == 0);
    CHECK(selkie_inet_send(sender, &a, "hello", 5));
    CHECK(poll(&receiver, 1, 10000) == 1);
    CHECK(selkie_inet_receive(receiver.fd, bytes, sizeof bytes, &from) == 5 && memcmp(bytes, "hello", 5) == 0);
    CHECK(selkie_inet_same_address(&from, &b));
    close(receiver.fd);
    close(sender);
}

int main(void) {
    text_and_fields();
    socket_addresses();
    packets();
    return 0;
}

#include "fuzz/loopback.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "fuzz/input.h"

static int listener = -1;
static struct sockaddr_in address;

uint16_t loopback_port(void) {
    if (listener < 0) {
        socklen_t size = sizeof address;
        address = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
        listener = socket(AF_INET, SOCK_STREAM, 0);
        FUZZ_MUST(listener >= 0 && bind(listener, (struct sockaddr *)&address, size) == 0);
        FUZZ_MUST(listen(listener, 1) == 0 && getsockname(listener, (struct sockaddr *)&address, &size) == 0);
    }
    return ntohs(address.sin_port);
}

int loopback_connect(void) {
    int client = socket(AF_INET, SOCK_STREAM, 0);
    (void)loopback_port();
    FUZZ_MUST(client >= 0 && connect(client, (struct sockaddr *)&address, sizeof address) == 0);
    return client;
}

int loopback_accept(void) {
    int server = accept(listener, NULL, NULL);
    FUZZ_MUST(server >= 0);
    return server;
}

void loopback_close(int socket) {
    static const struct linger reset = {.l_onoff = 1, .l_linger = 0};
    (void)setsockopt(socket, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    close(socket);
}

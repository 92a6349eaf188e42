/* Prints the address to which a program would connect, for each of COUNT look-ups: resolve NAME COUNT */
#define _POSIX_C_SOURCE 200809L
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

int main(int argc, char **argv) {
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    char text[100];
    for (long count = argc == 3 ? strtol(argv[2], NULL, 10) : 0; count > 0; count--) {
        struct addrinfo *found;
        const int failed = getaddrinfo(argv[1], NULL, &hints, &found);
        if (failed != 0) {
            puts(failed == EAI_AGAIN ? "failure" : "nothing");
            continue;
        }
        puts(getnameinfo(found->ai_addr, found->ai_addrlen, text, sizeof text, NULL, 0, NI_NUMERICHOST) == 0 ? text
                                                                                                             : "?");
        freeaddrinfo(found);
    }
    return 0;
}

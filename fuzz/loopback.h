/* TCP on 127.0.0.1, for targets whose parser is fed by libuv. All sockets block, and failures abort. */
#ifndef SELKIE_FUZZ_LOOPBACK_H
#define SELKIE_FUZZ_LOOPBACK_H

#include <stdint.h>

/* The port of a listener that lives as long as the process. */
uint16_t loopback_port(void);

int loopback_connect(void);
int loopback_accept(void);

/* Close with a reset: thousands of runs a second would otherwise fill all ports with TIME_WAIT. */
void loopback_close(int socket);

#endif

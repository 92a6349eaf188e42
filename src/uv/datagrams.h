/* Sends and receives the datagrams of a UDP socket, many per system call where the kernel can (UDP_SEGMENT and UDP_GRO
 * of Linux). The network sees the same datagrams in the same order either way. */
#ifndef SELKIE_UV_DATAGRAMS_H
#define SELKIE_UV_DATAGRAMS_H

#include "selkie/inet.h"

enum {
    BATCH_DATAGRAMS_MAX = 44, /* of 1,400 bytes, in the 64 KiB of one call */
    BATCH_DATAGRAM_MIN = 400, /* smaller datagrams are probes and acks, which must not wait */
    BATCH_BYTES = 65536
};

/* Consecutive datagrams of one size to one address, of which only the last may be shorter. */
struct send_batch {
    int socket, family;
    bool has_offload;
    bool is_corked;
    struct selkie_inet to; /* of the last datagram */
    size_t datagram_size;  /* of the last datagram; 0: the next datagram is sent at once */
    size_t size;           /* of the datagrams that wait in `bytes` */
    unsigned char bytes[BATCH_BYTES];
};

/* What one call has read: datagrams from one address, of which only the last may be shorter. */
struct receive_batch {
    struct selkie_inet from;
    size_t count, datagram_size, size;
    unsigned char bytes[BATCH_BYTES];
};

/* Turns on the offloads that the kernel has. From then on, only datagrams_receive may read from the socket. */
void datagrams_init(struct send_batch *batch, int socket, int family);

/* Between these calls, datagrams may wait for others. Uncorking sends them. */
void datagrams_cork(struct send_batch *batch);
void datagrams_uncork(struct send_batch *batch);

/* Returns 0 or an errno. If a datagram fails after it has waited, it is lost silently. But the next datagram does not
 * wait, so an error that lasts is reported. */
int datagrams_send(struct send_batch *batch, const struct selkie_inet *to, const void *bytes, size_t size);

/* Returns false if the socket is empty. The count is 0 after an error that refers to a datagram that we sent. */
bool datagrams_receive(int socket, struct receive_batch *batch);

/* Returns a datagram of the batch, and writes its size. */
const unsigned char *datagrams_at(const struct receive_batch *batch, size_t index, size_t *size);

#endif

#define _GNU_SOURCE /* for the platform layer */

#include "uv/datagrams.h"

#include <string.h>

#include "base/minmax.h"
#include "base/panic.h"
#include "platform/tuning.h"

void datagrams_init(struct send_batch *batch, int socket, int family) {
    batch->socket = socket;
    batch->family = family;
    batch->has_offload = socket_enable_batches(socket);
}

/* ---- Sending ---- */

static bool send_with_offload(const struct send_batch *batch) {
    struct sockaddr_storage address;
    const socklen_t address_size = selkie_inet_to_sockaddr(&batch->to, batch->family, &address);
    return socket_send_batch(batch->socket, batch->bytes, batch->size, batch->datagram_size, &address, address_size);
}

/* The kernel refuses the offload on some routes: with IPsec, on a device without checksum offload, or if the datagrams
 * need fragmentation. A pending ICMP error fails the call too. Routes change, so each batch tries the offload again. */
static void flush_batch(struct send_batch *batch) {
    bool is_sent = batch->size > batch->datagram_size && send_with_offload(batch), has_failed = false;
    for (size_t at = 0; !is_sent && at < batch->size; at += batch->datagram_size) {
        size_t size = min_size(batch->size - at, batch->datagram_size);
        has_failed |= !selkie_inet_send(batch->socket, &batch->to, batch->bytes + at, size);
    }
    batch->size = 0;
    if (has_failed) {
        batch->datagram_size = 0;
    }
}

/* A full-size datagram that follows another is part of a stream. A shorter datagram can end a batch that has begun. */
static bool joins_batch(const struct send_batch *batch, const struct selkie_inet *to, size_t size) {
    if (!batch->is_corked || size == 0 || !selkie_inet_same_address(to, &batch->to)) {
        return false;
    }
    const bool ends_batch = size < batch->datagram_size && batch->size > 0;
    return size == batch->datagram_size || ends_batch;
}

int datagrams_send(struct send_batch *batch, const struct selkie_inet *to, const void *bytes, size_t size) {
    if (!joins_batch(batch, to, size)) {
        flush_batch(batch);
        int error = selkie_inet_send(batch->socket, to, bytes, size) ? 0 : errno;
        batch->to = *to;
        const bool may_start_stream = error == 0 && batch->has_offload && size >= BATCH_DATAGRAM_MIN;
        batch->datagram_size = may_start_stream ? size : 0;
        return error;
    }
    SELKIE_ASSERT(size <= sizeof batch->bytes - batch->size);
    memcpy(batch->bytes + batch->size, bytes, size);
    batch->size += size;
    if (size < batch->datagram_size || batch->size == BATCH_DATAGRAMS_MAX * size) {
        flush_batch(batch);
    }
    return 0;
}

void datagrams_cork(struct send_batch *batch) {
    batch->is_corked = true;
}

void datagrams_uncork(struct send_batch *batch) {
    batch->is_corked = false;
    flush_batch(batch);
}

/* ---- Receiving ---- */

bool datagrams_receive(int socket, struct receive_batch *batch) {
    struct sockaddr_storage address;
    socklen_t address_size;
    size_t joined;
    const ptrdiff_t size =
        socket_receive_batch(socket, batch->bytes, sizeof batch->bytes, &joined, &address, &address_size);
    batch->count = batch->size = 0;
    if (size < 0) {
        return errno != EAGAIN && errno != EWOULDBLOCK;
    }
    if (selkie_inet_from_sockaddr(&batch->from, (struct sockaddr *)&address, address_size)) {
        batch->size = (size_t)size;
        batch->datagram_size = joined > 0 ? joined : batch->size;
        batch->count = joined > 0 ? (batch->size + joined - 1) / joined : 1;
    }
    return true;
}

const unsigned char *datagrams_at(const struct receive_batch *batch, size_t index, size_t *size) {
    SELKIE_ASSERT(index < batch->count);
    *size = min_size(batch->size - index * batch->datagram_size, batch->datagram_size);
    return batch->bytes + index * batch->datagram_size;
}

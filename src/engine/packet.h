/* Writes and sends packets. */
#ifndef SELKIE_ENGINE_PACKET_H
#define SELKIE_ENGINE_PACKET_H

#include "engine/state.h"

/* Sends a message to `destination`. `peer` (aligned) and `number` are for the messages that have them. */
void packet_send(selkie *engine, enum selkie_message message, const void *destination, const void *peer,
                 uint8_t number);

/* Asks `helper` to probe `target` (aligned) for us. With `nack`, the helper also reports if it gets no answer. Returns
 * false if the message does not fit. */
bool packet_send_ping_req(selkie *engine, const void *helper, const void *target, uint8_t number, bool nack);

/* Computes what packets have room for, after a change of our identity or of max_packet_size. */
void packet_compute_limits(selkie *engine);

/* Sends a notice: a Gossip whose only update is what we believe about the receiver's address. Only for send_notice,
 * which knows when members get one. */
void packet_send_notice(selkie *engine, const void *destination);

/* Sends a Gossip whose only update is that of the member in this slot. */
void packet_send_update(selkie *engine, const void *destination, uint32_t slot);

/* Sends a message whose header is followed by what `body` writes. */
typedef void packet_body(selkie *engine, struct selkie_writer *writer, const void *ctx);
void packet_send_body(selkie *engine, enum selkie_message message, const void *destination, packet_body *body,
                      const void *ctx);

/* Writes a member, without the fields that the codec does not support. Returns false if it does not fit or cannot be
 * encoded; the writer is then unchanged. */
bool packet_put_member(const selkie *engine, struct selkie_writer *writer, const struct selkie_member *member);

/* Returns true if packets have room for an update of this size. */
bool packet_fits_update(const selkie *engine, size_t member_size);

/* Writes the member in this slot. */
bool packet_put_slot(const selkie *engine, struct selkie_writer *writer, uint32_t slot);

/* Returns the size of an encoded member, or 0 if it cannot be encoded. */
size_t packet_member_size(selkie *engine, const struct selkie_member *member);

/* The same for the member in this slot. */
size_t packet_slot_size(selkie *engine, uint32_t slot);

#endif

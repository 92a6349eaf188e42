/* The trace: packets, notifications and calls as lines of text. */
#include "sim/trace.h"

#include "sim/observer.h"
#include "sim/parse.h"

#include <inttypes.h>
#include <string.h>

#define UPDATES_SHOWN 8u

void trace_time(FILE *out, uint64_t time_us) {
    fprintf(out, "%6" PRIu64 ".%06" PRIu64, time_us / 1000000, time_us % 1000000);
}

static void print_number(FILE *out, uint32_t member) {
    if (member == SELKIE_SIM_NOBODY) {
        fprintf(out, "m?");
    } else {
        fprintf(out, "m%" PRIu32, member);
    }
}

void trace_identity(const selkie_sim *sim, FILE *out, const void *identity) {
    const unsigned char *bytes = identity;
    print_number(out, selkie_sim_member_at(sim, identity));
    for (size_t i = sim->type.addr_size; i < sim->type.size; i++) {
        fprintf(out, "%s%02x", i == sim->type.addr_size ? "." : "", bytes[i]);
    }
}

/* ---- Packets ---- */

static void print_message(const selkie_sim *sim, FILE *out, const struct selkie_header *header) {
    fprintf(out, "  %s", selkie_message_name(header->message));
    if (selkie_message_has_number(header->message)) {
        fprintf(out, " #%u", header->probe_number);
    }
    if (header->peer != NULL) {
        bool target = header->message == SELKIE_PING_REQ || header->message == SELKIE_INDIRECT_ACK ||
                      header->message == SELKIE_NACK;
        fprintf(out, target ? " target " : " origin ");
        trace_identity(sim, out, header->peer);
    }
}

static void print_member(const selkie_sim *sim, FILE *out, const struct selkie_member *member) {
    static const char *const states[] = {"alive", "suspect", "down"};
    trace_identity(sim, out, member->identity);
    fprintf(out, " %s %u", member->state <= SELKIE_DOWN ? states[member->state] : "?", member->incarnation);
    if ((member->flags & SELKIE_LEFT) != 0) {
        fprintf(out, " left");
    }
    if (member->accuser != NULL) {
        fprintf(out, " says ");
        trace_identity(sim, out, member->accuser);
    }
}

static void print_updates(const selkie_sim *sim, FILE *out, const struct parsed_packet *packet) {
    for (uint32_t i = 0; i < packet->update_count && i < UPDATES_SHOWN; i++) {
        fprintf(out, i == 0 ? ": " : ", ");
        print_member(sim, out, &packet->updates[i]);
    }
    if (packet->update_count > UPDATES_SHOWN) {
        fprintf(out, " and %" PRIu32 " more", packet->update_count - UPDATES_SHOWN);
    }
}

static void print_packet(const selkie_sim *sim, FILE *out, const struct parsed_packet *packet) {
    trace_identity(sim, out, packet->header.source);
    if (packet->header.source_incarnation > 0) {
        fprintf(out, " at %u", packet->header.source_incarnation);
    }
    fprintf(out, " > ");
    trace_identity(sim, out, packet->header.destination);
    print_message(sim, out, &packet->header);
    print_updates(sim, out, packet);
    if (packet->broadcast_count > 0) {
        fprintf(out, "; %" PRIu32 " broadcast%s of %zu bytes", packet->broadcast_count,
                packet->broadcast_count == 1 ? "" : "s", packet->broadcast_bytes);
    }
}

static void print_sent(const selkie_sim *sim, FILE *out, const struct journal_entry *entry, const void *bytes,
                       size_t size) {
    struct parsed_packet packet = {0};
    if (!parse_packet(&packet, sim, bytes, size)) {
        print_number(out, entry->member);
        fprintf(out, " > ");
        print_number(out, entry->other);
        fprintf(out, "  %" PRIu64 " bytes that do not decode", entry->value);
    } else {
        print_packet(sim, out, &packet);
        if (size < entry->value) {
            fprintf(out, " (and what is cut off here)");
        }
    }
    parse_free(&packet);
}

static void print_start(const selkie_sim *sim, FILE *out, const void *bytes, size_t size) {
    struct parsed_packet packet = {0};
    if (parse_header(&packet, sim, bytes, size)) {
        print_message(sim, out, &packet.header);
    } else {
        fprintf(out, "  junk");
    }
}

static void print_delivered(const selkie_sim *sim, FILE *out, const struct journal_entry *entry, const void *bytes,
                            size_t size) {
    print_number(out, entry->member);
    fprintf(out, " < ");
    print_number(out, entry->other);
    print_start(sim, out, bytes, size);
    fprintf(out, " after %" PRIu64 " us", entry->value);
}

static void print_undelivered(const selkie_sim *sim, FILE *out, const struct journal_entry *entry, const void *bytes,
                              size_t size) {
    static const char *const fates[] = {
        [FATE_LOST] = "is lost",
        [FATE_CUT] = "is cut off",
        [FATE_UNHEARD] = "is not heard",
        [FATE_OVERFLOWED] = "overflows the inbox",
        [FATE_THROTTLED] = "overflows the sender",
        [FATE_DUPLICATED] = "comes twice",
        [FATE_REFUSED] = "was refused",
    };
    print_number(out, entry->member);
    fprintf(out, " > ");
    print_number(out, entry->other);
    print_start(sim, out, bytes, size);
    fprintf(out, " %s", fates[entry->detail]);
}

/* ---- Notifications ---- */

static bool is_about_ourselves(unsigned kind) {
    return kind == SELKIE_NOTIFY_ACTIVE || kind == SELKIE_NOTIFY_IDLE || kind == SELKIE_NOTIFY_DEFUNCT;
}

static void print_notification(const selkie_sim *sim, FILE *out, const struct journal_entry *entry,
                               const unsigned char *bytes, size_t size) {
    size_t width = sim->type.size;
    struct selkie_member member = {.incarnation = (uint16_t)entry->value,
                                   .state = (uint8_t)(entry->value >> 16),
                                   .flags = (uint8_t)(entry->value >> 24)};
    trace_identity(sim, out, bytes);
    fprintf(out, "  %s", selkie_notification_name(entry->detail));
    if (size >= 3 * width) {
        fprintf(out, " ");
        trace_identity(sim, out, bytes + 2 * width);
        fprintf(out, " >");
    }
    if (size >= 2 * width && !is_about_ourselves(entry->detail)) {
        fprintf(out, " ");
        member.identity = bytes + width;
        print_member(sim, out, &member);
    }
    if (entry->detail == SELKIE_NOTIFY_PROBE_FAILED) {
        fprintf(out, " #%u", (unsigned)(uint8_t)(entry->value >> 32));
    }
    if ((entry->value >> 40 & 1u) != 0) {
        fprintf(out, " (a timer)");
    }
}

void trace_line(const selkie_sim *sim, FILE *out, const struct journal_entry *entry, const void *bytes, size_t size) {
    trace_time(out, entry->time_us);
    fprintf(out, "  ");
    switch (entry->kind) {
    case JOURNAL_SENT:
        print_sent(sim, out, entry, bytes, size);
        break;
    case JOURNAL_DELIVERED:
        print_delivered(sim, out, entry, bytes, size);
        break;
    case JOURNAL_UNDELIVERED:
        print_undelivered(sim, out, entry, bytes, size);
        break;
    case JOURNAL_NOTIFICATION:
        print_notification(sim, out, entry, bytes, size);
        break;
    default:
        fprintf(out, "%.*s", (int)size, (const char *)bytes);
        break;
    }
    fprintf(out, "\n");
}

/* ---- Members of an entry ---- */

static bool is_in_packet(const selkie_sim *sim, const struct parsed_packet *packet, uint32_t member) {
    if (packet->header.peer != NULL && selkie_sim_member_at(sim, packet->header.peer) == member) {
        return true;
    }
    for (uint32_t i = 0; i < packet->update_count; i++) {
        if (selkie_sim_member_at(sim, packet->updates[i].identity) == member) {
            return true;
        }
    }
    return false;
}

static bool speaks_of(const selkie_sim *sim, const void *bytes, size_t size, uint32_t member) {
    struct parsed_packet packet = {0};
    bool speaks = parse_packet(&packet, sim, bytes, size) && is_in_packet(sim, &packet, member);
    parse_free(&packet);
    return speaks;
}

bool trace_concerns(const selkie_sim *sim, const struct journal_entry *entry, const void *bytes, uint32_t member) {
    if (entry->kind == JOURNAL_SCENARIO || entry->member == member || entry->other == member) {
        return true;
    }
    return entry->kind == JOURNAL_SENT && speaks_of(sim, bytes, entry->size, member);
}

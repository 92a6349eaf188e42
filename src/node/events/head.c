#include "node/events/head.h"

#include <sodium.h>
#include <string.h>

#include "node/core/codec.h"

enum { EVENT_V6 = 1, EVENT_KIND_SHIFT = 1, EVENT_HEAD_V4 = 1 + 8 + 12 };

size_t event_head_size(const struct selkie_inet *sender) {
    return selkie_inet_is_v4(sender) ? EVENT_HEAD_V4 : EVENT_HEAD_MAX;
}

uint64_t event_head_put(struct selkie_writer *writer, unsigned kind, uint64_t time, const struct selkie_inet *sender) {
    const struct selkie_writer before = *writer;
    selkie_put_u8(writer, (uint8_t)(kind << EVENT_KIND_SHIFT | (selkie_inet_is_v4(sender) ? 0u : EVENT_V6)));
    selkie_put_u64(writer, time);
    codec_put_identity(writer, sender);
    return codec_hash(0, before.next, before.left - writer->left);
}

/* Reads what follows the header of a signed event (P42.7): the size of the body, the body, the certificate and the
 * signature, which is not verified here. Removes the mark of a signed event from head->kind. */
static bool read_signed_body(struct selkie_reader *reader, struct event_header *head) {
    uint16_t text_size;
    if (!selkie_get_u16(reader, &text_size) || text_size > reader->left) {
        return false;
    }
    head->kind -= EVENT_KIND_SIGNED;
    head->text = reader->next;
    head->text_size = text_size;
    reader->next += text_size;
    reader->left -= text_size;
    return certificate_read(reader, &head->certificate) && reader->left == SIGNATURE_SIZE;
}

/* An event begins with one byte, whose lowest bit says whether the sender's address is IPv6, and whose other bits are
 * the kind. Then come the Lamport time, which is never 0, and the sender's identity. The rest is the body. */
bool event_head_read_fields(const void *bytes, size_t size, struct event_header *head) {
    struct selkie_reader reader = {bytes, size, false};
    uint8_t flags = 0;
    if (size > EVENT_MAX || !selkie_get_u8(&reader, &flags) || !selkie_get_u64(&reader, &head->time) ||
        head->time == 0 || !codec_get_identity(&reader, &head->sender, (flags & EVENT_V6) != 0)) {
        return false;
    }
    head->kind = flags >> EVENT_KIND_SHIFT;
    head->text = reader.next;
    head->text_size = reader.left;
    head->certificate = (struct certificate){0};
    /* The signed kinds are those from EVENT_KIND_SIGNED to just below twice that. */
    const bool is_signed = head->kind / EVENT_KIND_SIGNED == 1; /* higher kinds belong to later versions */
    return !is_signed || read_signed_body(&reader, head);
}

/* Also computes head->id, by which we recognise copies of an event. For an unsigned event the ID is a hash of the
 * header (P32.13). For a signed event it is a cryptographic hash of all bytes but the signature, so that nobody can
 * suppress the event by first sending another one with its ID (P42.8). */
bool event_head_read(const void *bytes, size_t size, struct event_header *head) {
    unsigned char hash[crypto_generichash_BYTES_MIN];
    if (!event_head_read_fields(bytes, size, head)) {
        return false;
    }
    if (head->certificate.bytes == NULL) {
        head->id = codec_hash(0, bytes, size - head->text_size);
        return true;
    }
    crypto_generichash(hash, sizeof hash, bytes, size - SIGNATURE_SIZE, NULL, 0);
    return selkie_get_u64(&(struct selkie_reader){hash, sizeof hash, false}, &head->id);
}

bool query_is_reserved(const char *name) {
    static const char prefix[] = "selkie:";
    return strncmp(name, prefix, sizeof prefix - 1) == 0;
}

/* Points *texts at a list of zero-terminated strings, which ends with an empty string, and advances the reader past the
 * list. Returns false if the list does not end within the input. */
static bool get_list(struct selkie_reader *reader, const char **texts) {
    *texts = (const char *)reader->next;
    for (const char *text = *texts; !reader->failed;) {
        const char *end = memchr(text, '\0', reader->left);
        if (end == NULL) {
            return false;
        }
        reader->left -= (size_t)(end + 1 - text);
        reader->next = (const unsigned char *)end + 1;
        if (end == text) {
            return true;
        }
        text = end + 1;
    }
    return false;
}

bool event_head_read_query(const void *text, size_t size, struct query_header *head) {
    size_t name_size = strlen(text) + 1;
    struct selkie_reader reader = {(const unsigned char *)text + name_size, size - name_size, false};
    bool good = selkie_get_u64(&reader, &head->id) && selkie_get_u32(&reader, &head->lifetime_ms) &&
                get_list(&reader, &head->names) && get_list(&reader, &head->tags);
    head->size = size - reader.left;
    return good && head->lifetime_ms <= QUERY_LIFETIME_MAX / 1000;
}

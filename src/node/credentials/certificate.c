#include "node/credentials/certificate.h"

#include <string.h>

#include "base/cursor.h"
#include "base/minmax.h"

#define GROUP_PREFIX "*."

/* ---- Names ---- */

/* Returns the length of the label at the start of `text`, or 0 if it is not valid. */
static size_t label_length(const char *text) {
    const size_t length = strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-_");
    if (length == 0 || text[0] == '-' || text[length - 1] == '-') {
        return 0;
    }
    return length;
}

/* Returns the number of labels, or 0 if this is no host name. */
static unsigned count_labels(const char *name) {
    for (unsigned count = 1;; count++) {
        const size_t length = label_length(name);
        if (length == 0) {
            return 0;
        }
        if (name[length] != '.') {
            return name[length] == '\0' ? count : 0;
        }
        name += length + 1;
    }
}

static bool is_group(const char *name) {
    return strncmp(name, GROUP_PREFIX, strlen(GROUP_PREFIX)) == 0;
}

bool certified_name_is_valid(const char *name) {
    if (strlen(name) > CERTIFIED_NAME_MAX) {
        return false;
    }
    if (is_group(name)) {
        return count_labels(name + strlen(GROUP_PREFIX)) == 1;
    }
    return count_labels(name) == 1 || count_labels(name) > 2; /* names with two labels belong to groups */
}

bool certified_name_covers(const char *name, const char *member) {
    if (!is_group(name)) {
        return strcmp(name, member) == 0;
    }
    const size_t length = label_length(member);
    return length > 0 && strlen(member) <= CERTIFIED_NAME_MAX && strcmp(member + length, name + 1) == 0;
}

/* ---- Reading ---- */

static const char *take_string(struct selkie_reader *reader, size_t length_max) {
    const unsigned char *end = reader->failed ? NULL : memchr(reader->next, 0, min_size(reader->left, length_max + 1));
    return end != NULL ? (const char *)reader_take(reader, (size_t)(end - reader->next) + 1) : NULL;
}

static const char *take_name(struct selkie_reader *reader) {
    const char *name = take_string(reader, CERTIFIED_NAME_MAX);
    return name != NULL && certified_name_is_valid(name) ? name : NULL;
}

bool certificate_read(struct selkie_reader *reader, struct certificate *certificate) {
    struct certificate parsed = {.bytes = reader->next};
    uint8_t version;
    if (!selkie_get_u8(reader, &version) || version != CERTIFICATE_VERSION || !selkie_get_u64(reader, &parsed.serial)) {
        return false;
    }
    parsed.signing_key = reader_take(reader, PUBLIC_KEY_SIZE);
    parsed.exchange_key = reader_take(reader, PUBLIC_KEY_SIZE);
    parsed.name = take_name(reader);
    parsed.rights = take_string(reader, RIGHTS_MAX);
    if (parsed.name == NULL || parsed.rights == NULL || !rights_is_text(parsed.rights) ||
        !reader_pass(reader, SIGNATURE_SIZE)) {
        return false;
    }
    parsed.size = (size_t)(reader->next - parsed.bytes);
    *certificate = parsed;
    return true;
}

bool revocation_read(struct selkie_reader *reader, struct revocation *revocation) {
    struct revocation parsed = {.bytes = reader->next};
    selkie_get_u64(reader, &parsed.before);
    parsed.name = take_name(reader);
    if (parsed.name == NULL || !reader_pass(reader, SIGNATURE_SIZE)) {
        return false;
    }
    parsed.size = (size_t)(reader->next - parsed.bytes);
    *revocation = parsed;
    return true;
}

struct certificate certificate_copy(const struct certificate *certificate, unsigned char *bytes) {
    struct selkie_reader reader = {memcpy(bytes, certificate->bytes, certificate->size), certificate->size, false};
    struct certificate copy = {0};
    (void)certificate_read(&reader, &copy);
    copy.authority = certificate->authority;
    return copy;
}

/* ---- Signatures ---- */

static bool ends_with_signature(const char *context, const unsigned char *bytes, size_t size,
                                const unsigned char *key) {
    const size_t signed_size = size - SIGNATURE_SIZE;
    return signature_is_valid(bytes + signed_size, context, bytes, signed_size, key);
}

bool certificate_is_signed_by(const struct certificate *certificate, const unsigned char key[PUBLIC_KEY_SIZE]) {
    return ends_with_signature(CONTEXT_CERTIFICATE, certificate->bytes, certificate->size, key);
}

bool revocation_is_signed_by(const struct revocation *revocation, const unsigned char key[PUBLIC_KEY_SIZE]) {
    return ends_with_signature(CONTEXT_REVOCATION, revocation->bytes, revocation->size, key);
}

/* ---- Writing ---- */

void certificate_put_fields(struct selkie_writer *writer, const struct certificate *certificate) {
    selkie_put_u8(writer, CERTIFICATE_VERSION);
    selkie_put_u64(writer, certificate->serial);
    selkie_put(writer, certificate->signing_key, PUBLIC_KEY_SIZE);
    selkie_put(writer, certificate->exchange_key, PUBLIC_KEY_SIZE);
    selkie_put(writer, certificate->name, strlen(certificate->name) + 1);
    selkie_put(writer, certificate->rights, strlen(certificate->rights) + 1);
}

void revocation_put_fields(struct selkie_writer *writer, const char *name, uint64_t before) {
    selkie_put_u64(writer, before);
    selkie_put(writer, name, strlen(name) + 1);
}

#include "agent/dns/message.h"

#include "base/minmax.h"

#include <string.h>

enum {
    HEADER_SIZE = 12,
    LABEL_MAX = 63,
    POINTER = 0xc0,
    TYPE_AND_CLASS_SIZE = 4,
    RECORD_SIZE = 10, /* of what lies between the name and the data of a record */
    OPT_SIZE = 1 + RECORD_SIZE,
    UDP_SIZE_MIN = 512,
    /* Flags in the third and fourth byte. */
    IS_ANSWER = 0x80,
    OPCODE = 0x78,
    IS_AUTHORITATIVE = 4,
    IS_CUT = 2,
    RECURSION_DESIRED = 1,
    CHECKING_DISABLED = 0x10,
    DNSSEC_OK = 0x80 /* of EDNS */
};

const char *const dns_result_names[] = {"answered", "empty", "no-such-name", "refused", "invalid", "not-ready"};

static unsigned get_u16(const uint8_t *at) {
    return (unsigned)at[0] << 8 | at[1];
}

static void put_u16(uint8_t *at, size_t number) {
    at[0] = (uint8_t)(number >> 8);
    at[1] = (uint8_t)number;
}

/* ---- Queries ---- */

static char read_letter(uint8_t byte) {
    if (byte == '.' || byte == '\0') {
        return byte == '.' ? '\1' : '\2';
    }
    return (char)(byte >= 'A' && byte <= 'Z' ? byte - 'A' + 'a' : byte);
}

/* Returns where the name ends, or 0. The name in a question has no compression pointers. */
static size_t read_name(struct dns_question *question, size_t at) {
    size_t length = 0;
    while (at < question->size && question->bytes[at] != 0) {
        size_t label = question->bytes[at++];
        if (label > LABEL_MAX || label > question->size - at || length + label + 1 >= DNS_NAME_SIZE - 1) {
            return 0;
        }
        for (size_t end = at + label; at < end; at++) {
            question->name[length++] = read_letter(question->bytes[at]);
        }
        question->name[length++] = '.';
    }
    question->name[length > 0 ? length - 1 : 0] = '\0';
    return at < question->size ? at + 1 : 0;
}

/* Returns where the name ends, or 0. */
static size_t skip_name(const struct dns_question *question, size_t at) {
    while (at < question->size && question->bytes[at] != 0) {
        uint8_t label = question->bytes[at];
        if (label >= POINTER) {
            return at + 2;
        }
        at += 1U + label;
    }
    return at + 1;
}

/* Even a malformed OPT record gets one in the response: that tells the client that we do know EDNS (RFC 6891, 7). */
static enum dns_code read_edns(struct dns_question *question, const uint8_t *name, const uint8_t *record) {
    bool is_valid = !question->has_edns && name[0] == 0;
    unsigned udp_size = get_u16(record + 2), version = record[5];
    question->has_edns = true;
    question->udp_size = (uint16_t)max_u32(udp_size, UDP_SIZE_MIN);
    question->wants_dnssec = (record[6] & DNSSEC_OK) != 0;
    if (!is_valid) {
        return DNS_FORMAT_ERROR;
    }
    return version == 0 ? DNS_NO_ERROR : DNS_BAD_VERSION;
}

/* Of the records after the questions, only the OPT record matters. */
static enum dns_code read_records(struct dns_question *question) {
    const uint8_t *bytes = question->bytes;
    unsigned count = get_u16(bytes + 6) + get_u16(bytes + 8) + get_u16(bytes + 10);
    enum dns_code code = DNS_NO_ERROR;
    size_t at = DNS_QUESTION_AT;
    for (unsigned questions = get_u16(bytes + 4); questions > 0 && at < question->size; questions--) {
        at = skip_name(question, at) + TYPE_AND_CLASS_SIZE;
    }
    for (; count > 0 && code == DNS_NO_ERROR; count--) {
        size_t record = skip_name(question, at), data = record + RECORD_SIZE;
        if (data > question->size) {
            return DNS_FORMAT_ERROR;
        }
        if (get_u16(bytes + record) == DNS_OPT) {
            code = read_edns(question, bytes + at, bytes + record);
        }
        at = data + get_u16(bytes + data - 2);
        code = at > question->size ? DNS_FORMAT_ERROR : code;
    }
    return code;
}

/* Returns false unless the message has exactly one question, which is well formed. */
static bool read_question(struct dns_question *question) {
    const uint8_t *bytes = question->bytes;
    size_t end = get_u16(bytes + 4) == 1 ? read_name(question, DNS_QUESTION_AT) : 0;
    if (end == 0 || question->size - end < TYPE_AND_CLASS_SIZE) {
        return false;
    }
    question->type = (uint16_t)get_u16(bytes + end);
    question->class = (uint16_t)get_u16(bytes + end + 2);
    question->end = end + TYPE_AND_CLASS_SIZE;
    return true;
}

/* A message that we reject is read to its end too, because the response needs an OPT record if the query has one. */
enum dns_code dns_read(struct dns_question *question, const uint8_t *bytes, size_t size) {
    *question = (struct dns_question){.bytes = bytes, .size = size, .end = DNS_QUESTION_AT, .udp_size = UDP_SIZE_MIN};
    if (size < HEADER_SIZE || (bytes[2] & IS_ANSWER) != 0) {
        return DNS_SILENCE;
    }
    bool has_question = read_question(question);
    enum dns_code code = read_records(question);
    if ((bytes[2] & OPCODE) != 0) {
        return DNS_NOT_IMPLEMENTED;
    }
    return has_question ? code : DNS_FORMAT_ERROR;
}

size_t dns_suffix_at(const struct dns_question *question, const char *suffix) {
    return question->end - TYPE_AND_CLASS_SIZE - (strlen(suffix) + 2); /* the first length byte, and the root */
}

/* ---- Responses ---- */

/* The question is echoed byte for byte: some resolvers randomize its case (DNS 0x20), and reject responses that
 * differ. */
void dns_begin(struct dns_answer *answer, const struct dns_question *question, uint8_t *bytes, size_t capacity) {
    *answer = (struct dns_answer){.question = question, .bytes = bytes, .size = question->end};
    answer->capacity = capacity - (question->has_edns ? OPT_SIZE : 0);
    memcpy(bytes, question->bytes, question->end);
}

size_t dns_add(struct dns_answer *answer, enum dns_section section, size_t owner, enum dns_type type, const void *data,
               size_t size) {
    size_t start = answer->size, at = start + 2 + RECORD_SIZE;
    if (at + size > answer->capacity || owner > DNS_POINTER_MAX) {
        answer->is_cut = answer->is_cut || section != DNS_ADDITIONAL;
        return 0;
    }
    uint8_t *record = answer->bytes + start;
    put_u16(record, (unsigned)POINTER << 8 | owner);
    put_u16(record + 2, type);
    put_u16(record + 4, DNS_CLASS_IN);
    put_u16(record + 6, answer->ttl_s >> 16);
    put_u16(record + 8, answer->ttl_s);
    put_u16(record + 10, size);
    memcpy(answer->bytes + at, data, size);
    answer->size = at + size;
    answer->counts[section]++;
    return at;
}

static void add_edns(struct dns_answer *answer, unsigned code) {
    uint8_t *opt = answer->bytes + answer->size;
    memset(opt, 0, OPT_SIZE);
    put_u16(opt + 1, DNS_OPT);
    put_u16(opt + 3, DNS_QUESTION_MAX);
    opt[5] = (uint8_t)(code >> 4);
    opt[7] = answer->question->wants_dnssec ? DNSSEC_OK : 0;
    answer->size += OPT_SIZE;
    answer->counts[DNS_ADDITIONAL]++;
}

size_t dns_end(struct dns_answer *answer, enum dns_code code) {
    uint8_t *bytes = answer->bytes;
    bool has_authority = code == DNS_NO_ERROR || code == DNS_NO_SUCH_NAME;
    if (answer->question->has_edns) {
        add_edns(answer, (unsigned)code);
    }
    unsigned flags = IS_ANSWER | (bytes[2] & (OPCODE | RECURSION_DESIRED));
    if (has_authority) {
        flags |= IS_AUTHORITATIVE;
    }
    if (answer->is_cut) {
        flags |= IS_CUT;
    }
    bytes[2] = (uint8_t)flags;
    bytes[3] = (uint8_t)((bytes[3] & CHECKING_DISABLED) | ((unsigned)code & 15));
    put_u16(bytes + 4, answer->question->end > DNS_QUESTION_AT);
    for (size_t i = 0; i < 3; i++) {
        put_u16(bytes + 6 + 2 * i, answer->counts[i]);
    }
    return answer->size;
}

size_t dns_write_name(uint8_t bytes[DNS_NAME_SIZE], const char *name) {
    size_t size = 0;
    while (*name != '\0') {
        size_t label = strcspn(name, ".");
        if (label == 0 || label > LABEL_MAX || size + 1 + label + 1 >= DNS_NAME_SIZE) {
            return 0;
        }
        bytes[size++] = (uint8_t)label;
        memcpy(bytes + size, name, label);
        size += label;
        name += label + (name[label] == '.');
    }
    bytes[size++] = 0;
    return size;
}

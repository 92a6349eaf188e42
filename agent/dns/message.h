/* The DNS wire format: parses queries and writes responses (RFC 1035, 6891). It knows nothing about members. */
#ifndef SELKIE_AGENT_DNS_MESSAGE_H
#define SELKIE_AGENT_DNS_MESSAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    DNS_NAME_SIZE = 256,     /* of a name, both as a NUL-terminated string and in wire format */
    DNS_QUESTION_MAX = 1232, /* the largest query that is read */
    DNS_ANSWER_MAX = 65535
};

enum dns_type {
    DNS_A = 1,
    DNS_NS = 2,
    DNS_CNAME = 5,
    DNS_SOA = 6,
    DNS_PTR = 12,
    DNS_TXT = 16,
    DNS_AAAA = 28,
    DNS_SRV = 33,
    DNS_OPT = 41,
    DNS_ANY = 255
};

enum { DNS_CLASS_IN = 1, DNS_CLASS_ANY = 255 };

enum dns_code {
    DNS_NO_ERROR = 0,
    DNS_FORMAT_ERROR = 1,
    DNS_SERVER_FAILURE = 2,
    DNS_NO_SUCH_NAME = 3,
    DNS_NOT_IMPLEMENTED = 4,
    DNS_REFUSED = 5,
    DNS_BAD_VERSION = 16, /* of EDNS */
    DNS_SILENCE = -1      /* the message is not a query, and gets no response */
};

extern const char *const dns_result_names[]; /* in the order of enum dns_result */

/* The result of a query, for metrics. */
enum dns_result {
    DNS_WAS_ANSWERED,
    DNS_WAS_EMPTY,   /* the name has no records of this type */
    DNS_WAS_MISSING, /* there is no such name */
    DNS_WAS_REFUSED, /* we are not authoritative for the name or class */
    DNS_WAS_INVALID,
    DNS_WAS_NOT_READY, /* the answer is not known yet: SERVFAIL, so that clients keep what they have, or ask elsewhere */
    DNS_RESULTS
};

struct dns_question {
    const uint8_t *bytes;
    size_t size; /* of the whole message */
    size_t end;  /* where the question section ends; it starts at DNS_QUESTION_AT */
    uint16_t type, class;
    uint16_t udp_size; /* what the client can receive over UDP */
    bool has_edns, wants_dnssec;

    /* In lower case, with dots between labels. Member names contain no control characters, so these escape what would
     * be ambiguous: \1 for a dot within a label, and \2 for a NUL. */
    char name[DNS_NAME_SIZE];
};

/* Parses a message. `bytes` must stay valid until the response is written. */
enum dns_code dns_read(struct dns_question *question, const uint8_t *bytes, size_t size);

/* Returns the offset in the message of a domain that the question's name ends with. */
size_t dns_suffix_at(const struct dns_question *question, const char *suffix);

/* ---- Responses ---- */

enum dns_section { DNS_ANSWER, DNS_AUTHORITY, DNS_ADDITIONAL };

enum {
    DNS_QUESTION_AT = 12,    /* the offset of the question's name */
    DNS_POINTER_MAX = 0x3fff /* the highest offset that a compression pointer can hold */
};

struct dns_answer {
    const struct dns_question *question;
    uint8_t *bytes;
    size_t size, capacity;
    uint16_t counts[3]; /* of records, by section */
    uint32_t ttl_s;     /* of the records that are added from now on; 0 after dns_begin */
    bool is_cut;        /* truncated */
};

/* Starts a response of at most `capacity` bytes, which must hold the question and DNS_QUESTION_AT more. */
void dns_begin(struct dns_answer *answer, const struct dns_question *question, uint8_t *bytes, size_t capacity);

/* Adds a record. `owner` is the offset of its name in the response. Returns the offset of the data, or 0 if the record
 * does not fit. In that case the response is marked as truncated, unless the record belongs to the additional section. */
size_t dns_add(struct dns_answer *answer, enum dns_section section, size_t owner, enum dns_type type, const void *data,
               size_t size);

/* Finishes the response, and returns its size. */
size_t dns_end(struct dns_answer *answer, enum dns_code code);

/* Encodes a name for the data of a record. Returns its size, or 0 if it is too long or has an empty label. */
size_t dns_write_name(uint8_t bytes[DNS_NAME_SIZE], const char *name);

#endif

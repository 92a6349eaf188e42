/* Credentials: each member has its own keys, a certified name and rights, and can be revoked. docs/credentials.md has
 * the rights and the procedures. selkie/node.h includes this file.
 *
 * Credentials and revocations are text. These functions do no I/O: your program reads and writes the files.
 *
 *     secret KEYS
 *     certificate NAME SERIAL RIGHTS KEYS_AND_SIGNATURE
 *     authority PUBLIC_KEY GATE_KEY
 *     revocation NAME BEFORE AUTHORITY SIGNATURE
 *
 * A credential has the first two lines, and an `authority` line for each authority that the member trusts. During a
 * migration it may have `authority` lines alone. Empty lines, and lines that begin with #, are ignored. Lines
 * end with LF, CRLF or CR, and each may begin with a UTF-8 byte order mark. */
#ifndef SELKIE_CREDENTIAL_H
#define SELKIE_CREDENTIAL_H

#include "selkie/inet.h"

#ifdef __cplusplus
extern "C" {
#endif

struct selkie_node;

#define SELKIE_AUTHORITY_SIZE 64u    /* an authority is this many secret random bytes */
#define SELKIE_AUTHORITIES_MAX 4u    /* that one member trusts */
#define SELKIE_CREDENTIAL_SIZE 1200u /* of a buffer for a new credential, an `authority` line or a revocation */
#define SELKIE_FINGERPRINT_SIZE 17u  /* of a fingerprint: 16 hexadecimal digits, and a zero */

/* ---- Rights ------------------------------------------------------------------------------------------------------ */

/* Validates a list of rights, such as "service:web-*,store-read". Returns NULL if it is valid. Otherwise returns
 * `errmsg`, which names the invalid right. */
SELKIE_API const char *selkie_rights_validate(const char *rights, char errmsg[SELKIE_ERRMSG_SIZE]);

/* Returns true if the list grants one right, such as "service:web-1", "tag:zone=a" or "store-read". What follows the
 * colon is a literal. Unknown rights grant nothing. */
SELKIE_API bool selkie_rights_allow(const char *rights, const char *right);

/* ---- Issuing ----------------------------------------------------------------------------------------------------- */

/* These return NULL on success, and otherwise a static error message. `name` is a lower-case host name of up to 64
 * bytes that does not have exactly one dot, or `*.GROUP` for all members that are called LABEL.GROUP. */

/* Writes the `authority` line that makes a member trust this authority. */
SELKIE_API const char *selkie_authority_public(char text[SELKIE_CREDENTIAL_SIZE], const unsigned char *authority);

/* Serials should be multiples of this. A revocation whose `before` is a multiple *keeps* the certificate with that serial:
 * members then take up to 2 s to get a covered member's new data, before they mark it as left. */
#define SELKIE_SERIAL_STEP 1024

/* Writes a credential. `serial` must exceed all earlier serials and revocations of this name; use the time in
 * microseconds since 1970. `secret` is 64 random bytes, which become the member's keys. */
SELKIE_API const char *selkie_credential_issue(char text[SELKIE_CREDENTIAL_SIZE], const unsigned char *authority,
                                               const char *name, const char *rights, uint64_t serial,
                                               const unsigned char *secret);

/* Writes a `revocation` line. It covers this authority's certificates with this name and a serial below `before`. */
SELKIE_API const char *selkie_revocation_issue(char text[SELKIE_CREDENTIAL_SIZE], const unsigned char *authority,
                                               const char *name, uint64_t before);

/* ---- Inspection -------------------------------------------------------------------------------------------------- */

/* The public parts of a credential. */
struct selkie_credential_info {
    size_t struct_size;
    char name[65];                           /* the certified name: "db-1" or "*.web". "": there is no certificate */
    char rights[401];                        /* as they were issued */
    uint64_t serial;                         /* as it was issued */
    char authority[SELKIE_FINGERPRINT_SIZE]; /* the fingerprint of the issuer */
    bool is_revoked;                         /* a known revocation covers the certificate */
    bool trusts_key;                         /* the member also accepts a shared key */

    /* The fingerprints of the trusted authorities. They are not known for other members. */
    char trusted[SELKIE_AUTHORITIES_MAX][SELKIE_FINGERPRINT_SIZE];
    uint32_t trusted_count; /* the number of fingerprints in `trusted` */

    uint32_t line; /* after an error: the number of the invalid line, from 1; 0: no single line is at fault */
};

/* Validates a credential, and fills *info. `revocations` has the lines for is_revoked, and may be NULL. Returns NULL if
 * the credential is valid, and otherwise a static error message. */
#define selkie_credential_read(info, credential, revocations)                                                          \
    selkie_credential_read_((info), (credential), (revocations), sizeof *(info))
SELKIE_API const char *selkie_credential_read_(struct selkie_credential_info *info, const char *credential,
                                               const char *revocations, size_t struct_size);

/* A revocation that a node holds. Of those for one name and authority, it holds only the highest. */
struct selkie_revocation {
    size_t struct_size;
    char name[65];                           /* the certified name */
    uint64_t before;                         /* it covers lower serials */
    char authority[SELKIE_FINGERPRINT_SIZE]; /* the fingerprint of the issuer */
    char line[304];                          /* the `revocation` line, with its newline */
    bool has_more;                           /* host.revoked: another call follows at once */
    bool is_repeat;                          /* host.revoked: it has had this line before, and did not store it */
};

/* ---- Nodes ------------------------------------------------------------------------------------------------------- */

/* Replaces the credential of a running node; NULL removes it. If the certificate does not cover the node's name, the
 * node takes the certified name, or in a group the first label of its name and the group. BAD_CREDENTIAL:
 * selkie_credential_read tells why. REVOKED. NOT_ALLOWED: the node's tags, services or elections exceed the new rights.
 * TOO_LARGE: they no longer fit. INSECURE: the node would have neither a certificate nor a key. INVALID:
 * max_datagram_size is below 800, or the node's name gives no label for the group. LEAVING, NO_MEMORY. */
SELKIE_API int selkie_node_set_credential(struct selkie_node *node, const char *credential) SELKIE_CHECK;

/* Applies the `revocation` lines in `text`, and spreads them. Each new line takes about 0.1 ms. `text` may be a ledger:
 * `certificate` lines are ignored, and so are revocations of untrusted authorities beside those of a trusted one.
 * BAD_CREDENTIAL: a line is not valid, or only untrusted authorities have signed. TOO_MANY, NO_MEMORY. */
SELKIE_API int selkie_node_revoke(struct selkie_node *node, const char *text) SELKIE_CHECK;

/* After NOT_ALLOWED, returns the right that the call lacked, such as "service:db". It is valid until the next call. */
SELKIE_API const char *selkie_node_missing_right(const struct selkie_node *node);

/* Describes the credential of the member at this address, or with NULL this node's own. Returns false if there is none,
 * or the member's data has not arrived. */
#define selkie_node_find_credential(node, address, info)                                                               \
    selkie_node_find_credential_((node), (address), (info), sizeof *(info))
SELKIE_API bool selkie_node_find_credential_(const struct selkie_node *node, const struct selkie_inet *address,
                                             struct selkie_credential_info *info, size_t struct_size);

/* Iterates over the revocations, like selkie_node_next. */
#define selkie_node_next_revocation(node, cursor, revocation)                                                          \
    selkie_node_next_revocation_((node), (cursor), (revocation), sizeof *(revocation))
SELKIE_API bool selkie_node_next_revocation_(const struct selkie_node *node, struct selkie_cursor *cursor,
                                             struct selkie_revocation *revocation, size_t struct_size);

#ifdef __cplusplus
}
#endif
#endif

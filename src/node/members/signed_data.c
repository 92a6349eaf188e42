#include "node/members/signed_data.h"

#include <stdio.h>
#include <string.h>

#include "node/core/state.h"
#include "node/members/data_rights.h"
#include "selkie/data_hooks.h"

#define GENERATION_MARGIN (UINT64_C(1) << 47) /* half of all generations */

enum { SIGNED_MAX = sizeof(struct selkie_inet) + SELKIE_DATA_MAX };

/* ---- The section (P41.1) ---- */

struct signature_section {
    uint32_t version;
    uint8_t flags;
    struct certificate certificate;
};

/* Returns the offset of the section's contents, or 0 if the data does not end with such a section. */
static size_t find_signature_section(const unsigned char *data, size_t size) {
    const struct selkie_reader contents = tags_read_section(data, size, SECTION_SIGNATURE);
    const bool is_last =
        contents.left > DATA_VERSION_SIZE + SIGNATURE_SIZE && contents.next + contents.left == data + size;
    return is_last ? (size_t)(contents.next - data) : 0;
}

/* Parses the signature section whose contents begin at `offset`, without verifying it. Returns false if the section is
 * malformed, or if the offset is 0, which means that there is none. */
static bool read_signature_section(const unsigned char *data, size_t size, size_t offset,
                                   struct signature_section *section) {
    if (offset == 0 || offset >= size) {
        return false;
    }
    struct selkie_reader reader = {data + offset, size - offset, false};
    return selkie_get_u32(&reader, &section->version) && selkie_get_u8(&reader, &section->flags) &&
           certificate_read(&reader, &section->certificate) && reader.left == SIGNATURE_SIZE;
}

/* Writes what the signature covers, and returns its size. */
static size_t write_signed_bytes(unsigned char bytes[SIGNED_MAX], const void *identity, const void *data, size_t size) {
    memcpy(bytes, identity, sizeof(struct selkie_inet));
    memcpy(bytes + sizeof(struct selkie_inet), data, size - SIGNATURE_SIZE);
    return sizeof(struct selkie_inet) + size - SIGNATURE_SIZE;
}

/* The engine's hook for each new version of our data: fills in the version and the signature, for which tags.c has left
 * room. Data without a signature section stays as it is. */
static void sign_data(void *ctx, const void *identity, uint32_t version, void *bytes, size_t size) {
    selkie_node *node = ctx;
    unsigned char *data = bytes, covered[SIGNED_MAX];
    const size_t offset = find_signature_section(data, size);
    node->signing.version = version;
    if (offset != 0 && trust_own(node) != NULL) {
        selkie_put_u32(&(struct selkie_writer){data + offset, DATA_VERSION_SIZE, false}, version);
        const size_t covered_size = write_signed_bytes(covered, identity, data, size);
        trust_sign(node, data + size - SIGNATURE_SIZE, CONTEXT_MEMBER_DATA, covered, covered_size);
    }
}

/* ---- Verifying (P41.2) ---- */

/* Checks a member's data: its certificate, its signature, that the certificate covers its name, and that the
 * certificate has the rights for its contents. Fills in *section. DATA_REVOKED means that the data passes all other
 * checks. */
static enum data_verdict verify_data(selkie_node *node, const void *identity, const unsigned char *data, size_t size,
                                     struct signature_section *section) {
    unsigned char covered[SIGNED_MAX];
    struct needed_right needed;
    struct certificate *certificate = &section->certificate;
    if (!read_signature_section(data, size, find_signature_section(data, size), section)) {
        return DATA_UNSIGNED;
    }
    const enum validity validity = trust_verify(node, certificate);
    if (validity == CERTIFICATE_UNTRUSTED) {
        return DATA_UNSIGNED;
    }
    const size_t covered_size = write_signed_bytes(covered, identity, data, size);
    if (!signature_is_valid(data + size - SIGNATURE_SIZE, CONTEXT_MEMBER_DATA, covered, covered_size,
                            certificate->signing_key)) {
        return DATA_FORGED;
    }
    if (!certified_name_covers(certificate->name, tags_read(data, size).name)) {
        return DATA_OTHER_NAME;
    }
    if (!data_rights_allow(certificate->rights, data, size, &needed)) {
        (void)trust_check_right(node, certificate, needed.right, needed.subject); /* which logs it */
        return DATA_NOT_ALLOWED;
    }
    return validity == CERTIFICATE_REVOKED ? DATA_REVOKED : DATA_VALID;
}

/* Logs why a member's data is refused. verify_data has already logged a missing right. */
static void report_refusal(selkie_node *node, const struct selkie_inet *identity, enum data_verdict verdict) {
    static const char *const reasons[] = {[DATA_UNSIGNED] = "is not signed under a trusted authority",
                                          [DATA_REVOKED] = "is revoked",
                                          [DATA_FORGED] = "has a signature that is not valid",
                                          [DATA_OTHER_NAME] = "is signed under another name"};
    char address[SELKIE_INET_TEXT_SIZE], details[SELKIE_INET_TEXT_SIZE + 64];
    if (verdict != DATA_NOT_ALLOWED) {
        snprintf(details, sizeof details, "the data of %s %s", selkie_inet_format(identity, address), reasons[verdict]);
        problem_report(node, PROBLEM_UNAUTHENTIC, NULL, details);
    }
}

/* Returns true if new data under the certified name `name` is acceptable for this identity. An identity must keep its
 * certified name (P41.4), so this compares with the data that we have for it. There is one exception: while we accept
 * unsigned data, another member may change its name.
 *
 * If the name differs and the identity is our own, somebody else has claimed it. This then marks it as disputed, so
 * that DEADLINE_SIGNED_DATA gives us a new identity. */
static bool keeps_certified_name(selkie_node *node, const struct selkie_inet *identity, const char *name) {
    struct signed_data held;
    if (!signed_data_find(node, identity, &held) || strcmp(held.certificate.name, name) == 0) {
        return true;
    }
    if (!node_same_identity(identity, node_self(node))) {
        return trust_accepts_unsigned(node);
    }
    node->signing.disputed = *identity;
    node_lower_deadline(node, DEADLINE_SIGNED_DATA, node->now);
    return false;
}

/* Returns true for an earlier version of our own data. Such data is accepted even if it is revoked (P41.9). That is
 * safe, because the engine does not store it, and only answers with our current data. */
static bool is_our_former_data(const selkie_node *node, const void *identity, uint32_t version) {
    return node_same_identity(identity, node_self(node)) && version < node->signing.version;
}

/* The engine's hook for member data that arrives. Returns true if the engine may hold it: it is validly signed for this
 * version, or it is unsigned and we accept that. Otherwise logs the reason. */
static bool check_data(void *ctx, const void *identity, uint32_t version, const void *data, size_t size) {
    selkie_node *node = ctx;
    struct signature_section section;
    struct selkie_member member;
    if (selkie_find(node->engine, identity, &member) && rows_at(node, member.slot) == NULL) {
        return false; /* there was no memory for its row. The engine asks for the data again */
    }
    if (node->trust == NULL) {
        return true;
    }
    enum data_verdict verdict = verify_data(node, identity, data, size, &section);
    if (verdict == DATA_REVOKED && is_our_former_data(node, identity, version)) {
        return true;
    }
    if (verdict == DATA_VALID && section.version != version) {
        verdict = DATA_FORGED;
    }
    if (verdict == DATA_VALID && !keeps_certified_name(node, identity, section.certificate.name)) {
        verdict = DATA_OTHER_NAME;
    }
    if (verdict == DATA_VALID || (verdict == DATA_UNSIGNED && trust_accepts_unsigned(node))) {
        return true;
    }
    report_refusal(node, identity, verdict);
    return false;
}

/* ---- Generations (P41.7) ---- */

bool signed_data_can_outbid(const selkie_node *node, const struct selkie_inet *identity) {
    return selkie_inet_generation(identity) <= GENERATION_MARGIN + node_date(node, node->now);
}

/* The engine's hook for updates that arrive by gossip. Returns false if the identity has an implausibly high
 * generation, which could leave the real member no higher one to take (P41.7). Such an identity can still enter the
 * member list through its own packets. Updates about it then pass, so that it can fail and leave. */
static bool check_update(void *ctx, const void *identity) {
    const selkie_node *node = ctx;
    if (signed_data_can_outbid(node, identity) || node_same_identity(identity, node_self(node))) {
        return true;
    }
    struct selkie_member member;
    return selkie_find(node->engine, identity, &member) && node_same_identity(member.identity, identity);
}

void signed_data_set_hooks(selkie_node *node) {
    const struct selkie_data_hooks hooks = {sizeof hooks, node, sign_data, check_data,
                                            node->trust != NULL ? check_update : NULL};
    node_check(node, selkie_set_data_hooks(node->engine, &hooks));
}

/* ---- Held data ---- */

static const struct data_signer *signer_of(const selkie_node *node, uint32_t slot) {
    const struct member_row *row = rows_at(node, slot);
    return row != NULL && row->signer.section_offset != 0 ? &row->signer : NULL;
}

bool signed_data_is_revoked(const selkie_node *node, uint32_t slot) {
    return signer_of(node, slot) != NULL && signer_of(node, slot)->is_revoked;
}

/* If this node has no credential, no member needs signed data. With a credential, a member may do without only while we
 * accept unsigned data. Revoked data is enough for a member that is down, so that the member list can show its name,
 * but not for an active member. */
bool signed_data_is_missing(const selkie_node *node, const struct selkie_member *member) {
    if (node->trust == NULL) {
        return false;
    }
    const struct data_signer *signer = signer_of(node, member->slot);
    if (signer == NULL) {
        return !trust_accepts_unsigned(node);
    }
    if (member->state == SELKIE_DOWN) {
        return false;
    }
    if (signer->is_revoked) {
        return true;
    }
    /* A signer does not prove that we hold the data. If there was no memory to retain the data when the member failed,
     * and the member has returned, only the signer is left. */
    size_t size;
    return !trust_accepts_unsigned(node) && history_data(node, member, &size) == NULL;
}

bool signed_data_was_missing(const selkie_node *node, const struct selkie_member *member) {
    struct selkie_member active = *member;
    active.state = SELKIE_ALIVE;
    return signed_data_is_missing(node, &active) || signed_data_is_revoked(node, member->slot);
}

bool signed_data_still_accepts(const selkie_node *node, uint32_t slot, const char *certified_name) {
    if (node->trust == NULL) {
        return true;
    }
    if (certified_name == NULL) {
        return trust_accepts_unsigned(node);
    }
    const struct data_signer *signer = &rows_at(node, slot)->signer;
    const struct certificate certificate = {
        .authority = signer->authority, .name = certified_name, .serial = signer->serial};
    const bool is_in_grace_period = node->now < signer->grace_ends_at; /* P41.9 */
    return is_in_grace_period || trust_recheck(node, &certificate) == CERTIFICATE_VALID;
}

bool signed_data_is_overdue(const selkie_node *node, const struct selkie_member *member) {
    const struct member_row *row = rows_at(node, member->slot);
    return signed_data_is_missing(node, member) && (row == NULL || node->now - row->known_since >= SIGNED_DATA_WAIT_US);
}

/* Returns NULL if the member has no signed data. */
static const unsigned char *signed_data_of(const selkie_node *node, const struct selkie_member *member, size_t *size) {
    const struct data_signer *signer = signer_of(node, member->slot);
    if (signer == NULL) {
        return NULL;
    }
    if (signer->is_revoked && member->state != SELKIE_DOWN) {
        return NULL; /* revoked data only serves to show the name of a member that is down */
    }
    if (selkie_inet_same_address(member->identity, node_self(node))) {
        return NULL; /* the engine would return our own data */
    }
    return history_data(node, member, size);
}

const char *signed_data_certified_name(const selkie_node *node, const struct selkie_member *member) {
    size_t size;
    const unsigned char *data = signed_data_of(node, member, &size);
    return data != NULL ? (const char *)data + signer_of(node, member->slot)->name_offset : NULL;
}

bool signed_data_find(const selkie_node *node, const struct selkie_inet *address, struct signed_data *found) {
    struct selkie_member member;
    struct signature_section section;
    size_t size;
    if (node->trust == NULL) {
        return false;
    }
    if (selkie_inet_same_address(address, node_self(node))) {
        /* In member data, the name follows the version byte. */
        *found = (struct signed_data){
            .certificate = node->trust->own, .name = node->tags.data + 1, .trusts_key = trust_accepts_unsigned(node)};
        return trust_own(node) != NULL;
    }
    const unsigned char *data =
        selkie_find(node->engine, address, &member) ? signed_data_of(node, &member, &size) : NULL;
    if (data == NULL || !read_signature_section(data, size, signer_of(node, member.slot)->section_offset, &section)) {
        return false;
    }
    const struct data_signer *signer = signer_of(node, member.slot);
    *found = (struct signed_data){.certificate = section.certificate,
                                  .name = (const char *)data + 1,
                                  .trusts_key = (section.flags & DATA_TRUSTS_KEY) != 0,
                                  .version = section.version,
                                  .is_in_grace = signer->grace_ends_at != 0 && !signer->is_revoked};
    found->certificate.authority = signer->authority;
    return true;
}

/* Warns if a member has a certificate for a revoked name that was issued after the revocation (P41.10). A revocation
 * covers the serials below `before`. The certificate with exactly that serial was spared on purpose, and causes no
 * warning. `former_serial` is the serial of the previous certificate at this address, or 0 if we have seen none. */
static void warn_if_revoked_name_is_back(selkie_node *node, const struct selkie_member *member,
                                         const struct certificate *certificate, uint64_t former_serial) {
    const struct selkie_inet identity = node_identity_of(member);
    const struct held_revocation *held =
        revocation_set_find(&trust_find_authority(node, certificate->authority)->revocations, certificate->name);
    /* Warn only when the certificate is new at this address. If we have seen none there before, the certificate counts
     * as new if the member started after this node. */
    const bool is_new = former_serial != 0 ? former_serial != certificate->serial
                                           : selkie_inet_generation(&identity) > node_date(node, node->created_at);
    if (held != NULL && certificate->serial > held->revocation.before && is_new) {
        problem_report(node, PROBLEM_RETURNED, &identity, certificate->name);
    }
}

/* Records the signer of the member's data, which has passed verify_data. Data without a certificate of a trusted
 * authority is recorded as unsigned. */
static void note_signer(selkie_node *node, const struct selkie_member *member) {
    struct data_signer *signer = &rows_at(node, member->slot)->signer;
    struct signature_section section;
    size_t size;
    const unsigned char *data = history_data(node, member, &size);
    const size_t offset = find_signature_section(data, size);
    const enum validity validity = read_signature_section(data, size, offset, &section)
                                       ? trust_verify(node, &section.certificate)
                                       : CERTIFICATE_UNTRUSTED;
    signer->section_offset = 0;
    if (validity != CERTIFICATE_UNTRUSTED) {
        warn_if_revoked_name_is_back(node, member, &section.certificate, signer->serial);
        *signer =
            (struct data_signer){.authority = section.certificate.authority,
                                 .serial = section.certificate.serial,
                                 .section_offset = (uint16_t)offset,
                                 .name_offset = (uint16_t)((const unsigned char *)section.certificate.name - data),
                                 .is_revoked = validity == CERTIFICATE_REVOKED};
    }
}

enum data_verdict signed_data_verify_held(selkie_node *node, const struct selkie_member *member) {
    const struct selkie_inet identity = node_identity_of(member);
    struct signature_section section;
    size_t size;
    const void *data = history_data(node, member, &size);
    const enum data_verdict verdict = verify_data(node, &identity, data, size, &section);
    rows_at(node, member->slot)->signer.section_offset = 0;
    if (verdict == DATA_VALID || verdict == DATA_REVOKED) {
        note_signer(node, member);
    }
    return verdict;
}

void signed_data_forget(selkie_node *node, const struct selkie_member *member) {
    rows_at(node, member->slot)->signer.section_offset = 0;
    history_drop_data(node, rows_at(node, member->slot));
    /* A peer that has restarted must still be found under the name that the host knows (P31.70). */
    if (!peer_is_known(peer_record_of(node, member->slot))) {
        name_index_remove(node, rows_at(node, member->slot));
    }
}

/* Records the signer of new data. When a new identity takes over an address (RENAME), forgets the data that was signed
 * for the former identity. Data with a revoked certificate is kept, so that the member list can still show the name of
 * the revoked member. */
void signed_data_notify(selkie_node *node, const struct selkie_notification *notification) {
    const struct selkie_member *member = &notification->member;
    const struct data_signer *signer = signer_of(node, member->slot);
    if (notification->kind == SELKIE_NOTIFY_MEMBER_DATA && node->trust != NULL) {
        /* If the new data is empty, note_signer would fall back on the retained copy, and take it for data that has
         * just been verified. So drop that copy first. */
        history_drop_data(node, rows_at(node, member->slot));
        note_signer(node, member);
    } else if (notification->kind == SELKIE_NOTIFY_RENAME && signer != NULL && !signer->is_revoked) {
        signed_data_forget(node, member);
    }
}

/* Fuzzes signed member data. The first byte chooses the node's trust, and how the rest is signed. The node gets the
 * result as the data of another member, and may list only what the certificate allows. */
#include "fuzz/host.h"
#include "fuzz/input.h"
#include "node/call.h"
#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/join/source_check.h"

#define RIGHTS_OF_SIGNER "service:web,tag:zone=*,vote:db"

enum { HAS_KEY = 1, IS_SIGNED = 2, IS_REVOKED = 4, IS_DAMAGED = 8, IS_OURS = 16, PACKET_MAX = 1200 };

static const unsigned char authority[SELKIE_AUTHORITY_SIZE] = {1}, key[SELKIE_KEY_SIZE] = {2}, secret[64] = {3};
static char own_credential[SELKIE_CREDENTIAL_SIZE], revocation[SELKIE_CREDENTIAL_SIZE];
static struct credential signer;

static void issue_credentials(void) {
    char text[SELKIE_CREDENTIAL_SIZE];
    uint32_t line;
    FUZZ_MUST(selkie_credential_issue(own_credential, authority, "self", "all", 1, secret) == NULL);
    FUZZ_MUST(selkie_credential_issue(text, authority, "*.web", RIGHTS_OF_SIGNER, 1, secret) == NULL);
    FUZZ_MUST(selkie_revocation_issue(revocation, authority, "*.web", 2) == NULL);
    FUZZ_MUST(credential_parse(&signer, text, &line) == NULL);
}

/* Appends a signature section for version 9, if it fits. Returns the new size. */
static size_t sign(const struct selkie_inet *identity, unsigned char data[SELKIE_DATA_MAX], size_t size) {
    const struct certificate certificate = credential_certificate(&signer);
    unsigned char covered[sizeof *identity + SELKIE_DATA_MAX];
    struct selkie_writer writer = {data + size, SELKIE_DATA_MAX - size, false};
    selkie_put_u8(&writer, SECTION_SIGNATURE);
    selkie_put_u16(&writer, (uint16_t)(DATA_VERSION_SIZE + 1 + certificate.size + SIGNATURE_SIZE));
    selkie_put_u32(&writer, 9);
    selkie_put_u8(&writer, 0);
    selkie_put(&writer, certificate.bytes, certificate.size);
    if (writer.failed || writer.left < SIGNATURE_SIZE) {
        return size;
    }
    size = SELKIE_DATA_MAX - writer.left;
    memcpy(covered, identity, sizeof *identity);
    memcpy(covered + sizeof *identity, data, size);
    signature_create(data + size, CONTEXT_MEMBER_DATA, covered, sizeof *identity + size, signer.signing_secret);
    return size + SIGNATURE_SIZE;
}

/* The packet comes in a session with a peer of another name, so it is dropped once valid data is held. */
static void deliver(selkie_node *node, const struct selkie_inet *source, const struct selkie_inet *owner,
                    const void *data, size_t size) {
    const struct selkie_header header = {
        .struct_size = sizeof header, .source = source, .destination = node_self(node), .message = SELKIE_MEMBER_DATA};
    const struct selkie_member member = {.struct_size = sizeof member, .identity = owner};
    struct certified_peer peer = {.certificate = *trust_own(node), .address = *source};
    unsigned char packet[PACKET_MAX];
    struct selkie_writer writer = {packet, sizeof packet, false};
    struct selkie_codec codec;
    codec_fill(&codec);
    FUZZ_MUST(codec.encode_header(&codec, &writer, &header) && selkie_put(&writer, "\0\0\3", 3) &&
              codec.encode_member(&codec, &writer, &member) && selkie_put_u32(&writer, 9) &&
              selkie_put_u16(&writer, (uint16_t)size) && selkie_put(&writer, data, size));
    call_begin(node)->peer = &peer;
    if (source_check_admit(node, source, packet, sizeof packet - writer.left)) {
        FUZZ_MUST(selkie_handle_data(node->engine, packet, sizeof packet - writer.left) == 0);
    }
    node->peer = NULL;
    call_end(node, 0);
}

static void must_be_allowed(const struct selkie_node_member *member) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_instance instance;
    FUZZ_MUST(strcmp(member->certified_name, "*.web") == 0 && certified_name_covers("*.web", member->name));
    while (selkie_node_next_instance(member, &cursor, &instance)) {
        FUZZ_MUST(service_compare(instance.service, "web") == 0);
    }
    FUZZ_MUST(selkie_node_tag(member, "role") == NULL && selkie_node_tag(member, "owner-id") == NULL);
}

static void must_hold_only_valid_data(const selkie_node *node, const struct selkie_inet *other) {
    struct selkie_node_member member;
    struct voter_entry entry;
    size_t size;
    if (!selkie_node_find(node, other, &member)) {
        return;
    }
    FUZZ_MUST(member.certified_name != NULL || trust_accepts_unsigned(node));
    if (member.certified_name != NULL) {
        const void *data = selkie_member_data(node->engine, other, &size);
        struct selkie_reader elections = tags_read_section(data, size, SECTION_ELECTIONS);
        must_be_allowed(&member);
        while (entry_next(&elections, &entry)) {
            FUZZ_MUST(strcmp(entry.name, "db") == 0);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size};
    const unsigned choice = input_u8(&input);
    const struct selkie_inet other = host_address(2);
    struct host host = {0};
    struct selkie_node_options options = {.struct_size = sizeof options,
                                          .address = host_address(1),
                                          .keys = key,
                                          .key_count = choice & HAS_KEY,
                                          .credential = own_credential,
                                          .revocations = choice & IS_REVOKED ? revocation : NULL};
    if (own_credential[0] == '\0') {
        issue_credentials();
    }
    host_start(&host, &options);
    const struct selkie_inet owner = choice & IS_OURS ? *node_self(host.node) : other;
    unsigned char data[SELKIE_DATA_MAX] = {0};
    size = input_copy(&input, data, sizeof data);
    size = choice & IS_SIGNED ? sign(&owner, data, size) : size;
    if (choice & IS_DAMAGED && size > 0) {
        data[size - 1] ^= 1;
    }
    deliver(host.node, &other, &owner, data, size);
    deliver(host.node, &other, &owner, data, size);
    must_hold_only_valid_data(host.node, &other);
    FUZZ_MUST((choice & HAS_KEY) == 0 || selkie_node_remove_key(host.node, key) == 0);
    must_hold_only_valid_data(host.node, &other);
    FUZZ_MUST(selkie_node_revoke(host.node, revocation) == 0);
    FUZZ_MUST(selkie_member_data(host.node->engine, &other, &size) == NULL);
    host_look(&host);
    host_end(&host);
    return 0;
}

#include "node/members/signers.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"
#include "node/call.h"
#include "node/core/codec.h"
#include "node/transport/envelope.h"

const char *signer_name(unsigned member) {
    static char name[MEMBER_NAME_SIZE];
    snprintf(name, sizeof name, "m%u", member);
    return name;
}

void signer_issue(unsigned member, const char *rights) {
    snprintf(network.members[member].credential, sizeof network.members[member].credential, "%s",
             authority_credential(AUTHORITY, signer_name(member), rights, SERIAL));
}

void signers_form(unsigned count, const char *rights, unsigned loss_percent) {
    network_init(&network, count, 1);
    network.loss_percent = loss_percent;
    for (unsigned i = 0; i < count; i++) {
        signer_issue(i, rights);
    }
    network_start_all(&network, "10.0.0.1");
    signers_agree(SELKIE_S(30));
}

static bool knows_running_members(unsigned member) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member listed;
    unsigned live = 0, running = 0;
    while (selkie_node_next(node_of(member), &cursor, &listed)) {
        live += member_is_live(&listed);
    }
    for (unsigned other = 0; other < network.count; other++) {
        const selkie_node *node = node_of(other);
        if (node == NULL) {
            continue;
        }
        running++;
        if (!selkie_node_find(node_of(member), node_self(node), &listed) || listed.status != SELKIE_MEMBER_ALIVE ||
            !node_same_identity(&listed.address, node_self(node)) ||
            selkie_view_digest(node->engine) != selkie_view_digest(node_of(member)->engine)) {
            return false;
        }
    }
    return live == running;
}

void signers_agree(uint64_t within_us) {
    const uint64_t end = network.now + within_us;
    for (unsigned member = 0; member < network.count;) {
        if (node_of(member) == NULL || knows_running_members(member)) {
            member++;
            continue;
        }
        if (network.now >= end) {
            fail_msg("member %u does not agree", member);
        }
        network_run(&network, SELKIE_MS(100));
        member = 0;
    }
}

struct selkie_node_member signer_seen(unsigned member, unsigned other) {
    struct selkie_node_member found;
    assert_true(selkie_node_find(node_of(member), &network.members[other].address, &found));
    return found;
}

void signer_turn_checks_off(unsigned member) {
    node_of(member)->trust->own.rights = "all";
}

/* This writes the format without the node's code, so it also shows that the format is stable. */
struct forged_data data_forge(const selkie_node *signer, struct selkie_inet identity, uint32_t version,
                              const char *name, const char *tag) {
    struct forged_data data = {.identity = identity, .version = version};
    unsigned char covered[sizeof identity + SELKIE_DATA_MAX];
    struct selkie_writer writer = {data.bytes, sizeof data.bytes, false};
    selkie_put_u8(&writer, 1);
    selkie_put(&writer, name, strlen(name) + 1);
    if (tag != NULL) {
        selkie_put(&writer, tag, strlen(tag) + 1);
    }
    selkie_put(&writer, "\0\3\0", 3); /* no more tags, the flags, no services */
    if (signer != NULL) {
        const struct certificate *certificate = trust_own(signer);
        selkie_put_u8(&writer, 6);
        selkie_put_u16(&writer, (uint16_t)(4 + 1 + certificate->size + 64));
        selkie_put_u32(&writer, version);
        selkie_put_u8(&writer, 0);
        selkie_put(&writer, certificate->bytes, certificate->size);
        const size_t size = sizeof data.bytes - writer.left;
        memcpy(covered, &identity, sizeof identity);
        memcpy(covered + sizeof identity, data.bytes, size);
        trust_sign(signer, writer.next, "selkie member data 1", covered, sizeof identity + size);
        writer.left -= 64;
    }
    data.size = sizeof data.bytes - writer.left;
    return data;
}

struct forged_data data_record(unsigned member) {
    struct forged_data data = {.identity = *node_self(node_of(member))};
    const void *bytes = selkie_member_data(node_of(member)->engine, &data.identity, &data.size);
    memcpy(data.bytes, bytes, data.size);
    struct selkie_reader section = tags_read_section(data.bytes, data.size, SECTION_SIGNATURE);
    assert_true(selkie_get_u32(&section, &data.version));
    return data;
}

void data_relay(unsigned from, unsigned to, const struct selkie_inet *source, const struct forged_data *data) {
    const struct selkie_header header = {.struct_size = sizeof header,
                                         .source = source != NULL ? source : node_self(node_of(from)),
                                         .destination = node_self(node_of(to)),
                                         .message = SELKIE_MEMBER_DATA};
    const struct selkie_member owner = {.struct_size = sizeof owner, .identity = &data->identity};
    unsigned char payload[PAYLOAD_MAX];
    struct selkie_writer writer = {payload, sizeof payload, false};
    struct selkie_codec codec;
    codec_fill(&codec);
    assert_true(codec.encode_header(&codec, &writer, &header) && selkie_put(&writer, "\0\0\3", 3) &&
                codec.encode_member(&codec, &writer, &owner) && selkie_put_u32(&writer, data->version) &&
                selkie_put_u16(&writer, (uint16_t)data->size) && selkie_put(&writer, data->bytes, data->size));
    envelope_send(call_begin(node_of(from)), header.destination, payload, sizeof payload - writer.left);
    call_end(node_of(from), 0);
}

void update_relay(unsigned from, unsigned to, struct selkie_inet identity) {
    const struct selkie_member alive = {.struct_size = sizeof alive, .identity = &identity};
    notice_send(call_begin(node_of(from)), node_self(node_of(to)), &alive);
    call_end(node_of(from), 0);
}

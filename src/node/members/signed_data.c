#include "node/members/signed_data.h"

#include "node/core/state.h"

enum { TRUSTS_KEY = 1 };

bool signed_data_find(const selkie_node *node, const struct selkie_inet *address, struct signed_data *found) {
    struct selkie_member member;
    size_t size = 0;
    const void *data = selkie_find(node->engine, address, &member) ? history_data(node, &member, &size) : NULL;
    struct selkie_reader section = tags_read_section(data, size, SECTION_SIGNATURE);
    uint32_t version;
    uint8_t flags;
    if (!selkie_get_u32(&section, &version) || !selkie_get_u8(&section, &flags) ||
        !certificate_read(&section, &found->certificate)) {
        return false;
    }
    found->name = tags_read(data, size).name;
    found->trusts_key = (flags & TRUSTS_KEY) != 0;
    return true;
}

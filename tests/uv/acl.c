#define _GNU_SOURCE
#include "acl.h"

#include <endian.h>
#include <errno.h>
#include <unistd.h>

#include "common/skip.h"

static struct acl_entry acl_entry(uint16_t tag, uint16_t rights, uint32_t id) {
    return (struct acl_entry){htole16(tag), htole16(rights), htole32(id)};
}

struct acl set_acl(const char *name, const char *attribute, uint16_t group_rights) {
    const struct acl acl = {.version = htole32(2),
                            .owner = acl_entry(0x01, READ | WRITE, UINT32_MAX),
                            .user = acl_entry(0x02, READ | WRITE, getuid()),
                            .group = acl_entry(0x04, group_rights, UINT32_MAX),
                            .mask = acl_entry(0x10, READ | WRITE, UINT32_MAX),
                            .others = acl_entry(0x20, 0, UINT32_MAX)};
    if (setxattr(name, attribute, &acl, sizeof acl, 0) != 0) {
        assert_int_equal(errno, ENOTSUP);
        skip_because("/tmp has no ACLs");
    }
    return acl;
}

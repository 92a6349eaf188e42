/* platform/multicast.h on Windows. */
#ifndef SELKIE_PLATFORM_WINDOWS_MULTICAST_H
#define SELKIE_PLATFORM_WINDOWS_MULTICAST_H

#include <iphlpapi.h>

static inline bool socket_share_port(int socket) {
    return socket_set_option(socket, SOL_SOCKET, SO_REUSEADDR, 1);
}

static inline unsigned interface_index(const char *name) {
    wchar_t alias[IF_MAX_STRING_SIZE + 1];
    NET_LUID luid;
    NET_IFINDEX index;
    const bool is_found = MultiByteToWideChar(CP_UTF8, 0, name, -1, alias, IF_MAX_STRING_SIZE + 1) != 0 &&
                          ConvertInterfaceAliasToLuid(alias, &luid) == NO_ERROR &&
                          ConvertInterfaceLuidToIndex(&luid, &index) == NO_ERROR;
    return is_found ? index : 0;
}

static inline bool socket_send_from(int socket, const void *bytes, size_t size, const struct in6_addr *source,
                                    const struct sockaddr_in6 *to) {
    struct {
        WSACMSGHDR header;
        IN6_PKTINFO from;
    } control = {{WSA_CMSG_LEN(sizeof control.from), IPPROTO_IPV6, IPV6_PKTINFO}, {*source, to->sin6_scope_id}};
    WSABUF payload = {(ULONG)size, (char *)bytes};
    WSAMSG message = {.name = (struct sockaddr *)to,
                      .namelen = sizeof *to,
                      .lpBuffers = &payload,
                      .dwBufferCount = 1,
                      .Control = {sizeof control, (char *)&control}};
    DWORD sent;
    return winsock_succeeded(WSASendMsg((SOCKET)socket, &message, 0, &sent, NULL, NULL));
}

#endif

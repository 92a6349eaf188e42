/* An identity type for members on IP networks: an IP address, a UDP port and a generation.
 *
 * A member listens on the address and port. The generation orders identities with the same address: it
 * starts as the wall-clock time in milliseconds, renewal adds one, and the larger one wins. All fields are big-endian
 * arrays of bytes. So you can copy identities, compare them with memcmp, store them in a file and send them unchanged.
 *
 * IPv4 addresses are stored as IPv4-mapped IPv6 (::ffff:a.b.c.d). An address therefore has one form, whether it comes
 * from an IPv4 socket, a dual-stack socket or text. Scopes and flow labels are not stored: with link-local IPv6
 * addresses, your program has to choose the interface.
 *
 * On Windows, a socket is a SOCKET cast to int, and functions that fail set errno there too. */
#ifndef SELKIE_INET_H
#define SELKIE_INET_H

#ifdef _WIN32 /* including winsock2.h would also define the macros of windows.h */
struct sockaddr;
struct sockaddr_storage;
typedef int socklen_t;
#else
#include <sys/socket.h>
#endif

#include "selkie/selkie.h"

#ifdef __cplusplus
extern "C" {
#endif

/* 26 bytes without padding. The first 18 are the address (see chapter 2 of selkie.h): ip and port. */
struct selkie_inet {
    uint8_t ip[16]; /* IPv6, or IPv4-mapped */
    uint8_t port[2];
    uint8_t generation[8];
};

#define SELKIE_INET_ADDR_SIZE 18u /* bytes of `ip` and `port` together */

/* The identity type for selkie_options. It is static and has no context. An address is valid if
 * selkie_inet_member_validate returns NULL for it. */
SELKIE_API const struct selkie_identity_type *selkie_inet_type(void);

/* ---- Fields ------------------------------------------------------------------------------------------------------ */

/* Read and set the port and the generation, in host byte order. */
SELKIE_API uint16_t selkie_inet_port(const struct selkie_inet *inet);
SELKIE_API void selkie_inet_set_port(struct selkie_inet *inet, uint16_t port);
SELKIE_API uint64_t selkie_inet_generation(const struct selkie_inet *inet);
SELKIE_API void selkie_inet_set_generation(struct selkie_inet *inet, uint64_t generation);

/* Returns an initial generation: the wall-clock time in milliseconds since 1970. If the clock went backwards, the
 * engine raises the generation within seconds. Where it cannot, as section 2 of selkie/selkie.h describes, store the
 * last generation in a file, and start with a larger one. */
SELKIE_API uint64_t selkie_inet_generation_now(void);

/* Returns true for an IPv4 address. */
SELKIE_API bool selkie_inet_is_v4(const struct selkie_inet *inet);

/* Returns true for 0.0.0.0 and ::. A socket can bind to them, but a member cannot advertise them. */
SELKIE_API bool selkie_inet_is_unspecified(const struct selkie_inet *inet);

/* Returns true for 127.0.0.0/8 and ::1, which only programs on the same machine reach. */
SELKIE_API bool selkie_inet_is_loopback(const struct selkie_inet *inet);

/* Returns the placeholder for a member that has no address yet: 192.0.0.8, the unreachable dummy address of RFC 7600,
 * with the generation 0. selkie_inet_is_placeholder recognises it with any port. */
SELKIE_API struct selkie_inet selkie_inet_placeholder(uint16_t port);
SELKIE_API bool selkie_inet_is_placeholder(const struct selkie_inet *inet);

/* Returns NULL if a member can have this address. Otherwise returns a static error message to print
 * after the address and a colon: the address is 0.0.0.0, ::, multicast or broadcast, or the port is 0.
 *
 * To listen on every address of the machine, bind to one address and advertise another:
 *
 *     selkie_inet_parse(&at, "0.0.0.0:7946");           fd = selkie_inet_open(&at);
 *     selkie_inet_parse_member(&self, "10.0.0.5:7946"); options.identity = &self; */
SELKIE_API const char *selkie_inet_member_validate(const struct selkie_inet *inet);

/* Returns true if ip and port are equal. Generations are not compared. */
SELKIE_API bool selkie_inet_same_address(const struct selkie_inet *a, const struct selkie_inet *b);

/* ---- Socket addresses -------------------------------------------------------------------------------------------- */

/* Converts an AF_INET or AF_INET6 socket address of `size` bytes. The generation becomes 0. Returns false and leaves
 * *inet unchanged if the family is another one or `size` is too small for it. */
SELKIE_API bool selkie_inet_from_sockaddr(struct selkie_inet *inet, const struct sockaddr *from,
                                          socklen_t size) SELKIE_CHECK;

/* Writes the socket address for a socket of `family` to *to and returns its size for bind, connect and sendto.
 *   AF_INET    an IPv4 socket, which cannot reach IPv6 addresses
 *   AF_INET6   an IPv6 socket; IPv4 addresses stay IPv4-mapped, as dual-stack sockets (without IPV6_V6ONLY) need them
 *   AF_UNSPEC  the family of the address itself
 * Returns 0 and leaves *to unchanged if such a socket cannot reach the address, or the family is another one. */
SELKIE_API socklen_t selkie_inet_to_sockaddr(const struct selkie_inet *inet, int family,
                                             struct sockaddr_storage *to) SELKIE_CHECK;

/* ---- UDP --------------------------------------------------------------------------------------------------------- */

/* Opens a UDP socket that is bound to this address. It is non-blocking, closes on exec, and is dual-stack for IPv6. If
 * the port is 0, the system chooses a free one, which is written to *at. The caller closes the socket. Returns -1 and
 * sets errno on failure. */
SELKIE_API int selkie_inet_open(struct selkie_inet *at) SELKIE_CHECK;

/* Sends one packet from a UDP socket of either family. Returns false and sets errno if the system rejects it, for
 * example EAFNOSUPPORT for an IPv6 address and an IPv4 socket. As always with UDP, true does not mean that it
 * arrived. */
SELKIE_API bool selkie_inet_send(int socket, const struct selkie_inet *to, const void *bytes, size_t size);

/* Receives the next packet from a UDP socket and returns its size, or 0 if there is none or it is empty. `size` should
 * be more than max_packet_size: longer packets are truncated, and then look corrupt. If `from` is not NULL, the source
 * address is written to it; it stays unchanged if there is no packet. */
SELKIE_API size_t selkie_inet_receive(int socket, void *bytes, size_t size, struct selkie_inet *from);

/* A machine refuses packets with ICMP port unreachable if no program listens on their port, for example because the
 * program was killed. Only Linux reports this to the sender.
 *
 * enable_icmp_errors enables the socket's error queue, and returns false if it cannot. next_icmp_error then returns
 * true for each refused packet, and writes the packet's destination to *by. Call it until it returns false whenever the
 * socket is readable or poll reports POLLERR, which stays set until then. With a node, pass each address to
 * selkie_node_unreachable. With an engine, look it up with selkie_find, and pass that identity to selkie_unreachable.
 *
 * On such a socket, sendto and recvfrom can fail once with the error of an earlier packet. selkie_inet_send and
 * selkie_inet_receive handle that. */
SELKIE_API bool selkie_inet_enable_icmp_errors(int socket);
SELKIE_API bool selkie_inet_next_icmp_error(int socket, struct selkie_inet *by);

/* ---- Text -------------------------------------------------------------------------------------------------------- */

/* Reads "1.2.3.4:7946" or "[2001:db8::1]:7946". Host names are not resolved. The port is 0 to 65535, and the generation
 * becomes 0. Returns false and leaves *inet unchanged for any other text; selkie_inet_validate tells the reason. */
SELKIE_API bool selkie_inet_parse(struct selkie_inet *inet, const char *text) SELKIE_CHECK;

/* Parses the address of a member (see selkie_inet_member_validate). Returns NULL on success. Otherwise returns a
 * static error message to print after `text` and a colon, and leaves *inet unchanged. */
SELKIE_API const char *selkie_inet_parse_member(struct selkie_inet *inet, const char *text) SELKIE_CHECK;

/* Returns why selkie_inet_parse rejects `text`, as a static error message to print after the text and a colon, or NULL
 * if the text is valid. */
SELKIE_API const char *selkie_inet_validate(const char *text);

/* Writes the address in the form that selkie_inet_parse reads, IPv6 as in RFC 5952. `text` must have space for
 * SELKIE_INET_TEXT_SIZE bytes, which include the terminating zero. Returns `text`. */
#define SELKIE_INET_TEXT_SIZE 54u
SELKIE_API char *selkie_inet_format(const struct selkie_inet *inet, char *text);

#ifdef __cplusplus
}
#endif
#endif

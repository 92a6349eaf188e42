/* Deprecated names of the functions in selkie/inet.h. */
#include "selkie/deprecated.h"
#include "selkie/inet.h"

const char *selkie_inet_complaint(const char *text) {
    return selkie_inet_validate(text);
}

const char *selkie_inet_member_complaint(const struct selkie_inet *inet) {
    return selkie_inet_member_validate(inet);
}

bool selkie_inet_hear_refusals(int socket) {
    return selkie_inet_enable_icmp_errors(socket);
}

bool selkie_inet_next_refusal(int socket, struct selkie_inet *by) {
    return selkie_inet_next_icmp_error(socket, by);
}

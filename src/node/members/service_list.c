#include "node/members/service_list.h"

#include <string.h>

/* ---- Names, which are DNS labels ---- */

static char lower(char letter) {
    return letter >= 'A' && letter <= 'Z' ? (char)(letter - 'A' + 'a') : letter;
}

int service_compare(const char *one, const char *other) {
    while (*one != '\0' && lower(*one) == lower(*other)) {
        one++;
        other++;
    }
    return lower(*one) - lower(*other);
}

/* Every reading of member data comes here, and strspn is slow with so many characters. */
static bool is_label_character(char character) {
    return (lower(character) >= 'a' && lower(character) <= 'z') || (character >= '0' && character <= '9') ||
           character == '-';
}

size_t service_label_size(const char *text) {
    size_t size = 0;
    while (is_label_character(text[size])) {
        size++;
    }
    return size > 0 && size <= SERVICE_NAME_MAX && text[0] != '-' && text[size - 1] != '-' ? size : 0;
}

bool service_is_name(const char *name) {
    size_t size = service_label_size(name);
    return size > 0 && name[size] == '\0';
}

/* ---- Reading ---- */

bool service_list_next(const char **at, struct service *service) {
    if (**at == '\0') {
        return false;
    }
    const unsigned char *rest = (const unsigned char *)*at + strlen(*at) + 1;
    service->name = *at;
    service->flags = rest[0];
    service->port = (uint16_t)(rest[1] << 8 | rest[2]);
    *at = (const char *)rest + SERVICE_REST - 1;
    return true;
}

const char *service_list_check(const void *bytes, size_t size) {
    if (size == 0) { /* there may be no bytes at all */
        return "";
    }
    const char *list = (const char *)bytes, *at = list, *end = list + size, *before = "";
    while (at < end && *at != '\0') {
        const char *zero = (const char *)memchr(at, '\0', (size_t)(end - at));
        if (zero == NULL || end - zero < SERVICE_REST || !service_is_name(at) || service_compare(before, at) >= 0) {
            return "";
        }
        before = at;
        at = zero + SERVICE_REST;
    }
    return at < end ? list : "";
}

size_t service_list_size(const char *list) {
    const char *end = list;
    struct service service;
    while (service_list_next(&end, &service)) {
    }
    return (size_t)(end - list) + 1;
}

/* ---- Writing ---- */

void service_list_put(struct selkie_writer *writer, const struct service *service) {
    selkie_put(writer, service->name, strlen(service->name) + 1);
    selkie_put_u8(writer, (uint8_t)service->flags);
    selkie_put_u8(writer, (uint8_t)(service->port >> 8));
    selkie_put_u8(writer, (uint8_t)service->port);
}

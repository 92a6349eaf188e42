#include "agent/http/target.h"

#include "cli/memory.h"

#include <openssl/crypto.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* "%2F" becomes "/". An escaped zero stays as it is, because it would end the text. */
static void decode(char *text, bool plus_is_space) {
    char *to = text;
    for (const char *from = text; *from != '\0'; from++) {
        const int high = *from == '%' ? OPENSSL_hexchar2int((unsigned char)from[1]) : -1;
        const int low = high >= 0 ? OPENSSL_hexchar2int((unsigned char)from[2]) : -1;
        if (low >= 0 && high + low > 0) {
            *to++ = (char)(high * 16 + low);
            from += 2;
        } else {
            *to++ = *from == '+' && plus_is_space ? ' ' : *from;
        }
    }
    *to = '\0';
}

void http_target_split(char *target, const char **path, const char **query) {
    char *begin = target, *host = strstr(target, "://"), *mark;
    if (*target != '/' && host != NULL && strncasecmp(target, "http", 4) == 0) {
        begin = host + 3 + strcspn(host + 3, "/?");
    }
    mark = strchr(begin, '?');
    *query = mark != NULL ? mark + 1 : "";
    if (mark != NULL) {
        *mark = '\0';
    }
    decode(begin, false);
    *path = *begin != '\0' ? begin : "/";
}

bool http_target_next(char **query, const char **name, const char **value) {
    char *begin = *query + strspn(*query, "&");
    if (*begin == '\0') {
        return false;
    }
    char *end = begin + strcspn(begin, "&");
    *query = end + (*end != '\0');
    *end = '\0';
    char *equals = strchr(begin, '=');
    *value = equals != NULL ? equals + 1 : "";
    if (equals != NULL) {
        *equals = '\0';
        decode(equals + 1, true);
    }
    decode(begin, true);
    *name = begin;
    return true;
}

/* Letters and digits stay as they are. */
static char *encode(char *at, const char *text) {
    for (; *text != '\0'; text++) {
        unsigned char byte = (unsigned char)*text;
        bool is_plain = (byte >= '0' && byte <= '9') || (byte >= 'A' && byte <= 'Z') || (byte >= 'a' && byte <= 'z');
        at += sprintf(at, is_plain ? "%c" : "%%%02X", byte);
    }
    return at;
}

char *http_target_add(char *target, const char *name, const char *value) {
    size_t size = strlen(target);
    char mark = strchr(target, '?') != NULL ? '&' : '?';
    target = memory_resize(target, size + 3 * (strlen(name) + strlen(value)) + sizeof "?=", 1);
    char *at = target + size;
    *at++ = mark;
    at = encode(at, name);
    *at++ = '=';
    *encode(at, value) = '\0';
    return target;
}

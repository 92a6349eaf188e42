/* The identity of an instance (instance.h).
 *
 * It has an endpoint, and may have a given ID (`given`). The host of the endpoint is an IP in `address`, or a name in
 * `host`. If both are unset, the instance is at the member's address. An identity without a port is a name alone, and
 * stands for a whole service, unless `has_no_port` says that the port is `none`. */
#include "agent/base/address_text.h"
#include "agent/base/lower_case.h"
#include "agent/base/text_copy.h"
#include "agent/instances/instance.h"
#include "base/host_port.h"

#include <string.h>
#include <strings.h>

#define NO_PORT "none"

/* ---- Names ---- */

static bool is_letter_or_digit(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

/* strspn would build a table of all these characters for each call. */
size_t label_span(const char *text, const char *others) {
    size_t length = 0;
    for (; text[length] != '\0'; length++) {
        const char c = text[length];
        if (!is_letter_or_digit(c) && c != '-' && strchr(others, c) == NULL) {
            break;
        }
    }
    return length;
}

/* Returns true if the first `length` characters are a name of a service or a host that fits into `size` bytes. */
static bool is_name(const char *text, size_t length, size_t size) {
    if (length == 0 || length >= size || label_span(text, "_.") < length) {
        return false;
    }
    return text[0] != '-' && text[0] != '.' && text[length - 1] != '-';
}

bool service_name_is_valid(const char *name) {
    return is_name(name, strlen(name), SERVICE_NAME_SIZE) && strpbrk(name, "_.") == NULL;
}

const char *service_name_lower(const char *name, char lower[SERVICE_NAME_SIZE]) {
    text_copy(lower, SERVICE_NAME_SIZE, name);
    lower_case_copy(lower, lower, strlen(lower));
    return lower;
}

/* The C0 controls, DEL, and the C1 controls U+0080 to U+009F. `at` points into valid UTF-8. */
static bool is_control_character(const unsigned char *at) {
    const bool is_c1 = at[0] == 0xc2 && at[1] < 0xa0;
    return at[0] < ' ' || at[0] == 0x7f || is_c1;
}

bool instance_text_is_valid(const char *text) {
    json_t *string = json_string(text); /* fails for invalid UTF-8 */
    if (string == NULL) {
        return false;
    }
    json_decref(string);
    for (const unsigned char *at = (const unsigned char *)text; *at != '\0'; at++) {
        if (is_control_character(at)) {
            return false;
        }
    }
    return true;
}

/* ---- Parsing ---- */

/* Parses an IP address into id->address, or a host name into id->host. `parts` are those of `text`. */
static bool read_host(struct instance_id *id, const char *text, struct host_port parts, struct error *error) {
    const size_t length = parts.port != NULL ? (size_t)(parts.port - 1 - text) : strlen(text); /* with brackets */
    if (parts.port != NULL && host_port_read_ip(parts, &id->address)) {
        if (selkie_inet_member_validate(&id->address) != NULL) {
            return error_set(error, "clients cannot connect to %.*s: leave the address out to use that of the member",
                             (int)length, text);
        }
        return true;
    }
    const bool is_mistyped_ip = strspn(text, "0123456789.") >= length;
    if (is_mistyped_ip || !is_name(text, length, sizeof id->host)) {
        return error_set(error, "\"%.*s\" is not a host name or an IP address, such as 172.17.0.2 or [2001:db8::5]",
                         (int)length, text);
    }
    memcpy(id->host, text, length);
    return true;
}

/* Parses PORT or HOST:PORT. */
static bool read_address(struct instance_id *id, const char *text, struct error *error) {
    const struct host_port parts = host_port_split(text);
    const char *port_text = parts.port != NULL ? parts.port : text;
    const bool has_host = parts.port != NULL || parts.is_ipv6;
    uint16_t port = 0;
    if (has_host && !read_host(id, text, parts, error)) {
        return false;
    }
    id->has_no_port = strcmp(port_text, NO_PORT) == 0;
    if (!id->has_no_port && !address_text_read_port(port_text, &port, error)) {
        return false;
    }
    selkie_inet_set_port(&id->address, port);
    return true;
}

/* Parses NAME, NAME:PORT or NAME:HOST:PORT. */
bool instance_id_read(struct instance_id *id, const char *text, struct error *error) {
    size_t length = strcspn(text, ":");
    *id = (struct instance_id){.service = ""};
    if (!is_name(text, length, sizeof id->service)) {
        return error_set(error,
                         "\"%.*s\" is not a service name: up to 63 letters, digits, hyphens, underscores and dots are "
                         "expected. It cannot begin with a hyphen or a dot, or end with a hyphen",
                         (int)length, text);
    }
    memcpy(id->service, text, length);
    if (text[length] == '\0') {
        return true; /* a name alone */
    }
    return read_address(id, text + length + 1, error);
}

bool instance_id_set_given(struct instance_id *id, const char *given, struct error *error) {
    if (*given == '\0' || strlen(given) >= sizeof id->given || !instance_text_is_valid(given)) {
        return error_set(error, "an ID of 1 to %zu bytes of UTF-8 without control characters is expected",
                         sizeof id->given - 1);
    }
    memcpy(id->given, given, strlen(given) + 1);
    return true;
}

bool instance_id_read_selector(struct instance_id *id, const char *text, struct error *error) {
    *id = (struct instance_id){.service = ""};
    if (strncmp(text, "id=", strlen("id=")) == 0) {
        return instance_id_set_given(id, text + strlen("id="), error);
    }
    return instance_id_read(id, text, error);
}

/* ---- Using ---- */

struct instance_id instance_id_of(const struct selkie_node_instance *instance) {
    struct instance_id id = {.service = ""};
    text_copy(id.service, sizeof id.service, instance->service);
    if (instance->has_own_address) {
        memcpy(id.address.ip, instance->address.ip, sizeof id.address.ip);
    }
    selkie_inet_set_port(&id.address, selkie_inet_port(&instance->address));
    return id;
}

struct instance_id instance_id_endpoint(const struct instance_id *id) {
    struct instance_id endpoint = *id;
    endpoint.given[0] = '\0';
    return endpoint;
}

bool instance_id_is_name(const struct instance_id *id) {
    return selkie_inet_port(&id->address) == 0 && !id->has_no_port && id->given[0] == '\0';
}

bool instance_id_suits_member_data(const struct instance_id *id) {
    return service_name_is_valid(id->service) && id->host[0] == '\0' && !id->has_no_port;
}

/* Writes the number in decimal at `end`, and returns the new end of the text. Each operation on the table of own
 * instances formats an ID several times, and with printf that took a quarter of the operation's time. */
static char *put_number(char *end, unsigned number) {
    size_t digits = 1;
    for (unsigned rest = number / 10; rest > 0; rest /= 10) {
        digits++;
    }
    for (size_t i = digits; i > 0; i--) {
        end[i - 1] = (char)('0' + number % 10);
        number /= 10;
    }
    end[digits] = '\0';
    return end + digits;
}

static char *put_ipv4(char *end, const struct selkie_inet *address) {
    end = put_number(end, address->ip[12]); /* an IPv4 address is the last 4 of the 16 bytes */
    for (size_t i = 13; i < sizeof address->ip; i++) {
        *end++ = '.';
        end = put_number(end, address->ip[i]);
    }
    return end;
}

/* Writes ":HOST", or nothing for an instance at the member's address. */
static char *put_host(char *end, const struct instance_id *id) {
    char ip[SELKIE_INET_TEXT_SIZE];
    if (selkie_inet_is_unspecified(&id->address)) {
        if (id->host[0] == '\0') {
            return end;
        }
        end = stpcpy(end, ":");
        return stpcpy(end, id->host);
    }
    if (selkie_inet_is_v4(&id->address)) {
        return put_ipv4(stpcpy(end, ":"), &id->address);
    }
    end = stpcpy(end, ":[");
    end = stpcpy(end, address_text_format_ip(&id->address, ip));
    return stpcpy(end, "]");
}

const char *instance_id_format_endpoint(const struct instance_id *id, char text[INSTANCE_ID_SIZE]) {
    const uint16_t port = selkie_inet_port(&id->address);
    char *end = stpcpy(text, id->service);
    if (id->has_no_port) {
        (void)stpcpy(put_host(end, id), ":" NO_PORT);
    } else if (port != 0) {
        end = stpcpy(put_host(end, id), ":");
        (void)put_number(end, port);
    }
    return text;
}

const char *instance_id_format(const struct instance_id *id, char text[INSTANCE_ID_SIZE]) {
    if (id->given[0] == '\0') {
        return instance_id_format_endpoint(id, text);
    }
    memcpy(text, id->given, strlen(id->given) + 1);
    return text;
}

const char *instance_id_format_host(const struct instance_id *id, char text[SELKIE_INET_TEXT_SIZE]) {
    if (selkie_inet_is_unspecified(&id->address)) {
        return id->host;
    }
    if (selkie_inet_is_v4(&id->address)) {
        (void)put_ipv4(text, &id->address);
        return text;
    }
    return address_text_format_ip(&id->address, text);
}

bool instance_id_same_endpoint(const struct instance_id *a, const struct instance_id *b) {
    return selkie_inet_same_address(&a->address, &b->address) && a->has_no_port == b->has_no_port &&
           strcasecmp(a->service, b->service) == 0 && strcasecmp(a->host, b->host) == 0;
}

bool instance_id_equal(const struct instance_id *a, const struct instance_id *b) {
    char a_text[INSTANCE_ID_SIZE], b_text[INSTANCE_ID_SIZE];
    if (a->given[0] == '\0' && b->given[0] == '\0') {
        return instance_id_same_endpoint(a, b);
    }
    if (a->given[0] != '\0' && b->given[0] != '\0') { /* saves time in long lists */
        return strcmp(a->given, b->given) == 0;
    }
    /* A given ID can be the same text as the default ID of the other instance. */
    return strcmp(instance_id_format(a, a_text), instance_id_format(b, b_text)) == 0;
}

uint64_t instance_id_hash(const struct instance_id *id) {
    char text[INSTANCE_ID_SIZE];
    return lower_case_hash(FNV64_INIT, instance_id_format(id, text));
}

/* Returns true if the instance matches what a user has typed to select instances: a given ID, NAME:HOST:PORT, NAME or
 * NAME:PORT. */
bool instance_id_selects(const struct instance_id *selector, const struct instance_id *instance) {
    if (selector->given[0] != '\0') {
        return instance_id_equal(selector, instance);
    }
    if (!selkie_inet_is_unspecified(&selector->address) || selector->host[0] != '\0') {
        return instance_id_same_endpoint(selector, instance);
    }
    if (strcasecmp(selector->service, instance->service) != 0) {
        return false;
    }
    if (instance_id_is_name(selector)) {
        return true;
    }
    return selkie_inet_port(&selector->address) == selkie_inet_port(&instance->address); /* NAME:PORT, at any host */
}

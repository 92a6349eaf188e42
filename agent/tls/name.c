/* These are the rules of curl, with which operators try their servers. X509_check_host differs: it finds no address in the
 * common name, uses the common name beside alternative names that are addresses, and lets no wildcard match an
 * underscore. */
#include "agent/tls/name.h"

#include "agent/base/lower_case.h"
#include "base/host_port.h"
#include "base/minmax.h"

#include <arpa/inet.h>
#include <openssl/x509v3.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

static size_t length_without_final_dot(const char *text, size_t length) {
    return length > 0 && text[length - 1] == '.' ? length - 1 : length;
}

struct tls_name tls_name_read(const char *host) {
    struct tls_name name = {.address_size = 0};
    const struct host_port parts = host_port_split(host);
    const char *start = parts.host;
    const size_t length = length_without_final_dot(start, min_size(parts.host_length, strcspn(start, "%")));
    lower_case_copy(name.text, start, min_size(length, sizeof name.text - 1));
    if (inet_pton(AF_INET, name.text, name.address) == 1) {
        name.address_size = sizeof(struct in_addr);
    } else if (inet_pton(AF_INET6, name.text, name.address) == 1) {
        name.address_size = sizeof name.address;
    }
    return name;
}

/* A pattern with a null byte equals no text. */
static bool equals_pattern(const char *text, const char *pattern, size_t length) {
    return length > 0 && strlen(text) == length && strncasecmp(text, pattern, length) == 0;
}

/* A wildcard stands for the whole first label of a host name, and needs two labels after it. */
static bool matches_pattern(const struct tls_name *name, const char *pattern, size_t size) {
    const size_t length = length_without_final_dot(pattern, size);
    if (length == 0 || pattern[0] != '*') {
        return equals_pattern(name->text, pattern, length);
    }
    const char *domain = strchr(name->text, '.');
    const bool has_three_labels = domain != NULL && domain != name->text && strchr(domain + 1, '.') != NULL;
    return name->address_size == 0 && has_three_labels && equals_pattern(domain, pattern + 1, length - 1);
}

static bool matches_alternative(const struct tls_name *name, int type, const ASN1_STRING *value) {
    const char *bytes = (const char *)ASN1_STRING_get0_data(value);
    const size_t size = (size_t)ASN1_STRING_length(value);
    if (name->address_size == 0) {
        return type == GEN_DNS && matches_pattern(name, bytes, size);
    }
    return type == GEN_IPADD && size == name->address_size && memcmp(bytes, name->address, size) == 0;
}

/* The last common name is the most specific. */
static bool matches_common_name(const struct tls_name *name, const X509_NAME *subject) {
    int last = -1;
    for (int next; (next = X509_NAME_get_index_by_NID(subject, NID_commonName, last)) >= 0;) {
        last = next;
    }
    if (last < 0) {
        return false;
    }
    unsigned char *pattern = NULL;
    const int size = ASN1_STRING_to_UTF8(&pattern, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, last)));
    const bool matches = size > 0 && matches_pattern(name, (const char *)pattern, (size_t)size);
    OPENSSL_free(pattern);
    return matches;
}

bool tls_name_is_certified(const struct tls_name *name, const X509 *certificate) {
    GENERAL_NAMES *alternatives = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    bool names_hosts = false, matches = false;
    for (int i = 0; !matches && i < sk_GENERAL_NAME_num(alternatives); i++) {
        int type;
        const void *value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(alternatives, i), &type);
        if (type == GEN_DNS || type == GEN_IPADD) {
            names_hosts = true;
            matches = matches_alternative(name, type, value);
        }
    }
    GENERAL_NAMES_free(alternatives);
    return names_hosts ? matches : matches_common_name(name, X509_get_subject_name(certificate));
}

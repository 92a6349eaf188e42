#include "node/members/instance_list.h"

#include <string.h>

#include "base/minmax.h"
#include "node/core/codec.h"
#include "node/members/tag_strings.h"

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

/* This runs whenever member data is read, and is faster than strspn with a list of all allowed characters. */
static bool is_label_character(char character) {
    const bool is_letter = lower(character) >= 'a' && lower(character) <= 'z';
    const bool is_digit = character >= '0' && character <= '9';
    return is_letter || is_digit || character == '-';
}

size_t service_label_size(const char *text) {
    size_t size = 0;
    while (is_label_character(text[size])) {
        size++;
    }
    if (size == 0 || size > SERVICE_NAME_MAX) {
        return 0;
    }
    if (text[0] == '-' || text[size - 1] == '-') {
        return 0;
    }
    return size;
}

const char *service_split_tag(const char *text, char tag[SERVICE_NAME_MAX + 1]) {
    const size_t size = service_label_size(text);
    if (size == 0 || text[size] != '.') {
        tag[0] = '\0';
        return text;
    }
    memcpy(tag, text, size);
    tag[size] = '\0';
    return text + size + 1;
}

bool service_is_name(const char *name) {
    size_t size = service_label_size(name);
    return size > 0 && name[size] == '\0';
}

/* ---- Reading ---- */

/* Reads the entry at *at of a valid list in the plain form: a name, a zero, a byte of flags and a big-endian port.
 * Advances *at to the next entry. Returns false at the end. */
static bool service_list_next(const char **at, struct service *service) {
    if (**at == '\0') {
        return false;
    }
    const unsigned char *rest = (const unsigned char *)*at + strlen(*at) + 1;
    service->name = *at;
    service->flags = rest[0];
    service->port = (uint16_t)(rest[1] << 8 | rest[2]);
    *at = (const char *)rest + SERVICE_SIZE_AFTER_NAME - 1; /* `rest` is already past the zero */
    return true;
}

/* Each entry of the plain form is a name, a zero, a byte of flags and a port. An empty name ends the list. */
const char *service_list_check(const void *bytes, size_t size) {
    if (size == 0) { /* there may be no bytes at all */
        return "";
    }
    const char *list = (const char *)bytes;
    const char *end = list + size;
    const char *at = list;
    const char *previous_name = ""; /* names must be in ascending order */
    while (at < end && *at != '\0') {
        const char *zero = (const char *)memchr(at, '\0', (size_t)(end - at));
        if (zero == NULL || end - zero < SERVICE_SIZE_AFTER_NAME || !service_is_name(at) ||
            service_compare(previous_name, at) >= 0) {
            return "";
        }
        previous_name = at;
        at = zero + SERVICE_SIZE_AFTER_NAME;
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

/* ---- Both forms ---- */

/* Flags that say which optional fields an entry has. The lower four bits are the flags of instance_list.h. */
enum { HAS_IPV4 = 16, HAS_IPV6 = 32, HAS_WEIGHT = 64, HAS_TAGS = 128 };

/* Flags of the list. */
enum { HAS_MAINTENANCE = 1, HAS_TRAILER = 2 };

/* The trailer is a byte that cannot begin a name, a bitmap, the size of the bitmap, and the digest. The bit of an
 * entry is set if its instance also has a record in the store. */
enum { TRAILER_START = '!', TRAILER_END_SIZE = 1 + 4 };

static const uint8_t ipv4_mapped[12] = {[10] = 0xff, [11] = 0xff};

static bool is_full_form(const char *list) {
    return *list == SECTION_INSTANCES;
}

const char *instance_list_check(const void *bytes, size_t size) {
    const char *list = (const char *)bytes;
    if (size < SECTION_HEADER_SIZE || !is_full_form(list)) {
        return "";
    }
    return instance_list_size(list) <= min_size(size, INSTANCE_LIST_MAX) ? list : "";
}

size_t instance_list_size(const char *list) {
    const unsigned char *header = (const unsigned char *)list;
    return is_full_form(list) ? SECTION_HEADER_SIZE + (size_t)(header[1] | header[2] << 8) : service_list_size(list);
}

int instance_compare(const struct instance *one, const struct instance *other) {
    int order = service_compare(one->name, other->name);
    if (order != 0) {
        return order;
    }
    order = memcmp(one->ip, other->ip, sizeof one->ip);
    if (order != 0) {
        return order;
    }
    return one->port - other->port;
}

bool instance_tags_are_valid(const char *tags) {
    if (*tags == '\0') {
        return true;
    }
    size_t size;
    while ((size = service_label_size(tags)) > 0 && tags[size] == ',') {
        tags += size + 1;
    }
    return size > 0 && tags[size] == '\0';
}

/* ---- Reading ---- */

static struct selkie_reader reader_at(const char *list, size_t offset) {
    return (struct selkie_reader){(const unsigned char *)list + offset, instance_list_size(list) - offset, false};
}

/* Reads what precedes the entries. */
static bool get_maintenance(struct selkie_reader *reader, const char **reason) {
    uint8_t flags;
    *reason = NULL;
    return selkie_get_u8(reader, &flags) && ((flags & HAS_MAINTENANCE) == 0 || codec_get_string(reader, reason));
}

/* An invalid reason is returned as "": the member is in maintenance, but its untrusted text is not passed on. */
const char *instance_list_maintenance(const char *list) {
    if (!is_full_form(list)) {
        return NULL;
    }
    struct selkie_reader reader = reader_at(list, SECTION_HEADER_SIZE);
    const char *reason;
    if (!get_maintenance(&reader, &reason) || reason == NULL) {
        return NULL;
    }
    return strlen(reason) <= SELKIE_NODE_REASON_MAX && tags_is_text(reason) ? reason : "";
}

static bool has_trailer(const char *list) {
    return is_full_form(list) && instance_list_size(list) > SECTION_HEADER_SIZE + TRAILER_END_SIZE &&
           (list[SECTION_HEADER_SIZE] & HAS_TRAILER) != 0;
}

uint32_t instance_list_digest(const char *list) {
    uint32_t digest = 0;
    if (has_trailer(list)) {
        struct selkie_reader reader = reader_at(list, instance_list_size(list) - sizeof digest);
        selkie_get_u32(&reader, &digest);
    }
    return digest;
}

/* Returns the index of an entry's bit in the trailer's bitmap. `end` points just past the entry. The index is the
 * distance from the start of the first entry to `end`, divided by 4. Every entry has at least 4 bytes, so no two
 * entries get the same bit. */
static size_t record_bit_of_entry(const char *list, const unsigned char *end) {
    const char *reason = list + SECTION_HEADER_SIZE + 1;
    const size_t reason_size = (list[SECTION_HEADER_SIZE] & HAS_MAINTENANCE) != 0 ? strlen(reason) + 1 : 0;
    return ((size_t)((const char *)end - reason) - reason_size) / 4;
}

/* Returns true if the trailer's bitmap has the bit of the entry that ends at `end`. The trailer is read from the end of
 * the list: the bitmap is followed by a byte with its size, and the digest. */
static bool entry_has_record(const char *list, const unsigned char *end) {
    if (!has_trailer(list)) {
        return false;
    }
    const unsigned char *bitmap_end = (const unsigned char *)list + instance_list_size(list) - TRAILER_END_SIZE;
    const uint8_t bitmap_size = *bitmap_end;
    if (bitmap_end - end <= bitmap_size) {
        return false; /* the size is untrusted: the bitmap would overlap this entry */
    }
    const unsigned char *bitmap = bitmap_end - bitmap_size;
    const size_t bit = record_bit_of_entry(list, end);
    return bit / 8 < bitmap_size && (bitmap[bit / 8] >> bit % 8 & 1) != 0;
}

/* Reads the IP of an instance that has its own. An IPv4 address takes 4 bytes, and is expanded to the IPv4-mapped form.
 * Returns false if it is truncated or unspecified, or if the instance has no port. */
static bool get_instance_ip(struct selkie_reader *reader, unsigned flags, struct instance *instance) {
    struct selkie_inet address = {{0}, {0}, {0}};
    size_t prefix = (flags & HAS_IPV4) != 0 ? sizeof ipv4_mapped : 0;
    memcpy(address.ip, ipv4_mapped, prefix);
    if (!selkie_get(reader, address.ip + prefix, sizeof address.ip - prefix)) {
        return false;
    }
    memcpy(instance->ip, address.ip, sizeof instance->ip);
    instance->has_ip = true;
    return instance->port != 0 && !selkie_inet_is_unspecified(&address);
}

/* Reads an entry of the full form: the name, the flags, the port, and then the IP, the weight and the tags, if the
 * flags announce them. Returns false if the entry is truncated or invalid. */
static bool get_instance(struct selkie_reader *reader, const char *previous_name, struct instance *instance) {
    uint8_t flags;
    if (!codec_get_string(reader, &instance->name) || !selkie_get_u8(reader, &flags) ||
        !selkie_get_u16(reader, &instance->port)) {
        return false;
    }
    instance->flags = flags & SERVICE_FLAGS;
    if (*instance->name == '\0' && previous_name != NULL) {
        instance->name = previous_name; /* an empty name repeats the previous one */
    } else if (!service_is_name(instance->name)) {
        return false;
    }
    if ((flags & (HAS_IPV4 | HAS_IPV6)) != 0 && !get_instance_ip(reader, flags, instance)) {
        return false;
    }
    if ((flags & HAS_WEIGHT) != 0) {
        if (!selkie_get_u16(reader, &instance->weight) || instance->weight == 0) {
            return false;
        }
    }
    if ((flags & HAS_TAGS) != 0) {
        return codec_get_string(reader, &instance->tags) && instance_tags_are_valid(instance->tags);
    }
    return true;
}

/* Reads the entry at the cursor, and advances the cursor. The cursor also keeps the offset of the entry's name, because
 * the next entry may repeat that name by leaving its own empty. */
static bool next_in_full_form(const char *list, struct instance_cursor *cursor, struct instance *instance) {
    bool is_first = cursor->next == 0;
    struct selkie_reader reader = reader_at(list, is_first ? SECTION_HEADER_SIZE : cursor->next);
    const char *reason;
    if (is_first && !get_maintenance(&reader, &reason)) {
        return false;
    }
    const char *previous_name = is_first ? NULL : list + cursor->name;
    if (!get_instance(&reader, previous_name, instance)) {
        return false;
    }
    if (entry_has_record(list, reader.next)) {
        instance->flags |= SERVICE_HAS_RECORD;
    }
    cursor->name = (uint16_t)(instance->name - list);
    cursor->next = (uint16_t)((const char *)reader.next - list);
    return true;
}

bool instance_list_next(const char *list, struct instance_cursor *cursor, struct instance *instance) {
    *instance = (struct instance){.weight = INSTANCE_WEIGHT_DEFAULT, .tags = ""};
    if (is_full_form(list)) {
        return next_in_full_form(list, cursor, instance);
    }
    const char *at = list + cursor->next;
    struct service service;
    if (!service_list_next(&at, &service)) {
        return false;
    }
    instance->name = service.name;
    instance->flags = service.flags & SERVICE_FLAGS;
    instance->port = service.port;
    cursor->next = (uint16_t)(at - list);
    return true;
}

/* Ranks the instances of a service, and lower is better: passing, failing, draining, and last an entry with port 0,
 * which is not an instance. */
static unsigned unusability(unsigned flags, uint16_t port) {
    return port == 0 ? SERVICE_FLAGS : flags & (SERVICE_FAILING | SERVICE_DRAINING);
}

bool instance_list_next_service(const char *list, struct instance_cursor *cursor, struct service *service) {
    struct instance_cursor ahead = *cursor;
    struct instance instance;
    bool is_found = false;
    while (instance_list_next(list, &ahead, &instance)) {
        if (is_found && service_compare(instance.name, service->name) != 0) {
            break; /* the next service begins */
        }
        *cursor = ahead;
        if (instance.has_ip) {
            continue;
        }
        if (!is_found || unusability(instance.flags, instance.port) < unusability(service->flags, service->port)) {
            *service = (struct service){instance.name, instance.flags, instance.port};
            is_found = true;
        }
    }
    return is_found;
}

/* The plain form has one entry per service, and no place for an IP, a weight, tags, maintenance or a trailer. */
bool instance_list_is_plain(const char *list) {
    struct instance_cursor cursor = {0, 0};
    struct instance instance;
    const char *previous = "";
    while (instance_list_next(list, &cursor, &instance)) {
        if (instance.has_ip || instance.weight != INSTANCE_WEIGHT_DEFAULT || *instance.tags != '\0' ||
            service_compare(instance.name, previous) == 0) {
            return false;
        }
        previous = instance.name;
    }
    return instance_list_maintenance(list) == NULL && !has_trailer(list);
}

/* ---- Writing ---- */

void instance_builder_init(struct instance_builder *builder, const char *maintenance) {
    builder->writer = (struct selkie_writer){builder->bytes + SECTION_HEADER_SIZE,
                                             sizeof builder->bytes - SECTION_HEADER_SIZE, false};
    builder->name = "";
    builder->digest = 0;
    builder->record_bits_size = 0;
    memset(builder->record_bits, 0, sizeof builder->record_bits);
    selkie_put_u8(&builder->writer, maintenance != NULL ? HAS_MAINTENANCE : 0);
    if (maintenance != NULL) {
        selkie_put(&builder->writer, maintenance, strlen(maintenance) + 1);
    }
}

/* Writes through a copy of the writer, so that an entry that does not fit changes nothing. The name is left empty if it
 * repeats the previous one, and the IP, weight and tags are omitted if they have their defaults. */
bool instance_builder_add(struct instance_builder *builder, const struct instance *instance) {
    struct selkie_writer writer = builder->writer;
    const char *name = strcmp(instance->name, builder->name) == 0 ? "" : instance->name;
    size_t prefix = memcmp(instance->ip, ipv4_mapped, sizeof ipv4_mapped) == 0 ? sizeof ipv4_mapped : 0;
    unsigned flags = instance->flags;
    if (instance->has_ip) {
        flags |= prefix > 0 ? HAS_IPV4 : HAS_IPV6;
    }
    flags |= instance->weight != INSTANCE_WEIGHT_DEFAULT ? HAS_WEIGHT : 0;
    flags |= *instance->tags != '\0' ? HAS_TAGS : 0;
    selkie_put(&writer, name, strlen(name) + 1);
    selkie_put_u8(&writer, (uint8_t)flags);
    selkie_put_u16(&writer, instance->port);
    if (instance->has_ip) {
        selkie_put(&writer, instance->ip + prefix, sizeof instance->ip - prefix);
    }
    if ((flags & HAS_WEIGHT) != 0) {
        selkie_put_u16(&writer, instance->weight);
    }
    if ((flags & HAS_TAGS) != 0) {
        selkie_put(&writer, instance->tags, strlen(instance->tags) + 1);
    }
    if (writer.failed) {
        return false;
    }
    /* This flag does not fit into the entry's byte of flags, so it goes into the bitmap for the trailer. */
    if ((flags & SERVICE_HAS_RECORD) != 0) {
        const size_t bit = record_bit_of_entry((const char *)builder->bytes, writer.next);
        builder->record_bits[bit / 8] |= (uint8_t)(1u << bit % 8);
        builder->record_bits_size = (uint8_t)(bit / 8 + 1);
    }
    if (*name != '\0') {
        builder->name = (const char *)builder->writer.next; /* the copy that was just written */
    }
    builder->writer = writer;
    return true;
}

const char *instance_builder_finish(struct instance_builder *builder) {
    struct selkie_writer header = {builder->bytes, SECTION_HEADER_SIZE, false}, end = builder->writer;
    if (builder->digest != 0 || builder->record_bits_size > 0) {
        builder->bytes[SECTION_HEADER_SIZE] |= HAS_TRAILER;
        selkie_put_u8(&end, TRAILER_START);
        selkie_put(&end, builder->record_bits, builder->record_bits_size);
        selkie_put_u8(&end, builder->record_bits_size);
        if (!selkie_put_u32(&end, builder->digest)) {
            return NULL;
        }
    }
    selkie_put_u8(&header, SECTION_INSTANCES);
    selkie_put_u16(&header, (uint16_t)(sizeof builder->bytes - SECTION_HEADER_SIZE - end.left));
    return (const char *)builder->bytes;
}

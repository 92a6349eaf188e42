/* selkie/bytes.h: numbers and bytes are written, and read back. */
#include "selkie/bytes.h"

#include "check.h"

#include <string.h>

int main(void) {
    unsigned char memory[18], bytes[3] = {0};
    struct selkie_writer writer = {.next = memory, .left = sizeof memory, .failed = false};
    CHECK(selkie_put(&writer, "abc", 3));
    CHECK(selkie_put_u8(&writer, 0x12));
    CHECK(selkie_put_u16(&writer, 0x1234));
    CHECK(selkie_put_u32(&writer, 0x12345678));
    CHECK(selkie_put_u64(&writer, 0x123456789abcdef0));
    CHECK(writer.next == memory + sizeof memory && writer.left == 0 && !writer.failed);
    CHECK(!selkie_put_u8(&writer, 1) && writer.failed);
    CHECK(memcmp(memory, "abc\x12\x34\x12\x78\x56\x34\x12\xf0\xde\xbc\x9a\x78\x56\x34\x12", sizeof memory) == 0);

    uint8_t u8;
    uint16_t u16;
    uint32_t u32;
    uint64_t u64;
    struct selkie_reader reader = {.next = memory, .left = sizeof memory, .failed = false};
    CHECK(selkie_get(&reader, bytes, sizeof bytes) && memcmp(bytes, "abc", 3) == 0);
    CHECK(selkie_get_u8(&reader, &u8) && u8 == 0x12);
    CHECK(selkie_get_u16(&reader, &u16) && u16 == 0x1234);
    CHECK(selkie_get_u32(&reader, &u32) && u32 == 0x12345678);
    CHECK(selkie_get_u64(&reader, &u64) && u64 == 0x123456789abcdef0);
    CHECK(reader.next == memory + sizeof memory && reader.left == 0 && !reader.failed);
    CHECK(!selkie_get_u8(&reader, &u8) && reader.failed && u8 == 0x12);
    return 0;
}

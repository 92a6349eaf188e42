/* All that a program needs on a Cortex-M or on RISC-V without an operating system and a C library. It runs under QEMU's
 * user mode, and uses two system calls of Linux. After main, it prints how many bytes of the stack were used. */
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { STACK_WORDS = 8192, UNUSED_STACK = 0x5a5aa5a5 };

int main(void);
void selkie_panic(const char *what);
_Noreturn void _start(void);

void *memcpy(void *restrict to, const void *restrict from, size_t size) {
    unsigned char *out = to;
    const unsigned char *in = from;
    while (size-- > 0) {
        *out++ = *in++;
    }
    return to;
}

void *memmove(void *to, const void *from, size_t size) {
    unsigned char *out = to;
    const unsigned char *in = from;
    if (out <= in) {
        return memcpy(to, from, size);
    }
    while (size-- > 0) {
        out[size] = in[size];
    }
    return to;
}

void *memset(void *to, int byte, size_t size) {
    for (unsigned char *out = to; size > 0; size--) {
        *out++ = (unsigned char)byte;
    }
    return to;
}

int memcmp(const void *a, const void *b, size_t size) {
    const unsigned char *left = a, *right = b;
    for (; size > 0; size--, left++, right++) {
        if (*left != *right) {
            return *left < *right ? -1 : 1;
        }
    }
    return 0;
}

#ifdef __riscv
enum { SYSTEM_EXIT = 93, SYSTEM_WRITE = 64 };
#define READ_STACK_POINTER "mv %0, sp"

static int system_call(int number, int first, const void *second, size_t third) {
    register int a0 __asm__("a0") = first;
    register const void *a1 __asm__("a1") = second;
    register size_t a2 __asm__("a2") = third;
    register int a7 __asm__("a7") = number;
    __asm__ volatile("ecall" : "+r"(a0) : "r"(a1), "r"(a2), "r"(a7) : "memory");
    return a0;
}
#else
enum { SYSTEM_EXIT = 1, SYSTEM_WRITE = 4 };
#define READ_STACK_POINTER "mov %0, sp"

static int system_call(int number, int first, const void *second, size_t third) {
    register int r0 __asm__("r0") = first;
    register const void *r1 __asm__("r1") = second;
    register size_t r2 __asm__("r2") = third;
    register int r7 __asm__("r7") = number;
    __asm__ volatile("svc 0" : "+r"(r0) : "r"(r1), "r"(r2), "r"(r7) : "memory");
    return r0;
}
#endif

void exit(int status) {
    for (;;) {
        system_call(SYSTEM_EXIT, status, NULL, 0);
    }
}

/* For the programs that do not define their own. */
__attribute__((weak)) void selkie_panic(const char *what) {
    (void)what;
    exit(9);
}

static void print_number(unsigned number) {
    if (number >= 10) {
        print_number(number / 10);
    }
    system_call(SYSTEM_WRITE, 1, &"0123456789"[number % 10], 1);
}

int printf(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    for (; *format != '\0'; format++) {
        if (*format != '%') {
            system_call(SYSTEM_WRITE, 1, format, 1);
        } else if (*++format == 'u') {
            print_number(va_arg(arguments, unsigned));
        } else {
            for (const char *text = va_arg(arguments, const char *); *text != '\0'; text++) {
                system_call(SYSTEM_WRITE, 1, text, 1);
            }
        }
    }
    va_end(arguments);
    return 0;
}

void _start(void) {
    volatile uint32_t *top;
    __asm__ volatile(READ_STACK_POINTER : "=r"(top));
    volatile uint32_t *deepest = top - STACK_WORDS;
    for (volatile uint32_t *word = deepest; word < top; word++) {
        *word = UNUSED_STACK;
    }
    const int status = main();
    while (*deepest == UNUSED_STACK) {
        deepest++;
    }
    printf("stack %u\n", (unsigned)(top - deepest) * (unsigned)sizeof *top);
    exit(status);
}

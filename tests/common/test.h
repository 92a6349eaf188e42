/* cmocka, after the headers that it needs. */
#ifndef TESTS_COMMON_TEST_H
#define TESTS_COMMON_TEST_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* cmocka 2 has a macro with this name, which tests use for their own functions. */
#undef stop

/* cmocka 2 deprecates assert_in_range and assert_not_in_range, and cmocka 1 lacks their successors. */
#undef CMOCKA_DEPRECATION_WARNING
#define CMOCKA_DEPRECATION_WARNING(message)

#endif

/* A temporary working directory, and a loopback address, that belong to this test process. */
#ifndef SCRATCH_H
#define SCRATCH_H

/* The setup and teardown of a test of cmocka. The test may create files, but no directories. */
int scratch_enter(void **state);
int scratch_leave(void **state);

/* For members that restart at the same address. It is the first address that _loopback.py would choose. */
const char *scratch_address(void);

#endif

/* The part of stdlib.h that start.c has. */
_Noreturn void exit(int status);

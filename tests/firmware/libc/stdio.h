/* The part of stdio.h that start.c has. */
int printf(const char *format, ...); /* only %s and %u */

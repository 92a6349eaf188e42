/* The *plain build*: with SELKIE_PLAIN, the engine has only what foca has, and config.c refuses the settings of all
 * extensions. Both builds compile all code, and the optimiser drops what the plain build cannot reach.
 *
 * EXTENDED(condition) marks a condition that only an extension can make true. Read it as the condition itself: it only
 * tells the compiler what is false in the plain build anyway. HAS_EXTENSIONS is for the few places where the builds
 * really differ. */
#ifndef SELKIE_ENGINE_PLAIN_H
#define SELKIE_ENGINE_PLAIN_H

#ifdef SELKIE_PLAIN
#define HAS_EXTENSIONS 0
#else
#define HAS_EXTENSIONS 1
#endif

#define EXTENDED(condition) (HAS_EXTENSIONS && (condition))

#endif

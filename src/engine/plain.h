/* With SELKIE_PLAIN, the engine has only what foca has, and refuses the settings for anything else. EXTENDED marks the
 * conditions under which other code runs. That code is still compiled, and the optimiser drops it. */
#ifndef SELKIE_ENGINE_PLAIN_H
#define SELKIE_ENGINE_PLAIN_H

#ifdef SELKIE_PLAIN
#define HAS_EXTENSIONS 0
#else
#define HAS_EXTENSIONS 1
#endif

#define EXTENDED(condition) (HAS_EXTENSIONS && (condition))

#endif

/* SELKIE_FOR_SIZE is 1 in firmware, where flash and RAM are scarcer than time and clusters are small. The engine
 * then forces no inlining, leaves out shortcuts that only save time, and grows its tables in small steps. It sends the
 * same packets either way.
 *
 * -Os does not select this, because some distributions build all their servers' programs with it. Nor does
 * SELKIE_FREESTANDING alone: the amalgamation also defines that on Windows, which lacks the headers of POSIX. */
#ifndef SELKIE_BASE_FIRMWARE_H
#define SELKIE_BASE_FIRMWARE_H

#if defined(SELKIE_FREESTANDING) && (!__STDC_HOSTED__ || __SIZEOF_POINTER__ < 8)
#define SELKIE_FOR_SIZE 1
#else
#define SELKIE_FOR_SIZE 0
#endif

#endif

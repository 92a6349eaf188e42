/* Where the manual is installed, so that a message can name a page by a path that the reader can open. */
#ifndef SELKIE_CLI_MANUAL_H
#define SELKIE_CLI_MANUAL_H

/* Returns the directory that contains docs/, such as "/usr/share/doc/selkie". Only the first call reads the disk. */
const char *manual_directory(void);

/* Returns a copy of the text, in which each word that begins with "docs/" or "lab/docs/" is an absolute path. The
 * caller frees the copy. */
char *manual_locate(const char *text);

#endif

/* Reads files of the key-value store: its own file at the start, and others to merge them. A file that the node will
 * replace without having all of it is kept under another name. */
#ifndef SELKIE_UV_KV_LOADING_H
#define SELKIE_UV_KV_LOADING_H

struct selkie_uv_inner;

/* Both return 0, or a libuv error with a message in inner->errmsg. Open the file before the node is created, and
 * load it directly afterwards. */
int kv_loading_open(struct selkie_uv_inner *inner, const char *path);
int kv_loading_load(struct selkie_uv_inner *inner);

/* If the node has a file aside, merges the files that match its keys by now, and logs the others. It can run the
 * program's callbacks. */
void kv_loading_review_aside(struct selkie_uv_inner *inner);

#endif

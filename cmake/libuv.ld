/* A linker script, installed as libuv.a. Debian 12 calls the static libuv libuv_a.a, although libuv.pc
 * says -luv. selkie-uv.pc makes the linker look here last, so any real libuv comes first. */
INPUT(-luv_a)

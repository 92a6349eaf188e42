/* The lookup of a seed can outlast its member, so the library must stay loaded after FreeLibrary. */
#include <windows.h>

#include "selkie/thread.h"

typedef int new_function(selkie_thread **, const struct selkie_thread_options *, char *);
typedef int stop_function(selkie_thread *, uint64_t);

int main(void) {
    const struct selkie_thread_options options = {.struct_size = sizeof options, .seeds = "localhost:1"};
    selkie_thread *thread;
    HMODULE library = LoadLibraryA("libselkie-thread.dll");
    new_function *start = (new_function *)(void (*)(void))GetProcAddress(library, "selkie_thread_new");
    stop_function *stop = (stop_function *)(void (*)(void))GetProcAddress(library, "selkie_thread_stop");
    if (start == NULL || stop == NULL || start(&thread, &options, NULL) != 0) {
        return 2;
    }
    stop(thread, 0);
    FreeLibrary(library);
    return GetModuleHandleA("libselkie-uv.dll") != NULL ? 0 : 1;
}

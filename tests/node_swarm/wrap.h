/* Defines a function that the linker calls in place of `name`, and declares the original as __real_name. */
#ifndef NODE_SWARM_WRAP_H
#define NODE_SWARM_WRAP_H

#define WRAP(result, name, ...)                                                                                        \
    result __real_##name(__VA_ARGS__);                                                                                 \
    result __wrap_##name(__VA_ARGS__);                                                                                 \
    result __wrap_##name(__VA_ARGS__)

#endif

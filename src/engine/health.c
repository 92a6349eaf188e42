/* The local health score, which is Lifeguard's local health multiplier. The callers decide which events change it. */
#include "engine/health.h"

void health_decrease_score(selkie *engine) {
    if (EXTENDED(engine->health_score > 0)) {
        engine->health_score--;
    }
}

void health_increase_score(selkie *engine, uint64_t by) {
    if (!EXTENDED(engine->config.awareness_max > 0)) {
        return;
    }
    unsigned space = (unsigned)(engine->config.awareness_max - engine->health_score);
    engine->health_score = (uint8_t)(engine->health_score + (by < space ? by : space));
}

void health_clamp_score(selkie *engine) {
    if (engine->health_score > engine->config.awareness_max) {
        engine->health_score = engine->config.awareness_max;
    }
}

uint64_t health_scale(uint64_t duration_us, unsigned score) {
    if (!EXTENDED(score > 0)) {
        return duration_us;
    }
    uint64_t times = score + 1u;
    return duration_us > UINT64_MAX / times ? UINT64_MAX : duration_us * times;
}

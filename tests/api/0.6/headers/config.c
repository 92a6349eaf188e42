/* selkie/config.h can be included alone. */
#define SELKIE_NO_DEPRECATED
#include "selkie/config.h"

#include "check.h"

int main(void) {
    struct selkie_config config;
    selkie_config_simple(&config);
    CHECK(selkie_config_validate(&config) == NULL);
    selkie_config_wan(&config, 100);
    CHECK(selkie_config_validate(&config) == NULL);
    selkie_config_lan(&config, 100);
    CHECK(selkie_config_validate(&config) == NULL);
    config.suspicion_confirmations = SELKIE_CONFIRMATIONS_MAX + 1;
    CHECK(selkie_config_validate(&config) != NULL);
    return 0;
}

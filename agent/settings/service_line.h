/* Parses the value of the setting `service`: instances with their options, separated by commas. */
#ifndef SELKIE_AGENT_SETTINGS_SERVICE_LINE_H
#define SELKIE_AGENT_SETTINGS_SERVICE_LINE_H

#include "agent/instances/instance.h"

/* Moves *rest to the next instance. Returns false at the end of the line. */
bool service_line_has_instance(const char **rest);

/* Parses and validates that instance, and moves *rest behind it. The caller frees the spec, also after an error. */
bool service_line_read(struct instance_spec *spec, const char **rest, struct error *error);

#endif

/*
 * settings_record - the file `last-settings` in the data directory, with the
 * release and the settings that the node last ran with. It has no secret, so
 * that `kvctl doctor --bundle` can pass it on, also while the node is down.
 *
 * Failure  The file is only for diagnosis. A failure to write it is ignored.
 */
#ifndef SUPERVISOR_RESOURCES_SETTINGS_RECORD_H
#define SUPERVISOR_RESOURCES_SETTINGS_RECORD_H

struct config;

void settings_record_save(const char *directory, const struct config *config);

#endif

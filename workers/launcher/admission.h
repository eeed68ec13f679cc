/*
 * admission - decides which hosts may connect, and whether they must log in.
 */
#ifndef WORKERS_LAUNCHER_ADMISSION_H
#define WORKERS_LAUNCHER_ADMISSION_H

#include "workers/launcher/store_record.h"
#include "workers/launcher/users.h"

/* Sets the server's variables, and warns if there is no password. */
void admission_apply(const struct translation *translation,
    const struct users *users, const struct store_record *record);

/*
 * Passes on to the servers whether a password is configured. Call before the
 * users are stored, so that a declared `nopass` admits other hosts.
 */
void admission_note_password(const struct users *users);

#endif

/*
 * owner_files - gives files that root created in a user's directory to that
 * user.
 *
 * A release that ran as root left files that the owner cannot open. Only files
 * that a server would create are given away: files and directories owned by
 * root, with the server's mode and group. The directory's owner may have
 * planted another of root's files there to gain access to it. Symbolic links
 * are therefore not followed, other file systems are not entered, and a file
 * with several hard links is given away only if the kernel forbids linking to
 * other users' files (fs.protected_hardlinks).
 *
 * kvctl creates files that only their owner can read. Those are given away only
 * within a store that root has made that way. A server's own private files are
 * known by their names and first bytes.
 */
#ifndef COMMON_OS_OWNER_FILES_H
#define COMMON_OS_OWNER_FILES_H

#include <sys/types.h>

/* Files that cannot be given away are skipped. Does nothing unless root. */
void owner_files_give(const char *folder, uid_t user, gid_t group);

#endif

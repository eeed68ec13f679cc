/*
 * export_volume - an RDB file that is exported into a directory of Redis.
 */
#ifndef KVCTL_MIGRATE_EXPORT_EXPORT_VOLUME_H
#define KVCTL_MIGRATE_EXPORT_EXPORT_VOLUME_H

/*
 * Warns if Redis may load an AOF instead of the file. In a volume of the image
 * kvstore:redis, also marks the store as exported and removes the guards that
 * wait for the file, and root gives the file to the volume's owner.
 */
void export_volume_hand_over(const char *path);

#endif

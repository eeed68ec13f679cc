#include "common/os/owner_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdbool.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/small_file.h"

/* DATA/copy/shard-0/tables, and one more. */
#define DEPTH_MAX 5

struct giving {
	dev_t device;
	uid_t user;
	gid_t group;
	bool links_are_safe;
	bool is_private; /* the directory is in a store that kvctl has made */
};

static bool
has_protected_links(void)
{
	char digit[2];

	small_file_text("/proc/sys/fs", "protected_hardlinks", digit, 2);
	return digit[0] == '1';
}

static bool
has_root_mode(int fd, const char *name, mode_t mode)
{
	struct stat info;

	return fstatat(fd, name, &info, AT_SYMLINK_NOFOLLOW) == 0 &&
	    info.st_uid == 0 && info.st_mode == mode;
}

/*
 * Returns true for a data directory that root has made with kvctl. Another user
 * cannot move such a "shard-0" there, which needs the right to write to it.
 */
static bool
is_private_store(int fd)
{
	return has_root_mode(fd, "store", S_IFREG | 0600) &&
	    has_root_mode(fd, "shard-0", S_IFDIR | 0700);
}

/* As a server makes it, for its user and its group to read; or as kvctl. */
static bool
is_ours(const struct giving *giving, const struct stat *info)
{
	mode_t mode = info->st_mode & 07777;

	if (info->st_uid != 0 || info->st_gid != 0 ||
	    info->st_dev != giving->device)
		return false;
	if (S_ISDIR(info->st_mode))
		return mode == 0750 || (giving->is_private && mode == 0700);
	return S_ISREG(info->st_mode) &&
	    (mode == 0640 || (giving->is_private && mode == 0600)) &&
	    (info->st_nlink == 1 || giving->links_are_safe);
}

static void
give_one(const struct giving *giving, int fd)
{
	struct stat info;

	if (fstat(fd, &info) == 0 && is_ours(giving, &info))
		(void)!fchownat(
		    fd, "", giving->user, giving->group, AT_EMPTY_PATH);
}

/* A server's private files. The magic distinguishes them from planted ones. */
static void
give_secrets(struct giving giving, int folder)
{
	static const struct {
		const char *name;
		const char *magic;
	} secrets[] = {
	    {"last-password", "kvpasswd"}, /* supervisor/FORMAT.md */
	    {"cluster-key", "kvckey1\n"}, /* replicator/FORMAT.md */
	};

	giving.is_private = true;
	for (size_t i = 0; i < sizeof(secrets) / sizeof(secrets[0]); i++) {
		int fd = openat(folder, secrets[i].name,
		    O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
		char magic[8];

		if (fd < 0)
			continue;
		if (pread(fd, magic, sizeof(magic), 0) == sizeof(magic) &&
		    memcmp(magic, secrets[i].magic, sizeof(magic)) == 0)
			give_one(&giving, fd);
		close(fd);
	}
}

/* Takes `fd`, an open folder. */
static void
give_content(struct giving giving, int fd, unsigned depth)
{
	DIR *folder = fdopendir(fd);
	const struct dirent *entry;

	if (folder == NULL) {
		close(fd);
		return;
	}
	giving.is_private |= is_private_store(fd);
	while ((entry = readdir(folder)) != NULL) {
		struct giving of_entry = giving;
		int flags = O_NOFOLLOW | O_CLOEXEC;
		int inner;

		if (strcmp(entry->d_name, ".") == 0 ||
		    strcmp(entry->d_name, "..") == 0)
			continue;
		inner = openat(dirfd(folder), entry->d_name, flags | O_PATH);
		if (inner < 0)
			continue;
		of_entry.is_private |= is_private_store(inner);
		give_one(&of_entry, inner);
		close(inner);
		inner = depth == 0 ? -1
				   : openat(dirfd(folder), entry->d_name,
					 flags | O_RDONLY | O_DIRECTORY);
		if (inner >= 0)
			give_content(giving, inner, depth - 1);
	}
	closedir(folder);
}

void
owner_files_give(const char *folder, uid_t user, gid_t group)
{
	struct giving giving = {.user = user,
	    .group = group,
	    .links_are_safe = has_protected_links()};
	int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct stat info;

	if (fd < 0)
		return;
	if (geteuid() != 0 || fstat(fd, &info) != 0) {
		close(fd);
		return;
	}
	giving.device = info.st_dev;
	give_secrets(giving, fd);
	give_content(giving, fd, DEPTH_MAX);
}

#include "workers/launcher/account.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <pwd.h>
#include <stdbool.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/os/file_tree.h"
#include "common/os/owner_files.h"
#include "common/os/path.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "workers/launcher/translation.h"

#define USER "redis"

struct ids {
	uid_t user;
	gid_t group;
};

struct capabilities {
	struct __user_cap_header_struct header;
	struct __user_cap_data_struct data[_LINUX_CAPABILITY_U32S_3];
};

static struct capabilities
get_capabilities(void)
{
	struct capabilities all = {
	    .header.version = _LINUX_CAPABILITY_VERSION_3};

	(void)syscall(SYS_capget, &all.header, all.data);
	return all;
}

static bool
is_permitted(unsigned capability)
{
	return (get_capabilities().data[0].permitted >> capability & 1) != 0;
}

/* The kernel clears the parent-death signal at each change of the ids. */
static int
get_death_signal(void)
{
	int number = 0;

	(void)prctl(PR_GET_PDEATHSIG, &number, 0L, 0L, 0L);
	return number;
}

static void
set_death_signal(int number)
{
	(void)prctl(PR_SET_PDEATHSIG, (long)number, 0L, 0L, 0L);
}

/* Root's ids if there is no such user. */
static struct ids
find_redis_ids(void)
{
	const struct passwd *user = getpwnam(USER);

	return user != NULL ? (struct ids){user->pw_uid, user->pw_gid}
			    : (struct ids){0};
}

static struct ids
find_owner_ids(const struct stat *info)
{
	const struct passwd *user = getpwuid(info->st_uid);

	return (struct ids){
	    info->st_uid, user != NULL ? user->pw_gid : info->st_gid};
}

/* Like open(), but retries with the file permissions of another user. */
static int
open_as(const char *path, int flags, struct ids other)
{
	int fd = open(path, flags | O_CLOEXEC);
	int death_signal;
	int errnum;

	if (fd >= 0 || errno != EACCES || geteuid() != 0)
		return fd;
	death_signal = get_death_signal();
	(void)setfsgid(other.group);
	(void)setfsuid(other.user);
	fd = open(path, flags | O_CLOEXEC);
	errnum = errno;
	(void)setfsuid(0);
	(void)setfsgid(getegid());
	set_death_signal(death_signal);
	errno = errnum;
	return fd;
}

FILE *
account_open(const char *path)
{
	int fd = open_as(path, O_RDONLY, find_redis_ids());

	return fd >= 0 ? fdopen(fd, "r") : NULL;
}

static bool
stat_as(
    const char *directory, const char *name, struct ids other, struct stat *out)
{
	char path[PATH_BYTES_MAX];
	bool is_found;
	int fd;

	path_join(path, directory, name);
	fd = open_as(path, O_PATH, other);
	is_found = fd >= 0 && fstat(fd, out) == 0;
	if (fd >= 0)
		close(fd);
	return is_found;
}

static struct ids
choose_ids(const struct translation *translation, const char *store,
    const struct stat *volume)
{
	const char *directory = translation->directory;
	const char *const names[] = {translation->rdb_name,
	    translation->aof_directory_name, translation->aof_name};
	struct ids owner = find_owner_ids(volume);
	struct ids redis = find_redis_ids();
	bool is_shared = (volume->st_mode & S_IWOTH) != 0;
	struct stat info;

	if (stat_as(directory, store, owner, &info))
		return find_owner_ids(&info);
	if (owner.user == 0 && chown(directory, redis.user, redis.group) == 0)
		return redis;
	/* Any user may write here, but perhaps only one may read the files. */
	for (size_t i = 0; is_shared && i < sizeof(names) / sizeof(*names); i++)
		if (stat_as(directory, names[i], owner, &info) &&
		    info.st_uid != 0)
			return find_owner_ids(&info);
	return owner;
}

/* A link is not followed, because any user of the volume may have made it. */
static void
give_file(int directory, const char *name, struct ids ids)
{
	int fd = openat(directory, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct stat info;

	if (fd < 0)
		return;
	if (fstat(fd, &info) == 0 && info.st_uid != ids.user &&
	    (info.st_mode & S_IROTH) == 0 &&
	    (S_ISDIR(info.st_mode) ||
		(S_ISREG(info.st_mode) && info.st_nlink == 1)))
		(void)!fchownat(fd, "", ids.user, ids.group, AT_EMPTY_PATH);
	close(fd);
}

/* Redis's images do this too. An unreadable file is reported by the import. */
static void
give_redis_files(const struct translation *translation, struct ids ids)
{
	int volume = open(translation->directory, O_PATH | O_CLOEXEC);
	int aof = openat(volume, translation->aof_directory_name,
	    O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	char path[PATH_BYTES_MAX];
	struct name_list list = {0};
	struct error ignored;

	path_join(
	    path, translation->directory, translation->aof_directory_name);
	if (aof >= 0) {
		if (name_list_read(path, &list, &ignored) == STATUS_OK)
			for (size_t i = 0; i < list.count; i++)
				give_file(aof, list.names[i], ids);
		name_list_deinit(&list);
		close(aof);
	}
	if (volume < 0)
		return;
	give_file(volume, translation->aof_directory_name, ids);
	give_file(volume, translation->aof_name, ids);
	give_file(volume, translation->rdb_name, ids);
	close(volume);
}

static bool
switch_to(struct ids ids)
{
	const struct passwd *user = getpwuid(ids.user);
	int death_signal = get_death_signal();
	struct capabilities all;

	if ((user != NULL ? initgroups(user->pw_name, ids.group)
			  : setgroups(1, &ids.group)) != 0 ||
	    setresgid(ids.group, ids.group, ids.group) != 0 ||
	    setresuid(ids.user, ids.user, 0) != 0)
		return false;
	set_death_signal(death_signal);
	/* The port that answers LOADING may be below 1024. */
	all = get_capabilities();
	all.data[0].effective =
	    all.data[0].permitted & 1u << CAP_NET_BIND_SERVICE;
	(void)syscall(SYS_capset, &all.header, all.data);
	return true;
}

enum status
account_assume(
    const struct translation *translation, const char *store, struct error *err)
{
	const char *directory = translation->directory;
	char path[PATH_BYTES_MAX];
	struct stat volume;
	struct ids ids;

	if (geteuid() != 0 || !is_permitted(CAP_SETUID) ||
	    !is_permitted(CAP_SETGID))
		return STATUS_OK;
	/* Looking up "." needs the permission to search the directory. */
	if (fstatat(AT_FDCWD, strcmp(directory, ".") == 0 ? "" : directory,
		&volume, AT_EMPTY_PATH) != 0 &&
	    !stat_as(directory, ".", find_redis_ids(), &volume))
		return STATUS_OK;
	ids = choose_ids(translation, store, &volume);
	if (ids.user == 0)
		return STATUS_OK;
	give_redis_files(translation, ids);
	path_join(path, directory, store);
	if (store_has(path, STORE_IDENTITY_NAME))
		owner_files_give(path, ids.user, ids.group);
	return switch_to(ids) ? STATUS_OK
			      : error_set_errno(err, errno, "switch to uid %u",
				    (unsigned)ids.user);
}

void
account_drop_root(void)
{
	uid_t user = getuid();

	CHECK(setresuid(user, user, user) == 0);
}

void
account_restore_root(void)
{
	int death_signal = get_death_signal();
	uid_t real;
	uid_t effective;
	uid_t saved;

	CHECK(getresuid(&real, &effective, &saved) == 0);
	if (saved != 0 || effective == 0 ||
	    !(is_permitted(CAP_DAC_OVERRIDE) ||
		is_permitted(CAP_DAC_READ_SEARCH)))
		return;
	CHECK(setresuid(0, 0, 0) == 0);
	CHECK(setresgid(0, 0, 0) == 0);
	set_death_signal(death_signal);
}

#include "kvctl/cli/privacy.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/mem.h"

#define OTHERS (S_IRWXG | S_IRWXO)

void
privacy_set_umask(bool is_on)
{
	static mode_t original;
	static bool was_on;

	if (is_on && !was_on) {
		original = umask(OTHERS);
		umask(original | OTHERS);
	} else if (!is_on && was_on) {
		umask(original);
	}
	was_on = is_on;
}

void
privacy_hide_logins(int argc, char **argv)
{
	for (int i = 1; i < argc; i++) {
		char *login = strstr(argv[i], "://");
		/* A password may contain an "@" that is not escaped. */
		char *end = login != NULL ? strrchr(login, '@') : NULL;

		if (end == NULL)
			continue;
		login += strlen("://");
		argv[i] = mem_dup_string(argv[i]);
		memset(login, '*', (size_t)(end - login));
	}
}

void
privacy_mask_logins(char *text)
{
	for (char *login = text; (login = strstr(login, "://")) != NULL;) {
		char *end;

		login += strlen("://");
		end = memrchr(login, '@', strcspn(login, " \n"));
		if (end != NULL)
			memset(login, '*', (size_t)(end - login));
	}
}

/* A file system without modes, or another user's file, stays as it is. */
static void
protect(int fd, const struct stat *info)
{
	if ((info->st_mode & OTHERS) != 0)
		(void)fchmod(fd, info->st_mode & S_IRWXU);
}

void
privacy_protect_output(void)
{
	struct stat info;

	if (fstat(STDOUT_FILENO, &info) == 0 && S_ISREG(info.st_mode) &&
	    info.st_size == 0)
		protect(STDOUT_FILENO, &info);
}

void
privacy_protect_directory(const char *path)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	struct stat info;

	if (fd < 0)
		return;
	if (fstat(fd, &info) == 0)
		protect(fd, &info);
	close(fd);
}

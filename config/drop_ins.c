#include "config/drop_ins.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "config/source.h"

#define MAIN_FILE "/kvstore/kvstore.yaml"
#define FOLDER "conf.d"
#define ENDING ".yaml"

static bool
ends_in(const char *text, const char *end)
{
	size_t size = strlen(text);

	return size >= strlen(end) &&
	    strcasecmp(text + size - strlen(end), end) == 0;
}

/* Writes the folder of the drop-ins of `path`; false if there can be none. */
static bool
find_folder(const char *path, char out[PATH_MAX])
{
	const char *name = strrchr(path, '/');
	char here[PATH_MAX] = "";
	char whole[2 * PATH_MAX];

	/* It may be named from within its folder. */
	if (path[0] != '/' && getcwd(here, sizeof(here)) == NULL)
		return false;
	snprintf(whole, sizeof(whole), "%s/%s", here,
	    path + (strncmp(path, "./", 2) == 0 ? 2 : 0));
	snprintf(out, PATH_MAX, "%.*s" FOLDER,
	    name == NULL ? 0 : (int)(name + 1 - path), path);
	return ends_in(whole, MAIN_FILE);
}

/* Matches files that look like drop-ins, whether or not correctly named. */
static int
is_meant(const struct dirent *entry)
{
	static const char *const endings[] = {
	    ENDING, ".yml", ".conf", ".yaml.txt", ".yml.txt"};

	for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++)
		if (ends_in(entry->d_name, endings[i]))
			return strchr(".#~", entry->d_name[0]) == NULL;
	return 0;
}

static int
compare(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

static enum status
check_name(const char *path, struct error *err)
{
	const char *name = strrchr(path, '/') + 1;
	size_t size = strlen(name);

	if (strcmp(name + size - strlen(ENDING), ENDING) == 0)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "%.200s is not read: only files named NAME" ENDING
	    " are; rename it to %.*s" ENDING " or, to disable it, to %.60s.off",
	    path, (int)strcspn(name, "."), name, name);
}

enum status
drop_ins_list(const char *path,
    enum status (*on_file)(void *context, const char *path, struct error *err),
    void *context, struct error *err)
{
	enum status status = on_file(context, path, err);
	char folder[PATH_MAX];
	struct dirent **names;
	int count;

	if (status != STATUS_OK || !find_folder(path, folder))
		return status;
	count = scandir(folder, &names, is_meant, compare);
	if (count < 0 && errno == ENOENT)
		return STATUS_OK;
	if (count < 0)
		return source_fail_read(folder, errno, err);
	for (int i = 0; i < count; i++) {
		char file[PATH_MAX + NAME_MAX + 2];

		snprintf(file, sizeof(file), "%s/%s", folder, names[i]->d_name);
		if (status == STATUS_OK)
			status = check_name(file, err);
		if (status == STATUS_OK)
			status = on_file(context, file, err);
		free(names[i]);
	}
	free(names);
	return status;
}

#include "common/os/file_tree.h"

#include <errno.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/os/path.h"

struct walk {
	const char *root;
	const struct file_tree_visitor *visitor;
};

static enum status
add_name(void *context, const char *name, struct error *err)
{
	struct name_list *list = context;

	list->names =
	    mem_resize(list->names, (list->count + 1) * sizeof(*list->names));
	list->names[list->count++] = mem_dup_string(name);
	return STATUS_OK;
}

static int
compare_names(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

enum status
name_list_read(const char *folder, struct name_list *out, struct error *err)
{
	*out = (struct name_list){0};
	if (directory_list(folder, add_name, out, err) != STATUS_OK) {
		name_list_deinit(out);
		return err->code;
	}
	if (out->count > 0)
		qsort(
		    out->names, out->count, sizeof(*out->names), compare_names);
	return STATUS_OK;
}

void
name_list_deinit(struct name_list *list)
{
	for (size_t i = 0; i < list->count; i++)
		mem_free(list->names[i]);
	mem_free(list->names);
	*list = (struct name_list){0};
}

static enum status
join(char out[PATH_BYTES_MAX], const char *folder, const char *name,
    struct error *err)
{
	if (strlen(folder) + strlen(name) + 2 > PATH_BYTES_MAX)
		return error_set(err, STATUS_INVALID,
		    "%.100s/%.100s...: the path is too long", folder, name);
	if (folder[0] == '\0')
		snprintf(out, PATH_BYTES_MAX, "%s", name);
	else
		path_join(out, folder, name);
	return STATUS_OK;
}

static enum status
walk_folder(const struct walk *walk, const char *folder, struct error *err);

/* Visits `name` if it is of the kind that this pass handles. */
static enum status
visit(const struct walk *walk, const char *folder, const char *name,
    bool folders, struct error *err)
{
	char below[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];
	struct stat info;

	if (join(below, folder, name, err) != STATUS_OK ||
	    join(path, walk->root, below, err) != STATUS_OK)
		return err->code;
	if (lstat(path, &info) != 0)
		return error_set_errno(err, errno, "%s", path);
	if (folders && S_ISDIR(info.st_mode))
		return walk_folder(walk, below, err);
	if (!folders && S_ISREG(info.st_mode))
		return walk->visitor->on_file(
		    walk->visitor->context, below, err);
	return STATUS_OK;
}

static enum status
walk_folder(const struct walk *walk, const char *folder, struct error *err)
{
	const struct file_tree_visitor *visitor = walk->visitor;
	struct name_list list;
	char path[PATH_BYTES_MAX];
	enum status status = STATUS_OK;

	if (join(path, walk->root, folder, err) != STATUS_OK ||
	    (visitor->on_folder != NULL &&
		visitor->on_folder(visitor->context, folder, err) !=
		    STATUS_OK) ||
	    name_list_read(path, &list, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < list.count && status == STATUS_OK; i++)
		status = visit(walk, folder, list.names[i], true, err);
	for (size_t i = 0; i < list.count && status == STATUS_OK; i++)
		status = visit(walk, folder, list.names[i], false, err);
	name_list_deinit(&list);
	return status != STATUS_OK || visitor->on_folder_end == NULL
	    ? status
	    : visitor->on_folder_end(visitor->context, folder, err);
}

enum status
file_tree_walk(const char *root, const struct file_tree_visitor *visitor,
    struct error *err)
{
	struct walk walk = {root, visitor};

	return walk_folder(&walk, "", err);
}

enum status
file_tree_remove(const char *root, struct error *err)
{
	char *const roots[] = {(char *)(uintptr_t)root, NULL};
	FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
	struct file_system *fs = file_system_real();
	const FTSENT *entry;
	int failure = 0;

	if (walk == NULL)
		return error_set_errno(err, errno, "remove %s", root);
	while ((entry = fts_read(walk)) != NULL) {
		bool is_folder =
		    entry->fts_info == FTS_DP || entry->fts_info == FTS_DNR;

		/* A directory is visited again after its contents. */
		if (entry->fts_info != FTS_D &&
		    (is_folder ? rmdir(entry->fts_path)
			       : fs->unlink(fs, entry->fts_path)) != 0 &&
		    errno != ENOENT && failure == 0)
			failure = errno;
	}
	/* 0 where the walk has come to its end. */
	if (failure == 0)
		failure = errno;
	fts_close(walk);
	return failure == 0 ? STATUS_OK
			    : error_set_errno(err, failure, "remove %s", root);
}

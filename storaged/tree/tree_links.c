/* Finds the tables that a backup or a snapshot shares by hard links. */
#include "storaged/tree/tree_private.h"

#include <sys/stat.h>

#include "common/store/store_layout.h"
#include "storaged/options/shard_config.h"

#define LINK_CHECKS_PER_CALL 64

static bool
has_second_link(const struct tree *tree, const struct table_file *table)
{
	char path[PATH_BYTES_MAX];
	struct stat info;

	store_table_path(path, tree->config->directory, table->summary.number);
	return lstat(path, &info) == 0 && info.st_nlink > 1;
}

uint64_t
tree_measure_linked_bytes(struct tree *tree)
{
	size_t rounds =
	    catalog_table_count(&tree->catalog) / LINK_CHECKS_PER_CALL + 1;
	struct catalog_cursor cursor = {0};
	struct table_file *table;
	uint64_t bytes = 0;

	tree->link_round = (tree->link_round + 1) % rounds;
	for (size_t i = 0;
	     (table = catalog_next(&tree->catalog, &cursor)) != NULL; i++) {
		if (i % rounds == tree->link_round)
			table->is_linked = has_second_link(tree, table);
		if (table->is_linked)
			bytes += table->summary.size_bytes;
	}
	return bytes;
}

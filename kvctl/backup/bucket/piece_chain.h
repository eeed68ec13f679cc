/*
 * piece_chain - finds the pieces that continue a backup without a hole.
 *
 * Pieces may overlap, and any of them may be absent. A piece follows the one
 * that it names, or else any that reaches its first record.
 *
 * Ownership  A chain owns its links. A zeroed chain is empty.
 * Threads    Pure.
 */
#ifndef KVCTL_BACKUP_BUCKET_PIECE_CHAIN_H
#define KVCTL_BACKUP_BUCKET_PIECE_CHAIN_H

#include "kvctl/backup/bucket/archive_piece.h"

#define CHAIN_NONE SIZE_MAX

struct chain_link {
	struct archive_piece piece;
	bool is_damaged; /* set by the caller */
	bool is_reached;
	size_t parent; /* CHAIN_NONE: a restore can begin with this piece */
};

struct piece_chain {
	struct chain_link *links;
	size_t count;
	size_t last; /* the last link that is reached, or CHAIN_NONE */
};

void
piece_chain_add(struct piece_chain *chain, const struct archive_piece *piece);
void piece_chain_deinit(struct piece_chain *chain);

/* Call after pieces were added. Indexes of links change. */
void piece_chain_sort(struct piece_chain *chain);

/* Finds the links that a backup at `position` reaches. */
void piece_chain_link(struct piece_chain *chain, uint64_t position);

/*
 * Returns the first link with records that are not reached, which is damaged or
 * follows a hole; CHAIN_NONE if the chain is whole.
 */
size_t piece_chain_find_break(const struct piece_chain *chain);

/*
 * Returns the links that lead to the reached link `end`, oldest first, as an
 * array for mem_free(). Omits those without records, except for the first.
 */
size_t *
piece_chain_path(const struct piece_chain *chain, size_t end, size_t *count);

/* Returns the latest --until that the reached links serve; 0: none. */
uint64_t piece_chain_end_ms(const struct piece_chain *chain);

#endif

#include "kvctl/backup/bucket/piece_chain.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/array.h"

void
piece_chain_add(struct piece_chain *chain, const struct archive_piece *piece)
{
	chain->links =
	    array_grow(chain->links, chain->count, sizeof(*chain->links));
	chain->links[chain->count++] = (struct chain_link){.piece = *piece};
}

void
piece_chain_deinit(struct piece_chain *chain)
{
	mem_free(chain->links);
	*chain = (struct piece_chain){0};
}

static int
compare_links(const void *one, const void *other)
{
	return archive_piece_compare(&((const struct chain_link *)one)->piece,
	    &((const struct chain_link *)other)->piece);
}

void
piece_chain_sort(struct piece_chain *chain)
{
	if (chain->count > 0)
		qsort(chain->links, chain->count, sizeof(*chain->links),
		    compare_links);
}

/* The first layout lacks some sequences and positions of a log. */
static bool
can_follow(
    const struct archive_piece *piece, const struct archive_piece *before)
{
	bool knows_position = before->kind != PIECE_SEGMENT || !before->is_log;

	if (knows_position && piece->first_position > before->last_position + 1)
		return false;
	return piece->first_sequence == 0
	    ? knows_position
	    : piece->first_sequence <= before->last_sequence + 1;
}

/*
 * The named piece is preferred: a clone may have added one with other records,
 * and a piece that repeats a run of small ones names the one before them.
 */
static size_t
find_parent(const struct piece_chain *chain, size_t index)
{
	const struct archive_piece *piece = &chain->links[index].piece;

	for (size_t i = index; piece->previous_id != 0 && i-- > 0;) {
		const struct chain_link *link = &chain->links[i];

		if (link->piece.last_sequence + 1 < piece->first_sequence)
			break;
		if (link->is_reached && link->piece.id == piece->previous_id)
			return i;
	}
	return chain->last != CHAIN_NONE &&
		can_follow(piece, &chain->links[chain->last].piece)
	    ? chain->last
	    : CHAIN_NONE;
}

/* The backup's last record is included if possible: it names the history. */
void
piece_chain_link(struct piece_chain *chain, uint64_t position)
{
	chain->last = CHAIN_NONE;
	for (size_t i = 0; i < chain->count; i++) {
		struct chain_link *link = &chain->links[i];
		uint64_t first = link->piece.first_position;

		link->parent =
		    first <= position ? CHAIN_NONE : find_parent(chain, i);
		link->is_reached = !link->is_damaged &&
		    (link->parent != CHAIN_NONE || first <= position + 1);
		if (link->is_reached)
			chain->last = i;
	}
}

size_t
piece_chain_find_break(const struct piece_chain *chain)
{
	if (chain->last == CHAIN_NONE)
		return chain->count > 0 ? 0 : CHAIN_NONE;
	for (size_t i = chain->last + 1; i < chain->count; i++)
		if (chain->links[i].piece.last_sequence >
		    chain->links[chain->last].piece.last_sequence)
			return i;
	return CHAIN_NONE;
}

size_t *
piece_chain_path(const struct piece_chain *chain, size_t end, size_t *count)
{
	size_t *path = mem_new_array(end + 1, sizeof(*path));
	size_t first = end + 1;

	for (size_t i = end; i != CHAIN_NONE; i = chain->links[i].parent) {
		const struct chain_link *link = &chain->links[i];

		if (link->parent == CHAIN_NONE ||
		    link->piece.last_sequence >= link->piece.first_sequence)
			path[--first] = i;
	}
	*count = end + 1 - first;
	memmove(path, path + first, *count * sizeof(*path));
	return path;
}

uint64_t
piece_chain_end_ms(const struct piece_chain *chain)
{
	const struct archive_piece *piece;

	if (chain->last == CHAIN_NONE)
		return 0;
	piece = &chain->links[chain->last].piece;
	return u64_max(piece->archived_s * 1000,
	    piece->last_write_ms > 0 ? piece->last_write_ms + 1 : 0);
}

/* Links the pieces that a builder makes of a log, with some of them lost. */
#include <string.h>

#include "common/base/mem.h"
#include "kvctl/backup/bucket/piece_builder.h"
#include "kvctl/backup/bucket/piece_chain.h"
#include "replicator/log/entry_record.h"
#include "tests/support/suite.h"

struct upload {
	struct piece_builder builder;
	struct piece_chain chain;
	uint64_t sequence;
};

static bool
add_entry(struct upload *upload, uint64_t index)
{
	const struct log_entry entry = {.term = 1, .kind = LOG_ENTRY_COMMANDS};
	uint8_t head[ENTRY_RECORD_HEAD_BYTES];
	const struct segment_record record = {upload->sequence + 1,
	    upload->sequence + 1, slice_of(head, sizeof(head))};
	bool is_added;

	entry_record_encode(head, index, &entry);
	is_added = piece_builder_add(&upload->builder, &record);
	upload->sequence += is_added;
	return is_added;
}

static void
begin_piece(struct upload *upload)
{
	const struct journal_segment_header header = {
	    .first_sequence = upload->sequence + 1};

	piece_builder_begin(&upload->builder, &header, true);
}

/* A piece's id and time are its number, from 1 on. */
static void
finish_piece(struct upload *upload)
{
	struct piece_content content = {0};
	struct piece_content decoded = {0};
	uint64_t number = upload->chain.count + 1;
	struct error err;

	piece_builder_finish(&upload->builder, number, number, &content);
	archive_piece_encode(&upload->builder.last, &content, &decoded.bytes);
	ASSERT_OK(
	    archive_piece_decode(&upload->builder.last, &decoded, &err), &err);
	buffer_deinit(&decoded.bytes);
	piece_chain_add(&upload->chain, &upload->builder.last);
}

static void
add_pieces(struct upload *upload, uint64_t first_index, uint64_t last_index)
{
	for (uint64_t index = first_index; index <= last_index; index++) {
		begin_piece(upload);
		CU_ASSERT(add_entry(upload, index));
		finish_piece(upload);
	}
}

static size_t
path_length(struct piece_chain *chain, uint64_t position)
{
	size_t count = 0;

	piece_chain_link(chain, position);
	if (chain->last != CHAIN_NONE)
		mem_free(piece_chain_path(chain, chain->last, &count));
	return count;
}

static void
close_upload(struct upload *upload)
{
	piece_builder_deinit(&upload->builder);
	piece_chain_deinit(&upload->chain);
}

static void
runs_of_small_pieces_are_skipped(void)
{
	struct upload upload = {0};

	add_pieces(&upload, 1, 645);
	CU_ASSERT_EQUAL(path_length(&upload.chain, 1), 10 + 5);
	CU_ASSERT_EQUAL(path_length(&upload.chain, 600), 1 + 5);
	CU_ASSERT_EQUAL(path_length(&upload.chain, 645), 1);
	close_upload(&upload);
}

static void
a_lost_piece_costs_at_most_what_follows_it(void)
{
	struct upload upload = {0};
	struct piece_chain *chain = &upload.chain;

	add_pieces(&upload, 1, 140);
	for (size_t lost = 1; lost < 139; lost++) {
		bool is_repeated = lost < 128 && (lost + 1) % 64 != 0;

		chain->links[lost].is_damaged = true;
		piece_chain_link(chain, 1);
		CU_ASSERT_EQUAL(piece_chain_end_ms(chain),
		    (is_repeated ? 140 : lost) * 1000);
		CU_ASSERT_EQUAL(piece_chain_find_break(chain),
		    is_repeated ? CHAIN_NONE : lost);
		/* A backup that has the lost record reaches the end. */
		piece_chain_link(chain, lost + 1);
		CU_ASSERT_EQUAL(chain->last, 139);
		chain->links[lost].is_damaged = false;
	}
	close_upload(&upload);
}

static void
a_piece_of_a_clone_is_passed_over(void)
{
	struct upload upload = {0};
	struct archive_piece other;

	add_pieces(&upload, 1, 3);
	other = upload.chain.links[1].piece;
	other.id = 99;
	piece_chain_add(&upload.chain, &other);
	piece_chain_sort(&upload.chain);
	piece_chain_link(&upload.chain, 1);
	CU_ASSERT_EQUAL(upload.chain.last, 3);
	CU_ASSERT_EQUAL(
	    upload.chain.links[upload.chain.links[3].parent].piece.id, 2);
	close_upload(&upload);
}

static void
a_snapshot_breaks_the_chain(void)
{
	struct upload upload = {0};

	add_pieces(&upload, 1, 2);
	begin_piece(&upload);
	CU_ASSERT(add_entry(&upload, 3));
	CU_ASSERT_FALSE(add_entry(&upload, 50));
	finish_piece(&upload);
	add_pieces(&upload, 50, 51);
	piece_chain_link(&upload.chain, 48);
	CU_ASSERT_EQUAL(piece_chain_find_break(&upload.chain), 3);
	CU_ASSERT_EQUAL(path_length(&upload.chain, 49), 2);
	close_upload(&upload);
}

static void
replaced_entries_are_noted_and_kept_in_the_path(void)
{
	struct upload upload = {0};

	add_pieces(&upload, 1, 5);
	CU_ASSERT_EQUAL(upload.builder.last.rewound_position, 0);
	add_pieces(&upload, 4, 6);
	CU_ASSERT_EQUAL(upload.builder.last.rewound_position, 5);
	CU_ASSERT_EQUAL(path_length(&upload.chain, 4), 5);
	close_upload(&upload);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(runs_of_small_pieces_are_skipped),
	    SUITE_CASE(a_lost_piece_costs_at_most_what_follows_it),
	    SUITE_CASE(a_piece_of_a_clone_is_passed_over),
	    SUITE_CASE(a_snapshot_breaks_the_chain),
	    SUITE_CASE(replaced_entries_are_noted_and_kept_in_the_path),
	};

	return suite_run("piece_chain", cases, SUITE_COUNT(cases), argc, argv);
}

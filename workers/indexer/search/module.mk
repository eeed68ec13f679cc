$(call library,workers/indexer/search,\
    aggregate/pipeline.c aggregate/reducer.c aggregate/row.c \
    aggregate/row_grouper.c aggregate/row_sorter.c \
    command/cursors.c command/ft_aggregate.c command/ft_search.c \
    command/ft_tagvals.c command/search_command.c \
    evaluate/document_filter.c evaluate/evaluator.c \
    evaluate/number_functions.c evaluate/row_value.c evaluate/scope.c \
    evaluate/text_functions.c evaluate/time_functions.c evaluate/time_parser.c \
    highlight/extracts.c highlight/highlighter.c highlight/text_style.c \
    highlight/word_marker.c \
    match/hits.c match/match.c match/nearest_vectors.c match/ranking.c \
    match/scoring.c match/snapshot.c match/term_counts.c match/term_lists.c \
    match/top_list.c match/vector_ranges.c \
    query/parse_ranges.c query/parse_terms.c query/query.c \
    query/query_budget.c query/query_lexer.c query/query_parser.c \
    reply/search_reply.c reply/sort_key.c \
    segment/doc_set.c segment/entry_map.c segment/segment.c \
    segment/segment_add.c segment/segment_columns.c segment/segment_file.c \
    segment/segment_numbers.c segment/segment_pool.c segment/segment_records.c \
    segment/segment_vectors.c \
    source/field_values.c \
    text/analyzer.c text/term_pattern.c text/word_reader.c text/words.c \
    vector/byte_code.c vector/vector_code.c vector/vector_kernel.c \
    vector/vector_value.c,\
    common/net common/engine/lsm/table common/protocols/search,\
    -lm -lstemmer -lutf8proc)
$(call unit_tests,workers/indexer/search,\
    test_byte_code test_nearest_vectors test_query_cost test_query_pauses \
    test_segment_pool test_snapshot test_vector_code,\
    tests/support/search)

$(call library,common/engine/types,\
    bucket_cuts.c chunked_string.c element_limit.c elements.c \
    elements_collect.c field_change.c group_change.c group_table.c hash.c \
    hash_fields.c hyperloglog.c key_query.c large.c list.c list_hints.c \
    members.c mutation_growth.c ordered_change.c packed.c record_search.c \
    set.c sorted_set.c stream.c \
    stream_encoding.c stream_groups.c tree.c tree_cut.c tree_drop.c \
    tree_ends.c tree_path.c tree_record.c tree_splice.c value_module.c \
    value_parts.c value_type.c \
    json/document_module.c json/element_json.c json/elements_json.c \
    json/hash_json.c json/json_parts.c json/json_stream_state.c \
    json/json_token.c json/list_json.c json/set_json.c json/sorted_set_json.c \
    json/stream_groups_json.c json/stream_json.c json/value_json.c,\
    common/engine/document,\
    -ljansson -lm)
$(call unit_tests,common/engine/types,\
    test_elements test_hyperloglog test_large test_members test_packed \
    test_tree test_type_encoding test_value_parts \
    json/test_elements_json)

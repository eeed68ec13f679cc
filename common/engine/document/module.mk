$(call library,common/engine/document,\
    document_cbor.c document_compact.c document_compare.c document_draft.c \
    document_edit.c document_float.c document_index.c document_names.c \
    document_number.c document_path.c document_print.c document_regex.c \
    document_select.c document_value.c regex_syntax.c,\
    common/codec,\
    -lm -lpcre2-8)
$(call unit_tests,common/engine/document,\
    test_document_cbor test_document_compact test_document_path)

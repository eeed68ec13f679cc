$(call library,common/codec,\
    base64.c checksum.c checksum_wide.c decimal.c digest.c encoding.c \
    extended.c geo.c glob.c hash_table.c hex.c integer.c json_quoted.c \
    json_text.c key_slot.c name_set.c name_table.c placeholder.c real.c \
    save_rules.c sealed.c secret_line.c,\
    common/base,\
    -l:libunistring.a -lm)
$(call unit_tests,common/codec,\
    test_base64 test_decimal test_digest test_encoding test_extended \
    test_glob test_hash_table test_hex test_integer test_json_scan \
    test_json_text test_key_slot test_name_table test_placeholder test_real \
    test_save_rules test_sealed)

$(call library,tests/support/search,small_index.c,frontend/search,)

$(call library,common/client/library,\
    batch.c calls.c cursor.c request.c store.c watch.c,\
    common/client,)
$(call unit_tests,common/client/library,\
    test_library test_watch,\
    common/engine/reader tests/support/memory)

# What programs outside this tree link: libkvstore, shared and static, of the
# folder's objects and of those that they need, compiled once more for it.
LIBKVSTORE_MAJOR := 1
LIBKVSTORE := $(BUILD)/lib/libkvstore
LIBKVSTORE_SOURCES := \
    $(patsubst %,common/base/%.c,arena buffer check mem memory_budget \
	spill spill_regions status) \
    $(patsubst %,common/codec/%.c,hex integer key_slot) common/engine/command/key_space.c \
    $(patsubst %,common/engine/shard/%.c,shard_info shard_map shard_report slot slot_set slot_table) \
    $(patsubst %,common/os/%.c,clock host) \
    $(patsubst %,common/tls/%.c,credentials tls tls_wire trust) \
    $(patsubst %,common/protocols/binary/%.c,consistency frame frame_event frame_export frame_reply frame_request frame_slots) \
    $(patsubst %,common/client/%.c,client connection dial event_reader failover node_identity) \
    $(patsubst %,common/client/library/%.c,batch calls cursor request store watch)
LIBKVSTORE_OBJECTS := $(LIBKVSTORE_SOURCES:%.c=$(BUILD)/lib/%.o)
OBJECTS += $(LIBKVSTORE_OBJECTS)
LIBKVSTORE_MAP := common/client/library/kvstore.map

$(BUILD)/lib/%.o: %.c
	@mkdir -p $(@D)
	$(SAY) CC $< for libkvstore
	$(Q)$(CCACHE) $(CC) $(CPPFLAGS) $(CFLAGS) -fPIC -MMD -MP -c -o $@ $<

$(LIBKVSTORE).so: $(LIBKVSTORE_OBJECTS) $(LIBKVSTORE_MAP)
	$(SAY) LINK $@
	$(Q)$(CC) -shared $(LDFLAGS) -Wl,-soname,$(@F).$(LIBKVSTORE_MAJOR) \
	    -Wl,--version-script,$(LIBKVSTORE_MAP) -Wl,-z,defs \
	    -o $@.$(LIBKVSTORE_MAJOR) $(LIBKVSTORE_OBJECTS) -lssl -lcrypto
	@ln -sfn $(@F).$(LIBKVSTORE_MAJOR) $@

# One object, so that names other than kvstore_... can be its own.
$(LIBKVSTORE).a: $(LIBKVSTORE_OBJECTS)
	$(SAY) LINK $@
	$(Q)$(CC) -r -nostdlib -o $(@D)/kvstore.o $^
	$(Q)objcopy --wildcard --keep-global-symbol='kvstore_*' $(@D)/kvstore.o
	@rm -f $@
	$(Q)ar rcs $@ $(@D)/kvstore.o

libkvstore: $(LIBKVSTORE).so $(LIBKVSTORE).a
	@:

programs: libkvstore

LIBDIR ?= $(PREFIX)/lib
install-library: deps-build #! install the C library (DESTDIR, PREFIX, LIBDIR)
	@$(MAKE) --no-print-directory -j$$(nproc) libkvstore
	@install -d $(DESTDIR)$(PREFIX)/include $(DESTDIR)$(LIBDIR)/pkgconfig
	@install -m 644 common/client/library/kvstore.h $(DESTDIR)$(PREFIX)/include
	@install -m 644 $(LIBKVSTORE).a \
	    $(LIBKVSTORE).so.$(LIBKVSTORE_MAJOR) $(DESTDIR)$(LIBDIR)
	@ln -sfn libkvstore.so.$(LIBKVSTORE_MAJOR) \
	    $(DESTDIR)$(LIBDIR)/libkvstore.so
	@version=$$(sed -n 's/^#define KVSTORE_VERSION "\(.*\)"/\1/p' \
	    common/base/version.h) && \
	    sed "s,@PREFIX@,$(PREFIX),;s,@LIBDIR@,$(LIBDIR),;s,@VERSION@,$$version," \
	    common/client/library/kvstore.pc.in \
	    >$(DESTDIR)$(LIBDIR)/pkgconfig/kvstore.pc

$(call library,workers/launcher,\
    account.c admission.c background.c bitnami.c companion.c directives.c \
    file_digest.c first_import.c loading_port.c options.c private_node.c \
    process.c redis_files.c server_state.c stale_files.c store_age.c \
    store_check.c store_record.c stored_settings.c stored_users.c \
    translation.c users.c variables.c volume.c watchdog.c,\
    common/revision common/protocols/workers common/protocols/access \
    common/protocols/resp common/protocols/rdb common/client storaged \
    supervisor,\
    -ljansson)
$(call unit_tests,workers/launcher,test_store_record test_translation)

# Not among PROGRAMS: only the image has it.
REDIS_LAUNCHER := $(BUILD)/workers/launcher/redis-server
$(eval $(call link_rule,$(REDIS_LAUNCHER),$(BUILD)/workers/launcher/main.o,\
    workers/launcher))
TEST_PROGRAMS += $(REDIS_LAUNCHER)

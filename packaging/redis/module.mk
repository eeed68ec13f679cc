$(call library,packaging/redis,account.c admission.c background.c bitnami.c \
    companion.c directives.c server_state.c store_check.c \
    file_digest.c first_import.c loading_port.c options.c private_node.c \
    process.c redis_files.c store_age.c store_record.c stored_settings.c \
    stored_users.c translation.c users.c variables.c volume.c watchdog.c,\
    config storaged supervisor frontend/access frontend/client \
    frontend/redis/protocol common/revision,-ljansson)
$(call unit_tests,packaging/redis,test_store_record test_translation)

# Not among PROGRAMS: only the image has it.
REDIS_LAUNCHER := $(BUILD)/packaging/redis/redis-server
$(eval $(call link_rule,$(REDIS_LAUNCHER),$(BUILD)/packaging/redis/main.o,\
    packaging/redis))
TEST_PROGRAMS += $(REDIS_LAUNCHER)

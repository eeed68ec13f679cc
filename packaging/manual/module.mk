# Programs that write manual pages, each linked with what knows its subject.
MANUAL := $(BUILD)/packaging/manual
MANUAL_PROGRAMS := $(addprefix $(MANUAL)/,kvctl_page server_page settings_page)
manual_program = $(eval $(call link_rule,$(MANUAL)/$(1),\
    $(MANUAL)/$(1).o $(MANUAL)/roff.o,$(2)))
$(call manual_program,kvctl_page,kvctl)
$(call manual_program,server_page,config)
$(call manual_program,settings_page,config)

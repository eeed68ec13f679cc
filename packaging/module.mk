# What runs where nothing is built or installed.

include packaging/cross/module.mk

OPTIMIZED := build/optimized
IMAGE := $(BUILD)/kvstore-image.tar
REDIS_IMAGE := $(BUILD)/kvstore-redis-image.tar
IMAGE_PROGRAMS := $(if $(FOR_HOST),$(OPTIMIZED)/bin) \
    $(if $(FOR_CROSS),$(CROSS)/release/bin)

.PHONY: image image-programs tarball static-programs
image: check-architectures deps-image #! build the container images for amd64 and arm64, without a container engine
	@$(if $(FOR_HOST),$(MAKE) $(QUIET) optimized)
	@$(if $(FOR_CROSS),$(MAKE) $(QUIET) cross-programs)
	@mkdir -p $(BUILD)
	@packaging/image/build.sh -s $(IMAGE_PROGRAMS) $(IMAGE)
	@packaging/image/build.sh -s -r $(IMAGE_PROGRAMS) $(REDIS_IMAGE)
	@echo "For a registry or podman load -i: $(IMAGE), $(REDIS_IMAGE)"
	@for name in $(ARCHITECTURES); do echo "For docker load -i on $$name:" \
	    "$(IMAGE:.tar=-$$name.tar), $(REDIS_IMAGE:.tar=-$$name.tar)"; done

image-programs: $(PROGRAMS) $(REDIS_LAUNCHER)

include packaging/manual/module.mk

.PHONY: deb
deb: #! build Debian packages for this host's Debian release
	@./tests/support/deps.sh deb
	@packaging/deb/build.sh $(BUILD)/deb

# The cross build has its own directory, so that build/kvstore-*.tar.gz matches
# only the host's tarball.
tarball: check-architectures deps-build #! build programs for any Linux on amd64 and arm64
ifneq ($(FOR_CROSS),)
	@$(MAKE) $(QUIET) sysroot
	@$(MAKE) $(QUIET) $(CROSS_FLAGS) STATIC=$(CROSS)/static static-programs
	@packaging/tarball/build.sh $(CROSS)/static/bin $(CROSS)
endif
ifneq ($(FOR_HOST),)
	@$(MAKE) $(QUIET) optimized
	@$(MAKE) $(QUIET) MODE=optimized static-programs
	@packaging/tarball/build.sh $(STATIC)/bin build
endif

# Links the same objects again: the node's programs with all libraries inside,
# and kvctl for the shared libraries that the tarball has.
STATIC := build/static
TARBALL := $(BUILD)/packaging/tarball
static-programs: $(TARBALL)/names.o $(TARBALL)/encodings.o \
    $(STATIC)/bin/kvctl_loader
	@$(MAKE) $(QUIET) -j$$(nproc) PROGRAM_DIRECTORY=$(STATIC)/bin \
	    LDFLAGS='-static-pie -Wl,-w -Wl,-Map=$$@.map' \
	    LDLIBS='$(TARBALL)/names.o -lm' \
	    $(filter-out %/kvctl,$(PROGRAMS:$(BUILD)/%=$(STATIC)/%))
	@$(MAKE) $(QUIET) -j$$(nproc) PROGRAM_DIRECTORY=$(STATIC)/lib \
	    LDFLAGS='-Wl,-Map=$$@.map' \
	    LDLIBS='$(TARBALL)/names.o $(TARBALL)/encodings.o' $(STATIC)/lib/kvctl

$(STATIC)/bin/kvctl_loader: $(TARBALL)/kvctl_loader.o
	@mkdir -p $(@D)
	$(SAY) LINK $@
	$(Q)$(CC) -static-pie -Wl,-Map=$@.map -o $@ $<

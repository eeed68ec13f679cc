# What runs where nothing is built or installed.

include packaging/cross/module.mk

OPTIMIZED := build/optimized
IMAGE := $(BUILD)/kvstore-image.tar
REDIS_IMAGE := $(BUILD)/kvstore-redis-image.tar
IMAGE_PROGRAMS := $(if $(FOR_HOST),$(OPTIMIZED)/bin) \
    $(if $(FOR_CROSS),$(CROSS)/release/bin)

.PHONY: image image-programs tarball static-programs test-image test-tarball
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

.PHONY: test-packages
test-packages: ## test the packages in bare Debian 12 and 13 (needs root)
	@./tests/support/deps.sh packages
	@for release in bookworm trixie; do \
	    RELEASE=$$release ./tests/packages/test_packages || exit; done

.PHONY: test-bare
test-bare: ## run the README in a bare Debian 12 and 13, and in Ubuntu's stand-in (needs root; BUSY=1)
	@./tests/support/deps.sh bare
	@TESTS='$(TESTS)' ./tests/packages/test_bare_debian
	@TESTS='$(TESTS)' RELEASE=trixie ./tests/packages/test_bare_debian -k make_run

.PHONY: test-dockerfile
test-dockerfile: deps-dockerfile ## build both images from the Dockerfile with buildah, and run them (needs root)
	@./tests/packages/test_dockerfile

# The cross build has its own directory, so that build/kvstore-*.tar.gz matches
# only the host's tarball.
tarball: check-architectures deps-build #! build static programs for any Linux on amd64 and arm64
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

# Links the same objects again, with all libraries inside. libnng needs some
# that it does not name.
STATIC := build/static
STATIC_NAMES := $(BUILD)/packaging/tarball/names.o
static-programs: $(STATIC_NAMES)
	@$(MAKE) $(QUIET) -j$$(nproc) PROGRAM_DIRECTORY=$(STATIC)/bin \
	    LDFLAGS='-static-pie -Wl,-w -Wl,-Map=$$@.map' \
	    LDLIBS='$(STATIC_NAMES) -lmbedtls -lmbedx509 -lmbedcrypto -lm' \
	    $(PROGRAMS:$(BUILD)/%=$(STATIC)/%)

# Who checks the files for Compose and Kubernetes comes from npm.
SCHEMAS := build/packaging
define install_schemas
	@mkdir -p $(SCHEMAS)
	@cp tests/packages/package.json $(SCHEMAS)
	@npm install --prefix $(SCHEMAS) --no-audit --no-fund --silent
endef

.PHONY: test-chart
KUBERNETES_TOOLS := $(CURDIR)/build/kubernetes
test-chart: deps-chart build ## test the Helm chart in Kubernetes (installs it; needs root)
	$(install_schemas)
	@$(MAKE) $(QUIET) tarball ARCHITECTURES=$(HOST_ARCHITECTURE)
	@./tests/support/kubernetes_tools.sh $(KUBERNETES_TOOLS)
	@KVSTORE_BUILD=$(BUILD) KVSTORE_MODULES=$(SCHEMAS) \
	    KVSTORE_TARBALL=$$(ls -t build/kvstore-*.tar.gz | head -n 1) \
	    KVSTORE_KUBERNETES=$(KUBERNETES_TOOLS)/bin ./tests/packages/test_chart
	@KVSTORE_BUILD=$(BUILD) KVSTORE_KUBERNETES=$(KUBERNETES_TOOLS)/bin \
	    ./tests/packages/test_chart_shards
	@KVSTORE_BUILD=$(BUILD) KVSTORE_KUBERNETES=$(KUBERNETES_TOOLS)/bin \
	    ./tests/packages/test_chart_bucket

test-image: deps-images build image ## test the image: reproducibility, container tools, schemas
	$(install_schemas)
	@KVSTORE_IMAGE=$(IMAGE) KVSTORE_MODULES=$(SCHEMAS) \
	    ./tests/packages/test_image_tools

.PHONY: test-redis-image
test-redis-image: deps-images deps-image deps-test ## test the image kvstore:redis under runc (needs root)
	@./tests/support/newer_servers.sh $(NEWER_SERVERS)
	@$(MAKE) $(QUIET) -j$$(nproc) programs image-programs
	@KVSTORE_BUILD=$(BUILD) ./tests/packages/test_redis_replacement
	@KVSTORE_BUILD=$(BUILD) SLOW_IMPORT=1 \
	    ./tests/system/integrations/test_redis_launcher Import

test-tarball: deps-images build tarball ## test the tarball in an empty root, and on other Debians
	@KVSTORE_BUILD=$(BUILD) \
	    KVSTORE_TARBALL=$$(ls -t build/kvstore-*.tar.gz | head -n 1) \
	    ./tests/packages/test_tarball

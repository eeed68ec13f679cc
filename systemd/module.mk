# make install: everything that is started by somebody into the places of the
# Filesystem Hierarchy Standard, below DESTDIR. An existing configuration file is kept.

PREFIX ?= /usr
SYSCONFDIR ?= /etc
DESTDIR ?=
INSTALL_LIB := $(DESTDIR)$(PREFIX)/lib
INSTALL_SHARE := $(DESTDIR)$(PREFIX)/share
INSTALL_DOC := $(INSTALL_SHARE)/doc/kvstore
INSTALL_CONFIG := $(DESTDIR)$(SYSCONFDIR)/kvstore/kvstore.yaml
PLACES := s,@PREFIX@,$(PREFIX),g;s,@SYSCONFDIR@,$(SYSCONFDIR),g
# In the folders in which they refer to each other.
DOCUMENTS := README.md LICENSE $(wildcard docs/*.md docs/*/*.md docs/*/*.png) \
    storaged/FORMAT.md supervisor/FORMAT.md common/engine/command/FORMAT.md \
    common/engine/command/TIME.md replicator/FORMAT.md replicator/PROTOCOL.md \
    frontend/binary/PROTOCOL.md kvctl/backup/bucket/FORMAT.md \
    kvctl/backup/s3/FORMAT.md
# The installed documents keep their paths when their sources move.
DOCUMENT_PATHS := s,common/engine/command/,common/command/,g;\
    s,kvctl/backup/\(bucket\|s3\)/,frontend/kvctl/\1/,g

install: build #! install programs and units (DESTDIR, PREFIX=/usr)
	@$(MAKE) --no-print-directory install-built

.PHONY: install-built
install-built: install-library $$(MANUAL_PROGRAMS)
	@install -d $(DESTDIR)$(PREFIX)/bin $(INSTALL_LIB)/kvstore \
	    $(INSTALL_LIB)/systemd/system $(INSTALL_LIB)/sysusers.d \
	    $(INSTALL_LIB)/tmpfiles.d $(INSTALL_DOC) $(dir $(INSTALL_CONFIG))conf.d
	@install $(filter-out %/kvctl,$(PROGRAMS)) \
	    $(INSTALL_LIB)/kvstore
	@for program in $(filter %/kvctl,$(PROGRAMS)); do \
	    install $$program $(DESTDIR)$(PREFIX)/bin; \
	done
	@ln -sfn ../lib/kvstore/server \
	    $(DESTDIR)$(PREFIX)/bin/kvstore-server
	@for unit in kvstore.service kvstore-backup.service \
	    kvstore-backup.timer kvstore-backup-follow.service; do \
	    sed '$(PLACES)' systemd/$$unit \
		>$(INSTALL_LIB)/systemd/system/$$unit; \
	done
	@install -m 644 systemd/kvstore.sysusers \
	    $(INSTALL_LIB)/sysusers.d/kvstore.conf
	@install -m 644 systemd/kvstore.tmpfiles \
	    $(INSTALL_LIB)/tmpfiles.d/kvstore.conf
	@[ -e $(INSTALL_CONFIG) ] || \
	    sed -e 's,^data_dir: ./data$$,data_dir: /var/lib/kvstore,' \
		-e '/^data_dir/!s,^ *[a-z],#&,' \
		-e 's,`server -config FILE,`kvstore-server -config FILE,' \
		config/kvstore.yaml >$(INSTALL_CONFIG)
	@install -d $(addprefix $(INSTALL_SHARE)/,man/man1 man/man5 man/man8 \
	    bash-completion/completions zsh/vendor-completions \
	    fish/vendor_completions.d)
	@$(MANUAL)/kvctl_page >$(INSTALL_SHARE)/man/man1/kvctl.1
	@$(MANUAL)/settings_page >$(INSTALL_SHARE)/man/man5/kvstore.yaml.5
	@$(MANUAL)/server_page >$(INSTALL_SHARE)/man/man8/kvstore-server.8
	@$(BUILD)/bin/kvctl completion bash \
	    >$(INSTALL_SHARE)/bash-completion/completions/kvctl
	@$(BUILD)/bin/kvctl completion zsh \
	    >$(INSTALL_SHARE)/zsh/vendor-completions/_kvctl
	@$(BUILD)/bin/kvctl completion fish \
	    >$(INSTALL_SHARE)/fish/vendor_completions.d/kvctl.fish
	@for document in $(DOCUMENTS); do \
	    copy=$(INSTALL_DOC)/$$(echo $$document | sed '$(DOCUMENT_PATHS)'); \
	    install -D -m 644 $$document $$copy && \
	    sed -i '$(DOCUMENT_PATHS)' $$copy || exit; \
	done
	@install -m 644 workers/exporter/alerts.yaml \
	    $(INSTALL_DOC)/frontend-exporter-alerts.yaml
	@install -m 644 workers/exporter/dashboard.json \
	    $(INSTALL_DOC)/frontend-exporter-dashboard.json

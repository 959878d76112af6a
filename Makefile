# Strongroom. `make help` lists the targets; `make image` is the whole product in one go.

SHELL       := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DELETE_ON_ERROR:
MAKEFLAGS   += --no-builtin-rules

CACHE   := $(or $(STRONGROOM_CACHE),$(or $(XDG_CACHE_HOME),$(HOME)/.cache)/strongroom)
VERSION := $(shell tools/version)

# The tools that are downloaded instead of compiled, where that is possible. A tool's path depends on where it came
# from, so it is looked up in each recipe, after the prerequisites have got the tool.
PREBUILT := packer vault
TOOL      = PREBUILT='$(PREBUILT)' tools/build
PACKER    = $(shell $(TOOL) --path packer)

# The server of the image, vault or openbao, and its program: yours, or the one that `make tools` gets.
SERVER         ?= vault
VAULT_BINARY   ?= $(shell $(TOOL) --path vault)
OPENBAO_BINARY ?= $(if $(filter openbao,$(SERVER)),$(shell tools/build --path openbao))
SERVER_BINARY  ?= $(if $(filter openbao,$(SERVER)),$(OPENBAO_BINARY),$(VAULT_BINARY))
OUTPUT         ?= out/image

# Where the user's own Packer looks for plugins, and where our own bakes and tests have theirs.
USERS_PACKER               := env $(foreach v,PACKER_PLUGIN_PATH PACKER_CONFIG_DIR,$(if $($v),,-u $v)) $(foreach v,PACKER_PLUGIN_PATH PACKER_CONFIG_DIR,$(if $($v),$v='$($v)'))
export PACKER_PLUGIN_PATH  := $(CACHE)/plugins
export PACKER_CONFIG_DIR   := $(CACHE)
export CHECKPOINT_DISABLE  := 1
export STRONGROOM_CACHE    := $(CACHE)
PLUGIN_SOURCE              := github.com/strongroom/strongroom

# Where tools/qemu puts a QEMU that emulates faster than the system's.
QEMU        := $(CACHE)/tools/qemu
export PATH := $(QEMU)/bin:$(PATH)

# The same for programs, tests and linters, so that each package is compiled once for all of them.
export CGO_ENABLED := 0
export GOFLAGS     := -trimpath $(filter-out -trimpath,$(GOFLAGS))

# The compiler, the linters and the tests spend less time collecting garbage. Benchmarks keep Go's default.
lint check check-generated test test-slow: export GOGC ?= 400

GO       := go
GO_BUILD := $(GO) build -ldflags '-s -w -X main.buildVersion=$(VERSION)'

.PHONY: help
help: ## list the targets
	@awk -F':.*## ' '/^[a-z-]+:.*## / { printf "  \033[1m%-16s\033[0m %s\n", $$1, $$2 }' $(MAKEFILE_LIST)
	@printf '\n  %s\n' 'SERVER=openbao SERVER_BINARY=/path  an image of OpenBao, with this program (default: the one that make tools gets)' \
		'OUTPUT=dir                          another output directory (default out/image)'

##@ Build

.PHONY: deps
deps: ## install the Debian packages that are missing (as root), or name the command that does
	@tools/deps
	@tools/qemu '$(QEMU)'

.PHONY: image-deps
image-deps: ## the same for `make image` alone
	@tools/deps image
	@tools/qemu '$(QEMU)'

.PHONY: build
build: ## build bin/imagebuild, bin/hostcheck and bin/packer-plugin-strongroom
	@mkdir -p bin
	$(GO_BUILD) -o bin/ ./cmd/imagebuild ./cmd/hostcheck
	@ln -f bin/imagebuild bin/packer-plugin-strongroom

.PHONY: tools
tools: packer-tool ## get Packer and Vault, unless they are in PATH or in the cache; with SERVER=openbao also download OpenBao
	@$(if $(filter $(shell $(TOOL) --path vault),$(VAULT_BINARY) $(SERVER_BINARY)),$(TOOL) vault && $(TOOL) --source vault)
	@$(TOOL) $(if $(filter $(shell tools/build --path openbao),$(SERVER_BINARY)),openbao)

.PHONY: plugin
plugin: build tools # the plugin for our own bakes and tests, with hostcheck beside it
	@# A version that is no longer built must not win over the one that is.
	@rm -rf '$(PACKER_PLUGIN_PATH)/$(PLUGIN_SOURCE)'
	@$(PACKER) plugins install --path bin/packer-plugin-strongroom $(PLUGIN_SOURCE) >/dev/null
	@install -m 755 bin/hostcheck '$(PACKER_PLUGIN_PATH)/$(PLUGIN_SOURCE)/hostcheck'

.PHONY: packer-tool
packer-tool:
	@$(TOOL) packer
	@$(TOOL) --source packer

.PHONY: plugin-install
plugin-install: packer-tool ## install the plugin where your own Packer looks for it (PACKER=packer)
	@tools/plugin .build/plugin
	@$(USERS_PACKER) $(PACKER) plugins install --path .build/plugin/imagebuild $(PLUGIN_SOURCE)

##@ Image

# The downloads run while the plugin is compiled.
.PHONY: image-plugin
image-plugin: image-deps
	@$(MAKE) --no-print-directory --jobs 2 plugin

.PHONY: image
image: image-plugin ## bake the golden image, boot it, and print what the node reports
	@mkdir -p '$(dir $(OUTPUT))'
	$(PACKER) build -force -var 'server=$(SERVER)' -var 'server_binary=$(SERVER_BINARY)' -var 'output_directory=$(OUTPUT)' packer/local.pkr.hcl
	@$(MAKE) --no-print-directory image-proof

.PHONY: image-proof
image-proof: ## boot the image in OUTPUT and print what the node reports
	@bin/imagebuild prove --image '$(OUTPUT)'

##@ Install

PREFIX  ?= /usr/local
DESTDIR ?=

.PHONY: install
install: build ## install both programs with manual pages, completion and units, none of them enabled (DESTDIR=, PREFIX=/usr/local)
	@DESTDIR='$(DESTDIR)' PREFIX='$(PREFIX)' tools/install hostcheck imagebuild

.PHONY: packages
packages: build ## make hostcheck's .deb and .rpm in out/packages, for hosts that were not baked
	@tools/package out/packages

.PHONY: release
release: deps ## make the files of a release in out/release: the plugin for `packer init`, packages, an archive
	@tools/release out/release

##@ Check

.PHONY: check
check: lint ## lint and the unit tests: what to run before every commit
	$(TREE) $(GO) test ./...

.PHONY: lint
lint: ## format, vet, staticcheck, and the types of the programs on the other platforms of a release
	@unformatted=$$(gofmt -l cmd docs hardening internal modules systemd tools); \
		if [[ -n $$unformatted ]]; then echo "not formatted (gofmt -w): $$unformatted" >&2; exit 1; fi
	$(GO) vet ./...
	$(GO) vet -tags bake,boot,slow ./...
	$(GO) vet -tags boot,install,record ./internal/e2e/boot
	$(GO) vet -tags boot,slow,record ./internal/testkit/stockdebian
	@tools/build staticcheck
	$$(tools/build --path staticcheck) -tags bake,boot,slow ./...
	$(GO) run ./tools/typecheck ./cmd/imagebuild $$(grep -vx linux/amd64 tools/platforms)
	$(GO) run ./tools/typecheck ./cmd/hostcheck linux/arm64
	@! grep -rn 'could not find type' --include='*.hcl2spec.go' . || { echo 'a field of the configuration has a type that HCL cannot carry' >&2; exit 1; }

.PHONY: check-generated
check-generated: ## fail when a generated file is not what its source says
	@before=$$(tools/generate --digest); tools/generate; \
		if [[ $$before != $$(tools/generate --digest) ]]; then \
			echo 'generated files were stale; they have been made again: review and commit them' >&2; git status --short $$(tools/generate --list) >&2; exit 1; fi

.PHONY: plugin-check
plugin-check: build ## packer-sdc's own check of the plugin
	@tools/build packer-sdc
	@cd bin && "$$(../tools/build --path packer-sdc)" plugin-check packer-plugin-strongroom

# Tests with real programs: Packer, the server, virtual machines.
PROOF     = STRONGROOM_TEST_SERVER='$(SERVER)' STRONGROOM_PACKER='$(PACKER)' VAULT_BINARY='$(VAULT_BINARY)' OPENBAO_BINARY="$${OPENBAO_BINARY:-$(OPENBAO_BINARY)}" $(GO) test
# go test repeats only the packages whose inputs have changed. These digests add the inputs that it cannot see. The pattern
# of -skip matches no test, but is a part of the key in the cache.
TREE      = STRONGROOM_TEST_TREE=$$(tools/test-inputs tree)
INPUTS    = -skip "^NoTest-$(SERVER)-$$(tools/test-inputs all '$(PACKER)' '$(VAULT_BINARY)' $${OPENBAO_BINARY:-$(OPENBAO_BINARY)})"
RESULTS  := .build/test.json
SKIPS    ?= tools/allowed-skips
# Prints a line for each package and ends with the slowest and the skipped tests. It fails on a skip that is not allowed.
REPORT    = tee $(RESULTS) | $(GO) run ./tools/testreport '$(SKIPS)'
# lint has run go vet already. A package that hangs prints its stacks before CI is stopped, at 90 minutes.
QUICK     = $(TREE) $(PROOF) $(INPUTS) -json -vet=off -tags bake,boot -timeout 60m
STORY    := internal/e2e/story
MACHINES := internal/e2e/boot
# Those that take minutes begin first. Packages that mostly wait for Raft alternate with packages that bake.
LONGEST  := ./internal/image ./internal/cluster ./internal/plugin/builder ./internal/cluster/bootstrap ./internal/plugin ./cmd/imagebuild

.PHONY: test
test: deps plugin lint check-generated ## the checks, the unit tests, real bakes, the life of a cluster in containers, and boots of a node in QEMU
	@# The story takes longest, so all else runs beside it. Machines wait for the other packages, because their boots have deadlines.
	@mkdir -p .build; { status=0; \
		$(QUICK) ./$(STORY) >.build/story.json & \
		nice -n 5 env $(QUICK) -p 3 -parallel 4 $$($(GO) list $(LONGEST) ./... | grep -vE '/($(STORY)|$(MACHINES))$$') || status=1; \
		$(QUICK) -timeout 25m ./$(MACHINES) || status=1; \
		wait $$! || status=1; \
		cat .build/story.json; \
		exit $$status; } | $(REPORT)

SLOW := -suite '$(SUITE)' -area '$(AREA)'

# A mistyped suite or area is refused before anything is built.
.PHONY: slow-area
slow-area:
	@tools/slow tools $(SLOW) >/dev/null

.PHONY: test-slow
# The area packer, in the suite bakes, tests a later Packer than the one that is downloaded.
test-slow: PREBUILT := $(if $(filter-out packer,$(AREA))$(filter-out bakes,$(SUITE)),$(PREBUILT),$(filter-out packer,$(PREBUILT)))
test-slow: slow-area deps plugin ## the slow tests that have not passed on this commit (SUITE=boots or AREA=netboot for some, AGAIN=1 to repeat them)
	@tools/deps slow
	@tools/build $$(tools/slow tools $(SLOW))
	@# Where OpenBao's site cannot be reached, its tests are skipped.
	@mkdir -p .build; export OPENBAO_BINARY="$${OPENBAO_BINARY:-$$(tools/build openbao >&2 && tools/build --path openbao)}"; \
		exec tools/slow run $(SLOW) $(if $(AGAIN),-again) env $(PROOF) -count 1 -vet=off

.PHONY: test-install
test-install: deps tools ## Debian's installer makes a node in QEMU, from the network to the gate: an hour and more without KVM
	VAULT_BINARY='$(VAULT_BINARY)' $(GO) test -tags boot,install -run TestInstall -p 1 -count 1 -v -timeout 600m ./internal/e2e/boot

.PHONY: fuzz
fuzz: ## a million executions of every parser's fuzz target, one after the other: hours (FUZZTIME=10s for a look)
	@tools/fuzz

BENCH   ?= .
FIGURES := $(CURDIR)/.build/figures.md
# All have the same tags, so that no package is compiled twice. go test builds first, and then runs one package at a time,
# without a time limit.
MEASURE  = STRONGROOM_FIGURES='$(FIGURES).new' GOSS="$$(tools/build --path goss)" $(PROOF) -count 1 -vet=off -tags bake,slow -run '^$$' -bench '$(value BENCH)' -v
# Packages with benchmarks. Those that take long run once, in this order.
MEASURED = $(sort $(patsubst %/,./%,$(dir $(shell grep -rl --include='*_test.go' '^func Benchmark' cmd internal))))
ONCE    := ./internal/e2e/load ./cmd/hostcheck ./internal/cluster/snapshot ./internal/operate/restore ./internal/operate/auditsearch ./internal/operate/fleet ./internal/image ./internal/e2e/story

# go test succeeds without a benchmark. What follows a slash selects parts of a benchmark.
.PHONY: bench-pattern
bench-pattern:
	@pattern='$(value BENCH)'; \
		names=$$(grep -rhoP --include='*_test.go' '^func \KBenchmark\w+' cmd internal | sort -u); \
		[[ -n $$pattern ]] && grep -qP -- "$${pattern%%/*}" <<<"$$names" && exit; \
		echo "BENCH=$$pattern matches no benchmark" >&2; \
		echo 'hint: the benchmarks are' $$names >&2; \
		exit 64

.PHONY: bench
bench: bench-pattern deps plugin ## measure operations, nodes under load, checks, a bake and parsers, in under an hour (BENCH=Hardening for some)
	@tools/build goss
	@mkdir -p .build && rm -f '$(FIGURES).new' '$(FIGURES).failed'
	@# A failed benchmark neither stops the others nor hides the table.
	$(MEASURE) -benchtime 1x $(ONCE) || touch '$(FIGURES).failed'
	$(MEASURE) -benchtime 3x $(filter-out $(ONCE),$(MEASURED)) || touch '$(FIGURES).failed'
	@printf '\nmachine: %s, %s processors, %s\n\n' "$$(awk -F': ' '/model name/ { print $$2; exit }' /proc/cpuinfo)" "$$(nproc)" \
		"$$(awk '/MemTotal/ { printf "%.0f GiB of memory", $$2 / 1048576 }' /proc/meminfo)"
	@# A run without figures leaves the last table alone.
	@if [[ -s '$(FIGURES).new' ]]; then mv '$(FIGURES).new' '$(FIGURES)' && cat '$(FIGURES)'; fi
	@[[ ! -e '$(FIGURES).failed' ]] || { echo 'A benchmark has failed. Look for FAIL above.' >&2; exit 1; }

##@ Maintenance

.PHONY: generate
generate: ## make the generated files again: HCL specs, .web-docs, CONTROLS.md, the tables of the manual
	@tools/generate

.PHONY: picture
picture: ## make the README's picture again, from the report of the image in OUTPUT (needs Chromium)
	@bin/imagebuild report --format html --output .build/report.html '$(OUTPUT)/report.json'
	@chromium --headless --no-sandbox --disable-gpu --hide-scrollbars --window-size=1200,540 --screenshot=docs/report.png .build/report.html

.PHONY: fixtures
fixtures: deps plugin ## record a real node again, for the tests that replay one
	VAULT_BINARY='$(VAULT_BINARY)' $(GO) test -tags boot,record -run TestRecordNode -count 1 -timeout 20m ./internal/e2e/boot

.PHONY: clean
clean: ## remove what was built and baked here; tools and base trees stay in the cache
	rm -rf bin out .build

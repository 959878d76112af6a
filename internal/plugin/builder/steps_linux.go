package builder

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/hashicorp/packer-plugin-sdk/multistep"
	"github.com/hashicorp/packer-plugin-sdk/multistep/commonsteps"
	packersdk "github.com/hashicorp/packer-plugin-sdk/packer"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/plugin/packer"
)

// bake is the state that the steps of one Run share. Packer's state bag has only what Packer's own steps read.
type bake struct {
	plan     plan
	version  string // of the builder
	ui       packersdk.Ui
	log      *slog.Logger
	assembly *image.Assembly
	comm     *communicator

	imageReport []byte   // of hostcheck on the finished tree, JSON
	made        []string // names of the files beside the disks, in the order of the artifact
}

// steps lists the bake in order. Each has a type of its own, because -debug and -on-error show the type's name.
func (b *bake) steps() []multistep.Step {
	steps := []multistep.Step{
		&stepOpen{bake: b},
		&stepBaseTree{assemble{b, "Assembling the base tree", (*image.Assembly).BaseTree}},
		&stepOverlay{assemble{b, "Applying the hardening overlay", (*image.Assembly).ApplyOverlay}},
		&stepConnect{bake: b},
		&commonsteps.StepProvision{},
		&stepFinalize{assemble{b, "Finalizing the tree", (*image.Assembly).Finalize}},
		&stepVerify{bake: b},
		&stepRootFilesystem{assemble{b, "Making the root file system", (*image.Assembly).RootFilesystem}},
		&stepVerity{assemble{b, "Making the dm-verity hash tree", (*image.Assembly).Verity}},
		&stepInitrd{assemble{b, "Making the initrd", (*image.Assembly).Initrd}},
		&stepUnifiedKernel{assemble{b, "Making the unified kernel image", (*image.Assembly).UnifiedKernel}},
		&stepDisk{assemble{b, "Making the disk", (*image.Assembly).Disk}},
		&stepConvert{assemble{b, "Converting the disk", (*image.Assembly).Convert}},
		// The scan has run beside the steps above. Nothing has left the sandbox yet.
		&stepLeakGate{assemble{b, "Scanning for leaked secrets", (*image.Assembly).LeakGate}},
		&stepManifest{bake: b},
	}
	if b.plan.scan != nil {
		steps = append(steps, &stepScan{bake: b})
	}
	if b.plan.boot != nil {
		steps = append(steps, &stepBootTest{bake: b})
	}
	if b.plan.signing != nil {
		steps = append(steps, &stepStatement{bake: b})
	}
	return append(steps, &stepPublish{assemble{b, "Publishing the image", (*image.Assembly).Publish}})
}

// Steps that are one method of the assembly.
type (
	stepBaseTree       struct{ assemble }
	stepOverlay        struct{ assemble }
	stepFinalize       struct{ assemble }
	stepLeakGate       struct{ assemble }
	stepRootFilesystem struct{ assemble }
	stepVerity         struct{ assemble }
	stepInitrd         struct{ assemble }
	stepUnifiedKernel  struct{ assemble }
	stepDisk           struct{ assemble }
	stepConvert        struct{ assemble }
	stepPublish        struct{ assemble }
)

// assemble runs one method of the assembly as a step. There is nothing to clean up: stepOpen closes the assembly.
type assemble struct {
	bake   *bake
	title  string
	method func(*image.Assembly, context.Context) error
}

func (s *assemble) Run(ctx context.Context, state multistep.StateBag) multistep.StepAction {
	s.bake.ui.Say(s.title + "...")
	return proceed(state, s.method(s.bake.assembly, ctx))
}

func (*assemble) Cleanup(multistep.StateBag) {}

// proceed continues, or halts with an error. Continuing removes the error of a step that was retried (-on-error=ask): Run would take it for the
// build's.
func proceed(state multistep.StateBag, err error) multistep.StepAction {
	if err == nil {
		state.Remove("error")
		return multistep.ActionContinue
	}
	state.Put("error", packer.Shown(err)) // With -on-error, the SDK prints it.
	return multistep.ActionHalt
}

// stepOpen is the first to access this machine: tools, binaries, output directory.
type stepOpen struct{ bake *bake }

func (s *stepOpen) Run(_ context.Context, state multistep.StateBag) multistep.StepAction {
	return proceed(state, s.open())
}

func (s *stepOpen) open() (err error) {
	s.bake.assembly, err = image.New(s.bake.plan.spec, s.bake.log)
	return err
}

func (s *stepOpen) Cleanup(multistep.StateBag) {
	if s.bake.assembly == nil {
		return
	}
	if err := s.bake.assembly.Close(); err != nil {
		s.bake.ui.Error(fmt.Sprintf("clean up after the bake: %v", err))
	}
}

// stepConnect gives the provisioners a communicator for the tree.
type stepConnect struct{ bake *bake }

func (s *stepConnect) Run(ctx context.Context, state multistep.StateBag) multistep.StepAction {
	s.bake.comm = newCommunicator(context.WithoutCancel(ctx), s.bake.assembly, newUploadModes(s.bake.ui.Say))
	state.Put("communicator", s.bake.comm)
	return multistep.ActionContinue
}

// Cleanup runs after the error-cleanup-provisioner, and before the tree is removed.
func (s *stepConnect) Cleanup(multistep.StateBag) { s.bake.comm.close() }

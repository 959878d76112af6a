//go:build slow

package emptyrack

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/platform/baremetal/pxe"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// banner is what the boot file, Debian's iPXE, prints when it starts.
const banner = "iPXE initialising devices"

// bootFiles returns a directory with the boot file as boot.efi.
func bootFiles(t *testing.T) string {
	dir := t.TempDir()
	must.NoError(t, os.WriteFile(filepath.Join(dir, "boot.efi"), must.Get(os.ReadFile("/usr/lib/ipxe/snponly.efi")), 0o600))
	return dir
}

func awaitConsole(t *testing.T, m *Machine, text string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	must.NoError(t, wait.Until(ctx, 200*time.Millisecond, func(context.Context) error {
		if console, _ := os.ReadFile(m.ConsoleLog); !bytes.Contains(console, []byte(text)) {
			return fmt.Errorf("the console lacks %q: %q", text, console)
		}
		return nil
	}))
}

// TestRackInstallsAndErasesAMachine in internal/e2e/boot has a virtual medium, and Secure Boot.
func TestFirmwareStartsTheBootFile(t *testing.T) {
	for _, c := range []struct {
		name   string
		method redfish.Method
		file   string
		want   string
	}{
		// iPXE asks the proxy again, and reports the script that it has fetched.
		{"by PXE through the proxy", redfish.PXE, "", "the script runs"},
		{"by HTTP with the URL from the BMC", redfish.HTTP, "boot.efi", banner},
		{"by HTTP with the URL from the proxy", redfish.HTTP, "", banner},
	} {
		t.Run(c.name, func(t *testing.T) {
			if !nstest.Inside(t) {
				return
			}
			r, dir := start(t, 1), bootFiles(t)
			must.NoError(t, os.WriteFile(filepath.Join(dir, "script"), []byte("#!ipxe\necho the script runs\nreboot\n"), 0o600))
			listener, err := net.Listen("tcp", r.Address.String()+":80")
			must.NoError(t, err)
			defer listener.Close()
			go http.Serve(listener, http.FileServer(http.Dir(dir)))
			base, url := "http://"+r.Address.String()+"/", ""
			if c.file != "" {
				url = base + c.file
			} else {
				files := pxe.Boot{UEFI: "boot.efi", HTTP: base + "boot.efi", Script: base + "script"}
				proxy, err := pxe.Listen(pxe.Config{Interface: Interface, Files: os.DirFS(dir),
					Boot: func(net.HardwareAddr) (pxe.Boot, bool) { return files, true }})
				must.NoError(t, err)
				defer proxy.Close()
			}
			m := r.Machines[0]
			client := connect(t, m)
			must.NoError(t, client.BootOnce(t.Context(), c.method, url))
			must.NoError(t, client.PowerOn(t.Context()))
			awaitConsole(t, m, c.want)
			if c.method == redfish.PXE {
				// The script has rebooted the machine, which now tries its empty disk.
				awaitConsole(t, m, "UEFI Misc Device")
			}
			must.NoError(t, client.PowerOff(t.Context()))
			if m.VM() != nil {
				t.Error("QEMU still runs")
			}
		})
	}
}

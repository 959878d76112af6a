//go:build slow

package emptyrack

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/image/secureboot/secureboottest"
	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/platform/baremetal/pxe"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// banner is what the boot file, Debian's iPXE, prints when it starts.
const banner = "iPXE initialising devices"

// bootFiles returns a directory with the boot file as boot.efi, and in boot.iso.
func bootFiles(t *testing.T) string {
	dir := t.TempDir()
	script := exec.Command("sh", "-ec", `cp /usr/lib/ipxe/snponly.efi boot.efi; mkdir tree
		mformat -C -f 1440 -i tree/esp.img ::; mmd -i tree/esp.img ::EFI ::EFI/BOOT
		mcopy -i tree/esp.img boot.efi ::EFI/BOOT/BOOTX64.EFI
		xorriso -as mkisofs -quiet -e esp.img -no-emul-boot -o boot.iso tree`)
	script.Dir = dir
	if out, err := script.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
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

func TestFirmwareStartsTheBootFile(t *testing.T) {
	for _, c := range []struct {
		name       string
		method     redfish.Method
		file       string
		secureBoot bool
		want       string
	}{
		// iPXE asks the proxy again, and reports the script that it has fetched.
		{"by PXE through the proxy", redfish.PXE, "", false, "the script runs"},
		{"by HTTP with the URL from the BMC", redfish.HTTP, "boot.efi", false, banner},
		{"by HTTP with the URL from the proxy", redfish.HTTP, "", false, banner},
		{"from the virtual medium", redfish.Medium, "boot.iso", false, banner},
		{"unless Secure Boot forbids it", redfish.Medium, "boot.iso", true, "Access Denied"},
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
			if c.secureBoot {
				_, err := client.Enrol(t.Context(), secureboottest.Certificate(t, secureboottest.Key(t, 2048)))
				must.NoError(t, err)
			}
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

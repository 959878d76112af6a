package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/netboot"
)

func newNetbootCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "netboot",
		Short: "Test a netboot bundle",
		Long: `netboot works on the bundle that a bake writes for the format netboot, from which machines boot over the network.
"imagebuild help pxe" describes the bundle, and how to boot it with UEFI firmware and iPXE.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(newNetbootServeCommand())
	return c
}

func newNetbootServeCommand() *cobra.Command {
	address := "127.0.0.1:8080"
	c := &cobra.Command{
		Use:   "serve DIR",
		Short: "Serve a netboot bundle over HTTP for a test",
		Long: `serve verifies the files of a bundle against its manifest, and then serves only those files until you interrupt it.
DIR is the bundle or the output directory of the bake. Each request is logged to standard error.

The server uses HTTP without TLS. Secure Boot and dm-verity, or the signatures in boot.ipxe, protect what a machine
boots. In production, use your own web server, as "imagebuild help pxe" describes.`,
		Example: `  imagebuild netboot serve out/image/netboot
  imagebuild netboot serve --listen 192.0.2.1:8080 out/image/netboot`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) != 1 {
				return &usageError{c.CommandPath(), errors.New("want the directory of one bundle")}
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			log := slog.New(hints.NewTextHandler(c.ErrOrStderr(), nil))
			return serveNetboot(c.Context(), args[0], address, log)
		},
	}
	c.Flags().StringVar(&address, "listen", address, "`ADDRESS` and port to listen on; other machines cannot reach a loopback address")
	return c
}

func serveNetboot(ctx context.Context, dir, address string, log *slog.Logger) error {
	if _, err := os.Stat(filepath.Join(dir, netboot.ScriptName)); err != nil {
		// Accept the output directory of the bake, too.
		if below := filepath.Join(dir, "netboot"); exists(filepath.Join(below, netboot.ScriptName)) {
			dir = below
		}
	}
	bundle, err := os.OpenRoot(dir)
	if err != nil {
		return fmt.Errorf("open the bundle: %w", err)
	}
	defer bundle.Close()
	m, err := netboot.Verify(ctx, bundle.FS())
	if err != nil {
		return fmt.Errorf("verify %s: %w", dir, err)
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return fmt.Errorf("listen: %w", err)
	}
	server := &http.Server{Handler: netboot.Handler(bundle, m, log), ReadHeaderTimeout: 10 * time.Second, ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelWarn)}
	log.Info("serving", "image", m.Name, "version", m.Version, "root_hash", m.RootHash, "signed", m.Signed, "script", fmt.Sprintf("http://%s/%s", listener.Addr(), netboot.ScriptName))
	stopped := make(chan error, 1)
	stop := context.AfterFunc(ctx, func() {
		// Running downloads are cut off after the timeout.
		timeout, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		err := server.Shutdown(timeout)
		if errors.Is(err, context.DeadlineExceeded) {
			err = server.Close()
		}
		stopped <- err
	})
	err = server.Serve(listener)
	if !stop() { // interrupted, which is the normal end
		log.Info("stopped")
		return <-stopped
	}
	return fmt.Errorf("serve: %w", err)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

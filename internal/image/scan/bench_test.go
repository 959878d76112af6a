package scan

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/image/sbom"
	"github.com/strongroom/strongroom/internal/image/scan/feed"
	"github.com/strongroom/strongroom/internal/image/scan/scantest"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

// BenchmarkScanBesideGrype gives both scanners an SBOM as large as a real one, and the same 64,000 advisories. 13,000
// of them are about the kernel, and 1,000 about other packages of the image.
func BenchmarkScanBesideGrype(b *testing.B) {
	image := inventory()
	image.Packages = append(image.Packages, deb("linux-image-6.12.48-cloud-amd64", "6.12.48-1", "linux-signed-amd64", "6.12.48+1"))
	for i := range 120 {
		name := fmt.Sprint("package", i)
		image.Packages = append(image.Packages, deb(name, "6.12.48-1", name, "6.12.48-1"))
	}
	for i := range 450 {
		image.Programs[0].Modules = append(image.Programs[0].Modules, sbom.Module{Path: fmt.Sprint("example.com/m", i), Version: "v1.5.0"})
	}
	var advisories []scantest.Advisory
	var records []scantest.Object
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 64_000 {
		a := scantest.Advisory{ID: fmt.Sprint("CVE-2099-", 10_000+i), Ecosystem: trixie, Fixed: "6.12.9-1"}
		if i%20 == 0 {
			a.Fixed = "6.12.57-1"
		}
		versions, words := 25, 60
		switch {
		case i < 13_000:
			a.Package, versions, words = "linux", 150, 250
		case i < 55_000:
			a.Package = fmt.Sprint("package", random.IntN(5000))
		default:
			a.Ecosystem, a.Package, a.Fixed = feed.Go, fmt.Sprint("example.com/m", random.IntN(9000)), fmt.Sprintf("1.%d.0", i%7)
		}
		advisories, records = append(advisories, a), append(records, padded(a, versions, words, random))
	}
	file, o := filepath.Join(baked(b, image), sbom.CycloneDXName), Options{Feeds: []string{scantest.Zip(b, records...)}}
	grype := scantest.NewGrype(b, advisories...)
	var own, peer []time.Duration
	var report *Report
	for b.Loop() {
		own = append(own, benchtest.Time(func() {
			report = mustScan(b, file, o)
			written(b, WriteText, report)
		}))
		peer = append(peer, benchtest.Time(func() { grype.Run(b, "sbom:"+file) }))
	}
	binaries := 0 // grype reports each binary package
	for _, f := range report.Findings {
		binaries += len(f.In)
	}
	if found := len(grype.Scan(b, file).Findings); found != binaries {
		b.Fatalf("grype has %d findings, and the scan %d", found, binaries)
	}
	benchtest.Report(b, benchtest.Row{
		What: fmt.Sprintf("scan an image with %d findings", len(report.Findings)), Took: benchtest.Median(own),
		Peer: "grype", PeerTook: benchtest.Median(peer), Goal: 1.2,
	})
}

// padded returns a record with what makes real ones large: a description, and lists of versions for three releases.
func padded(a scantest.Advisory, versions, words int, random *rand.Rand) scantest.Object {
	r := a.Record()
	var details strings.Builder
	for range words {
		fmt.Fprintf(&details, "word%x ", random.IntN(500))
	}
	if r["details"] = details.String(); a.Ecosystem == feed.Go {
		return r
	}
	list := make([]string, versions)
	for i := range list {
		list[i] = fmt.Sprintf("5.10.%d-%d~bpo", i, random.IntN(3))
	}
	var entries []scantest.Object
	for _, a.Ecosystem = range []string{"Debian:12", trixie, "Debian:14"} {
		entry := a.Record()["affected"].([]scantest.Object)[0]
		entry["versions"], entry["ecosystem_specific"] = list, scantest.Object{"urgency": "not yet assigned"}
		entries = append(entries, entry)
	}
	r["affected"] = entries
	return r
}

package bake

import (
	"cmp"
	_ "embed"
	"errors"
	"maps"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/download"
	"github.com/strongroom/strongroom/internal/image/lock"
	"github.com/strongroom/strongroom/internal/image/sbom"
)

// The files of the image in a directory. The first bake adds the last two.
const (
	TemplateFile = clusterdir.TemplateDir + "/image.pkr.hcl"
	LockFile     = clusterdir.TemplateDir + "/" + lock.Name
	// SBOMFile lets a computer without the image scan it. The lock names neither source packages nor Go modules.
	SBOMFile = sbom.CycloneDXName
)

//go:embed image.pkr.hcl.tmpl
var templateText string

// Questions returns what init asks about the image.
func Questions() []clusterdir.Question {
	downloads := func(s clusterdir.Settings) bool { return s.Answer("server-binary") == "" }
	return []clusterdir.Question{{
		Flag: "server-binary", Optional: true,
		Usage:  "bake the server's program in `FILE` instead of downloading a release",
		Prompt: "Path of the server's program, if it should not be downloaded",
		Check: func(path string) error {
			_, err := programDigest(image.AMD64, path)
			return err
		},
		Fits: func(s clusterdir.Settings, path string) error {
			product, err := server.Find(s.Server)
			if err != nil {
				return err
			}
			return image.CheckServerProgram(product, path)
		},
	}, {
		Flag: "server-version", Applies: downloads,
		Usage:   "the server's `VERSION`, or a constraint whose newest match the first bake pins",
		Prompt:  "Version of the server",
		Default: func(clusterdir.Settings) []string { return []string{defaultVersion} },
		Check:   func(version string) error { return checkRelease(version, "") },
	}, {
		Flag: "release-mirror", Applies: downloads, Optional: true,
		Usage:  "HTTPS `URL` of a mirror of the server's releases",
		Prompt: "Mirror of the server's releases",
		Check:  func(mirror string) error { return cmp.Or(checkNoPassword(mirror), checkRelease("1.0.0", mirror)) },
	}, {
		Flag: "debian-mirror", Optional: true,
		Usage:  "`URL` of a mirror of Debian's archive",
		Prompt: "Mirror of Debian's archive",
		Check:  func(mirror string) error { return cmp.Or(checkNoPassword(mirror), checkArchive(mirror)) },
	}}
}

// defaultVersion admits lines that are newer than this program, because only the newest line of a server gets fixes.
const defaultVersion = "~> 2.0"

func checkRelease(version, mirror string) error {
	return download.Request{Product: "vault", Version: version, Mirror: mirror, Cache: "unused"}.Check()
}

func checkArchive(mirror string) error {
	return image.ValidateForLock(image.Spec{
		Distribution: defaultDistribution, Architecture: image.AMD64, Mirror: mirror, Epoch: time.Now(),
	})
}

func checkNoPassword(mirror string) error {
	if u, err := url.Parse(mirror); err == nil && u.User != nil {
		return errors.New("the URL contains credentials, which would be committed: " +
			"leave it out, and give the template a variable that you set with PKR_VAR_NAME")
	}
	return nil
}

// programDigest returns the SHA-256 of a program, if nodes of an architecture can run it.
func programDigest(architecture, path string) (string, error) {
	found, err := image.InspectBinariesFor(architecture, []image.Binary{{Source: path, Path: "a program of the image"}})
	if err != nil {
		return "", err
	}
	return found[0].SHA256, nil
}

// Draft returns the files of [clusterdir.TemplateDir], by their names in the directory.
func Draft(s clusterdir.Settings, d clusterdir.ImageDraft) (files map[string][]byte, err error) {
	if d.Given != nil {
		return map[string][]byte{GivenFile: d.Given}, nil
	}
	d.Source = strings.TrimSpace(d.Source)
	d.Build = strings.TrimSpace(d.Build)
	d.Parameters = protectingParameters(d)
	data := struct {
		clusterdir.ImageDraft
		OldestPacker, Server, Version, Binary, SHA256, ReleaseMirror, DebianMirror, LeaseLimit string
	}{
		ImageDraft: d, OldestPacker: tools["packer"].oldest.String(), Server: s.Server,
		Version:       cmp.Or(s.Answer("server-version"), defaultVersion),
		ReleaseMirror: s.Answer("release-mirror"), DebianMirror: s.Answer("debian-mirror"), LeaseLimit: s.LeaseLimit(),
	}
	if binary := s.Answer("server-binary"); binary != "" {
		data.Binary, err = filepath.Abs(binary)
		if err != nil {
			return nil, err
		}
		data.SHA256, err = programDigest(image.AMD64, binary)
		if err != nil {
			return nil, err
		}
	}
	content, err := clusterdir.RenderHCL(templateText, data)
	if err != nil {
		return nil, err
	}
	if _, wrong := hclsyntax.ParseConfig(content, TemplateFile, hcl.InitialPos); wrong.HasErrors() {
		return nil, wrong
	}
	return map[string][]byte{TemplateFile: content}, nil
}

// protectingParameters returns the parameters of a draft, and those that make nodes insist on its protections.
func protectingParameters(d clusterdir.ImageDraft) map[string]string {
	parameters := map[string]string{}
	if d.SecureBoot {
		parameters["secure_boot"] = "on"
	}
	if d.EncryptedData {
		parameters[baseline.DataEncryption] = "tpm"
	}
	maps.Copy(parameters, d.Parameters)
	return parameters
}

// Package download downloads a version of Vault, OpenBao, Packer or Terraform and verifies it: the signature of the checksums with a pinned key, then the checksum of the
// archive. Verified releases are cached, and can be used offline.
package download

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/go-version"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

// Request selects a release, its source and the keys that must have signed it.
type Request struct {
	Product string // one of Products, unless Tool is set
	Tool    bool   // Product is "packer" or "terraform", for this operating system
	Version string // "2.0.4", or a constraint such as "~> 2.0"
	// Architecture is that of the nodes: "amd64", which is the default, or "arm64".
	Architecture string
	// Mirror is an https URL with the vendor's files under their original names (VERSION/… for vault, vVERSION/… for openbao), and with index.json if
	// constraints are used. "" selects the vendor's own server.
	Mirror         string
	CACertificates []byte // PEM, for the mirror, instead of the system's CA certificates
	// Key and Fingerprints replace the vendor's public keys, armored or not, and the fingerprints of those that are trusted. Fingerprints without Key
	// select some of the vendor's keys.
	Key          []byte
	Fingerprints []string
	At           time.Time     // time at which keys and signatures must be valid; zero means now
	Cache        string        // directory
	Offline      bool          // use only the cache
	Timeout      time.Duration // for the whole operation; zero means 10 minutes
}

const defaultTimeout = 10 * time.Minute

// Release is a verified program.
type Release struct {
	Product string
	Version string
	Path    string // of the program, in the cache
	SHA256  string // of the program
}

// resolver is a validated request.
type resolver struct {
	vendor       vendor
	wanted       wanted
	architecture string
	base, index  string
	fingerprints []string
	ring         keyring
	hasOwnKey    bool // and not the vendor's in this program
	client       client
	cache        cache
	at           time.Time
	offline      bool
}

// Check reports all mistakes in a request, without access to the network or the cache.
func (r Request) Check() error {
	_, err := r.resolver()
	return err
}

func (r Request) resolver() (resolver, error) {
	var wrong []error
	v, known := vendors[r.Product]
	if r.Tool {
		v, known = tools[r.Product]
	}
	if !known {
		wrong = append(wrong, fmt.Errorf("product: unsupported value %q, want one of %s", r.Product, strings.Join(Products(), ", ")))
	}
	s := resolver{vendor: v, architecture: cmp.Or(r.Architecture, "amd64"), base: v.base, index: v.index, cache: cache{r.Cache}, at: r.At, offline: r.Offline}
	if _, known := architectures[s.architecture]; !known {
		wrong = append(wrong, fmt.Errorf("architecture: unsupported value %q, want amd64 or arm64", s.architecture))
	}
	if s.at.IsZero() {
		s.at = time.Now()
	}
	var err error
	if s.wanted, err = parseWanted(r.Version); err != nil {
		wrong = append(wrong, err)
	}
	if s.client, err = newClient(r.CACertificates); err != nil {
		wrong = append(wrong, fmt.Errorf("mirror_ca: %w", err))
	}
	if r.Mirror != "" {
		mirror, user, err := splitURL(r.Mirror)
		if err != nil {
			wrong = append(wrong, fmt.Errorf("mirror: %w", err))
		}
		s.client.user = user
		s.base = strings.TrimRight(mirror, "/")
		s.index = s.base + "/index.json"
	}
	if r.Cache == "" {
		wrong = append(wrong, errors.New("cache_directory: required, because this user has no cache directory"))
	}
	for _, f := range r.Fingerprints {
		n, err := normalFingerprint(f)
		if err != nil {
			wrong = append(wrong, fmt.Errorf("fingerprints: %w", err))
			continue
		}
		s.fingerprints = append(s.fingerprints, n)
	}
	key := v.key
	switch {
	case len(r.Key) > 0 && len(r.Fingerprints) == 0:
		wrong = append(wrong, errors.New("fingerprints: required with key_file, to pin the keys in the file"))
	case len(r.Key) > 0:
		key = r.Key
		s.hasOwnKey = true
	case len(r.Fingerprints) == 0:
		s.fingerprints = v.fingerprints
	}
	if len(wrong) == 0 {
		if s.ring, err = newKeyring(key, s.fingerprints); err != nil {
			wrong = append(wrong, fmt.Errorf("key_file: %w", err))
		}
	}
	return s, errors.Join(wrong...)
}

// Resolve selects a version, downloads it unless it is cached, and verifies it.
func Resolve(ctx context.Context, r Request) (Release, error) {
	s, err := r.resolver()
	if err != nil {
		return Release{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(r.Timeout, defaultTimeout))
	defer cancel()
	name, err := s.choose(ctx)
	if err != nil {
		return Release{}, err
	}
	found, err := s.cached(name)
	if err == nil {
		return found, nil
	}
	if s.offline {
		return Release{}, fmt.Errorf("%s %s is not in the cache %s, and offline is set: %w", s.vendor.product, name, s.cache.dir, err)
	}
	found, err = s.fetch(ctx, name)
	if err != nil {
		return Release{}, fmt.Errorf("%s %s: %w", s.vendor.product, name, err)
	}
	return found, nil
}

// choose selects the version.
func (s resolver) choose(ctx context.Context) (string, error) {
	if s.wanted.exact != "" {
		return s.wanted.exact, nil
	}
	if s.offline {
		list, err := s.cache.versions(s.vendor.product)
		if err != nil {
			return "", err
		}
		if name, ok := s.wanted.newest(list); ok {
			return name, nil
		}
		return "", fmt.Errorf("no version of %s in the cache %s matches %q, and offline is set", s.vendor.product, s.cache.dir, s.wanted.constraint)
	}
	list, err := s.published(ctx)
	if err != nil {
		return "", hints.With(err, "set an exact version, or set offline = true to use the cached versions")
	}
	name, ok := s.wanted.newest(list)
	if !ok {
		return "", fmt.Errorf("no version in %s matches %q", s.index, s.wanted.constraint)
	}
	return name, nil
}

// published lists the versions in the vendor's index.
func (s resolver) published(ctx context.Context) ([]string, error) {
	text, err := s.client.get(ctx, s.index, maxIndex)
	if err != nil {
		return nil, err
	}
	list, err := s.vendor.versions(text)
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", s.index, err)
	}
	return list, nil
}

// Newest returns the newest version that matches a constraint. For an exact version, it returns the newest patch release of
// the same line and edition, which may be that version. It downloads only the index.
func Newest(ctx context.Context, r Request) (string, error) {
	s, err := r.resolver()
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(r.Timeout, defaultTimeout))
	defer cancel()
	if s.wanted.exact == "" {
		return s.choose(ctx)
	}
	var list []string
	if s.offline {
		list, err = s.cache.versions(s.vendor.product)
	} else {
		list, err = s.published(ctx)
	}
	if err != nil {
		return "", err
	}
	current := version.Must(version.NewVersion(s.wanted.exact))
	line := version.MustConstraints(version.NewConstraint("~> " + current.Core().String()))
	name, _ := wanted{constraint: line, edition: current.Metadata()}.newest(list)
	return cmp.Or(name, s.wanted.exact), nil
}

// layout returns the vendor's file names of a version.
func (s resolver) layout(name string) layout {
	v := version.Must(version.NewVersion(name)) // already validated by parseWanted or newest
	return s.vendor.files(v, name, s.architecture)
}

// verify verifies the signature of the checksums, and returns name and digest of the archive.
func (s resolver) verify(l layout, sums, signature []byte) (archive, digest string, err error) {
	verify := s.ring.verifyAsOfLastDay
	if s.hasOwnKey {
		verify = s.ring.verify
	}
	if err := verify(sums, signature, s.at); err != nil {
		return "", "", fmt.Errorf("%s: %w", l.sums, err)
	}
	archive, digest, err = findSum(sums, l.archives)
	if err != nil {
		return "", "", fmt.Errorf("%s: %w", l.sums, err)
	}
	return archive, digest, nil
}

// cached returns a release from the cache if it is complete and valid.
func (s resolver) cached(name string) (Release, error) {
	l, dir := s.layout(name), s.cache.version(s.vendor.product, name)
	sums, err := text.ReadFile(filepath.Join(dir, sumsName))
	if err != nil {
		return Release{}, err
	}
	signature, err := text.ReadFile(filepath.Join(dir, signatureName))
	if err != nil {
		return Release{}, err
	}
	archive, digest, err := s.verify(l, sums, signature)
	if err != nil {
		return Release{}, err
	}
	file := filepath.Join(s.cache.object(digest), archiveName)
	have, err := digestOf(file)
	if err != nil {
		return Release{}, err
	}
	if have != digest {
		return Release{}, fmt.Errorf("%s has changed: SHA-256 is %s, want %s", file, have, digest)
	}
	h := sha256.New()
	if err := extract(file, archive, s.vendor.program, maxProgram, h); err != nil {
		return Release{}, err
	}
	program := filepath.Join(s.cache.object(digest), s.vendor.program)
	have, err = digestOf(program)
	if err != nil {
		return Release{}, err
	}
	if want := hex.EncodeToString(h.Sum(nil)); have != want {
		return Release{}, fmt.Errorf("%s has changed: SHA-256 is %s, want %s", program, have, want)
	}
	return Release{Product: s.vendor.product, Version: name, Path: program, SHA256: have}, nil
}

// fetch downloads a release into the cache. An error leaves the cache unchanged.
func (s resolver) fetch(ctx context.Context, name string) (Release, error) {
	l := s.layout(name)
	base := s.base + "/" + l.directory + "/"
	sums, err := s.client.get(ctx, base+l.sums, maxSums)
	if err != nil {
		return Release{}, err
	}
	signature, err := s.signature(ctx, base, l)
	if err != nil {
		return Release{}, err
	}
	archive, digest, err := s.verify(l, sums, signature)
	if err != nil {
		return Release{}, err
	}

	s.cache.sweep()
	dir, err := s.cache.partial()
	if err != nil {
		return Release{}, err
	}
	defer os.RemoveAll(dir)
	object, signed := filepath.Join(dir, "object"), filepath.Join(dir, "version")
	if err := errors.Join(os.Mkdir(object, 0o755), os.Mkdir(signed, 0o755)); err != nil {
		return Release{}, err
	}
	have, err := s.client.download(ctx, base+archive, filepath.Join(object, archiveName), maxArchive)
	if err != nil {
		return Release{}, err
	}
	if have != digest {
		return Release{}, fmt.Errorf("%s: SHA-256 is %s, want %s as in the signed checksums", archive, have, digest)
	}
	sum, err := s.unpack(object, archive)
	if err != nil {
		return Release{}, fmt.Errorf("%s: %w", archive, err)
	}
	if err := errors.Join(
		os.WriteFile(filepath.Join(signed, sumsName), sums, 0o644),
		os.WriteFile(filepath.Join(signed, signatureName), signature, 0o644),
		// The version directory is written last, so that a concurrent build finds the object it refers to.
		s.cache.publish(object, s.cache.object(digest)),
	); err != nil {
		return Release{}, err
	}
	if err := s.cache.publish(signed, s.cache.version(s.vendor.product, name)); err != nil {
		return Release{}, err
	}
	return Release{Product: s.vendor.product, Version: name, Path: filepath.Join(s.cache.object(digest), s.vendor.program), SHA256: sum}, nil
}

// signature downloads the first signature that the vendor has published.
func (s resolver) signature(ctx context.Context, base string, l layout) ([]byte, error) {
	var missing error
	for _, name := range l.signatures(s.fingerprints) {
		text, err := s.client.get(ctx, base+name, maxSignature)
		if !errors.Is(err, errNotFound) {
			return text, err
		}
		missing = err
	}
	return nil, fmt.Errorf("no signature for %s: %w", l.sums, missing)
}

// unpack extracts the program next to the archive and returns its SHA-256.
func (s resolver) unpack(dir, archive string) (sum string, err error) {
	f, err := os.OpenFile(filepath.Join(dir, s.vendor.program), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o755)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	h := sha256.New()
	if err := extract(filepath.Join(dir, archiveName), archive, s.vendor.program, maxProgram, io.MultiWriter(f, h)); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)), f.Sync()
}

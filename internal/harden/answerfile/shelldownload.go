package answerfile

import (
	"path"
	"slices"
	"strings"
)

// downloader describes the options of a program that downloads a file.
type downloader struct {
	flags  map[string]bool // supported options without a value
	valued map[string]bool // supported options with a value
	output []string        // the valued options for the file
}

var downloaders = map[string]downloader{
	"wget": {
		flags: words(`-q --quiet -v --verbose -nv --no-verbose -4 --inet4-only -6 --inet6-only -c --continue -S --server-response --https-only --no-cache --no-config --no-cookies --no-dns-cache
			--no-hsts --no-netrc --no-proxy --no-use-server-timestamps --auth-no-challenge --content-on-error --no-clobber -nc -N --timestamping --retry-connrefused --show-progress --no-http-keep-alive`),
		valued: words(`-O --output-document -o --output-file -a --append-output -t --tries -T --timeout --dns-timeout --connect-timeout --read-timeout -w --wait --waitretry --retry-on-http-error
			--max-redirect --progress --limit-rate --bind-address --prefer-family --user --password --http-user --http-password --proxy-user --proxy-password --header --referer -U --user-agent
			--secure-protocol --ciphers --certificate --certificate-type --private-key --private-key-type --ca-certificate --ca-directory --crl-file --pinnedpubkey --compression -Y --no-hsts-file`),
		output: []string{"-O", "--output-document"},
	},
	"curl": {
		flags: words(`-f --fail --fail-with-body --fail-early -s --silent -S --show-error -v --verbose -# --progress-bar --no-progress-meter -4 --ipv4 -6 --ipv6 -1 --tlsv1 --tlsv1.2 --tlsv1.3 --ssl-reqd
			--compressed --retry-all-errors --retry-connrefused --create-dirs -g --globoff -q --disable -0 --http1.0 --http1.1 --http2 --http2-prior-knowledge --http3 --remove-on-error --cert-status -N
			--no-buffer --basic --anyauth --digest --tcp-nodelay --tcp-fastopen --path-as-is -n --netrc -R --remote-time --no-keepalive --no-sessionid --no-alpn --no-location -i -a --append --ca-native`),
		valued: words(`-o --output --url --cacert --capath -E --cert --cert-type --key --key-type --pass --crlfile --ciphers --tls13-ciphers --curves --tls-max --pinnedpubkey --proto --proto-default
			--proto-redir --max-redirs --retry --retry-delay --retry-max-time --connect-timeout -m --max-time -Y --speed-limit -y --speed-time --limit-rate --rate --max-filesize -H --header -u --user
			--oauth2-bearer --netrc-file -A --user-agent -e --referer -x --proxy --noproxy -U --proxy-user --proxy-cacert --proxy-header --preproxy --socks5 --socks5-hostname --resolve --connect-to
			--interface --dns-servers --doh-url -w --write-out --stderr -D --dump-header -C --continue-at -z --time-cond --keepalive-time --happy-eyeballs-timeout-ms --unix-socket --expect100-timeout`),
		output: []string{"-o", "--output"},
	},
}

// insecure are options that accept any certificate, or follow redirects, which can lead to http.
var insecure = words("-k --insecure --no-check-certificate -L --location --location-trusted --proxy-insecure --doh-insecure")

// maxDownloads is the most files that one script may download.
const maxDownloads = 1000

// download requires an https URL, no redirects, and an output file that is verified later.
func (s *shellCheck) download(c invocation, name string, d downloader) {
	files, urls := s.downloadOptions(c, name, d)
	plain := slices.IndexFunc(urls, func(u string) bool {
		return !strings.HasPrefix(strings.ToLower(u), "https://") && !strings.HasPrefix(u, expansion)
	})
	switch {
	case plain >= 0:
		s.bad(c.pos, "%s: must use https", show(urls[plain]))
	case len(urls) != 1 || strings.Contains(urls[0], expansion):
		s.bad(c.pos, "%s must have exactly one https URL, without expansions", name)
	}
	if len(files) != 1 || !strings.HasPrefix(files[0], "/") || strings.Contains(files[0], expansion) {
		s.bad(c.pos, "%s must write to an absolute path (%s), so that the file can be verified", name, d.output[0])
		return
	}
	if files[0] == "/dev/null" {
		return // a request that reports something
	}
	if len(s.pending) == maxDownloads {
		s.stop(c.pos, "more than %d downloads", maxDownloads)
		return
	}
	file := path.Clean(files[0])
	s.unverified.add(file)
	s.pending[fileKey(file)] = s.errorf(c.pos, "the SHA-256 of %s is never verified: add echo \"DIGEST  FILE\" | sha256sum -c", file)
}

// downloadOptions returns the output files and the URLs.
func (s *shellCheck) downloadOptions(c invocation, name string, d downloader) (files, urls []string) {
	option := func(o string, value func() string) {
		switch {
		case insecure[o]:
			s.bad(c.pos, "%s %s: certificates must be verified, and redirects are not allowed", name, o)
		case d.flags[o]:
		case !d.valued[o]:
			s.bad(c.pos, "%s: unsupported option %s", name, show(o))
		case slices.Contains(d.output, o):
			files = append(files, value())
		case o == "--url":
			urls = append(urls, value())
		default:
			value()
		}
	}
	args := c.words[1:]
	next := func() string {
		if len(args) == 0 {
			return ""
		}
		value := args[0]
		args = args[1:]
		return value
	}
	for len(args) > 0 {
		word := next()
		switch {
		case word == "--":
			return files, append(urls, args...)
		case strings.HasPrefix(word, "--"):
			if o, value, ok := strings.Cut(word, "="); ok {
				option(o, func() string { return value })
			} else {
				option(word, next)
			}
		case len(word) < 2 || word[0] != '-':
			urls = append(urls, word)
		default:
			s.cluster(word, d, option, next)
		}
	}
	return files, urls
}

// cluster splits short options in one word: -fsSo FILE, -qO/tmp/a.
func (s *shellCheck) cluster(word string, d downloader, option func(string, func() string), next func() string) {
	for letters := word[1:]; letters != ""; {
		if len(letters) > 1 && d.flags["-"+letters[:2]] { // wget -nv
			letters = letters[2:]
			continue
		}
		o := "-" + letters[:1]
		letters = letters[1:]
		if !d.valued[o] {
			option(o, nil)
			continue
		}
		if value := letters; value != "" {
			option(o, func() string { return value })
		} else {
			option(o, next)
		}
		return
	}
}

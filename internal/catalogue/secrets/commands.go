package secrets

import (
	"iter"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Command is a way in which a secret of the server gets into a command of a shell.
type Command struct {
	What string // "a token"
	// Expression matches such a command. Go and sed -E (GNU and BusyBox) read it alike, so that a printed fix deletes
	// exactly the commands that were found.
	Expression string
	// Data means that the value is written to the server, and may or may not be a secret.
	Data bool

	hints    []string // of which the command in lower case contains one; they spare compiling the expression
	compiled func() *regexp.Regexp
}

// Parts of the expressions.
const (
	program = `\b(vault|bao)"?\s+`
	// literal is the beginning of a value that is neither a variable, the output of a command, a file (@FILE), standard
	// input (-), nor a placeholder.
	literal = `("?[^-@$` + "`" + `"'<>|&;()#.\\[:space:]]|'[^-@'<.])`
	// switches are the flags without a value that can precede a secret.
	switches = `migrate|no-print|no-store|non-interactive|token-only|tls-skip-verify|verify`
	flags    = `(\s+(-\S*=\S*|--?(` + switches + `)|--?[a-z][a-z-]*\s+[^-[:space:]]\S*))*`
	// argument is a literal word that is not NAME=VALUE.
	argument = `\s+["']?[A-Za-z0-9+/][A-Za-z0-9+/._-]*=*(\s|$|["';|&)])`
	reads    = program + `(login|unwrap|write|patch|kv\s+(put|patch)|operator\s+(unseal|rekey|generate-root))\b`
	variable = `((VAULT|BAO)_[A-Z_]*(TOKEN|TOKEN_ID|SECRET_ID|PIN|PASSWORD)|UNSEAL_?KEY[_0-9]*|ROOT_TOKEN)`
	request  = `/v1/(sys/(unseal|rekey|generate-root)|auth/)`
	field    = `"(key|password|secret_id|token)\\?"\s*:\s*\\?"[^$"'<\\]`
)

var commands = []*Command{
	command("a token", "hvs. hvb. hvr. b.aaaa ", `\b(hv[sbr]\.|b\.AAAA)[A-Za-z0-9_-]{20}`),
	command("a token", "s. r. ", `(^|[^A-Za-z0-9_./-])[sr]\.[A-Za-z0-9]{24}\b`),
	command("a token", "login unwrap lookup renew", program+`(login|unwrap|token\s+(lookup|renew))`+flags+argument),
	command("a token in a header", "x-vault-token", `[Xx]-(Vault|vault|VAULT)-(Token|token|TOKEN):\s*[A-Za-z0-9]`),
	command("an unseal key", "unseal rekey generate-root",
		program+`(operator\s+)?(unseal|rekey|generate-root)`+flags+argument),
	command("a secret in a variable", "vault_ bao_ unseal root_token", variable+`=`+literal),
	command("a secret in a variable", "vault_ bao_ unseal root_token", `\b(set\s+-\S+|setenv)\s+`+variable+`\s+`+literal),
	command("a password or a token", "jwt= pass secret_id= token -otp -decode",
		program+`([^|;&]*\s)?["']?(jwt|passcode|password|secret_id|token|-otp|-decode|-dev-root-token-id)=`+literal),
	command("a secret for standard input", "echo printf",
		`\b(echo(\s+-n)?|printf(\s+\S*%s\S*)?)\s+`+literal+`[^|;&$%]*\|[^|;&]*`+reads),
	command("a secret for standard input", "<<<", reads+`[^|;&]*<{3}\s*`+literal),
	command("a secret in a request", "/v1/", request+`.*`+field+`|`+field+`.*`+request),
	data(command("a value that was written", "write patch put",
		program+`(write|patch|kv\s+(put|patch))\b[^|;&]*\s["']?[A-Za-z0-9_][^=[:space:]]*=`+literal)),
}

// command takes the hints as one text, for the reason that the marks of a shape are one.
func command(what, hints, expression string) *Command {
	return &Command{What: what, Expression: expression, hints: strings.Fields(hints), compiled: pattern(`(?s)` + expression)}
}

func data(c *Command) *Command {
	c.Data = true
	return c
}

// Commands returns the ways in which a command contains a secret of the server.
func Commands(text string) []*Command {
	lower := strings.ToLower(text)
	in := func(word string) bool { return strings.Contains(lower, word) }
	if !slices.ContainsFunc([]string{"vault", "bao", "unseal", "root_token", "/v1/"}, in) && !HoldsToken([]byte(text)) {
		return nil
	}
	var out []*Command
	for _, c := range commands {
		if slices.ContainsFunc(c.hints, in) && c.compiled().MatchString(text) {
			out = append(out, c)
		}
	}
	return out
}

// InArguments describes the secret of the server in the content of /proc/PID/cmdline, or returns "". The command may
// follow sudo or be the script of a shell.
func InArguments(cmdline []byte) string {
	for _, c := range Commands(strings.ReplaceAll(string(cmdline), "\x00", " ")) {
		if !c.Data {
			return c.What
		}
	}
	return ""
}

// Entries iterates over the commands of a history with the numbers of their first lines. A backslash at the end of a
// line continues the command.
func Entries(history string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		number, first, start, end := 0, 1, 0, 0
		for line := range strings.Lines(history) {
			number, end = number+1, end+len(line)
			if strings.HasSuffix(line, "\\\n") && end < len(history) {
				continue
			}
			if !yield(first, strings.TrimSuffix(history[start:end], "\n")) {
				return
			}
			first, start = number+1, end
		}
	}
}

// IsHistory reports whether a path is named like the history of a shell or of another interactive program, like a copy
// of one, or like a file in a directory of histories.
func IsHistory(p string) bool {
	dir, name := path.Split(strings.ToLower(p))
	if !strings.Contains(dir+name, "/.") { // neither hidden, nor in a hidden directory
		return strings.HasSuffix(name, "_history")
	}
	named := func(name string) bool { return strings.Contains(name, "history") || strings.Contains(name, "histfile") }
	return named(name) || named(path.Base(dir))
}

// RedactHistory keeps nothing of a history but the lines at which it contains secrets of the server.
func RedactHistory(history string) string {
	var out strings.Builder
	for _, entry := range Entries(history) {
		if len(Commands(entry)) > 0 {
			out.WriteString("VAULT_TOKEN=" + Redacted)
		}
		out.WriteString(strings.Repeat("\n", strings.Count(entry, "\n")+1))
	}
	return out.String()
}

// TakesValue reports whether a word of the server's CLI is a flag whose value is the next word.
func TakesValue(word string) bool {
	name := strings.TrimLeft(word, "-")
	return name != word && name != "" && !strings.Contains(word, "=") && !strings.Contains("|"+switches+"|", "|"+name+"|")
}

package bmc_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stmcginnis/gofish"
	"github.com/stmcginnis/gofish/schemas"

	"github.com/strongroom/strongroom/internal/image/secureboot/secureboottest"
	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc/bmctest"
)

// generated are gofish's types for the resources, which it generates from DMTF's schemas.
var generated = map[string]any{
	"ServiceRoot": &gofish.Service{}, "ComputerSystem": &schemas.ComputerSystem{}, "Manager": &schemas.Manager{},
	"EthernetInterface": &schemas.EthernetInterface{}, "VirtualMedia": &schemas.VirtualMedia{},
	"SecureBoot": &schemas.SecureBoot{}, "SecureBootDatabase": &schemas.SecureBootDatabase{},
	"Certificate": &schemas.Certificate{}, "SessionService": &schemas.SessionService{}, "Session": &schemas.Session{},
	"Storage": &schemas.Storage{}, "Drive": &schemas.Drive{}, "AccountService": &schemas.AccountService{},
	"ManagerAccount": &schemas.ManagerAccount{},
}

// bundle loads DMTF's schemas from a folder.
type bundle string

func (b bundle) Load(url string) (any, error) {
	if strings.Contains(url, "/swordfish/") { // SNIA's schemas for storage, which the BMC does not link to
		return map[string]any{"definitions": map[string]any{strings.TrimSuffix(path.Base(url), ".json"): false}}, nil
	}
	content, err := os.ReadFile(filepath.Join(string(b), path.Base(url)))
	if err != nil {
		return nil, err
	}
	var schema map[string]any
	err = json.Unmarshal(content, &schema)
	delete(schema, "$schema") // draft 7 with annotations
	// A link may be an ID or any version of its resource. Following the latter would compile the whole bundle.
	definitions, _ := schema["definitions"].(map[string]any)
	for name, definition := range definitions {
		choices, _ := definition.(map[string]any)["anyOf"].([]any)
		if len(choices) > 0 && strings.Contains(fmt.Sprint(choices[0]), "/idRef") && !strings.HasSuffix(name, "Collection") {
			definitions[name] = choices[0]
		}
	}
	return schema, err
}

// No package contains DMTF's JSON schemas, so they are applied only if the environment names a folder with them.
func TestResourcesFollowTheirSchemas(t *testing.T) {
	published := os.Getenv("STRONGROOM_REDFISH_SCHEMAS")
	compiler := jsonschema.NewCompiler()
	compiler.DefaultDraft(jsonschema.Draft7)
	compiler.UseLoader(bundle(published))
	b := bmctest.Start(t, bmctest.Options{})
	links, kinds := regexp.MustCompile(`"@odata.id":"(.*?)"`), map[string]bool{}
	crawl := func() {
		seen := map[string]bool{"/redfish/v1/": true}
		for queue := []string{"/redfish/v1/"}; len(queue) > 0; queue = queue[1:] {
			_, body := send(t, b, request{method: "GET", path: queue[0]})
			var document map[string]any
			if err := json.Unmarshal([]byte(body), &document); err != nil || document["@odata.id"] != queue[0] {
				t.Fatalf("%s: %s", queue[0], body)
			}
			for _, match := range links.FindAllStringSubmatch(body, -1) {
				if !seen[match[1]] {
					seen[match[1]], queue = true, append(queue, match[1])
				}
			}
			name := strings.TrimPrefix(document["@odata.type"].(string), "#")
			kind := path.Ext(name)[1:]
			into := generated[kind]
			if strings.HasSuffix(kind, "Collection") {
				into = &schemas.Collection{}
			} else {
				kinds[kind] = true
			}
			if err := json.Unmarshal([]byte(body), into); err != nil {
				t.Errorf("%s: %v", queue[0], err)
			}
			if published != "" {
				schema, err := compiler.Compile("http://redfish.dmtf.org/schemas/v1/" + strings.TrimSuffix(name, kind) +
					"json#/definitions/" + kind)
				if err == nil {
					err = schema.Validate(document)
				}
				if err != nil {
					t.Errorf("%s: %v", queue[0], err)
				}
			}
		}
	}
	crawl()
	m, err := redfish.Connect(t.Context(), b.Config)
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	_, err = m.Enrol(t.Context(), secureboottest.Certificate(t, secureboottest.Key(t, 2048)))
	for _, err := range []error{err, m.BootOnce(t.Context(), redfish.Medium, iso), m.PowerOn(t.Context()),
		m.BootOnce(t.Context(), redfish.HTTP, "http://127.0.0.1/boot.efi")} {
		if err != nil {
			t.Fatal(err)
		}
	}
	crawl()
	if len(kinds) != len(generated) {
		t.Errorf("only these kinds are linked: %v", kinds)
	}
}

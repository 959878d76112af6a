package telemetry_test

import (
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/docs"
	"github.com/strongroom/strongroom/docs/monitoring"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestEachAlertNamesItsNodeControlAndPage(t *testing.T) {
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert, Expr string
				Annotations struct{ Summary, Description string }
			}
		}
	}
	must.NoError(t, yaml.Unmarshal([]byte(monitoring.Rules), &file))
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			if rule.Alert == "" {
				continue
			}
			summary := rule.Annotations.Summary
			text := summary + rule.Annotations.Description
			checkAlertPlace(t, rule.Alert, rule.Expr, summary)
			checkAlertControl(t, rule.Alert, rule.Expr, text)
			checkAlertPages(t, rule.Alert, text)
		}
	}
}

func checkAlertPlace(t *testing.T, alert, expression, summary string) {
	namesNode := strings.Contains(summary, "or $labels.node $labels.instance")
	isAboutCluster := strings.Contains(expression, "by (cluster") || strings.Contains(expression, "cluster:")
	if !namesNode && !(isAboutCluster && strings.Contains(summary, "$labels.cluster")) {
		t.Errorf("%s names neither its node nor its cluster", alert)
	}
	if strings.Contains(summary, "{{ $labels.instance }}") {
		t.Errorf("%s names a node by its address", alert)
	}
	outermost := regexp.MustCompile(`^\w+ by \(([^)]*)\)`).FindStringSubmatch(expression)
	if namesNode && outermost != nil && !strings.Contains(outermost[1], "node") {
		t.Errorf("%s drops the label node", alert)
	}
}

func checkAlertControl(t *testing.T, alert, expression, text string) {
	if fixed := regexp.MustCompile(`\bcheck="([^"]+)"`).FindStringSubmatch(expression); fixed != nil {
		if !strings.Contains(text, fixed[1]) {
			t.Errorf("%s does not name the control %s", alert, fixed[1])
		}
		return
	}
	isAboutControls := regexp.MustCompile(`^hostcheck_(verdict|gate_open)|hostcheck_(check|drift|waiver)_`).MatchString(expression)
	if isAboutControls && !strings.Contains(text, "abels.check") {
		t.Errorf("%s does not name its controls", alert)
	}
}

func checkAlertPages(t *testing.T, alert, text string) {
	topics := regexp.MustCompile(`imagebuild help ([a-z-]+)`).FindAllStringSubmatch(text, -1)
	if len(topics) == 0 {
		t.Errorf("%s names no page", alert)
	}
	for _, topic := range topics {
		if _, exists := docs.Find(topic[1]); !exists {
			t.Errorf("%s names the page %s, which does not exist", alert, topic[1])
		}
	}
}

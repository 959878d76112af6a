package nodeops

import (
	"context"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

// The test checks only a least time, so a busy machine cannot make it fail.
func TestNodeThatAnswersSlowlyGetsARestBetweenSurveys(t *testing.T) {
	const work = 100 * time.Millisecond
	asked := make(chan time.Time, 3)
	survey := func(context.Context, *worker.Call, messages.SurveyParameters) (messages.Survey, error) {
		asked <- time.Now()
		time.Sleep(work)
		return messages.Survey{}, nil
	}
	site := operatortest.NewSite(t)
	n := site.Start("node-1", worker.Handlers{operator.Survey: worker.Handle(survey)})
	r := Runner{Progress: func(*nodeclient.Node, string) {}, Wait: time.Minute, Pace: time.Millisecond}

	must.Get(r.await(t.Context(), site.Client(n, operator.Operator), func(messages.Survey) bool { return len(asked) == 3 }))
	<-asked // One slow answer is no sign of a slow node.
	first := <-asked
	second := <-asked
	if rest := second.Sub(first) - work; rest < 4*work {
		t.Errorf("the node has rested for %s after %s of work", rest, work)
	}
}

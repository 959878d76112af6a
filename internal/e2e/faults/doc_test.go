// Package faults tests that nothing Strongroom does costs a cluster its data or its quorum, whatever else fails at the same time.
//
// Each seed starts three or five real servers, each with the real agent in a network namespace of its own, and a client that writes all the time. It
// then kills, freezes, cuts off and slows members, spoils the sink and the clock of the backups, and meanwhile runs retirements, stops on drift,
// rollouts, step-downs and backups. Only the verification of the host, systemd and the cloud are stand-ins.
//
// A seed fixes the events and their times, but not how the servers respond, so a failure may need several runs to show again.
package faults

package main

import (
	"fmt"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
)

const (
	// testedPage shows the table between the two marks.
	testedPage  = "docs/development/tested.md"
	regionStart = "<!-- generated: suites -->\n"
	regionEnd   = "<!-- end -->\n"
)

// writePage puts the recorded results into the manual. A suite without a record keeps its row, because it may have run
// in another checkout. A run never calls this, because the change would mark the next suite's commit as dirty.
func writePage(all suites) error {
	page, err := os.ReadFile(testedPage)
	if err != nil {
		return err
	}
	before, rest, _ := strings.Cut(string(page), regionStart)
	region, after, found := strings.Cut(rest, regionEnd)
	if !found {
		return fmt.Errorf("%s has no place for the table\nhint: add the lines %s and %s",
			testedPage, strings.TrimSpace(regionStart), strings.TrimSpace(regionEnd))
	}
	var table strings.Builder
	if err := printTable(&table, all, rowsBySuite(region)); err != nil {
		return err
	}
	return atomicfile.WriteFile(testedPage, []byte(before+regionStart+"\n"+table.String()+"\n"+regionEnd+after), 0o644)
}

// rowsBySuite returns the lines of a table by their first cell.
func rowsBySuite(table string) map[string]string {
	rows := map[string]string{}
	for line := range strings.Lines(table) {
		if name, _, found := strings.Cut(strings.TrimPrefix(line, "| "), " |"); found {
			rows[name] = line
		}
	}
	return rows
}

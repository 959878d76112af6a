package bake

import (
	"strings"

	"github.com/strongroom/strongroom/internal/deploy/road"
)

// Platform returns the platform in the template's profile, such as "vm".
func Platform(dir road.Directory) (string, error) {
	c, err := readRecipe(dir)
	if err != nil {
		return "", err
	}
	_, platform, _ := strings.Cut(c.choice.Profile, "/")
	return platform, nil
}

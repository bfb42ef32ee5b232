package muster

import (
	"maps"
	"slices"
)

// copyOf returns a copy that is never nil, unlike maps.Clone.
func copyOf[K comparable, V any](original map[K]V) map[K]V {
	made := make(map[K]V, len(original)+1)
	maps.Copy(made, original)
	return made
}

// sortedKeys returns a slice that is never nil, unlike slices.Sorted.
func sortedKeys[V any](from map[string]V) []string {
	return append([]string{}, slices.Sorted(maps.Keys(from))...)
}

// Goal: the fields of earlier releases work as they did. Method: gives Hold alone and with Preserve, and reads results.
// tests/compatibility/clients runs the programs of these releases.

package muster

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"
)

func TestHoldIsPreserve(t *testing.T) {
	for _, given := range []Config{{Hold: time.Second}, {Preserve: time.Second}, {Hold: time.Second, Preserve: time.Second}} {
		config, err := given.complete()
		equal(t, "the error", err, nil)
		equal(t, "Preserve", config.Preserve, time.Second)
	}
}

func TestErrorsNameHold(t *testing.T) {
	for text, given := range map[string]Config{
		"Hold is 1s, but its new name Preserve is 2s": {Hold: time.Second, Preserve: 2 * time.Second},
		"Hold is -1s": {Hold: -time.Second},
	} {
		if _, err := New(given); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), text) {
			t.Errorf("got %v, wanted %q", err, text)
		}
	}
}

func TestDeprecatedFieldsAreNotInJSON(t *testing.T) {
	ids := []string{"old"}
	text, err := json.Marshal([]any{List{Missing: ids}, Nodes{Learnt: ids}})
	equal(t, "the error", err, nil)
	equal(t, string(text), strings.Contains(string(text), "old"), false)
}

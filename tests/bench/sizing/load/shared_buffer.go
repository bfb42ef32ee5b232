package main

import (
	"bytes"
	"sync"
)

// SharedBuffer has memory only while it is in use. Thousands of connections each need a large buffer now and then.
type SharedBuffer struct{ borrowed *bytes.Buffer }

var spareBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// borrow returns an empty buffer, which is valid until release.
func (b *SharedBuffer) borrow() *bytes.Buffer {
	b.borrowed = spareBuffers.Get().(*bytes.Buffer)
	b.borrowed.Reset()
	return b.borrowed
}

func (b *SharedBuffer) release() {
	if b.borrowed != nil {
		spareBuffers.Put(b.borrowed)
		b.borrowed = nil
	}
}

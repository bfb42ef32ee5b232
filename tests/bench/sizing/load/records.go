package main

import (
	"bufio"
	"crypto/cipher"
	"encoding/binary"
	"io"
	"log"
	"net"
	"sync"
)

// The records of TLS 1.3, from RFC 8446, 5.2.
const (
	recordHeaderBytes = 5
	recordExtraBytes  = 17 // the type of the content, and the tag
	alertRecord       = 21
	handshakeRecord   = 22
	dataRecord        = 23
)

// RecordConn is a TLS connection that can skip a body without decrypting it. With crypto/tls, a body costs the load
// more than the node that sent it, and each connection keeps the buffer of its largest read.
type RecordConn struct {
	net.Conn
	raw        *bufio.Reader
	in, out    direction
	plain      []byte // decrypted, and not yet read
	longRecord SharedBuffer
}

type direction struct {
	cipher.AEAD
	iv       []byte
	sequence uint64
	nonce    [12]byte
}

var skipBuffers = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, 128<<10) }}

func must[Value any](value Value, err error) Value {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func (d *direction) nextNonce() []byte {
	nonce := binary.BigEndian.AppendUint64(append(d.nonce[:0], d.iv[:4]...), binary.BigEndian.Uint64(d.iv[4:])^d.sequence)
	d.sequence++
	return nonce
}

// Write sends one record, which is enough for any request.
func (c *RecordConn) Write(data []byte) (int, error) {
	return len(data), c.writeSealed(dataRecord, data)
}

func (c *RecordConn) writeSealed(kind byte, data []byte) error {
	size := len(data) + recordExtraBytes
	header := []byte{dataRecord, 3, 3, byte(size >> 8), byte(size)}
	record := append(append(append(make([]byte, 0, len(header)+size), header...), data...), kind)
	_, err := c.Conn.Write(c.out.Seal(record[:len(header)], c.out.nextNonce(), record[len(header):], header))
	return err
}

// nextRecordSize includes the header, which it leaves unread.
func nextRecordSize(from *bufio.Reader) (int, error) {
	header, err := from.Peek(recordHeaderBytes)
	if err != nil {
		return 0, err
	}
	return recordHeaderBytes + int(binary.BigEndian.Uint16(header[3:])), nil
}

// readRecord returns bytes that are valid until the next read.
func (c *RecordConn) readRecord() (header, content []byte, err error) {
	c.longRecord.release()
	size, err := nextRecordSize(c.raw)
	if err != nil {
		return nil, nil, err
	}
	record, err := c.raw.Peek(size)
	if err == nil {
		_, err = c.raw.Discard(size)
	} else if err == bufio.ErrBufferFull {
		long := c.longRecord.borrow()
		long.Grow(size)
		record = long.AvailableBuffer()[:size]
		_, err = io.ReadFull(c.raw, record)
	}
	return record[:recordHeaderBytes], record[recordHeaderBytes:], err
}

// readSealed decrypts the next encrypted record. An alert counts as the end of the connection.
func (c *RecordConn) readSealed() (kind byte, content []byte, err error) {
	for {
		header, sealed, err := c.readRecord()
		if err != nil {
			return 0, nil, err
		}
		if header[0] != dataRecord {
			continue // ChangeCipherSpec, which means nothing in TLS 1.3
		}
		plain := must(c.in.Open(sealed[:0], c.in.nextNonce(), sealed, header))
		if kind = plain[len(plain)-1]; kind == alertRecord {
			err = io.EOF
		}
		return kind, plain[:len(plain)-1], err
	}
}

func (c *RecordConn) Read(buffer []byte) (int, error) {
	for len(c.plain) == 0 {
		kind, content, err := c.readSealed()
		if err != nil {
			return 0, err
		}
		if kind == dataRecord {
			c.plain = content
		}
	}
	count := copy(buffer, c.plain)
	if c.plain = c.plain[count:]; len(c.plain) == 0 {
		c.plain = nil
	}
	return count, nil
}

// skipRest drops the last `count` bytes of a response. Nothing may follow them.
func (c *RecordConn) skipRest(count int) error {
	count, c.plain = count-len(c.plain), nil
	from := skipBuffers.Get().(*bufio.Reader)
	defer skipBuffers.Put(from)
	for from.Reset(c.raw); count > 0; c.in.sequence++ {
		size, err := nextRecordSize(from)
		if err == nil {
			_, err = from.Discard(size)
		}
		if err != nil {
			return err
		}
		count -= size - recordHeaderBytes - recordExtraBytes
	}
	return nil
}

package main

import (
	"bufio"
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"encoding/binary"
	"encoding/hex"
	"io"
	"log"
	"net"
	"strings"
	"sync"
)

// The records of TLS 1.3, from RFC 8446, 5.2.
const (
	recordHeaderBytes = 5
	recordExtraBytes  = 17 // the type of the content, and the tag
	alertRecord       = 21
	dataRecord        = 23
)

// RecordConn is a TLS connection that can skip a body without decrypting it. With crypto/tls, a body costs the load
// more than the node that sent it, and each connection keeps the buffer of its largest read.
type RecordConn struct {
	net.Conn
	raw     *bufio.Reader
	in, out direction
	plain   []byte // decrypted, and not yet read
}

type direction struct {
	cipher.AEAD
	iv       []byte
	sequence uint64
}

var skipBuffers = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, 128<<10) }}

// startTLS lets crypto/tls make the handshake, and takes over its keys.
func startTLS(socket net.Conn) (net.Conn, error) {
	var keyLog bytes.Buffer
	// The nodes are this benchmark's own, on loopback. To check their chain would only cost time.
	session := tls.Client(socket, &tls.Config{InsecureSkipVerify: true, KeyLogWriter: &keyLog,
		CurvePreferences: []tls.CurveID{tls.X25519}})
	if err := session.Handshake(); err != nil || session.ConnectionState().CipherSuite != tls.TLS_AES_128_GCM_SHA256 {
		return session, err
	}
	return &RecordConn{Conn: socket, raw: bufio.NewReaderSize(socket, 1024),
		in:  newDirection(keyLog.String(), "SERVER_TRAFFIC_SECRET_0"),
		out: newDirection(keyLog.String(), "CLIENT_TRAFFIC_SECRET_0")}, nil
}

func must[Value any](value Value, err error) Value {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func newDirection(keyLog, name string) direction {
	_, line, _ := strings.Cut(keyLog, name)
	secret := must(hex.DecodeString(strings.Fields(line)[1]))
	expand := func(label string, size byte) []byte { // RFC 8446, 7.1
		mac := hmac.New(sha256.New, secret)
		mac.Write(append(append([]byte{0, size, byte(len(label))}, label...), 0, 1))
		return mac.Sum(nil)[:size]
	}
	block := must(aes.NewCipher(expand("tls13 key", 16)))
	return direction{AEAD: must(cipher.NewGCM(block)), iv: expand("tls13 iv", 12)}
}

func (d *direction) nextNonce() []byte {
	nonce := binary.BigEndian.AppendUint64(d.iv[:4:4], binary.BigEndian.Uint64(d.iv[4:])^d.sequence)
	d.sequence++
	return nonce
}

// Write sends one record, which is enough for any request.
func (c *RecordConn) Write(data []byte) (int, error) {
	size := len(data) + recordExtraBytes
	header := []byte{dataRecord, 3, 3, byte(size >> 8), byte(size)}
	record := append(append(append(make([]byte, 0, len(header)+size), header...), data...), dataRecord)
	_, err := c.Conn.Write(c.out.Seal(record[:len(header)], c.out.nextNonce(), record[len(header):], header))
	return len(data), err
}

// nextRecordSize includes the header, which it leaves unread.
func nextRecordSize(from *bufio.Reader) (int, error) {
	header, err := from.Peek(recordHeaderBytes)
	if err != nil {
		return 0, err
	}
	return recordHeaderBytes + int(binary.BigEndian.Uint16(header[3:])), nil
}

func (c *RecordConn) Read(buffer []byte) (int, error) {
	for len(c.plain) == 0 {
		size, err := nextRecordSize(c.raw)
		if err != nil {
			return 0, err
		}
		record := make([]byte, size)
		if _, err := io.ReadFull(c.raw, record); err != nil {
			return 0, err
		}
		header, sealed := record[:recordHeaderBytes], record[recordHeaderBytes:]
		switch plain := must(c.in.Open(sealed[:0], c.in.nextNonce(), sealed, header)); plain[len(plain)-1] {
		case alertRecord:
			return 0, io.EOF
		case dataRecord:
			c.plain = plain[:len(plain)-1]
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

package main

import (
	"bufio"
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"net"
)

// This file makes a TLS 1.3 handshake (RFC 8446) that costs the node as much as any other, and the load nearly nothing.
// With crypto/tls, a failover took more CPU time in the load than in OpenSSL. It gives no secrecy and checks no
// certificate, so it suits only the benchmark's own nodes on loopback.

const (
	clientHelloMessage = 1
	finishedMessage    = 20
	keyBytes           = 32 // of X25519 and of SHA-256
)

var (
	zeros     = make([]byte, keyBytes)
	emptyHash = sha256.Sum256(nil)
	// The public key is the curve's base point. The shared secret then equals the node's public key.
	basePoint      = append([]byte{9}, zeros[1:]...)
	x25519KeyShare = []byte{0, 29, 0, keyBytes}
	clientHello    = message(clientHelloMessage, []byte{3, 3}, zeros,
		[]byte{0},                   // no session id
		withLength([]byte{0x13, 1}), // TLS_AES_128_GCM_SHA256
		[]byte{1, 0},                // no compression
		withLength(
			extension(43, []byte{2, 3, 4}),           // version: TLS 1.3
			extension(10, withLength([]byte{0, 29})), // group: X25519
			extension(13, withLength([]byte{4, 3})),  // signature: ECDSA with P-256
			extension(45, []byte{1, 1}),              // it accepts a session ticket, as Java does
			extension(51, withLength(x25519KeyShare, basePoint))))
	earlySecret = authenticate(zeros, zeros)
)

func withLength(parts ...[]byte) []byte {
	content := bytes.Join(parts, nil)
	return append([]byte{byte(len(content) >> 8), byte(len(content))}, content...)
}

func message(kind byte, parts ...[]byte) []byte {
	return append([]byte{kind, 0}, withLength(parts...)...)
}

func extension(kind byte, content []byte) []byte {
	return append([]byte{0, kind}, withLength(content)...)
}

func authenticate(key, text []byte) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write(text)
	return mac.Sum(nil)
}

// expand is HKDF-Expand-Label, from section 7.1.
func expand(secret []byte, label string, context []byte, size byte) []byte {
	label = "tls13 " + label
	info := bytes.Join([][]byte{{0, size, byte(len(label))}, []byte(label), {byte(len(context))}, context, {1}}, nil)
	return authenticate(secret, info)[:size]
}

func nextSecret(secret, input []byte) []byte {
	return authenticate(expand(secret, "derived", emptyHash[:], keyBytes), input)
}

func newDirection(secret []byte) direction {
	block := must(aes.NewCipher(expand(secret, "key", nil, 16)))
	return direction{AEAD: must(cipher.NewGCM(block)), iv: expand(secret, "iv", nil, 12)}
}

func startTLS(socket net.Conn) (net.Conn, error) {
	conn := &RecordConn{Conn: socket, raw: bufio.NewReaderSize(socket, readerBytes)}
	if _, err := socket.Write(append([]byte{handshakeRecord, 3, 3}, withLength(clientHello)...)); err != nil {
		return conn, err
	}
	_, serverHello, err := conn.readRecord()
	if err != nil {
		return conn, err
	}
	_, nodeKey, _ := bytes.Cut(serverHello, append([]byte{0, 51, 0, 4 + keyBytes}, x25519KeyShare...))
	if len(nodeKey) < keyBytes {
		return conn, errors.New("the node has sent no X25519 key")
	}
	transcript := sha256.New()
	transcript.Write(clientHello)
	transcript.Write(serverHello)
	secret := nextSecret(earlySecret, nodeKey[:keyBytes])
	derive := func(label string) []byte { return expand(secret, label, transcript.Sum(nil), keyBytes) }
	ownSecret := derive("c hs traffic")
	conn.in, conn.out = newDirection(derive("s hs traffic")), newDirection(ownSecret)

	// OpenSSL sends each message in a record of its own.
	for content := serverHello; content[0] != finishedMessage; transcript.Write(content) {
		if _, content, err = conn.readSealed(); err != nil {
			return conn, err
		}
	}
	proof := authenticate(expand(ownSecret, "finished", nil, keyBytes), transcript.Sum(nil))
	err = conn.writeSealed(handshakeRecord, message(finishedMessage, proof))
	secret = nextSecret(secret, zeros)
	conn.in, conn.out = newDirection(derive("s ap traffic")), newDirection(derive("c ap traffic"))
	return conn, err
}

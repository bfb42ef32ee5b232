package muster

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"
)

// TLSConfig returns a copy of base, which may be nil, for connections to this instance of a service. It accepts a
// certificate that base trusts, and that is valid for the name of the service, for HostName or for Address. If base has a
// ServerName, only that name is accepted.
func (e *Endpoint) TLSConfig(service string, base *tls.Config) *tls.Config {
	return namesOf(service, e).tlsConfig(base)
}

// certificateNames are the names for which the certificate of an instance may be valid.
type certificateNames struct{ service, hostName, address string }

func namesOf(service string, e *Endpoint) certificateNames {
	return certificateNames{strings.ToLower(service), e.HostName, e.Address}
}

var dnsName = regexp.MustCompile(`^[\w-]{1,63}(\.[\w-]{1,63})*\.?$`)

func (n certificateNames) tlsConfig(base *tls.Config) *tls.Config {
	if base == nil {
		base = &tls.Config{}
	}
	config := base.Clone()
	if base.ServerName != "" {
		return config
	}
	config.ServerName = n.address // the package tls sends no IP address
	for _, name := range []string{n.service, n.hostName} {
		if dnsName.MatchString(name) && net.ParseIP(name) == nil {
			config.ServerName = name
		}
	}
	if base.InsecureSkipVerify {
		return config
	}
	// The package tls can check only one name. VerifyConnection replaces its check, also for resumed sessions.
	config.InsecureSkipVerify, config.VerifyPeerCertificate = true, nil
	config.VerifyConnection = func(state tls.ConnectionState) (err error) {
		if state.VerifiedChains, err = n.verify(state.PeerCertificates, base); err != nil {
			return err
		}
		return runChecksOf(base, state)
	}
	return config
}

// verify returns the chains from the first certificate to the authorities that the program trusts.
func (n certificateNames) verify(sent []*x509.Certificate, trust *tls.Config) ([][]*x509.Certificate, error) {
	if len(sent) == 0 {
		return nil, errors.New("tls: the instance sent no certificate")
	}
	options := x509.VerifyOptions{Roots: trust.RootCAs, Intermediates: x509.NewCertPool()}
	if trust.Time != nil {
		options.CurrentTime = trust.Time()
	}
	for _, one := range sent[1:] {
		options.Intermediates.AddCert(one)
	}
	for _, name := range []string{n.service, n.hostName, n.address} {
		if name != "" && sent[0].VerifyHostname(name) == nil {
			options.DNSName = name
			return sent[0].Verify(options)
		}
	}
	return nil, fmt.Errorf("%w; nor is it valid for the host name %q or the address %q of the instance",
		x509.HostnameError{Certificate: sent[0], Host: n.service}, n.hostName, n.address)
}

// runChecksOf calls the program's own checks, as the package tls would.
func runChecksOf(config *tls.Config, state tls.ConnectionState) error {
	if config.VerifyPeerCertificate != nil && !state.DidResume {
		var raw [][]byte
		for _, one := range state.PeerCertificates {
			raw = append(raw, one.Raw)
		}
		if err := config.VerifyPeerCertificate(raw, state.VerifiedChains); err != nil {
			return err
		}
	}
	if config.VerifyConnection != nil {
		return config.VerifyConnection(state)
	}
	return nil
}

// handshakeFailed reports whether the other side has no TLS, or a certificate that cannot be accepted.
func handshakeFailed(err error) bool {
	return has[x509.UnknownAuthorityError](err) || has[x509.HostnameError](err) || has[x509.CertificateInvalidError](err) ||
		has[tls.RecordHeaderError](err)
}

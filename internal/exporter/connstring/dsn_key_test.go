package connstring_test

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/exporter/connstring"
	"github.com/plexsphere/leader-exporter/internal/testing/selfsigned"
	"github.com/plexsphere/leader-exporter/internal/testing/userinput"
)

// pkcs8Key is from "openssl genpkey -algorithm ed25519 -aes256 -pass pass:sesame". It protects nothing.
const pkcs8Key = `-----BEGIN ENCRYPTED PRIVATE KEY-----
MIGbMFcGCSqGSIb3DQEFDTBKMCkGCSqGSIb3DQEFDDAcBAi53kSylbViXwICCAAw
DAYIKoZIhvcNAgkFADAdBglghkgBZQMEASoEEOCgXdU11klsuTDDV6Of0ycEQL9F
8I1n7KLfZj582Flez6ut+NVMUz2AE75fT9Jxecv2BpMyVkwtWIDSLkeqPlyO0iyk
6tQdvNr4QRJMBCxz0S8=
-----END ENCRYPTED PRIVATE KEY-----
`

func TestUnusableClientKeyIsReportedWithItsCause(t *testing.T) {
	cert, key, err := selfsigned.Certificate()
	if err != nil {
		t.Fatal(err)
	}
	_, otherKey, _ := selfsigned.Certificate()
	plain, _ := pem.Decode(key)

	//nolint:staticcheck // pgx decrypts only this old form
	block, err := x509.EncryptPEMBlock(rand.Reader, plain.Type, plain.Bytes, []byte("sesame"), x509.PEMCipherAES256)
	if err != nil {
		t.Fatal(err)
	}
	encrypted := string(pem.EncodeToMemory(block))

	for _, tc := range []struct{ key, password, want string }{
		{string(key), "", "<nil>"},
		{encrypted, "sesame", "<nil>"},
		{encrypted, "", "cannot use sslkey: the key is encrypted"},
		{pkcs8Key, "sesame", "cannot use sslkey: if the key is encrypted as PKCS #8"},
		{string(plain.Bytes), "", "cannot use sslkey: it is no PEM file"},
		{string(otherKey), "", "cannot use sslkey: the key does not belong"},
	} {
		_, err := connstring.Source{DSN: fmt.Sprintf("host=h sslmode=require sslcert=%s sslkey=%s sslpassword='%s'",
			userinput.File(t, string(cert)), userinput.File(t, tc.key), tc.password)}.ConnConfig()
		if !strings.Contains(fmt.Sprint(err), tc.want) {
			t.Errorf("%v, want %q", err, tc.want)
		}
	}
}

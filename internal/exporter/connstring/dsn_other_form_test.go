package connstring_test

import (
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/exporter/connstring"
)

func TestAnotherProgramsFormIsRefusedOnceWithItsCause(t *testing.T) {
	for want, all := range map[string][]string{
		"semicolons, as .NET and ODBC write it: want postgres://USER:": {
			"User ID=mon;Password=S3CRET;Host=db;Database=shop",
			"Host = db ; Username = mon@tenant ; Password = 'S3CRET;x'",
			"Password=S3CRET==;Server=db;",
			"Application Name=My Shop;SSL Mode=Require;Host=db",
			"Driver={PostgreSQL Unicode};Servername=db;UID=mon;PWD={S3CRET}",
			"ConnectionStrings__Shop=Host=db;Password=S3CRET",
			"host=db;dbname=shop",
			"Host=db;\nDatabase=shop;\nPassword=S3CRET # staging",
		},
		"remove the comment": {
			"postgres://mon:S3CRET@db/shop # staging",
			"postgres://mon:S3CRET@db:5432\t#staging",
			"postgres://db/shop?sslmode=disable # ask ops@example.com",
			"postgres://db # staging",
			"postgres://mon:S3CRET@db/shop\n# staging",
			`"postgres://mon:S3CRET@db/shop" # staging`,
			"host=db password='S3CRET # x' # the shop's server",
			"host=db password=S3CRET #port=5433",
			"host=db password=a #S3CRET",
		},
		// These only resemble another form.
		"invalid sslmode": {
			"host=db password='a;port=S3CRET' sslmode=on",
			"password='a;port=S3CRET' host=db sslmode=on",
			"host=db password=a;port=S3CRET sslmode=on",
			"password=a;b=S3CRET host=db sslmode=on",
			"host=db password='a # S3CRET' sslmode=on",
			`host=db password=a\ #S3CRET sslmode=on`,
			"host=db password= #S3CRET sslmode=on",
		},
		"a closing quote is missing":         {"host=db password='a # S3CRET"},
		"special characters in the password": {"postgres://mon:a #S3CRET@db/shop"},
	} {
		for _, dsn := range all {
			_, err := connstring.Source{DSN: dsn}.ConnConfig()
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "S3CRET") {
				t.Errorf("%q: %v; want %s", dsn, err, want)
			}
		}
	}
}

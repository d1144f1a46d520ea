// Command copyright prints the licences of a program and of everything that is linked into it, in Debian's
// machine-readable format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/
//
// Its argument is the folder of the program's main package. Build tags come from GOFLAGS. It fails if it finds no
// known licence for a part of the program.
package main

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
)

const header = `Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/
Upstream-Name: leader-exporter
Source: https://github.com/plexsphere/leader-exporter
Comment: The program also contains the code that is listed below by its path, some of it only on other platforms.
 "go version -m" prints the versions of its Go modules, and "go mod download PATH@VERSION" fetches their source code.

Files: *
Copyright: The leader-exporter authors
License: Apache-2.0

License: Apache-2.0
 On Debian systems, the text of this licence is in /usr/share/common-licenses/Apache-2.0. It is also on
 https://www.apache.org/licenses/LICENSE-2.0
`

func main() {
	sourceMap := flag.String("sourcemap", "", "source map of the program's bundled JavaScript")
	flag.Parse()
	if err := run(os.Stdout, flag.Arg(0), *sourceMap); err != nil {
		fmt.Fprintln(os.Stderr, "copyright:", err)
		os.Exit(1)
	}
}

func run(out io.Writer, program, sourceMap string) error {
	if program == "" {
		return errors.New("name the folder of a main package")
	}

	found := parts{}
	if err := found.addGo(program); err != nil {
		return fmt.Errorf("list the Go modules of %s: %w", program, err)
	}
	if sourceMap != "" {
		if err := found.addJavaScript(sourceMap); err != nil {
			return fmt.Errorf("list the npm packages of %s: %w", sourceMap, err)
		}
	}

	text := bytes.NewBufferString(header)
	for _, path := range slices.Sorted(maps.Keys(found)) {
		if err := describe(text, path, found[path]); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	_, err := text.WriteTo(out)
	return err
}

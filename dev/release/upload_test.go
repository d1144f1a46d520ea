package release_test

import (
	"os"
	"path/filepath"
	"testing"
)

// standInForGH prints the release and its notes. Like gh, it refuses an unknown flag and a missing file.
const standInForGH = `#!/bin/sh
[ "$1 $2" = "release create" ] || exit 1
echo "$3"
shift 3
while [ $# -gt 0 ]; do
	case $1 in
	--verify-tag) ;;
	--prerelease) echo prerelease ;;
	--title) shift ;;
	--notes-file) shift; cat "$1" || exit 1 ;;
	*) [ -f "$1" ] || { echo "no such flag or file: $1" >&2; exit 1; } ;;
	esac
	shift
done
`

func TestUploadHasTheWholeSectionOfItsVersion(t *testing.T) {
	const (
		newest    = "\n[Upgrade](docs/upgrade.md).\n\n- [BUGFIX] One.\n\n### More\n\n[A link](README.md): two.\n\n"
		candidate = "\n- [FEATURE] Three.\n\n"
		oldest    = "\n- [FEATURE] Four.\n\n"
	)
	folder, programs := clone(t, "../..", "clone"), t.TempDir()
	must(t, folder, "mkdir", "dist")
	for name, text := range map[string]string{
		filepath.Join(programs, "gh"):               standInForGH,
		filepath.Join(folder, "dist", "SHA256SUMS"): "0123  rules.yaml\n",
		filepath.Join(folder, "dist", "rules.yaml"): "",
		filepath.Join(folder, "CHANGELOG.md"): "# Changelog\n\n## [Unreleased]\n\n- [BUGFIX] Later.\n\n" +
			"## [0.2.0] - 2027-02-02\n" + newest +
			"## [0.2.0-rc.1] - 2027-02-01\n" + candidate +
			"## [0.1.0] - 2027-01-02\n" + oldest +
			"[Unreleased]: https://example.com/commits/main\n",
	} {
		if err := os.WriteFile(name, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", programs+string(filepath.ListSeparator)+os.Getenv("PATH"))

	for tag, want := range map[string]string{
		"v0.2.0":      "v0.2.0\n" + newest,
		"v0.2.0-rc.1": "v0.2.0-rc.1\n" + candidate + "prerelease\n",
		"v0.1.0":      "v0.1.0\n" + oldest,
	} {
		if got := must(t, folder, "make", "--no-print-directory", "release-upload", "VERSION="+tag); got != want {
			t.Errorf("gh got:\n%s\nwant:\n%s", got, want)
		}
	}
}

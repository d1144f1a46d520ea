// Package history stores who held which lock, and when nobody led. It keeps these terms in memory and, if you set a
// path, in a file.
//
// Each line of the file is a JSON object with the state of one term at one moment. The last line of a term is the valid
// one. A term is appended at once when it starts or ends, and when a gap in it does. A term that has only grown is
// appended every minute, and by Close. To remove outdated lines, the exporter replaces the file when it starts, once a
// day, and when most lines are outdated.
//
// Only one exporter at a time can write to a file. It locks another file next to it, whose name ends in .lock. You can
// read the file at any time. If the folder is not writable, the exporter locks the file itself and only appends to it.
// It also only appends while the volume has no room for a second copy.
//
// When it replaces the file, the exporter moves the lines that it could not read to a file whose name ends in .damaged.
// If most lines are damaged, it leaves the file alone, and saves nothing.
//
// The file can also be a bbolt database, which is format 1. The exporter keeps a copy before it replaces that.
// If the conversion is interrupted, the file stays as it was.
//
// # Gaps
//
// A term keeps up to ten gaps within it, and ten after it. Beyond that, the two that are closest together merge into
// one with the cause unknown. A lock's first term also has the preceding time in which the lock was seen free. Until
// that term, the file records nothing about the lock, so its past is unknown after a restart.
//
// If a line has no gaps field, its holder counts as the leader throughout, unless it was a prepared transaction. If the
// key begins with 1886156915/, a program such as psql or a holder with an unexpected name does not count either. After
// such a term, a break of up to 10 seconds is a handover, and a longer one is unknown.
//
// # Restarts and rollouts
//
// If a restarted exporter finds the same session, the term continues. Without pg_read_all_stats, it mistakes a new
// session with the same process ID for the old one. After a crash, up to a minute before it is unknown, or up to an
// hour if the exporter only appends.
//
// An exporter that starts beside an old one takes over the file when the old one has stopped, and keeps its terms and
// gaps. It adds the terms that only it saw, and what happened after the old one's last successful poll. Earlier periods
// that the old exporter did not observe can remain unknown.
//
// # Limits
//
// Beyond 100,000 terms, the history drops the oldest terms of the locks that have the most. If the exporter only
// appends, the file keeps growing, and the log warns about that. On Windows, the folder must be writable. For an
// unverified holder, last_seen lags by up to 15 seconds.
package history

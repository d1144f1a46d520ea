package connstring

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/input"
)

const (
	commandTimeout = 30 * time.Second
	// passwordLifetime is how long a password from a command is used. Tokens of all clouds are valid for longer.
	passwordLifetime = 5 * time.Minute
	// maxOutput is the maximum length of a password, and of an error, in bytes. Tokens have a few thousand.
	maxOutput = 1 << 20
	// commandRetry is the time after which a failed command runs again.
	commandRetry = 10 * time.Second
)

// Command is a command that prints a password, such as a cloud's token that soon expires. The zero Command means that
// there is none.
type Command struct {
	Origin string // name of the variable or key, for errors
	Args   []string
}

// commandFromEnvironment returns a line for sh. Quotes around it come from an env file, unless they enclose the path of
// a program.
func commandFromEnvironment() string {
	line := input.Variable(commandVariable)
	if _, err := exec.LookPath(os.ExpandEnv(line)); err == nil {
		line, _ = input.Verbatim(commandVariable)
	}
	return line
}

// Connector returns a function that reads the source for each connection. The function remembers the password of the
// command for 5 minutes, or until the server refuses it. The command is killed when ctx ends. Only one goroutine at a
// time may call the function, but others may use its connections meanwhile.
//
// Its errors can contain the command's standard error, so only the user who runs the program may see them.
func (s Source) Connector(ctx context.Context) func() (*pgx.ConnConfig, error) {
	if s.PasswordCommand.Args == nil {
		return s.ConnConfig
	}

	var password string
	var commandErr error
	var expires time.Time
	var isRefused atomic.Bool

	return func() (*pgx.ConnConfig, error) {
		config, err := s.ConnConfig()
		if err != nil {
			return nil, err
		}

		if isRefused.Load() || !time.Now().Before(expires) {
			isRefused.Store(false)
			password, commandErr = s.PasswordCommand.run(ctx)
			expires = time.Now().Add(passwordLifetime)
			if commandErr != nil {
				expires = time.Now().Add(commandRetry)
			}
		}

		config.Password = password
		onError := config.OnPgError
		config.OnPgError = func(conn *pgconn.PgConn, err *pgconn.PgError) bool {
			if strings.HasPrefix(err.Code, "28") { // the server refuses the login
				isRefused.Store(true)
			}
			return onError(conn, err)
		}

		return config, commandErr
	}
}

// run returns what the command prints. Its error contains what the command writes to stderr, but never its output.
func (c Command) run(ctx context.Context) (password string, err error) {
	timeout := fmt.Errorf("killed after %v", commandTimeout)
	ctx, cancel := context.WithTimeoutCause(ctx, commandTimeout, timeout)
	defer cancel()

	var stdout, stderr limitedBuffer
	cmd := exec.CommandContext(ctx, c.Args[0], c.Args[1:]...)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	cmd.WaitDelay = time.Second // for processes that the command has started
	killGroup(cmd)

	err = cmd.Run()
	switch {
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case stdout.isFull || stderr.isFull:
		err = errors.New("the command printed too much")
	case errors.Is(err, exec.ErrWaitDelay): // the command has succeeded, but left a process that keeps its output open
		err = nil
	}

	if err == nil {
		password, err = input.Text(stdout.buffer.Bytes())
	}
	password = strings.TrimRight(password, "\r\n")
	if err == nil && password == "" {
		err = errors.New("the command printed no password")
	}

	if err != nil {
		err = fmt.Errorf("%s: %w", c.Origin, err)
		const most = 500
		if reason := strings.Join(strings.Fields(stderr.String()), " "); reason != "" {
			err = &commandError{cause: err, stderr: reason[max(0, len(reason)-most):]}
		}
		return "", err
	}

	return password, nil
}

// limitedBuffer is a buffer whose Write fails after maxOutput. That closes the pipe, so the command ends too. It embeds
// no [bytes.Buffer], because the method ReadFrom would avoid the limit.
type limitedBuffer struct {
	buffer bytes.Buffer
	isFull bool
}

// Write implements [io.Writer].
func (b *limitedBuffer) Write(p []byte) (int, error) {
	if b.buffer.Len()+len(p) > maxOutput {
		b.isFull = true
		return 0, io.ErrShortWrite
	}
	return b.buffer.Write(p)
}

func (b *limitedBuffer) String() string { return b.buffer.String() }

package pass

// Outcome says how a pass has ended.
type Outcome int

// The outcomes of a pass. It is lost if the end of the term or of the loop has cut it short.
const (
	Succeeded Outcome = iota
	Failed
	Panicked
	Lost
	PanickedAndLost // counts as a panic, because the function has a bug whoever leads
)

// WithError returns the outcome of a pass whose final error is err, which can be nil. That error can differ from the
// function's own, for example if the record of a job fails. A panic stays a panic.
func (o Outcome) WithError(err error) Outcome {
	switch {
	case o == Panicked:
		return Panicked
	case err != nil:
		return Failed
	default:
		return Succeeded
	}
}

// CutShort returns the outcome of the same pass if it was lost.
func (o Outcome) CutShort() Outcome {
	if o == Panicked {
		return PanickedAndLost
	}
	return Lost
}

// IsLost reports whether the pass was cut short. Its error then says nothing about the work.
func (o Outcome) IsLost() bool { return o == Lost || o == PanickedAndLost }

// result returns the value of the label result.
func (o Outcome) result() string {
	switch o {
	case Succeeded:
		return resultOK
	case Failed:
		return resultError
	case Lost:
		return resultLost
	default:
		return resultPanic
	}
}

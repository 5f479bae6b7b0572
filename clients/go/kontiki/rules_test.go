package kontiki

import (
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"log/slog"
	"math"
	"math/big"
	"net"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"
)

func TestOnlyChosenErrorsChooseAVerdict(t *testing.T) {
	reject, snooze := Reject(io.EOF), Snooze(time.Hour)
	for index, row := range []struct {
		err  error
		kind verdictKind
	}{
		{io.EOF, ""},
		{fmt.Errorf("a: %w", fmt.Errorf("b: %w", reject)), kindReject},
		{fmt.Errorf("a: %v", reject), ""},
		{Retry(0, reject), kindRelease},
		{errors.Join(snooze, reject), kindGiveBack},
		{fmt.Errorf("a: %w", errors.Join(errors.Join(reject), snooze)), kindReject},
		{errors.Join(reject, io.EOF), ""},
		{errors.Join(&ChildFailedError{}, &WaitTimeoutError{}), kindReject},
		{&JobFailedError{}, ""},
	} {
		var kind verdictKind
		if chosen, _ := choiceIn(row.err, 0); chosen != nil {
			kind = chosen.kind
		}
		if kind != row.kind {
			t.Errorf("row %d gives %q, not %q", index, kind, row.kind)
		}
	}
}

func TestALongReasonKeepsBothEndsOfItsLine(t *testing.T) {
	reason := rejected(reasonOf(errors.New("first " + strings.Repeat("€", 9000) + "\xff last"))).reason
	line, _, _ := strings.Cut(reason, "\n")
	if len(reason) > reasonBytesMax || len(line) > shortLineBytes || !utf8.ValidString(reason) ||
		!strings.HasPrefix(line, "first €") || !strings.HasSuffix(line, " last") {
		t.Errorf("the reason has %d bytes, and the line %q", len(reason), line)
	}
}

func TestNoIntegerIsRoundedAtAnyPlaceInItsText(t *testing.T) {
	huge, _ := new(big.Int).SetString("1180591620717411303425", 10)
	for text, want := range map[string]any{
		"9007199254740991": float64(1<<53 - 1), "9007199254740993": int64(1<<53 + 1), "1e300": 1e300,
		"-9223372036854775808": int64(math.MinInt64), "18446744073709551615": uint64(math.MaxUint64),
		"0.12345678901234567": 0.12345678901234567, huge.String(): huge,
	} {
		for blanks := range 40 {
			got, err := decode[[]any]([]byte(strings.Repeat(" ", blanks) + "[" + text + "]"))
			if err != nil || !reflect.DeepEqual(got, []any{want}) {
				t.Fatalf("%s behind %d blanks gives %#v, %v", text, blanks, got, err)
			}
		}
	}
}

func TestTheNamesOfOtherLanguagesFillTheFields(t *testing.T) {
	type mail struct{ To, OrderID string }
	got, err := Value(`{"to":"ada","order_id":"7"}`).Decode[mail]()
	if err != nil || got != (mail{"ada", "7"}) {
		t.Error(got, err)
	}
	if text, err := Value("plain text").Decode[string](); err != nil || text != "plain text" {
		t.Error(text, err)
	}
}

func TestTheClosestOfSeveralNamesFillsAField(t *testing.T) {
	type row struct {
		ID     string
		UserID int64 `json:"user_id"`
		To     string
		Rest   map[string]int
	}
	const text = `{"_id":{"oid":1},"id":"a","user_id":9223372036854775807,"userId":2,"to":"ada","rest":{"_a":1,"a":2}}`
	got, err := decode[map[string][]*row]([]byte(`{"rows":[` + text + `,null]}`))
	want := map[string][]*row{"rows": {{"a", math.MaxInt64, "ada", map[string]int{"_a": 1, "a": 2}}, nil}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Error(got, err)
	}
}

func TestValuesKeepTheHabitsOfTheOlderJSON(t *testing.T) {
	text, refusal := encodeForStep("It", struct {
		Limit int `json:"limit,omitempty"`
		Name  string
	}{0, "a\xff"})
	half, err := decode[string]([]byte(`"a\ud800"`))
	if refusal != nil || string(text) != "{\"Name\":\"a\ufffd\"}" || err != nil || half != "a\ufffd" {
		t.Error(string(text), refusal, half, err)
	}
}

func TestATokenFunctionThatHangsHoldsNoCallBeyondItsTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		defer close(release)
		client, err := NewClient(Config{
			URLs: []string{"http://127.0.0.1:1"}, Logger: slog.New(slog.DiscardHandler),
			TokenFunc: func(context.Context) (string, error) { <-release; return "", io.EOF },
		})
		if err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if err := client.Queue("mail").Pause(t.Context()); !errors.Is(err, ErrUnavailable) || time.Since(began) != timeoutDefault {
			t.Error(time.Since(began), err)
		}
	})
}

func TestAnOptionFitsOnlyItsCalls(t *testing.T) {
	add, queue := reflect.TypeFor[AddOption](), reflect.TypeFor[QueueOption]()
	fits := func(function any, call reflect.Type) bool { return reflect.TypeOf(function).Out(0).AssignableTo(call) }
	if fits(Results, add) || fits(Ordered, add) || fits(Delay, queue) || fits(Delay, reflect.TypeFor[PublishOption]()) ||
		!fits(Tries, add) || !fits(Tries, queue) {
		t.Error("an option compiles in a wrong call, or not in a right one")
	}
}

func TestACallIsRepeatedUntilItsTimeoutOrItsContextEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, err := NewClient(Config{URLs: []string{"http://127.0.0.1:1"}})
		if err != nil {
			t.Fatal(err)
		}
		client.transport.isQuiet.Store(true)
		client.transport.addresses[0].connections.DialContext = func(context.Context, string, string) (net.Conn, error) {
			return nil, io.ErrClosedPipe
		}
		began := time.Now()
		_, err = NewTask[any, any]("mail", "welcome").Add(t.Context(), client, nil)
		failure, _ := errors.AsType[*Error](err)
		if time.Since(began) != timeoutDefault || !errors.Is(err, ErrUnavailable) || failure.MayHaveEffect {
			t.Error(time.Since(began), err)
		}
		ctx, cancel := context.WithTimeoutCause(t.Context(), 5*time.Second, io.EOF)
		defer cancel()
		err = client.Queue("mail").Pause(ctx)
		if !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, io.EOF) || !errors.Is(err, ErrUnavailable) {
			t.Error(err)
		}
	})
}

func TestEachExportedNameHasAComment(t *testing.T) {
	names, err := filepath.Glob("../*/*.go")
	if err != nil || len(names) == 0 {
		t.Fatal(names, err)
	}
	for _, name := range names {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(name, "_test.go") || !ast.FileExports(file) {
			continue
		}
		for _, declaration := range file.Decls {
			for _, lacking := range withoutComment(declaration) {
				t.Errorf("%s: %s has no comment", name, lacking)
			}
		}
	}
}

func withoutComment(declaration ast.Decl) (names []string) {
	switch own := declaration.(type) {
	case *ast.FuncDecl:
		isHidden := false
		if own.Recv != nil {
			ast.Inspect(own.Recv.List[0].Type, func(node ast.Node) bool {
				name, isName := node.(*ast.Ident)
				isHidden = isHidden || isName && !name.IsExported()
				return true
			})
		}
		if own.Doc == nil && !isHidden {
			names = append(names, own.Name.Name)
		}
	case *ast.GenDecl:
		for _, one := range own.Specs {
			if kind, ok := one.(*ast.TypeSpec); ok && own.Doc == nil && kind.Doc == nil {
				names = append(names, kind.Name.Name)
			} else if value, ok := one.(*ast.ValueSpec); ok && own.Doc == nil && value.Doc == nil {
				names = append(names, value.Names[0].Name)
			}
		}
	}
	return names
}

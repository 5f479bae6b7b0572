// Package kontikitest starts a real broker for the tests of a program.
package kontikitest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"kontiki.invalid/kontiki.git/clients/go/kontiki"
)

const (
	startTimeMax = time.Minute
	startsMax    = 3 // another process can take a port before the broker does
)

// Broker is a running broker on 127.0.0.1, with its data in a temporary folder.
type Broker struct {
	// URL is the address for [kontiki.Config].
	URL string
	// Kafka is HOST:PORT for Kafka's clients, and for the flag -b of the commands.
	Kafka string
	// Client has no login.
	Client *kontiki.Client

	process *exec.Cmd
	folder  string
	ended   chan struct{}
	stop    func() error
}

// New starts a broker that ends with the test. It fails the test if the broker does not start. See [Start].
func New(t testing.TB, flags ...string) *Broker {
	t.Helper()
	broker, err := Start(t.Context(), flags...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := broker.Stop(); err != nil {
			t.Error(err)
		}
	})
	return broker
}

// Start runs "kontiki server" on free ports, with further flags, and returns once it is ready. It suits a TestMain.
// The program is that of the variable KONTIKI, or else kontiki on the PATH. The context limits only the start.
func Start(ctx context.Context, flags ...string) (*Broker, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeMax)
	defer cancel()
	for count := 1; ; count++ {
		broker, err := launch(flags)
		if err != nil {
			return nil, err
		}
		if err = broker.awaitReady(ctx); err == nil {
			return broker, nil
		}
		err = errors.Join(err, broker.Stop())
		if count == startsMax || !strings.Contains(err.Error(), "in use") {
			return nil, err
		}
	}
}

// Stop ends the broker, and removes its folder. Further calls do nothing.
func (b *Broker) Stop() error { return b.stop() }

func launch(flags []string) (*Broker, error) {
	addresses, err := freeAddresses(3)
	if err != nil {
		return nil, fmt.Errorf("kontikitest: cannot find free ports: %w", err)
	}
	b := &Broker{Kafka: addresses[0], URL: "http://" + addresses[2], ended: make(chan struct{})}
	if b.Client, err = kontiki.NewClient(kontiki.Config{URLs: []string{b.URL}}); err != nil {
		return nil, err
	}
	if b.folder, err = os.MkdirTemp("", "kontiki-"); err != nil {
		return nil, fmt.Errorf("kontikitest: %w", err)
	}
	log, err := os.Create(filepath.Join(b.folder, "log"))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("kontikitest: %w", err), os.RemoveAll(b.folder))
	}
	defer log.Close()
	program := cmp.Or(os.Getenv("KONTIKI"), "kontiki")
	b.process = exec.Command(program, append([]string{"server", "--data", filepath.Join(b.folder, "data"),
		"--kafka", addresses[0], "--peer", addresses[1], "--http", addresses[2]}, flags...)...)
	// Variables such as KONTIKI_SEEDS would make this broker a part of a real cluster.
	b.process.Env = append(slices.DeleteFunc(os.Environ(), func(variable string) bool {
		return strings.HasPrefix(variable, "KONTIKI_")
	}), "KONTIKI_SHARDS=1")
	b.process.Stdout, b.process.Stderr = log, log
	started := make(chan error)
	go func() {
		defer close(b.ended)
		defer endWithParent(b.process)()
		err := b.process.Start()
		if started <- err; err == nil {
			_ = b.process.Wait() // the log says why a broker has ended
		}
	}()
	if err := <-started; err != nil {
		return nil, errors.Join(
			fmt.Errorf("kontikitest: cannot start %s; install Kontiki, or set KONTIKI to its path: %w", program, err),
			os.RemoveAll(b.folder))
	}
	b.stop = sync.OnceValue(func() error {
		b.Client.Close()
		if err := b.process.Process.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
			return fmt.Errorf("kontikitest: cannot end the broker: %w", err)
		}
		<-b.ended
		return os.RemoveAll(b.folder)
	})
	return b, nil
}

func (b *Broker) awaitReady(ctx context.Context) error {
	web := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 5 * time.Second}
	for {
		if answer, err := web.Get(b.URL + "/ready"); err == nil {
			answer.Body.Close()
			if answer.StatusCode == http.StatusOK {
				return nil
			}
		}
		select {
		case <-time.After(20 * time.Millisecond):
			continue
		case <-b.ended:
		case <-ctx.Done():
		}
		log, err := os.ReadFile(filepath.Join(b.folder, "log"))
		return errors.Join(fmt.Errorf("kontikitest: the broker has not become ready; its log:\n%s", log), ctx.Err(), err)
	}
}

func freeAddresses(count int) ([]string, error) {
	var addresses []string
	for range count {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer listener.Close()
		addresses = append(addresses, listener.Addr().String())
	}
	return addresses, nil
}

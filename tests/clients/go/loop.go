// The loop of every adapter in Go: operations from standard input, one after the other, answers and
// events to standard output. An operation is a function; what it panics with is the client's answer.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"
)

const patience = 30 * time.Second

var brokers []string

type answer map[string]any

var output sync.Mutex

func emit(message answer) {
	text, err := json.Marshal(message)
	if err != nil {
		log.Fatal(err)
	}
	output.Lock()
	defer output.Unlock()
	fmt.Printf("%s\n", text)
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

var held = map[int32]bool{}
var holding sync.Mutex

// hold notes that the member has got or lost partitions, and emits all that it has.
func hold(isHeld bool, changed ...int32) {
	holding.Lock()
	defer holding.Unlock()
	for _, one := range changed {
		held[one] = isHeld
	}
	all := []int32{}
	for one, has := range held {
		if has {
			all = append(all, one)
		}
	}
	slices.Sort(all)
	emit(answer{"event": "assigned", "partitions": all})
}

func carryOut(line []byte) {
	asked := request{SessionMs: 6000}
	defer func() {
		if failure := recover(); failure != nil {
			log.Printf("%v\n%s", failure, debug.Stack())
			emit(answer{"id": asked.ID, "error": fmt.Sprint(failure)})
		}
	}()
	check(json.Unmarshal(line, &asked))
	operation, known := operations[asked.Op]
	if !known {
		panic("no operation " + asked.Op)
	}
	emit(answer{"id": asked.ID, "ok": operation(asked)})
}

// The arguments are the version of the client, and the brokers.
func main() {
	brokers = strings.Split(os.Args[2], ",")
	operations["hello"] = func(request) answer { return answer{"version": os.Args[1]} }
	lines := bufio.NewReader(os.Stdin)
	for {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			break
		}
		carryOut(line)
	}
	leave(request{})
}

// A worker for the queue `reports`. It renews its lock, and finishes its job after SIGTERM. See docs/build/frameworks.md.
package main

import (
    "context"
    "encoding/json"
    "fmt"
    "log"
    "os"
    "os/signal"
    "strings"
    "sync/atomic"
    "syscall"
    "time"

    "github.com/twmb/franz-go/pkg/kgo"
    "github.com/twmb/franz-go/pkg/sasl/scram"
)

func work(ctx context.Context, value []byte) error {
    var job struct {
        Name string
        Data struct { Title string; Seconds int }
    }
    if err := json.Unmarshal(value, &job); err != nil {
        return err
    }
    if job.Name != "render" {
        return fmt.Errorf("unknown name %q", job.Name)
    }
    fmt.Println("start", job.Data.Title)
    select {
    case <-time.After(time.Duration(job.Data.Seconds) * time.Second):
        fmt.Println("end", job.Data.Title)
        return nil
    case <-ctx.Done():
        return ctx.Err()
    }
}

var refused atomic.Bool // FlushAcks waits for the callback that sets it

func acknowledge(queue *kgo.Client, job *kgo.Record, verdict kgo.AckStatus) bool {
    job.Ack(verdict)
    return queue.FlushAcks(context.Background()) == nil && !refused.Swap(false)
}

func run(queue *kgo.Client, job *kgo.Record) kgo.AckStatus {
    ctx, interrupt := context.WithCancel(context.Background())
    defer interrupt()
    done := make(chan error)
    go func() { done <- work(ctx, job.Value) }()
    for {
        select {
        case <-time.After(time.Second):
            if !acknowledge(queue, job, kgo.AckRenew) {
                interrupt()
            }
        case err := <-done:
            if err != nil {
                log.Print(err)
                return kgo.AckRelease
            }
            return kgo.AckAccept
        }
    }
}

func main() {
    options := []kgo.Opt{
        kgo.SeedBrokers(strings.Split(os.Getenv("BROKERS"), ",")...),
        kgo.ConsumeTopics("reports"), kgo.ShareGroup("reports"),
        kgo.ShareMaxRecords(1), kgo.ShareMaxRecordsStrict(), kgo.FetchMaxWait(500 * time.Millisecond),
        kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
            if err := results.Error(); err != nil {
                log.Print("a job may run again: ", err)
                refused.Store(true)
            }
        }),
    }
    if password := os.Getenv("PASSWORD"); password != "" {
        options = append(options, kgo.SASL(scram.Auth{User: "app", Pass: password}.AsSha256Mechanism()))
    }
    queue, err := kgo.NewClient(options...)
    if err != nil {
        log.Fatal(err)
    }
    defer queue.Close()
    ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
    defer stop()
    for ctx.Err() == nil {
        jobs := queue.PollRecords(ctx, 1)
        if err := jobs.Err(); err != nil && ctx.Err() == nil {
            log.Print(err)
        }
        jobs.EachRecord(func(job *kgo.Record) { acknowledge(queue, job, run(queue, job)) })
    }
}

// Like ../passengers.py, with franz-go.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var always = context.Background()

func open(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(os.Args[1]), kgo.DefaultProduceTopic("orders"),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
	if err != nil {
		panic(err)
	}
	return client
}

func write(role string, client *kgo.Client) {
	for number := int32(0); ; number++ {
		value := fmt.Sprint("franz-go-", role, "-", number)
		client.Produce(always, &kgo.Record{Partition: number % 3, Value: []byte(value)}, func(_ *kgo.Record, err error) {
			if err != nil {
				fmt.Println("failed", role, err)
			} else {
				fmt.Println("written", role, value)
			}
		})
		time.Sleep(50 * time.Millisecond)
	}
}

func read(role string, options ...kgo.Opt) {
	client := open(append(options, kgo.ConsumeTopics("orders"))...)
	for {
		fetches := client.PollFetches(always)
		fetches.EachError(func(_ string, _ int32, err error) { fmt.Fprintln(os.Stderr, role, err) })
		fetches.EachRecord(func(one *kgo.Record) { fmt.Println("read", role, string(one.Value)) })
	}
}

func transact(client *kgo.Client, value string) error {
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	if err := client.ProduceSync(always, kgo.StringRecord(value)).FirstErr(); err != nil {
		return err
	}
	return client.EndTransaction(always, kgo.TryCommit)
}

// Writes 20,000 records of 1,000 bytes with the default settings. The record with the number `bad` has no key.
func fill(bad string) {
	client := open()
	for number := 0; number < 20000; number++ {
		record := kgo.KeyStringRecord(fmt.Sprint(number), fmt.Sprintf("%01000d", number))
		if string(record.Key) == bad {
			record.Key = nil
		}
		client.Produce(always, record, func(_ *kgo.Record, err error) { fmt.Println(number, err == nil) })
	}
	if err := client.Flush(always); err != nil {
		panic(err)
	}
}

func main() {
	if len(os.Args) > 2 {
		fill(os.Args[2])
		return
	}
	go write("idempotent", open())
	go write("plain", open(kgo.DisableIdempotentWrite()))
	go read("classic", kgo.ConsumerGroup("franz-go-classic"))
	go read("consumer", kgo.ConsumerGroup("franz-go-consumer"), kgo.ServerSideBalancer(), kgo.Balancers(kgo.StickyBalancer()))
	go read("share", kgo.ShareGroup("franz-go-share"))
	go read("manual")
	client := open(kgo.TransactionalID("franz-go"))
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		for err := transact(client, lines.Text()); err != nil; err = transact(client, lines.Text()) {
			fmt.Println("renewed transactional", err)
			client.Close()
			client = open(kgo.TransactionalID("franz-go"))
		}
		fmt.Println("written transactional", lines.Text())
	}
}

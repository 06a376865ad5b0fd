// The loads that use a coordinator: transactions, share groups and commits.
package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	commitInterval    = 100 * time.Millisecond
	commitConnections = 50
)

func outputTopic() string { return *topic + "-out" }

// Copies its share of the records to the output topic, and commits them with their offsets every 100 ms.
func process(index int) {
	session, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(*bootstrap), kgo.ConsumerGroup(*topic),
		kgo.ConsumeTopics(*topic), kgo.TransactionalID(fmt.Sprint(*topic, "-", index)),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(500*time.Millisecond),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(time.Duration(*linger)*time.Millisecond))
	check(err)
	for {
		check(session.Begin())
		interval, cancel := context.WithTimeout(background, commitInterval)
		for interval.Err() == nil {
			session.PollFetches(interval).EachRecord(func(record *kgo.Record) {
				copied := &kgo.Record{Topic: outputTopic(), Partition: record.Partition, Key: record.Key, Value: record.Value}
				session.Produce(background, copied, func(_ *kgo.Record, err error) { check(err) })
			})
		}
		cancel()
		_, err := session.End(background, kgo.TryCommit)
		check(err)
	}
}

// A member of a share group, which accepts the records of each poll with the next one.
func shareMember() *kgo.Client {
	return connect(kgo.ShareGroup(*topic), kgo.ConsumeTopics(*topic), kgo.FetchMaxWait(500*time.Millisecond))
}

// Groups without members commit one offset every 100 ms, `rate` times a second in all. A commit counts as a record.
func commit(begin, from time.Time, latencies chan<- float32) {
	groups := *rate / int(time.Second/commitInterval)
	var started sync.WaitGroup
	for index := range commitConnections {
		client := connect()
		for group := index; group < groups; group += commitConnections {
			first := begin.Add(commitInterval * time.Duration(group) / time.Duration(groups))
			started.Go(func() { commitFor(client, fmt.Sprint(*topic, "-", group), first, from, latencies) })
		}
	}
	started.Wait()
}

func commitFor(client *kgo.Client, group string, due, from time.Time, latencies chan<- float32) {
	request := kmsg.NewPtrOffsetCommitRequest()
	offset := kmsg.NewOffsetCommitRequestTopicPartition()
	request.Group = group
	for end := from.Add(time.Duration(*seconds) * time.Second); due.Before(end); due = due.Add(commitInterval) {
		time.Sleep(time.Until(due))
		offset.Offset++
		request.Topics = []kmsg.OffsetCommitRequestTopic{
			{Topic: *topic, TopicID: topicID, Partitions: []kmsg.OffsetCommitRequestTopicPartition{offset}}}
		response, err := request.RequestWith(background, client)
		check(err)
		// The coordinators may still be loading during the warm-up.
		if !due.Before(from) {
			check(kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode))
			latencies <- float32(time.Since(due).Seconds() * 1000)
		}
	}
}

// See ../../tests/runners_test.py.
package shop

import (
	"os"
	"os/exec"
	"testing"

	"barnabas"
)

func askFor(kafka *barnabas.Kafka, topic string) error {
	return exec.Command(os.Getenv("CLIENT"), "topic", "consume", topic, "-b", kafka.BootstrapServers).Run()
}

func TestOwn(t *testing.T) {
	for range 2 {
		t.Run("parallel", func(t *testing.T) {
			t.Parallel()
			kafka := barnabas.New(t, barnabas.Config{})
			if err := kafka.CreateTopic("orders", 1, nil); err != nil || askFor(kafka, "passing") == nil {
				t.Fatal("the brokers are not empty: ", err)
			}
		})
	}
}

func TestShared(t *testing.T) {
	kafka := barnabas.New(t, barnabas.Config{Seed: "seed.json"})
	for before := range int64(2) {
		t.Run("in turn", func(t *testing.T) {
			kafka.Watch(t)
			if _, offset, err := kafka.Produce("seeded", barnabas.Message{Value: "v"}); offset != before+1 {
				t.Fatal(offset, err)
			}
		})
	}
}

func TestWrongSeed(t *testing.T) {
	barnabas.New(t, barnabas.Config{Seed: "wrong.json"})
}

func TestFails(t *testing.T) {
	if err := askFor(barnabas.New(t, barnabas.Config{}), "ordres"); err != nil {
		t.Fatal(err)
	}
}
